package world

import (
	"bytes"
	"context"
	"io"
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
	// lateRestore restores a snapshot when the site has run for lateBy after its busy hours. It may be nil.
	lateRestore func()
	lateBy      time.Duration
	// unmade has the disks that were made in a gap.
	unmade map[string]bool
	// plugged has the reservations and data volumes that came together in a gap.
	plugged map[[2]string]bool
	// doubted has the accesses to files that had sudo on a volume whose store could not vouch for its last assignment.
	doubted []string
}

// saveState takes a snapshot of the control state, and returns a function that restores it on this host.
func (h *host) saveState(f fault) (restore func()) {
	w := h.w
	saved, within := w.log.view, min(f.lasts/2+time.Second, time.Hour)
	if w.copying {
		w.sched.spawn(w.people.life.ctx, w.people.life, w.some(within), "a hasty owner", func(ctx context.Context) {
			w.people.hurry(ctx, pick(w, [][]act{{(*people).move}, pick(w, habits)}))
		})
	}
	w.sched.after(w.some(within), "a manager", w.access.sendManager)
	if w.villagers.used {
		w.sched.after(w.some(within), "a villager", w.villagers.sendVillager)
	}
	w.sched.after(w.some(within), "somebody", func() {
		if !w.healed {
			w.people.come()
		}
	})
	return func() {
		if !w.healed && !h.dark && w.log.format == fsm.FormatReads {
			if w.rng.IntN(4) == 0 {
				h.loseNeighbour()
			}
			h.restoreState(saved)
			w.sched.after(w.some(time.Minute), "the operator asks the doctor", w.attend)
		}
	}
}

// loseNeighbour switches another host off, mostly for so long that it misses a recovery that begins now.
func (h *host) loseNeighbour() {
	w := h.w
	other := (h.n + 1 + w.rng.IntN(len(w.hosts)-1)) % len(w.hosts)
	w.faults = slices.Concat([]fault{{kind: "power", host: other, lasts: 10*time.Minute + w.some(time.Hour)}}, w.faults)
	w.befall()
}

// restoreState founds the group anew on this host, from a snapshot.
func (h *host) restoreState(saved *fsm.View) {
	w := h.w
	w.stir()
	h.crash()
	w.loseLeader()
	w.beginRecovery(saved)
	w.gaps.last = append(w.gaps.last, w.log.view)
	w.log.restore(saved)
	w.uids.restore(saved, w.gaps.era > 0)
	w.gaps.era++
	w.mustApply(fsm.GroupFounded{Era: w.gaps.era, From: saved.Clock()}, time.Now())
	for _, o := range w.hosts {
		if p := o.proc; p != nil {
			p.sent = model.HostReport{}
			w.sched.spawn(p.ctx, p.life, w.some(time.Second), "register "+o.id, p.register)
		}
	}
	h.start()
	w.forgetGone()
}

// orderedBy returns the latest state of the group that has ordered a step. A restore calls back no step.
func (w *World) orderedBy(step context.Context) *fsm.View {
	era, ok := step.Value(eraKey{}).(uint64)
	if ok && w.excuseIf(era < w.gaps.era && step.Value(aloneKey{}) == nil, earlierStep) {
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
