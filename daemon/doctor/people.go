package doctor

import (
	"fmt"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// findRunsWithoutPerson finds the runs that will start although their person is no member any more. Nobody fetches the
// results, and each run costs its project a cluster. Runs stay after a lapse or a lost group, and if they belong to
// somebody else than the person whose account they use.
//
// Findings of the kind left:
//   - "the person who booked or runs it is no member any more": Runs stay booked if the person's role has lapsed, if
//     the person has lost their group at the identity provider, or if somebody else owns the runs. Each run still gets
//     its cluster, and fails if its account was removed.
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

// hasLostItsPerson reports whether a run has yet to start, and lacks its account or belongs to a former member.
func (e *exam) hasLostItsPerson(r *model.Reservation) bool {
	if r.Spec.Run == nil || r.Placed() {
		return false
	}
	return e.View.HasLeft(r.Project, e.View.OwnershipOf(r).Owner) || !r.HasAccount(r.Spec.Run.User)
}
