package doctor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

const (
	// StillMax is how long a reservation that has work to do may make no step.
	StillMax = 15 * time.Minute
	// buildMax replaces StillMax while a node waits for an image. A host gives a build one hour.
	buildMax = 75 * time.Minute
	// lateMax is how long after the promised time a cluster may become ready.
	lateMax = 2 * time.Minute
	// pausedMax is how long a hypervisor may hold a node, which it does when the disk does not answer.
	pausedMax = time.Minute
	// failedImageLife is how long after it was wanted an image is a finding although nothing needs it.
	failedImageLife = 24 * time.Hour
)

// images finds images whose last build failed.
//
// Findings of the kind image:
//   - "the image of … failed": An image could not be built. The finding lists the reservations that wait for it. If
//     none needs the image, the finding ends after a day.
func (e *exam) images() {
	failed := 0
	for _, img := range e.View.Images() {
		if img.Ahead { // nobody waits for it
			continue
		}
		if img.Digest != "" || img.Retired || img.State != model.ImageFailed && img.Failure == "" {
			continue
		}
		f := api.Finding{Kind: api.FindingImage, Things: e.waitingFor(img.Recipe),
			Problem: fmt.Sprintf("the image of %s (%s) failed %s", img.Appliance, strings.Join(img.Rolls, " "), cmp.Or(img.Failure, "to build: "+img.Message))}.
			WithRemedy("mend the cause, and build it again: %s", api.Verbatim("vcnctl image build"))
		switch {
		case img.Builder != "":
			f = f.WithRemedy("mend the cause; %s tries again", e.name(img.Builder))
		case len(f.Things) > 0:
		case e.Now.Sub(img.Wanted) > failedImageLife:
			continue
		default:
			f = f.WithRemedy("%s. Nothing waits for it, so this finding ends at %s", f.RemedyText(), img.Wanted.Add(failedImageLife).UTC())
		}
		if len(e.View.ImageUsers(img.Recipe)) > 0 { // a reservation that has not begun loses no time yet
			e.Trouble = cmp.Or(e.Trouble, troubleWork)
		}
		e.find(f)
		failed++
	}
	if failed > 0 {
		e.summarize(wording.Count(failed, "image") + " could not be built")
	}
}

// waitingFor returns a line for each reservation that cannot go on without an image.
func (e *exam) waitingFor(recipe string) (out []string) {
	users := e.View.ImageUsers(recipe)
	for r := range e.View.EachReservation() {
		if slices.Contains(users, r.ID) || r.State == api.StateBooked && slices.Contains(slices.Collect(maps.Values(r.Recipes)), recipe) {
			out = append(out, r.Project+"/"+r.Name+" waits for it")
		}
	}
	return out
}

// isBuildOf reports whether a host's failure with an image is that of a build. A host still reports a failed build
// ahead for a moment after the leader has taken it away.
func isBuildOf(img *model.Image, host string) bool { return img.Builder == host || img.PendingAhead() }

func remedyOfFailure(o *model.Object) string {
	if o.Missing() {
		return "bring the host's store back if it still exists; otherwise the owner restores a backup, or deletes what was on it"
	}
	return "the host tries again by itself once the cause is gone"
}

