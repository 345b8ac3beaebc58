package world

import (
	"bytes"
	"context"
	"io"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// gaps is what restores of the control state have made it forget.
type gaps struct {
	era  uint64
	last []*fsm.View // of each earlier era
	// orphans are the clusters that hosts may run with a VLAN and addresses of which the state does not know.
	orphans map[string]bool
	founded uint64 // index of the last restore, until its census is over
	// absent has the stores that were away during a census, by the volumes of which they had the last copy.
	absent map[string]*host
	// forked has those of these volumes with whose older copy, or with a blank one, a guest has gone on.
	forked map[string]bool
	// unmade has the disks that were made in a gap.
	unmade map[string]bool
	// plugged has the reservations and data volumes that came together in a gap.
	plugged map[[2]string]bool
}

// saveState takes a snapshot of the control state, and returns a function that restores it on this host.
func (h *host) saveState(f fault) (restore func()) {
	w := h.w
	saved, consents := w.log.view, maps.Clone(w.custody.consents)
	w.sched.spawn(w.people.life.ctx, w.people.life, w.some(f.lasts/2+time.Second), "a hasty owner", func(ctx context.Context) {
		w.people.hurry(ctx, pick(w, [][]act{{(*people).move}, pick(w, habits)}))
	})
	return func() {
		if w.healed || h.dark || w.log.format < fsm.FormatReads {
			return
		}
		h.crash()
		w.loseLeader()
		w.forgetSince(saved)
		for id, then := range consents { // the operator takes back what owners have asked for since
			w.custody.consents[id] = slices.Concat(w.custody.consents[id], then)
		}
		w.gaps.last = append(w.gaps.last, w.log.view)
		w.log.restore(saved)
		w.gaps.era++
		w.mustApply(fsm.GroupFounded{Era: w.gaps.era, From: saved.Clock()}, time.Now())
		w.gaps.founded = w.log.index
		for _, o := range w.hosts {
			if p := o.proc; p != nil {
				p.sent = model.HostReport{}
				w.sched.spawn(p.ctx, p.life, w.some(time.Second), "register "+o.id, p.register)
			}
		}
		h.start()
		w.forgetGone()
		w.sched.after(w.some(time.Minute), "the operator asks the doctor", w.attend)
	}
}

// orderedBy returns the latest state of the group that has ordered a step. A restore calls back no step.
func (w *World) orderedBy(step context.Context) *fsm.View {
	if era, ok := step.Value(eraKey{}).(uint64); ok && era < w.gaps.era && step.Value(aloneKey{}) == nil {
		return w.gaps.last[era]
	}
	return w.log.view
}

// restore replaces the state. Indexes go on rising, as those of a new Raft group do.
func (l *log) restore(saved *fsm.View) {
	var file bytes.Buffer
	l.w.must("a snapshot of the state", saved.WriteSnapshot(&file))
	l.w.must("a restore of the state", l.state.Restore(io.NopCloser(&file)))
	l.view, l.views = l.state.View(), nil
}

// forgetSince has the checks of the state expect no more than a snapshot of it knows.
func (w *World) forgetSince(saved *fsm.View) {
	for r := range w.log.view.EachReservation() {
		old, ok := saved.Reservation(r.ID)
		revived := !old.Live() && r.Live() || old.State == api.StateEnding && saved.Era() != w.log.view.Era() // by an earlier restore
		if !ok || revived || old.VLAN != r.VLAN || !old.ParkedAt.Equal(r.ParkedAt) {
			w.gaps.orphans[r.ID] = true
		}
	}
	for id, t := range w.people.told {
		old, ok := saved.Reservation(id)
		t.silent = t.silent || !ok || old.Modified < t.index
	}
	maps.DeleteFunc(w.people.kept, func(id string, _ bool) bool { return diskOf(saved, id).ID == "" })
	for _, d := range w.log.view.DataVolumes("") {
		if old, _ := saved.DataVolume(d.ID); old.Reservation != d.Reservation {
			w.gaps.plugged[[2]string{d.Reservation, d.ID}] = true
		}
	}
	for id, d := range w.custody.data {
		old, _ := saved.DataVolume(id)
		now, _ := w.log.view.DataVolume(id)
		takenBack := old.Deleted != nil && now.Named() // the saved state knows of no writes since
		d.backedUp = d.backedUp && old.Backups.Every > 0 && !takenBack
		if old.Deleted != nil && expired(d.lapsed) { // expiries are those of the saved state
			d.expires = d.lapsed
		}
	}
	for id := range w.disks.used {
		w.gaps.unmade[id] = !diskOf(saved, id).Made
	}
	for _, h := range w.keepers() { // a node may yet start by its old assignment
		for _, id := range h.machine.Inventory().Volumes {
			w.gaps.unmade[id] = !diskOf(saved, id).Made
		}
	}
	w.mail.owed = nil
	clear(w.books)
	clear(w.budgets.ran)
}

// attend has the operator do what the manual says after a restore. Sometimes the operator takes a while.
func (w *World) attend() {
	if w.gaps.era == 0 || !w.healed && w.rng.IntN(3) == 0 {
		return
	}
	found, _ := w.findings()
	if slices.ContainsFunc(found, func(f api.Finding) bool { return f.Kind == api.FindingKept && f.Fixable }) {
		w.operator("doctor --fix", func(ctx context.Context, c *control.Control) error { return c.AllowRemovals(ctx, operator()) })
	}
	for _, o := range w.log.view.UnknownVolumes() {
		if w.rng.IntN(4) > 0 {
			w.operator("adopt "+o.ID, func(ctx context.Context, c *control.Control) error {
				return c.AdoptVolume(ctx, operator(), o.Host, o.ID, api.VolumeAdopt{Name: w.people.newName(), Project: "found"})
			})
		} else if diskOf(w.log.view, o.ID).ID == "" {
			w.operator("discard "+o.ID, func(ctx context.Context, c *control.Control) error {
				return w.custody.ask(o.ID, true, func() error { return c.DiscardVolume(ctx, operator(), o.Host, o.ID) })
			})
		}
	}
}

// crowdedOut reports whether disks that were found or adopted after a restore have taken the room of a reservation.
func (w *World) crowdedOut(r *model.Reservation) bool {
	v := w.log.view
	return w.gaps.era > 0 && slices.ContainsFunc(v.Hosts(), func(h model.Host) bool { return h.Short != "" && v.ShortFor(r.ID, h) })
}

// noteAbsent notes what the stores have that a census has not reached.
func (w *World) noteAbsent(v *fsm.View) {
	if w.gaps.founded == 0 || v.InCensus() {
		return
	}
	for _, h := range w.hosts {
		known, _ := v.Host(h.id)
		away := known.Status != model.HostAlive || v.Clock().Sub(v.Gap().To) >= 5*time.Minute
		if said, _ := v.HostStatus(h.id); away && said.Applied < w.gaps.founded {
			for _, id := range h.machine.Inventory().Volumes {
				if known := diskOf(v, id); h.hasLast(id) && !known.Location().On(h.id) {
					w.gaps.absent[id] = h
				}
			}
		}
	}
	w.gaps.founded = 0
}

// fork reports whether the state could not know of the newest copy of a volume. From then on that copy is a datum by itself.
func (g *gaps) fork(id string) bool {
	if h := g.absent[id]; h != nil && h.holds(id) {
		g.forked[id] = true
		return true
	}
	return false
}
