package world

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/caller"
)

// settle lets time pass until all is as it must be, and fails if it is not in time.
func (w *World) settle(what string, within time.Duration, wrong func() error) {
	var err error
	for step, until := time.Minute, time.Now().Add(within); w.failure == "" && time.Now().Before(until); step *= 2 {
		w.run(min(step, 30*time.Minute))
		if err = wrong(); err == nil {
			return
		}
		w.attend()
		w.wakeAll()
	}
	w.fail("%s after %s without faults: %v", what, within, err)
}

// wakeAll has everything looked at soon.
func (w *World) wakeAll() {
	w.pokeAll()
	w.duties.wake(time.Second)
}

// misplaced returns a reservation that is not where its time wants it.
func (w *World) misplaced() error {
	v := w.log.view
	if v.Format() != fsm.FormatReads {
		return fmt.Errorf("all hosts are upgraded, and the log has format %d", v.Format())
	}
	for _, r := range v.Reservations(fsm.ReservationFilter{}) {
		if bad := w.behind(&r); bad != "" {
			return fmt.Errorf("%s is %s from %s to %s: %s", r.Name, r.State, r.Start.Sub(w.began), r.End.Sub(w.began), bad)
		}
	}
	return cmp.Or(w.stuck(), w.bookingWithoutRoom())
}

// behind says why a reservation is not where its time wants it, or returns "".
func (w *World) behind(r *model.Reservation) string {
	if !r.Live() || w.hurt(w.log.view, r) {
		return ""
	}
	bad, now := "", time.Now()
	switch {
	case r.State == api.StateBooked && r.Provision.Before(now) && !w.excuseIf(w.crowdedOut(r), lostRoom):
		bad = "its provisioning is due"
	case r.State == api.StateProvisioning && !slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return w.homeless(r, &n) }):
		bad = "it is not ready"
	case r.State == api.StateEnding && r.StopAt.Before(now):
		bad = "it does not end: " + r.Message
	case r.State == api.StateReady && r.Start.Before(now):
		bad = "it has not begun"
	case r.State == api.StateActive && r.End.Before(now):
		bad = "it is over"
	}
	if r.State == api.StateActive && !slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.State != model.NodeReady }) {
		bad = cmp.Or(bad, w.unplugged(r), w.lacksSize(r))
	}
	for _, n := range r.Nodes {
		if r.State == api.StateActive && n.Power.Off && n.State != model.NodeStopped {
			bad = fmt.Sprintf("%s shall be off and is %s: %s", n.Name, n.State, n.Message)
		}
		asks := n.State == model.NodeDraining && (r.Nodes[0].Power.Off || w.queues.runsOn(r.ID, n.Name)) // and nobody answers, or a job runs
		if r.State == api.StateActive && n.State != model.NodeReady && !n.Power.Off && !asks && !w.homeless(r, &n) {
			bad = fmt.Sprintf("%s is %s: %s", n.Name, n.State, n.Message)
		}
	}
	return cmp.Or(bad, w.stalled(r))
}

// homeless says whether a node's host is gone for good, and no other host has the cores for it until the
// end of its slot.
func (w *World) homeless(r *model.Reservation, n *model.Node) bool {
	if h := w.host(n.Host); h == nil || !h.gone {
		return false
	}
	taken := map[string]int64{}
	for _, b := range w.log.view.Bookings() {
		if b.From.Before(r.End) && b.Until.After(time.Now()) {
			taken[b.Host] += b.Amounts[calendar.Cores]
		}
	}
	return !slices.ContainsFunc(w.hosts, func(h *host) bool { return !h.gone && taken[h.id]+int64(n.CPUs) <= int64(h.describe().CPUs) })
}

// hurt says whether a reservation has lost a disk with its host's.
func (w *World) hurt(v *fsm.View, r *model.Reservation) bool {
	for _, n := range r.Nodes {
		if w.disks.lost[n.Volume] {
			return true
		}
	}
	if d, ok := v.HomeDisk(r); ok && w.disks.lost[d.ID] {
		return true
	}
	for _, m := range r.Mounts() {
		if d, ok := v.DataVolumeByName(r.Project, m.Name); ok && (w.disks.lost[d.ID] || w.host(d.Location().Server()).gone || w.staysBlank(v, r, &d)) {
			return true
		}
	}
	return w.importLost(v, r)
}

// staysBlank reports whether a copy that a reservation mounts has failed since its booking, or waits for another cluster that is hurt.
func (w *World) staysBlank(v *fsm.View, r *model.Reservation, d *model.DataVolume) bool {
	if !d.Filling {
		return false
	}
	x, _ := v.TransferOf(d)
	original, _ := v.DataVolume(x.Volume)
	user, used := v.Reservation(original.Reservation)
	return x.Failed != "" && !x.Since.Before(r.Created) || used && user.Created.Before(r.Created) && w.hurt(v, &user)
}