// objects finds what hosts cannot do, and what they keep since a restore.
//
// Findings of the kind kept:
//   - "the control state was restored and knows nothing of the time": Hosts delete nothing that they had during the gap
//     in the state, even when a cluster ends, until you run `vcnctl doctor --fix`.
//   - "things that no reservation names": The host has nodes or disks that the restored state does not know, usually
//     because the host missed the recovery. `vcnctl doctor --fix` deletes them, but it keeps data volumes and homes.
//
// Findings of the kind failed:
//   - A host cannot create or remove a node, a volume, a network or an image. The finding names the object, and quotes
//     the error.
//   - "it has no public network", "it has no private network": The bridge or the link of a running node has disappeared
//     from its host. When you bring it back, the node continues without a restart.
func (e *exam) objects() {
	v := e.View
	if v.KeepsBack() {
		e.find(api.Finding{Kind: api.FindingKept, Fixable: true,
			Problem: fmt.Sprintf("the control state was restored and knows nothing of the time from %s to %s: hosts remove nothing that they had then, also of clusters that end",
				utc(v.Gap().From), utc(v.Gap().To))}.
			WithRemedy("look at what hosts keep, and let them go on with %s", api.Verbatim("--fix")))
	}
	var out []api.Finding
	kept := map[string][]string{}
	for _, o := range v.ObjectsIn(model.ObjKept, model.ObjFailed) {
		what := o.Kind + " " + o.ID
		if o.Kind == model.KindTestGuest {
			what = "after its reboot"
		} else if o.Kind == model.KindImage {
			what = fmt.Sprintf("image %.12s", o.ID)
		} else if r, ok := v.Reservation(o.Reservation); ok {
			what += " of " + r.Name
		}
		if o.State == model.ObjKept && o.Kind == model.KindVolume && model.HoldsData(o.ID, o.Label) {
			continue // see unknownVolumes
		}
		if o.State == model.ObjKept {
			kept[o.Host] = append(kept[o.Host], what)
		} else if img, ok := v.Image(o.ID); o.Kind != model.KindImage || !ok || !isBuildOf(&img, o.Host) { // images tells of builds
			out = append(out, api.Finding{Kind: api.FindingFailed, Host: e.name(o.Host), Problem: what + ": " + o.Message, Remedy: remedyOfFailure(&o.Object)})
		}
	}
	if len(out) > 0 {
		e.summarize("hosts fail to make or remove " + wording.Count(len(out), "thing"))
	}
	for host, things := range kept {
		out = append(out, api.Finding{Kind: api.FindingKept, Host: e.name(host), Things: things, Fixable: true,
			Problem: fmt.Sprintf("it keeps %d things that no reservation names, since the control state was restored", len(things))}.
			WithRemedy("save what somebody needs; %s then removes them, but no data volume and no homes", api.Verbatim("--fix")))
	}
	slices.SortFunc(out, func(a, b api.Finding) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Host, b.Host), cmp.Compare(a.Problem, b.Problem))
	})
	e.Findings = append(e.Findings, out...)
}

// reservations finds those that do not go on, whatever the cause is.
//
// Findings of the kind held:
//   - "is held back until hosts report that nothing of it runs": A cluster has ended or was parked, but the listed
//     hosts have not confirmed that its nodes have stopped. Until they do, no other cluster gets its VLAN.
func (e *exam) reservations() {
	still, late := 0, 0
	for r := range e.View.EachReservation() {
		if !r.Live() {
			continue
		}
		if hosts := e.View.HeldBackBy(*r); len(hosts) > 0 {
			for i := range hosts {
				hosts[i] = e.name(hosts[i])
			}
			what := "is over"
			if r.HeldNetwork != nil {
				what = "was parked"
			}
			e.find(api.Finding{Kind: api.FindingHeld, Things: hosts, Problem: fmt.Sprintf("%s %s, and VLAN %d is held back until hosts report that nothing of it runs", r.Name, what, r.LeasedVLAN())}.
				WithRemedy("bring these hosts back, or remove them for good: %s", api.Verbatim("vcnctl host forget HOST")))
		} else if why := e.standsStill(r); why != "" {
			e.find(api.Finding{Kind: api.FindingStill, Problem: r.Project + "/" + r.Name + " " + why}.
				WithRemedy("%s and %s say what it waits for", api.Verbatim("vcnctl show %s", r.ID), api.Verbatim("vcnctl events")))
			still++
		} else if why := e.late(r); why != "" {
			e.find(api.Finding{Kind: api.FindingLate, Problem: r.Project + "/" + r.Name + " " + why, Reservation: r.ID}.
				WithRemedy("%s and %s say what its nodes wait for", api.Verbatim("vcnctl show %s --project %s", r.Name, r.Project), api.Verbatim("vcnctl node console")))
			late++
		}
	}
	if late > 0 {
		e.summarize("nodes are late in " + wording.Count(late, "cluster"))
	}
	if still > 0 {
		e.summarize("work stands still in " + wording.Count(still, "reservation"))
		e.Trouble = cmp.Or(e.Trouble, troubleWork)
	}
}

// bookings finds those that lack a host or a data volume, and for which the leader has found no other.
//
// Findings of the kind booking:
//   - "cannot be kept as things are": The listed bookings need a host or a data volume that is lost, and vcn has found
//     no replacement.
func (e *exam) bookings() {
	lacking := map[string][]string{}
	for r := range e.View.EachReservation() {
		if why := r.Lacks(); why != "" {
			lacking[why] = append(lacking[why], r.Project+"/"+r.Name+" from "+utc(r.Start))
		}
	}
	for _, why := range slices.Sorted(maps.Keys(lacking)) {
		e.find(api.Finding{Kind: api.FindingBooking, Things: lacking[why], Problem: wording.Count(len(lacking[why]), "booking") + " cannot be kept as things are: " + why}.
			WithRemedy("bring the host back or add one; restore a lost data volume with %s", api.Verbatim("vcnctl volume restore")))
	}
}

