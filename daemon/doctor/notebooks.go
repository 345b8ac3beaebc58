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
	e.find(api.Finding{Kind: api.FindingRoll, Things: exposed, Remedy: remedy,
		Problem: "accounts can read each other's notebooks in clusters whose roll users is older than 1.5"})
}

// adviseRenewal returns the name of a reservation and the commands that end its leak, or "" if it has none.
func (e *exam) adviseRenewal(r *model.Reservation) string {
	booksLeak := model.ExposesKernels(r.Rolls, r.Spec.Packages)
	if !booksLeak && !e.hasExposedNode(r, api.RoleFrontend) && !e.hasExposedNode(r, api.RoleWorker) {
		return ""
	}
	name := r.Name + " --project " + r.Project
	change := fmt.Sprintf("vcnctl change %s --rolls %s", name, strings.Join(model.WithLatestUsers(r.Spec.Rolls), ","))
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
		steps = []string{"vcn gives it the latest rolls; if it stays in this list, it fails at its start unless its rolls are changed: " + change}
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
