package webui

import (
	"net/http"

	"vcn/api"
)

func (s *Server) feedRoutes(mux *http.ServeMux) {
	p := formPage[[]api.Project]{s, mux, "feed", "calendar", titled[[]api.Project]("Calendar feed"), feedProjects}
	p.serve("/feed")
	p.form("/feed", func(w http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		feed, err := v.CreateFeed(r.Context(), api.FeedRequest{Project: typedIn(r, "project")})
		if err != nil {
			return "", err
		}
		return showOnce(w, "/feed", origin(r)+feed.URL), nil
	})
}

// feedProjects returns the projects that the form proposes. The helpdesk sees all projects, and makes a feed of none.
func feedProjects(r *http.Request, v *visit) ([]api.Project, error) {
	if v.Helpdesk() && !v.Books() {
		return nil, v.forMembers(v.Token.Project)
	}
	return projectChoices(r, v)
}