// late returns the end of a sentence about a cluster that is not ready when it was promised, or has nodes that
// do not boot. It is empty for any other.
//
// Findings of the kind late:
//   - "was to be usable": The cluster should have been ready more than two minutes ago. The finding names the nodes
//     that are not ready.
//   - "has nodes that do not boot": Read the consoles of these nodes, and then restart or reinstall them.
func (e *exam) late(r *model.Reservation) string {
	overdue := r.State == api.StateProvisioning && e.Now.Sub(r.Due()) > lateMax
	var names []string
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.DoesNotBoot() || overdue && n.State != model.NodeReady {
			names = append(names, n.Name)
		}
	}
	switch {
	case len(names) == 0:
		return ""
	case overdue:
		return "was to be usable at " + utc(r.Due()) + ", and waits for " + hostlist.Fold(names)
	}
	return "has nodes that do not boot: " + hostlist.Fold(names)
}

// standsStill returns the end of a sentence about a reservation that has long made no step, or "".
//
// Findings of the kind still:
//   - "was to be provisioned", "was to begin", "was to end", "does not end": The next step of the reservation is more
//     than 15 minutes overdue.
func (e *exam) standsStill(r *model.Reservation) string {
	late := func(t time.Time) bool { return e.Now.Sub(t) > StillMax }
	switch {
	case r.State == api.StateBooked && late(r.Provision):
		return "was to be provisioned from " + utc(r.Provision) + " on, and is still booked"
	case r.State == api.StateReady && late(r.Start):
		return "was to begin at " + utc(r.Start)
	case r.State == api.StateActive && late(r.End):
		return "was to end at " + utc(r.End)
	case r.State == api.StateEnding && late(r.StopAt):
		last := e.View.LastEvents(1, func(ev *model.Event) bool { return ev.Reservation == r.ID })
		if len(last) == 0 || late(last[0].Time) {
			return "does not end: " + r.Message
		}
	case r.Running():
		return e.nodesStandStill(r)
	}
	return ""
}

// nodesStandStill is standsStill for the nodes of a cluster. Nodes wait for each other, so a step of any
// node counts for all.
//
// Findings of the kind still:
//   - "has made no step": No node of the cluster has made progress for 15 minutes, or for 75 minutes while a node waits
//     for an image.
//   - "stands still": A node has been paused for more than a minute, or cannot reach its disk. Check whether its
//     storage host is down or full.
//   - "cannot reach the portal": The host of the node cannot connect to the iSCSI target of the storage host. Check the
//     target, and TCP port 3260 in the firewall.
//   - "the portal of its disk has changed": The storage host has a new iSCSI address. The node restarts as soon as that
//     address answers.
func (e *exam) nodesStandStill(r *model.Reservation) string {
	var stuck *model.Node
	moved, patience := r.Provision, StillMax
	for i := range r.Nodes {
		n := &r.Nodes[i]
		paused := n.Migration == nil && n.State == model.NodeStarting && e.Now.Sub(n.Since) > pausedMax && e.View.Paused(r, n)
		if paused || n.State == model.NodeStarting && e.View.Blocked(r, n) != "" {
			return fmt.Sprintf("stands still: since %s %s on %s is %s", utc(n.Since), n.Name, e.name(n.Host), n.Message)
		}
		if n.Since.After(moved) {
			moved = n.Since
		}
		if n.State == model.NodeWaiting {
			patience = buildMax
		}
		// Jobs decide how long a worker drains.
		rests := n.State == model.NodeReady && !n.Power.Off || n.State == model.NodeStopped && n.Power.Off || n.State == model.NodeDraining
		if !rests && stuck == nil {
			stuck = n
		}
	}
	if stuck == nil || e.Now.Sub(moved) <= patience {
		return ""
	}
	return strings.TrimSuffix(fmt.Sprintf("has made no step since %s: %s on %s is %s: %s", utc(moved), stuck.Name, e.name(stuck.Host), stuck.State, stuck.Message), ": ")
}
