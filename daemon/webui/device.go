package webui

import (
	"net"
	"net/http"
	"strings"

	"vcn/api"
)

// deviceBody is the page on which a person confirms the login of vcnctl.
type deviceBody struct {
	Code    string // as it was typed
	Device  api.Device
	Own     string // the browser's address
	Done    bool
	Problem *api.Problem
}

func (s *Server) deviceRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET "+api.PageDevice, s.personal(s.device))
	mux.HandleFunc("POST "+api.PageDevice, s.personal(s.device))
}

// device asks for a code, shows who waits with it, or confirms it.
func (s *Server) device(w http.ResponseWriter, r *http.Request, v *visit) (err error) {
	b, status := deviceBody{Code: strings.TrimSpace(r.FormValue("code")), Done: r.Method == http.MethodPost}, http.StatusOK
	b.Own, _, _ = net.SplitHostPort(r.RemoteAddr)
	if b.Done {
		b.Device, err = v.ConfirmDevice(r.Context(), b.Code)
	} else if b.Code != "" {
		b.Device, err = v.Device(r.Context(), b.Code)
	}
	if err != nil {
		b.Problem, b.Done = problemOf(err), false
		status = b.Problem.Status
	}
	s.render(w, status, "device", view{Title: "Log in the command line", Who: v, Zone: v.Zone, Body: b})
	return nil
}
