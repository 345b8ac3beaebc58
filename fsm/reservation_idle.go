package fsm

import (
	"fmt"
	"iter"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// An active cluster is idle while the hosts of all its nodes call them quiet. A node of which nothing is known is
// not quiet. With Policy.IdleAfter the leader takes such a cluster through two steps:
//
//	warned   Idle.ParkAt is set. Any use ends that, and so does ReservationKeep
//	parked   its disks are kept at least as long as its slot would have kept them

// trackIdleTime brings the reservation up to what hosts say of the use of its nodes.
func (e *edit) trackIdleTime() {
	t, r := e.t, e.r
	if !t.has(idleTracking) {
		return
	}
	idle := r.State == api.StateActive && !r.Halted() && !r.HasOpenRun()
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if !e.unaffected(i) {
			o, ok := t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
			stopped := n.State == model.NodeStopped && !r.Halted()
			unused := n.State == model.NodeReady && ok && o.Quiet
			if quiet := stopped || unused; quiet != n.Quiet {
				n.Quiet, e.dirty = quiet, true
				countPeriod(r, t.now)
			}
		}
		idle = idle && n.Quiet
	}
	switch {
	case idle && r.Idle.Since.IsZero():
		r.Idle.Since, e.dirty = later(t.now.Add(-model.QuietAfter), usableFrom(r)), true
	case !idle && !r.Idle.Since.IsZero():
		t.unwarn(r, event.IdleParkingCancelled{Cause: event.IdleInUse})
		r.Idle, e.dirty = api.Idle{}, true
	}
}

// unwarn takes back the warning that an idle cluster will be parked. It adds the cluster's name to the event.
func (t *tx) unwarn(r *model.Reservation, cancelled event.IdleParkingCancelled) {
	if r.Idle.ParkAt.IsZero() {
		return
	}
	r.Idle.ParkAt, cancelled.Cluster = time.Time{}, r.Name
	t.emit(r.ID, "", cancelled)
	t.withdrawNotice(r)
}

// withdrawNotice takes back the text that is shown in a cluster.
func (t *tx) withdrawNotice(r *model.Reservation) {
	if wasWarned(r) { // the warning of its end comes back
		t.noticeEnd(r)
		return
	}
	r.Notices = nil
	for _, h := range noticeHosts(r) {
		t.touch(h)
	}
}

// withdrawIdleWarnings is for a new Policy.IdleAfter. Clusters that it concerns are warned anew.
func (t *tx) withdrawIdleWarnings() {
	for _, old := range all(scan[model.Reservation](t.reader, tabReservations, "idle", "")) {
		if !old.Idle.ParkAt.IsZero() {
			r := clone(old)
			t.unwarn(r, event.IdleParkingCancelled{Cause: event.IdlePolicyChanged})
			t.save(r)
		}
	}
}

func reservationByIdle(r *model.Reservation) string {
	if r.Idle.Since.IsZero() || r.OnDemand() { // that ends instead
		return ""
	}
	return key(r.ID)
}

// IdleClusters yields each idle cluster that is to be warned or parked, with the time of that step.
func (v *View) IdleClusters() iter.Seq2[string, time.Time] {
	return func(yield func(string, time.Time) bool) {
		m, _ := v.Meta()
		if m.Policy.IdleAfter == 0 {
			return
		}
		for r := range scan[model.Reservation](v.reader, tabReservations, "idle", "") {
			if at, ok := idleStepAt(r, m.Policy.IdleAfter, v.st.Clock); ok && !yield(r.ID, at) {
				return
			}
		}
	}
}

// idleStepAt returns when an idle cluster is warned or parked. ok is false if its slot ends before it would be
// parked, or if its disks are booked for less or more than any parking lasts.
func idleStepAt(r *model.Reservation, after time.Duration, now time.Time) (at time.Time, ok bool) {
	if at = r.Idle.ParkAt; !at.IsZero() {
		return at, at.Before(r.End) && idleParking(r, at) <= api.ParkMax
	}
	at = r.Idle.Since.Add(after)
	parkAt := later(at, now).Add(min(after, model.IdleNoticeMax))
	keep := idleParking(r, parkAt)
	return at, after > 0 && !r.Idle.Since.IsZero() && parkAt.Before(r.End) && keep >= time.Hour && keep <= api.ParkMax
}

// idleParking returns for how long from a time the disks of the cluster are booked.
func idleParking(r *model.Reservation, from time.Time) time.Duration {
	return max(model.StorageUntil(r).Add(-model.Turnaround).Sub(from).Truncate(time.Second), time.Second)
}

// IdleStep warns a cluster that has been idle for too long, or parks one that was warned.
type IdleStep struct {
	ID string
	// Longer is how long its disks are kept, if that is more than what is booked for them.
	Longer time.Duration
}

// ReservationKeep says that an idle cluster is wanted. Its idle time begins anew.
type ReservationKeep struct{ ID, By string }

var (
	_ = register[IdleStep](TypeIdleStep)
	_ = register[ReservationKeep](TypeReservationKeep)
)

func (c IdleStep) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	m, err := t.meta()
	if err != nil {
		return err
	}
	if at, ok := idleStepAt(old, m.Policy.IdleAfter, t.now); !ok || at.After(t.now) {
		return fmt.Errorf("reservation %q has not been idle for long enough: %w", old.ID, ErrState)
	}
	r, idle := clone(old), t.now.Sub(old.Idle.Since).Round(time.Minute)
	if r.Idle.ParkAt.IsZero() {
		r.Idle.ParkAt = t.now.Add(min(m.Policy.IdleAfter, model.IdleNoticeMax)).Truncate(time.Second)
		text := fmt.Sprintf("%s has had no login, job or load for %s. At %s it is parked, and its disks are kept. To prevent that, use it, press Keep on its page, or run: vcnctl keep %s",
			r.Name, api.FormatDuration(idle), r.Idle.ParkAt.Format(time.RFC3339), r.Name)
		t.emit(r.ID, "", event.ClusterIdle{Cluster: r.Name, For: idle, ParkAt: r.Idle.ParkAt})
		t.notice(r, text)
		t.save(r)
		return nil
	}
	keep := max(idleParking(r, t.now), min(c.Longer, api.ParkMax), time.Hour)
	longer := keep > idleParking(r, t.now)
	if t.cutSlot(r, keep); longer {
		if err := t.parkQuota(r, nil); err != nil {
			return err
		}
	}
	t.approved = !longer // the project had these disks for so long
	return t.park(r, "parked: it was idle for "+api.FormatDuration(idle))
}

func (c ReservationKeep) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if !old.Running() {
		return fmt.Errorf("%s is %s, and only a cluster that runs can be kept: %w", old.Name, old.State, ErrState)
	}
	if t.result = old; old.Idle.Since.IsZero() {
		return nil
	}
	r := clone(old)
	t.unwarn(r, event.IdleParkingCancelled{Cause: event.IdleKept, By: actorOf(c.By)})
	r.Idle.Since = t.now
	t.save(r)
	t.result = r
	return nil
}
