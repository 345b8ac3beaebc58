package webui

import "net/http"

func (s *Server) appRoutes(mux *http.ServeMux) {
	s.workspacePage(mux, "GET /apps/{name}", openApp)
	s.workspacePage(mux, "GET /apps/{name}/job", func(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
		return s.showAppJob(w, r, v, nil)
	})
	s.workspacePage(mux, "POST /apps/{name}/job", s.changeAppJob)
}

// openApp sends the browser into a web application. It changes nothing, so a link can do it.
func openApp(w http.ResponseWriter, r *http.Request, v *workspaceVisit) error {
	date, err := v.running()
	if err != nil {
		return err
	}
	at, err := v.API.OpenApp(r.Context(), date.Reservation, v.Account, r.PathValue("name"), r.Host)
	if err != nil {
		return err
	}
	w.Header().Set("Referrer-Policy", "no-referrer") // the address of a personal page is a secret
	http.Redirect(w, r, at.URL, http.StatusSeeOther)
	return nil
}
