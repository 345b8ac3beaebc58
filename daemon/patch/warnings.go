package patch

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
	"vcn/rolls/guestapi"
)

// planWarnings says which nodes do not get their updates, or not in time.
func (p *patcher) planWarnings() {
	if p.r.Spec.Image != "" && p.pace.Deadline(p.r.ReadyAt, p.r.ReadyAt).Before(p.r.End) {
		p.next.Warnings = []api.PatchWarning{{Cause: api.PatchImported,
			Message: "vcn neither knows nor installs the updates of an imported image. Install them in the nodes yourself"}}
		return
	}
	names := map[api.PatchCause][]string{}
	for _, n := range p.notBack {
		names[api.PatchNotBack] = append(names[api.PatchNotBack], n.Name)
	}
	for i := range p.behind {
		l := &p.behind[i]
		switch {
		case !l.due:
		case l.exempt != "":
			names[l.exempt] = append(names[l.exempt], l.Name)
		case p.now.After(l.deadline):
			names[api.PatchOverdue] = append(names[api.PatchOverdue], l.Name)
		case len(p.notBack) == 0 && p.isHeld():
			names[api.PatchHeld] = append(names[api.PatchHeld], l.Name)
		}
	}
	for _, cause := range []api.PatchCause{api.PatchNotBack, api.PatchHeld, api.PatchOverdue, api.PatchOldRolls, api.PatchFrontendStays,
		api.PatchRun, api.PatchNetboot, api.PatchScratch, api.PatchOldDisk, api.PatchStopped} {
		if nodes := names[cause]; len(nodes) > 0 {
			p.next.Warnings = append(p.next.Warnings, api.PatchWarning{Cause: cause, Message: p.warning(cause, nodes)})
		}
	}
}

func (p *patcher) warning(cause api.PatchCause, nodes []string) string {
	list, name := hostlist.Fold(nodes), p.r.Name
	lacks := "updates are missing on " + list
	switch cause {
	case api.PatchNotBack:
		return fmt.Sprintf("%s did not come back from a new disk, so vcn renews no other node of this cluster. See why: vcnctl node console %s %s", list, name, nodes[0])
	case api.PatchHeld:
		return lacks + ". They wait, because a node of another cluster has not come back from a new image"
	case api.PatchOverdue:
		return lacks + " beyond their deadline. vcn goes on, but ends no job and drops nothing without notice"
	case api.PatchOldRolls:
		return lacks + ", and the rolls there are too old to say what a new disk would drop. So vcn renews nothing by itself. To do it: vcnctl node reinstall " + name + " NODE"
	case api.PatchFrontendStays:
		return lacks + ", which cannot get a new disk: " + p.planner.FrontendStays(p.v, p.r) + ". A new kernel needs a new cluster"
	case api.PatchRun:
		return lacks + ". vcn does not restart it, because that would end the run"
	case api.PatchNetboot:
		return lacks + ". Workers that boot from the network keep their cluster's first image; their script can run apt upgrade"
	case api.PatchScratch:
		return lacks + ". vcn does not renew it, because no other node can take the files of /scratch. If they may be lost: vcnctl node reinstall " + name + " " + nodes[0] +
			" --allow-data-loss " + name
	case api.PatchOldDisk:
		return fmt.Sprintf("%s. vcn waits, because it could not keep the old disk: %s. Purge a deleted volume (vcnctl volume list --deleted), "+
			"or renew without keeping the disk: vcnctl node reinstall %s %s --allow-data-loss %[3]s", lacks, p.cannotKeep(p.node(nodes[0])), name, nodes[0])
	}
	return lacks + ". vcn renews no node while it or its frontend is stopped"
}

// Warning tells the owner of a cluster that comes back what the policy patchWithin will do to it. It is empty if
// that is nothing, and the cluster lacks no known update.
func Warning(planner *plan.Planner, v *fsm.View, r *model.Reservation, start, end time.Time) api.Warning {
	pace := v.PatchPace()
	if pace.Within == 0 || r.Spec.Image != "" {
		return api.Warning{}
	}
	var lacking []string
	known := start
	for i := range r.Nodes {
		if updates := v.Updates(&r.Nodes[i]); updates.Count() > 0 {
			lacking = append(lacking, r.Nodes[i].Name)
			if updates.Since.Before(known) {
				known = updates.Since
			}
		}
	}
	rolls, _ := v.Software(r, &r.Nodes[0])
	renews := planner.Catalog(r.Project).HasAbility(rolls, guestapi.Inventory) && pace.Deadline(known, start).Before(end)
	switch {
	case renews:
		return warning.UpdatesComing(pace.Within, pace.Notice())
	case len(lacking) > 0:
		return warning.UpdatesMissing(r.Name, hostlist.Fold(lacking))
	}
	return api.Warning{}
}
