package webui

import (
	"net/http"
	"net/url"

	"vcn/api"
)

// shutdownBody is the page of the site's shutdowns. Plan is nil until times are given.
type shutdownBody struct {
	Shutdowns []api.Shutdown
	Plan      *api.Shutdown
	Problem   *api.Problem
}

func (s *Server) shutdownRoutes(mux *http.ServeMux) {
	const address = "/shutdown"
	p := formPage[shutdownBody]{s, mux, "shutdown", "hosts", func(shutdownBody) string { return "Shutdown of the site" }, previewShutdown}
	p.serve(address)
	mux.HandleFunc("GET /live"+address, s.live(p.name, p.liveData, followSlowly))
	p.form(address, func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		if err := r.ParseForm(); err != nil {
			return "", err
		}
		_, err := v.PlanShutdown(r.Context(), shutdownOf(r.PostForm, v), false)
		return address, err
	})
	p.form(address+"/{id}/end", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		return address, v.EndShutdown(r.Context(), r.PathValue("id"))
	})
}

func previewShutdown(r *http.Request, v *visit) (b shutdownBody, err error) {
	b.Shutdowns, err = v.ListShutdowns(r.Context())
	if err != nil || r.FormValue("end") == "" || r.Form.Has("edit") {
		return b, err
	}
	if plan, err := v.PlanShutdown(r.Context(), shutdownOf(r.Form, v), true); err != nil {
		b.Problem = problemOf(err)
	} else {
		b.Plan = &plan
	}
	return b, nil
}

// shutdownOf reads a form. Without a start the shutdown begins at once.
func shutdownOf(form url.Values, v *visit) api.ShutdownRequest {
	m := maintenanceOf(form, v)
	if m.Slot.Start == "" {
		m.Slot.Start = api.StartAsap
	}
	return api.ShutdownRequest{Slot: m.Slot, Reason: m.Reason, Anyway: m.Anyway}
}
