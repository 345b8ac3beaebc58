package fsm

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// The site has one plan of reboots. Each of its hosts has a model.Reboot, and a maintenance until that is over:
//
//	waiting     for its turn
//	draining    its nodes leave, and the disks that they use
//	rebooting   its assignment has an order that names its boot id
//	checking    it has registered with another boot id
//	done        it is in service again
//
// The leader decides on each step. The state sees to it that only one host is under way, that only an empty host
// gets an order, and that a failure cancels the rest. docs/design/recovery.md has the reasons.

const rebootFailedReason = "its reboot has failed"

// RebootHosts returns the hosts of the latest plan of reboots, ordered by the start of their turns.
func (r reader) RebootHosts() (hosts []model.Host) {
	for h := range scan(r, tabHosts, "id", "") {
		if h.Reboot != nil && h.Status != model.HostForgotten {
			hosts = append(hosts, *h)
		}
	}
	slices.SortStableFunc(hosts, func(a, b model.Host) int { return a.Reboot.Turn.Start.Compare(b.Reboot.Turn.Start) })
	return hosts
}

// NodesUsing yields the nodes that run on a host, or use a disk there. Nodes that are stopped do neither.
func (r reader) NodesUsing(host string) iter.Seq2[*model.Reservation, *model.Node] {
	return func(yield func(*model.Reservation, *model.Node) bool) {
		for _, res := range r.clustersUsing(host) {
			for i := range res.Nodes {
				n := &res.Nodes[i]
				if n.State == model.NodeGone || n.State == model.NodeStopped && n.Power.Off {
					continue
				}
				uses := n.Host == host || n.Destination() == host || r.usesStore(res, n, host)
				if uses && !yield(res, n) {
					return
				}
			}
		}
	}
}