// giveAllUp releases every reservation and deletes every data volume.
func (w *World) giveAllUp(ctx context.Context) {
	who := caller.Caller{Token: "op", Name: "operator", Project: "studio", Grants: []caller.Grant{{Role: caller.Operator}}}
	w.endMaintenances(ctx)
	w.budgets.withdrawAll(ctx)
	clear(w.people.told)
	clear(w.people.kept)
	for _, r := range w.log.view.Reservations(fsm.ReservationFilter{}) {
		if w.leader != nil && r.Live() {
			_ = w.people.release(ctx, w.leader.proc.control, who, r.ID)
		}
	}
	for _, d := range w.log.view.DataVolumes("") {
		if w.leader != nil && d.GoneIndex == 0 {
			_ = w.people.deleteVolume(ctx, w.leader.proc.control, who, d.ID)
		}
	}
	for _, d := range w.log.view.DeletedVolumes("") {
		if w.leader != nil && (len(d.Deleted.Owes) == 0 || time.Since(d.Deleted.At) > 5*time.Minute) { // most last copies are made before
			w.people.purge(ctx, w.leader.proc.control, &d)
		}
	}
}

// left returns something that is left over of clusters that are no more.
func (w *World) left() error {
	v := w.log.view
	for _, r := range v.Reservations(fsm.ReservationFilter{}) {
		if r.Live() {
			w.sched.begin(w.people.life.ctx, w.people.life, "give up", w.giveAllUp)
			return fmt.Errorf("%s is %s: %s", r.Name, r.State, r.Message)
		}
	}
	if n := len(v.Leases()) + len(v.Volumes("")) + len(v.DataVolumes("")) + len(v.DeletedVolumes("")) + len(v.Bookings()); n > 0 {
		w.sched.begin(w.people.life.ctx, w.people.life, "give up", w.giveAllUp)
		return fmt.Errorf("leases %v, volumes %v, data volumes %v, bookings %v", v.Leases(), v.Volumes(""), append(v.DataVolumes(""), v.DeletedVolumes("")...), v.Bookings())
	}
	for _, h := range w.keepers() {
		if h.gone {
			continue
		}
		if in := h.machine.Inventory(); !in.Empty() {
			return fmt.Errorf("%s holds %+v", h.id, in)
		}
		if files := h.files.below(h.nodesDir()); len(files) > 0 {
			return fmt.Errorf("%s keeps files of nodes: %s", h.id, files[0][len(h.dir):])
		}
	}
	return nil
}

// watchFor lets events happen for d, and examines the world every few minutes.
func (w *World) watchFor(d time.Duration) {
	for range d / examineEvery {
		w.run(examineEvery)
		w.examine()
		w.attend()
		w.dun()
		w.checkPace()
	}
}

// busyFor is how long people and operators ask for things.
const busyFor = 5 * time.Hour

// live plays the whole life of a world: people and faults, then people's clusters alone, then
// nothing at all.
func (w *World) live() {
	if w.rng.IntN(2) == 0 {
		w.sched.spawn(w.people.life.ctx, w.people.life, time.Minute, "request", func(ctx context.Context) {
			if w.leader != nil {
				w.people.volume(ctx, w.leader.proc.control, somebody())
			}
		})
	}
	w.beginFullSite()
	w.queues.begin()
	w.bounds.begin()
	w.idling.begin()
	w.shares.begin()
	w.patching.begin()
	w.runs.begin()
	w.planRenumbering()
	w.people.beginCourse()
	w.visits.begin()
	w.people.begin(busyFor, 90*time.Minute)
	if w.copying && risky(w.seed) {
		w.people.beginHaste()
	} else if w.copying || w.queues.used {
		w.people.begin(busyFor, 90*time.Minute)
	}
	w.budgets.begin()
	if w.rng.IntN(4) == 0 {
		w.sched.after(w.some(2*time.Hour), "upkeep", func() { w.upkeep(busyFor) })
	}
	w.quotas.begin()
	w.access.begin()
	w.villagers.begin()
	w.beginPatchDays()
	if w.maintains {
		w.sched.after(w.some(3*time.Hour), "plan a maintenance", func() { w.planMaintenance(w.hosts[w.rng.IntN(len(w.hosts))]) })
	}
	if shutsDown(w.seed) {
		w.planSiteShutdowns()
	}
	w.watchFor(busyFor + time.Hour)
	if w.gaps.lateRestore != nil {
		w.passDays(w.gaps.lateBy)
		w.gaps.lateRestore()
		w.watchFor(time.Hour)
	}
	if len(w.downtimes) > 0 && w.rng.IntN(4) == 0 {
		w.operator("create a token", w.access.createToken) // it expires in these days
		w.passDays(graceLasts + oneDay)
	}
	w.heal()
	w.sched.begin(w.people.life.ctx, w.people.life, "open all hosts", w.openAll)
	w.settle("not all is where its time wants it", time.Hour, w.misplaced)
	if w.failure == "" {
		w.sched.begin(w.people.life.ctx, w.people.life, "give up", w.giveAllUp)
	}
	w.settle("something is left over", time.Hour, func() error {
		return cmp.Or(w.rebootsLeft(), w.left(), w.imagesLeft(), w.owed(), w.untold(), w.alarmed())
	})
}
