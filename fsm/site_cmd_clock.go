package fsm

import (
	"cmp"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// ClockAdvance carries the leader's time; everything due by it happens.
type ClockAdvance struct{}

var _ = register[ClockAdvance](TypeClockAdvance)

func (ClockAdvance) apply(t *tx) error {
	t.advanceShutdowns()
	// Several things may be due for one reservation, one after another: each
	// step moves its deadline on, so that this ends.
	for again := true; again; {
		again = false
		for _, r := range all(upTo(scan[model.Reservation](t.reader, tabReservations, "due", ""), func(r *model.Reservation) bool {
			at, ok := due(r)
			return ok && !at.After(t.now)
		})) {
			t.elapse(clone(r))
			again = true
		}
	}
	t.expire()
	t.lapseGroups()
	t.lapseRoles()
	t.expireData()
	t.ageJobUse()
	t.ageLedger()
	t.ageRefusals()
	t.erasePeople()
	return nil
}

// elapse does what is due for r.
func (t *tx) elapse(r *model.Reservation) {
	over := !r.End.After(t.now)
	if over && r.State == api.StateActive {
		t.timeOutRun(r)
	}
	switch {
	case r.Lingers():
		r.LingersUntil = time.Time{}
		t.rewrite(r)
	case !r.Live():
		t.forgetReservation(r)
	case r.State == api.StateWaitlisted:
		r.Outcome, r.Message = api.StateFailed, model.WaitedInVain+r.Wait.Message
		t.noteWaited(r)
		t.close(r)
	case r.State == api.StateBooked && r.Kept:
		t.parkAgain(r, "its slot passed before it could be provisioned")
	case r.State == api.StateBooked:
		r.Outcome, r.Message = api.StateFailed, "its slot passed before it could be provisioned"
		t.close(r)
	case r.State == api.StateProvisioning && over && model.Resumed(r):
		t.end(r, api.StateParked, "its slot ended before it was ready again")
	case r.State == api.StateProvisioning && over && r.Reprieved():
		t.end(r, api.StateParked, "its slot ended before it was ready")
	case r.State == api.StateProvisioning && over:
		t.end(r, api.StateFailed, "its slot ended before it was ready")
	case r.State == api.StateEnding: // its grace is over
		r.StopAt, r.EndIndex = time.Time{}, t.index
		t.farewell(r, "its grace is over")
		t.touchAll(r.ID)
		t.save(r)
		t.settle(r.ID)
	case r.State == api.StateParked && r.ParkedUntil.Equal(r.Reprieve.Until):
		t.end(r, api.StateEnded, "it was kept for seven days after "+reprieveText(r.Reprieve.Cause))
	case r.State == api.StateParked:
		t.end(r, api.StateEnded, "it was parked for as long as was asked for")
	case over && (model.Parks(r) || r.Reprieved()):
		t.endBy(r, api.StateParked, "its slot is over", r.End.Add(r.Grace))
	case over:
		t.endBy(r, api.StateEnded, cmp.Or(r.Files.CutShort, "its slot is over"), r.End.Add(r.Grace))
	default:
		t.passing(r)
	}
}

// passing does what is due while a reservation goes on.
func (t *tx) passing(r *model.Reservation) {
	if r.State == api.StateReady && !r.Start.After(t.now) {
		t.activate(r)
	}
	if at, ok := nextWarning(r); ok && !at.After(t.now) {
		t.warn(r)
	}
	t.overdue(r)
	t.unstall(r)
	t.endExtras(r)
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if !n.Power.BackBy.After(t.now) {
			n.EndRestart()
		}
		if n.Drains() && !n.LeaveBy.IsZero() && !n.LeaveBy.After(t.now) {
			n.SetDeadline(n.LeaveBy, true)
			t.touch(r.Nodes[0].Host) // which may have to drain it now
		}
	}
	t.save(r)
	t.settle(r.ID)
}

// expire removes holds, idempotency keys and tokens past their time.
func (t *tx) expire() {
	for _, h := range all(upTo(scan[model.Hold](t.reader, tabHolds, "due", ""), func(h *model.Hold) bool { return !h.Expires.After(t.now) })) {
		t.endHold(h)
	}
	t.forgetApprovals()
	for _, k := range all(upTo(scan[keyRow](t.reader, tabKeys, "due", ""), func(k *keyRow) bool {
		return !k.Expires.After(t.now)
	})) {
		t.del(tabKeys, k)
	}
	for _, k := range all(upTo(scan[model.Token](t.reader, tabTokens, "due", ""), func(k *model.Token) bool {
		return !k.Expires.Add(model.TokenGrace).After(t.now)
	})) {
		t.del(tabTokens, k)
	}
}

// upTo yields rows while keep holds.
func upTo[T any](seq func(func(*T) bool), keep func(*T) bool) func(func(*T) bool) {
	return func(yield func(*T) bool) {
		seq(func(row *T) bool { return keep(row) && yield(row) })
	}
}
