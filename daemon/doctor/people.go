package doctor

import (
	"fmt"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// findRunsWithoutPerson finds the runs that will start although their person has left the project, or
// their role has lapsed. Nobody fetches the results, and each run costs its project a cluster. A removal from the site
// cancels such runs.
func (e *exam) findRunsWithoutPerson() {
	for _, b := range e.View.BookedWhere(e.hasLostItsPerson) {
		r, end := b.Next(), "release"
		if r.Series != "" {
			end = "series cancel"
		}
		e.find(api.Finding{Kind: api.FindingLeft, Reservation: r.ID,
			Problem: fmt.Sprintf("%s of project %s has %s booked, and the person who booked or runs it is no member any more", b.Name, r.Project, wording.Count(len(b.Dates), "run"))}.
			WithRemedy("if the project needs it, a member books it anew; end this one with %s", api.Verbatim("vcnctl %s %s --project %s", end, b.Name, r.Project)))
	}
}

// hasLostItsPerson reports whether a run has yet to start, and lacks its account or was booked by a removed person.
func (e *exam) hasLostItsPerson(r *model.Reservation) bool {
	if r.Spec.Run == nil || r.Placed() {
		return false
	}
	_, removed := e.View.PersonBar(r.Owner)
	return removed || !r.HasAccount(r.Spec.Run.User)
}
