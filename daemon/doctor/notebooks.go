package doctor

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// findExposedKernels finds the clusters whose accounts can read each other's notebooks, now or when they start.
func (e *exam) findExposedKernels() {
	var exposed []string
	for r := range e.View.EachReservation() {
		if !r.Live() || r.State == api.StateEnding {
			continue
		}
		if line := e.adviseRenewal(r); line != "" {
			exposed = append(exposed, line)
		}
	}
	if len(exposed) == 0 {
		return
	}
	slices.Sort(exposed)
	remedy := "run these commands, or ask the owners to; a node that is renewed loses its own disk and ends its notebooks, and the homes stay"
	e.find(api.Finding{Kind: api.FindingRoll, Things: slices.Compact(exposed), Remedy: remedy,
		Problem: "accounts can read each other's notebooks in clusters whose roll users is older than 1.5"})
}

// adviseRenewal returns the name of a reservation and the commands that end its leak, or "" if it has none. Dates
// that one command renews have the same text.
func (e *exam) adviseRenewal(r *model.Reservation) string {
	booksLeak := model.ExposesKernels(r.Rolls, r.Spec.Packages)
	if !booksLeak && !e.hasExposedNode(r, api.RoleFrontend) && !e.hasExposedNode(r, api.RoleWorker) {
		return ""
	}
	name := r.Name + " --project " + r.Project
	change := fmt.Sprintf("vcnctl change %s --rolls %s", name, withLatestUsers(r.Spec.Rolls))
	reinstall := fmt.Sprintf("vcnctl node reinstall %s %s --project %s --wait", r.Name, api.FrontendName, r.Project)
	var steps []string
	if booksLeak {
		steps = append(steps, change)
	}
	switch {
	case !booksLeak && !e.hasExposedNode(r, api.RoleFrontend):
		steps = []string{"its workers are being renewed, and vcnctl show " + name + " says what they wait for"}
	case r.Opens != "":
		steps = []string{"vcnctl release " + name}
	case !r.Placed():
		if series, ok := e.seriesOfEqualDates(r); ok {
			return fmt.Sprintf("%s (series): vcnctl series change %[1]s --project %s --rolls %s", series, r.Project, withLatestUsers(r.Spec.Rolls))
		}
	case !r.HomesApart():
		steps = []string{"its frontend has the homes and cannot be renewed, so copy the files to a new cluster"}
	case r.Running() && booksLeak:
		steps = []string{change + " --wait", reinstall}
	case r.Running():
		steps = []string{reinstall}
	default:
		steps = append(steps, "when it runs again: "+reinstall)
	}
	return fmt.Sprintf("%s (%s): %s", r.Name, r.State, strings.Join(steps, "; "))
}

// hasExposedNode reports whether the disk of a node with a role has the leak.
func (e *exam) hasExposedNode(r *model.Reservation, role api.Role) bool {
	return r.Rollout != nil && slices.ContainsFunc(r.Nodes, func(n model.Node) bool {
		return n.Role == role && model.ExposesKernels(e.View.Software(r, &n))
	})
}

// seriesOfEqualDates returns the name of a booked date's series, if all its booked dates ask for the same rolls.
// Otherwise a change of the series would take rolls from some of them.
func (e *exam) seriesOfEqualDates(date *model.Reservation) (name string, ok bool) {
	series, ok := e.View.Series(date.Series)
	if !ok || date.State != api.StateBooked {
		return "", false
	}
	return series.Name, !slices.ContainsFunc(e.View.OfSeries(series.ID), func(r model.Reservation) bool {
		return r.State == api.StateBooked && !slices.Equal(r.Spec.Rolls, date.Spec.Rolls)
	})
}

// withLatestUsers returns a value of --rolls that asks for the same rolls, and for no old version of users.
func withLatestUsers(rolls []string) string {
	rolls = slices.DeleteFunc(slices.Clone(rolls), func(roll string) bool { return strings.HasPrefix(roll, "users@") })
	if len(rolls) == 0 {
		return "users"
	}
	return strings.Join(rolls, ",")
}