// clustersUsing returns the clusters that have nodes, and have booked a host or use a data volume there.
func (r reader) clustersUsing(host string) (clusters []*model.Reservation) {
	var ids []string
	for b := range scan[Booking](r, tabBookings, "host", key(host)) {
		if volume, ok := first(r, tabDataVolumes, "id", key(b.Owner)); ok {
			ids = append(ids, volume.Reservation)
		} else {
			ids = append(ids, b.Owner)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if res, err := r.reservation(id); err == nil && res.MayHaveGuests() {
			clusters = append(clusters, res)
		}
	}
	return clusters
}

// usesStore reports whether a node's own disk is on a host, or a data volume that it mounts.
func (r reader) usesStore(res *model.Reservation, n *model.Node, host string) bool {
	there := *n
	there.Host = host
	return r.diskHere(res, &there) != ""
}

// WhyNotEmpty names something that keeps a host from the order to reboot. It returns "" if nothing does.
func (r reader) WhyNotEmpty(h *model.Host) string {
	for res, n := range r.NodesUsing(h.ID) {
		node := fmt.Sprintf("%s of %s/%s", n.Name, res.Project, res.Name)
		switch {
		case n.Host == h.ID && n.Message != "":
			return node + " is still on it: " + n.Message
		case n.Host == h.ID || n.Destination() == h.ID:
			return node + " is still on it"
		case h.Reboot.Disks == api.RebootDisksMove:
			return node + " still has a disk on it"
		case n.Migration != nil: // it cannot resume without its store
			return node + " still migrates"
		}
	}
	for x := range scan(r, tabTransfers, "id", "") {
		copies := x.Active() && x.Stage != model.StageWaiting
		if copies && (x.From == h.ID || x.To == h.ID) {
			return "a disk is being copied from it or to it"
		}
	}
	return ""
}

// JobsBeforeReboot returns the latest time limit of the jobs for which a host's announced restarts wait, and the cluster
// that has that job. The time is zero if there is none.
func (r reader) JobsBeforeReboot(h *model.Host) (until time.Time, cluster string) {
	for res, n := range r.NodesUsing(h.ID) {
		waits := n.Host == h.ID && slices.Contains(h.Reboot.PendingRestarts(), res.NameOf(n))
		if end := r.JobsUntil(res, n); waits && end.After(until) {
			until, cluster = end, res.Project+"/"+res.Name
		}
	}
	return until, cluster
}

// storeReboot saves a host with a changed reboot, and makes its maintenance agree.
func (t *tx) storeReboot(h *model.Host, reboot model.Reboot) {
	reboot.Since, reboot.Index, reboot.Message = t.now, t.index, clip(reboot.Message)
	reboot.Turn.Start, reboot.Turn.End = reboot.Turn.Start.UTC(), reboot.Turn.End.UTC()
	was := h.Reboot
	h.Reboot = &reboot
	m := model.Maintenance{ID: reboot.ID, Start: reboot.Turn.Start, End: reboot.Turn.End, Reason: model.RebootReason, By: reboot.By, Reboot: true}
	t.unbookAll(m.Owner())
	var maintenances []model.Maintenance
	for _, other := range h.Maintenance {
		if !other.Reboot {
			maintenances = append(maintenances, other)
		}
	}
	if reboot.State.Pending() {
		if reboot.Turn.Reserved {
			m.Cover(h)
		}
		maintenances = append(maintenances, m)
		t.book(m.Booking(h.ID))
	}
	h.Maintenance = maintenances
	t.put(tabHosts, new(*h))
	t.touch(h.ID)
	t.tellRestarts(h, was, &reboot)
	t.hostMoved(h.ID)
}

// returnToService stores a reboot that is not under way any more, and lifts its cordon. A host that has failed after its
// order stays cordoned, until an operator has looked at it.
func (t *tx) returnToService(h *model.Host, reboot model.Reboot) {
	suspect := reboot.State == api.RebootFailed && reboot.BootID != ""
	cordon, has := h.CordonOf(reboot.ID)
	switch {
	case !t.has(cordonOwners):
		if suspect {
			giveSingleCordonToOperator(h)
		}
		t.liftSingleCordonOfReboot(h)
	case has && suspect:
		cordon.Reason, cordon.Drains = rebootFailedReason, false
		t.changeCordons(h, func() { h.SetCordon(cordon) })
	case has:
		t.changeCordons(h, func() { h.LiftCordon(reboot.ID) })
	}
	t.storeReboot(h, reboot)
}

// endReboot gives the reboot of a host a final state.
func (t *tx) endReboot(h model.Host, state api.RebootState, message string) {
	reboot := *h.Reboot
	if reboot.State.UnderWay() {
		reboot.Turn.End = t.now
	}
	reboot.State, reboot.Message = state, message
	t.returnToService(&h, reboot)
}

// failReboot ends the plan.
func (t *tx) failReboot(h model.Host, why string) {
	t.emit("", h.ID, event.RebootFailed{Host: h.Name, Cause: api.Stored(clip(why))})
	t.endReboot(h, api.RebootFailed, why)
	t.cancelReboots("the reboot of "+h.Name+" has failed", event.RebootsCancelled{Cause: event.RebootCancelAfterFailure, Failed: h.Name}, api.RebootWaiting)
}

// cancelReboots cancels the reboots that are in one of some states. why becomes their status line. e is recorded with
// the names of their hosts.
func (t *tx) cancelReboots(why string, e event.RebootsCancelled, states ...api.RebootState) {
	var names []string
	for _, listed := range t.RebootHosts() {
		if h, err := t.host(listed.ID); err == nil && slices.Contains(states, h.Reboot.State) {
			names = append(names, h.Name)
			t.endReboot(*h, api.RebootCancelled, why)
		}
	}
	if len(names) > 0 {
		e.Hosts = clip(hostlist.Fold(names))
		t.emit("", "", e)
	}
}

// cancelReboot takes one host out of the plan, unless it has had its order.
func (t *tx) cancelReboot(h model.Host, who string) error {
	if h.Reboot.BootID != "" {
		return fmt.Errorf("host %s was told to reboot, and its maintenance ends when it is checked: %w", h.Name, ErrState)
	}
	t.emit("", h.ID, event.RebootsCancelled{Hosts: h.Name, Cause: event.RebootCancelRequested, By: actorOf(who)})
	t.endReboot(h, api.RebootCancelled, by("called off", who))
	return nil
}

// cancelRestoredReboots ends the plan of a restored state, which cannot know which hosts have rebooted since.
func (t *tx) cancelRestoredReboots() {
	t.cancelReboots("the control state was restored", event.RebootsCancelled{Cause: event.RebootCancelAfterRestore},
		api.RebootWaiting, api.RebootDraining, api.RebootRebooting, api.RebootChecking)
}

// dropReboot takes a host that is about to be forgotten out of the plan. It returns the host as it is then.
func (t *tx) dropReboot(h *model.Host) *model.Host {
	const why = "the host was forgotten"
	switch state := h.RebootState(); {
	case state.UnderWay():
		t.failReboot(*h, why)
	case state.Pending():
		t.endReboot(*h, api.RebootCancelled, why)
	}
	now, _ := t.host(h.ID)
	return now
}

// checkNotRebooting refuses to let nodes onto a host that may go down at any moment.
func checkNotRebooting(h *model.Host) error {
	if h.RebootState() == api.RebootRebooting {
		return fmt.Errorf("host %s was told to reboot, and stays out of service until it is back: %w", h.Name, ErrState)
	}
	return nil
}

// checkReboots checks that at most one host is under way, and that exactly the pending reboots have a maintenance.
func (v *View) checkReboots() error {
	underWay := 0
	for _, h := range v.RebootHosts() {
		booked := slices.ContainsFunc(h.Maintenance, func(m model.Maintenance) bool { return m.ID == h.Reboot.ID })
		if booked != h.Reboot.State.Pending() {
			return fmt.Errorf("the reboot of %s is %s, and its maintenances are %+v", h.Name, h.Reboot.State, h.Maintenance)
		}
		if h.Reboot.State.UnderWay() {
			underWay++
		}
	}
	if underWay > 1 {
		return fmt.Errorf("%d reboots are under way", underWay)
	}
	return nil
}
