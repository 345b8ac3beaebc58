package webui

import (
	"net/http"
	"net/url"

	"vcn/api"
)

// eraseRoutes serves the page that asks before an erasure. The result is a report, so that a reload erases nothing again.
func (s *Server) eraseRoutes(mux *http.ServeMux) {
	const pattern = "/volumes/{id}/erase"
	page := formPage[api.Erasure]{s, mux, "volume-erase", "volumes", func(e api.Erasure) string { return "Erase " + e.Name }, planErasure}
	page.serve(pattern)
	mux.HandleFunc("POST "+pattern, s.page(func(w http.ResponseWriter, r *http.Request, v *visit) error {
		e, err := planErasure(r, v)
		if err != nil {
			return err
		}
		if typedIn(r, "sure") != e.Name {
			return page.show(w, r, v, formBody[api.Erasure]{Problem: problemOf(notTyped(e.Name))})
		}
		if e, err = v.EraseVolume(r.Context(), r.PathValue("id"), e.Project); err != nil {
			return err
		}
		return leadToRemoval(w, r, v, erasureReport(e))
	}))
}

func planErasure(r *http.Request, v *visit) (api.Erasure, error) {
	return v.PlanErasure(r.Context(), r.PathValue("id"), r.FormValue("project"))
}

func erasureReport(e api.Erasure) removalReport {
	report := removalReport{Section: "volumes", Heading: e.Name + " is erased", EndedTitle: "Gone", Back: "/volumes", BackText: "Volumes",
		Command: command("vcnctl", "volume", "erase", e.ID, "--dry-run")}
	if !e.Complete {
		report.Heading, report.BackText = e.Name+" is not wholly erased", "Erase the rest…"
		report.Back = "/volumes/" + e.ID + "/erase?" + url.Values{"project": {e.Project}}.Encode()
	}
	for _, part := range e.Gone() {
		report.Ended = append(report.Ended, part.Text())
	}
	for _, part := range e.Left() {
		report.Left = append(report.Left, api.Textf("%s: %s", part.Text(), withCode(part.Left, "restic prune --max-unused 0")))
	}
	return report
}
