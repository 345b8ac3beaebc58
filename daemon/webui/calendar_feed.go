package webui

import (
	"net/http"

	"vcn/api"
)

func (s *Server) feedRoutes(mux *http.ServeMux) {
	p := formPage[[]api.Project]{s, mux, "feed", "calendar", titled[[]api.Project]("Calendar feed"), projectChoices}
	p.serve("/feed")
	p.form("/feed", func(w http.ResponseWriter, r *http.Request, v *visit) (string, error) {
		feed, err := v.CreateFeed(r.Context(), api.FeedRequest{Project: typedIn(r, "project")})
		if err != nil {
			return "", err
		}
		return showOnce(w, "/feed", origin(r)+feed.URL), nil
	})
}
