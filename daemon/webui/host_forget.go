package webui

import (
	"net/http"
	"net/url"
	"slices"

	"vcn/api"
)

// forgetBody shows what would be lost with a host or, once it is forgotten, what still is.
type forgetBody struct {
	api.HostLoss
	Ref string // by which the page names the host
}

// Restorable reports whether a backup waits for somebody to restore it.
func (b forgetBody) Restorable() bool {
	return slices.ContainsFunc(b.Data, func(d api.DataLoss) bool { return d.Saved != nil && !d.Restores })
}

func (s *Server) hostForgetRoutes(mux *http.ServeMux) {
	page := formPage[forgetBody]{s, mux, "host-forget", "hosts", func(b forgetBody) string { return "Forget " + b.Host },
		func(r *http.Request, v *visit) (forgetBody, error) {
			loss, err := v.Forget(r.Context(), r.PathValue("id"), api.ForgetRequest{}, true)
			return forgetBody{loss, r.PathValue("id")}, err
		}}
	page.serve("/hosts/{id}/forget")
	page.form("/hosts/{id}/forget", func(_ http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		if typedIn(r, "off") == "" {
			return "", api.Invalid("", []api.FieldError{{Field: "off", Want: "your word that the host is switched off"}})
		}
		_, err := v.Forget(r.Context(), r.PathValue("id"), api.ForgetRequest{Reason: typedIn(r, "reason"), Restore: typedIn(r, "restore") != ""}, false)
		return "/hosts/" + url.PathEscape(r.PathValue("id")) + "/forget", err
	})
}

// isForgotten reports whether the host of a page's path was forgotten.
func isForgotten(r *http.Request, v *visit) bool {
	loss, err := v.Forget(r.Context(), r.PathValue("id"), api.ForgetRequest{}, true)
	return err == nil && loss.Forgotten
}
