package doctor

import (
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// findExposedKernels finds the clusters whose accounts can read each other's notebooks, now or when they start.
//
// Findings of the kind roll:
//   - "accounts can read each other's notebooks": The listed clusters have the roll `users` 1.4 or older together with
//     Jupyter kernels, which come from the roll `jupyter` or `conda`, or from a package. The clusters continue to work,
//     but vcn refuses this combination in a new booking or a change. The doctor cannot see a Jupyter that users have
//     installed themselves, so renew such clusters in the same way.
func (e *exam) findExposedKernels() {
	var exposed []api.Text
	for r := range e.View.EachReservation() {
		if !r.Live() || r.State == api.StateEnding {
			continue
		}
		if line := e.adviseRenewal(r); line != nil {
			exposed = append(exposed, line)
		}
	}
	if len(exposed) == 0 {
		return
	}
	remedy := "run these commands, or ask the owners to; a node that is renewed loses its own disk and ends its notebooks, and the homes stay"
	e.find(api.Finding{Kind: api.FindingRoll, Remedy: remedy,
		Problem: "accounts can read each other's notebooks in clusters whose roll users is older than 1.5"}.WithThings(sortTexts(exposed)))
}

// adviseRenewal returns the name of a reservation and the commands that end its leak, or nil if it has none.
func (e *exam) adviseRenewal(r *model.Reservation) api.Text {
	booksLeak := model.ExposesKernels(r.Rolls, r.Spec.Packages)
	if !booksLeak && !e.hasExposedNode(r, api.RoleFrontend) && !e.hasExposedNode(r, api.RoleWorker) {
		return nil
	}
	name := r.Name + " --project " + r.Project
	change := api.Verbatim("vcnctl change %s --rolls %s", name, strings.Join(model.WithLatestUsers(r.Spec.Rolls), ","))
	reinstall := api.Verbatim("vcnctl node reinstall %s %s --project %s --wait", r.Name, api.FrontendName, r.Project)
	var steps []api.Text
	if booksLeak {
		steps = append(steps, change)
	}
	switch {
	case !booksLeak && !e.hasExposedNode(r, api.RoleFrontend):
		steps = []api.Text{api.Textf("its workers are being renewed, and %s says what they wait for", api.Verbatim("vcnctl show %s", name))}
	case r.Opens != "":
		steps = []api.Text{api.Verbatim("vcnctl release %s", name)}
	case !r.Placed():
		steps = []api.Text{api.Textf("vcn gives it the latest rolls; if it stays in this list, it fails at its start unless its rolls are changed: %s", change)}
	case !r.HomesApart():
		steps = []api.Text{api.Words("its frontend has the homes and cannot be renewed, so copy the files to a new cluster")}
	case r.Running() && booksLeak:
		steps = []api.Text{api.Verbatim("%s --wait", change), reinstall}
	case r.Running():
		steps = []api.Text{reinstall}
	default:
		steps = append(steps, api.Textf("when it runs again: %s", reinstall))
	}
	return api.Textf("%s (%s): %s", r.Name, r.State, api.JoinTexts("; ", steps...))
}

// hasExposedNode reports whether the disk of a node with a role has the leak.
func (e *exam) hasExposedNode(r *model.Reservation, role api.Role) bool {
	return r.Rollout != nil && slices.ContainsFunc(r.Nodes, func(n model.Node) bool {
		return n.Role == role && model.ExposesKernels(e.View.Software(r, &n))
	})
}
