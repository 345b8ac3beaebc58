package fsm

import (
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
)

// OutageNote says that the site was out of service since the command before it. A leader commits it before anything
// else can move the clock. So a repeated one finds no time to account for, and changes nothing.
type OutageNote struct{}

var _ = register[OutageNote](TypeOutageNote)

// LastOutage returns the last time in which the site was out of service; zero if there was none.
func (v *View) LastOutage() model.Gap { return v.st.Outage }

func (OutageNote) apply(t *tx) error {
	length := t.now.Sub(t.before)
	if length < model.OutageMin {
		return nil
	}
	t.state.Outage = model.Gap{From: t.before, To: t.now}
	t.emit("", "", event.SiteOutage{From: t.before, To: t.now})
	t.refundSince(t.before)
	t.restartIdleTimes()
	t.postponeLapses(t.before)
	if length > model.LongOutage {
		t.postponeExpiries()
	}
	t.awaitHostsAnew()
	return nil
}

// refundSince refunds all clusters and data volumes from a time until now. It reaches back only to the last save of
// each row, so a command calls it before it saves any.
func (t *tx) refundSince(from time.Time) {
	for _, r := range all(scan(t.reader, tabReservations, "name", "")) {
		if r.Placed() { // what has not begun is refunded anyway
			t.refundCluster(clone(r), from)
		}
	}
	for _, v := range all(scan(t.reader, tabDataVolumes, "name", "")) {
		volumeAccrued(v, t.now, func(s Span) { t.record(volumeAccount(v), s.refund(from, t.now)) })
		t.putData(*v)
	}
}

// refundCluster refunds one cluster from a time until now, and leaves that time out of what it ran.
func (t *tx) refundCluster(r *model.Reservation, from time.Time) {
	for m := range metersOf(r) {
		m.accrued(t.now, func(s Span) { t.record(clusterAccount(r, m.pool), s.refund(from, t.now)) })
	}
	if len(r.Periods) == 0 && t.has(restoreMigrations) { // release 0.1 stored none, and the ledger counts from the stored one
		t.updatePeriods(r)
		t.putReservation(clone(r))
	}
	countPeriod(r, from)
	t.save(r)
	if p := r.OpenPeriod(); p != nil { // after the save, which would write the skipped time into the ledger
		p.Counted = later(p.Counted, model.Earliest(t.now, r.End.Add(r.Grace)))
	}
}

// restartIdleTimes lets the idle time of each cluster begin anew.
func (t *tx) restartIdleTimes() {
	for _, old := range all(scan(t.reader, tabReservations, "idle", "")) {
		if old.End.After(t.now) {
			r := clone(old)
			t.unwarn(r, event.IdleParkingCancelled{Cause: event.IdleSiteOutage})
			r.Idle.Since = t.now
			t.save(r)
		}
	}
}
