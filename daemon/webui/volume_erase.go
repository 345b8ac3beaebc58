package webui

import (
	"net/http"

	"vcn/api"
)

// eraseRoutes serves the page that asks before an erasure. The same page shows the result, which has no address.
func (s *Server) eraseRoutes(mux *http.ServeMux) {
	const pattern = "/volumes/{id}/erase"
	page := formPage[api.Erasure]{s, mux, "volume-erase", "volumes", func(e api.Erasure) string { return "Erase " + e.Name }, planErasure}
	page.serve(pattern)
	mux.HandleFunc("POST "+pattern, s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		e, err := planErasure(r, v)
		if err != nil {
			return err
		}
		result := page
		result.load = func(*http.Request, *visit) (api.Erasure, error) { return e, nil }
		if typedIn(r, "sure") != e.Name {
			return result.show(w, r, v, formBody[api.Erasure]{Problem: problemOf(notTyped(e.Name))})
		}
		if e, err = v.EraseVolume(r.Context(), r.PathValue("id"), e.Project); err != nil {
			return err
		}
		return result.show(w, r, v, formBody[api.Erasure]{})
	}))
}

func planErasure(r *http.Request, v *visit) (api.Erasure, error) {
	return v.PlanErasure(r.Context(), r.PathValue("id"), r.FormValue("project"))
}
