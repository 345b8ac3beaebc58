package fsm

import (
	"cmp"
	"iter"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// What accrues between two saves of a reservation follows from the earlier record alone:
//
//	booked     its nodes and their disks within the slot and its grace, and its disks while they are parked
//	ran        its periods, and the parked disks
//	refunded   the booked share of each node that vcn owes (Node.Owed); before it is ready, of all nodes; disks in a reprieve

// meter writes down what a reservation has accrued between its stored record and the one that is being
// saved.
func (t *tx) meter(was, r *model.Reservation) {
	if !t.has(usageLedger) {
		return
	}
	for m := range metersOf(was) {
		account := clusterAccount(r, m.pool)
		account.Owner = cmp.Or(was.Owner, r.Owner) // the former owner pays until a hand-over
		record := func(s Span) { t.record(account, s) }
		m.accrued(t.now, record)
		if p := was.OpenPeriod(); p != nil {
			record(periodSpan(p, r.Periods[len(r.Periods)-1].Counted, m))
		}
	}
	r.Metered = t.now
	t.owe(was, r)
}

// meterLast writes down the periods of a closed reservation that is forgotten, if an older program has
// closed it.
func (t *tx) meterLast(r *model.Reservation) {
	if t.has(usageLedger) && !r.IsFileAccess() {
		metered{Reservation: r}.accrued(t.now, func(s Span) { t.record(clusterAccount(r, ""), s) })
	}
}

// meterData writes down what a data volume has accrued until its record is replaced.
func (t *tx) meterData(v *model.DataVolume) {
	if !t.has(usageLedger) || v.Of != "" {
		return
	}
	if was, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(v.ID)); ok && was.Of == "" {
		account := volumeAccount(v)
		account.Owner = was.Owner // the former owner pays until a hand-over
		volumeAccrued(was, t.now, func(s Span) { t.record(account, s) })
	}
	v.Metered = t.now
}

// unrecorded gives what the reservations and data volumes of a project have accrued since they were saved.
func (x reader) unrecorded(project string, now time.Time, give func(Account, Span)) {
	for r := range scan[model.Reservation](x, tabReservations, "metered", key(project)) {
		unrecordedOf(r, now, give)
	}
	for v := range scan[model.DataVolume](x, tabDataVolumes, "name", key(project)) {
		volumeAccrued(v, now, func(s Span) { give(volumeAccount(v), s) })
	}
}

// unrecordedOf gives what a reservation has accrued since it was saved.
func unrecordedOf(r *model.Reservation, now time.Time, give func(Account, Span)) {
	if isRecordedInFull(r) {
		return
	}
	if r.State == api.StateBooked && now.Before(r.Start) && r.ParkedAt.IsZero() && len(r.Periods) == 0 {
		return // nothing has accrued, and a full calendar has mostly such bookings
	}
	for m := range metersOf(r) {
		m.accrued(now, func(s Span) { give(clusterAccount(r, m.pool), s) })
		if p := r.OpenPeriod(); p != nil {
			give(clusterAccount(r, m.pool), periodSpan(p, model.Earliest(now, r.End.Add(r.Grace)), m))
		}
	}
}

// reservationByMetered has the reservations of which the ledger may lack something.
func reservationByMetered(r *model.Reservation) string {
	if isRecordedInFull(r) {
		return ""
	}
	return key(r.Project, r.ID)
}

// isRecordedInFull reports whether a reservation is over, and the ledger has all of it.
func isRecordedInFull(r *model.Reservation) bool {
	return !r.Live() && (!r.Metered.IsZero() || len(r.Periods) == 0)
}

func clusterAccount(r *model.Reservation, pool string) Account {
	return Account{Project: r.Project, Owner: r.Owner, ID: r.ID, Name: r.Name, Pool: pool}
}

// metered is a reservation as one of its accounts counts it: its devices of a pool or, without a pool, all else.
type metered struct {
	*model.Reservation
	pool string
	at   time.Time // extra workers that have ended by then count as nothing
}

// metersOf yields the accounts of a reservation. Access to files has none.
func metersOf(r *model.Reservation) iter.Seq[metered] {
	return func(yield func(metered) bool) {
		if r.IsFileAccess() || !yield(metered{Reservation: r}) {
			return
		}
		for pool := range model.DevicesOf(r.Nodes).All() {
			if !yield(metered{Reservation: r, pool: pool}) {
				return
			}
		}
	}
}

func volumeAccount(v *model.DataVolume) Account {
	return Account{Project: v.Project, Owner: v.Owner, ID: v.ID, Name: v.Name, Volume: true}
}

// steady returns the span in which each second adds the same.
func steady(from, until time.Time, second Tally) Span {
	s := Span{From: from.Unix(), Until: until.Unix()}
	if n := s.Until - s.From; n > 0 {
		s.Tally = Tally{Sum{}.Plus(second.Booked, n), Sum{}.Plus(second.Ran, n), Sum{}.Plus(second.Refunded, n), Sum{}.Plus(second.Idle, n)}
	}
	return s
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func volumeAccrued(v *model.DataVolume, now time.Time, give func(Span)) {
	if !v.Present() || v.GivesWay() || v.Lost() {
		return
	}
	size := SumOf(model.DiskNeeds(v.SizeBytes), 1)
	kept := steady(later(v.Created, v.Metered), model.Earliest(now, v.Until), Tally{Booked: size, Ran: size})
	give(kept)
	give(kept.refund(v.Reprieve.From, v.Reprieve.Until))
}

// refund returns the span that cancels what s charges in [from, until).
func (s Span) refund(from, until time.Time) Span {
	part := s.part(from.Unix(), until.Unix())
	part.Tally = Tally{Refunded: part.Charged()}
	return part
}

// rateOf returns what one booked second of the i-th node comes to.
func (r metered) rateOf(i int) Sum { return r.rateAt(i, r.Nodes[i].BookedSize()) }

// rateAt returns what one second of the i-th node comes to at a size. The frontend stands for the cluster.
func (r metered) rateAt(i int, size model.GuestSize) Sum {
	n := &r.Nodes[i]
	if n.LeftIndex != 0 || n.Extra() && !model.Earliest(n.Until, r.End).After(r.at) {
		return Sum{}
	} else if r.pool != "" {
		count, _ := n.Devices.Of(r.pool)
		return SumOf(Amounts{calendar.Units: int64(count)}, 1)
	}
	needs := size.Guest().Plus(n.DiskNeeds())
	if i == 0 {
		needs = needs.Plus(model.ClusterNeeds())
	}
	s := SumOf(needs, 1)
	s[SumNodes] = 1
	return s
}

func (r metered) rate() (s Sum) {
	for i := range r.Nodes {
		s = s.Plus(r.rateOf(i), 1)
	}
	return s
}

// accrued gives all that the ledger lacks of a reservation until now, but the rest of an open period.
func (r metered) accrued(now time.Time, give func(Span)) {
	since := r.Metered
	if since.IsZero() {
		since = beforeLedger(r.Reservation, now, give)
	}
	if from, until := later(since, r.Start), model.Earliest(now, r.End.Add(r.Grace)); from.Before(until) && (r.State == api.StateBooked || r.Running() || r.InGrace()) {
		r.booked(from, until, give)
	}
	var parked time.Time // until when its disks lie there outside of a slot
	switch {
	case r.State == api.StateParked, r.State == api.StateEnding && model.Parks(r.Reservation) && !r.InGrace():
		parked = r.DisksUntil()
	case !r.ParkedAt.IsZero() && (r.State == api.StateBooked || r.Running()):
		parked = r.Start
	}
	if until := model.Earliest(now, parked); since.Before(until) {
		r.at = Forever // extra workers are not parked
		second := Tally{Booked: Sum{SumStorage: r.rate().Of(calendar.Storage)}}
		if r.OpenPeriod() == nil {
			second.Ran = second.Booked
		}
		kept := steady(since, until, second)
		give(kept)
		if r.Rebuilding {
			give(kept.refund(since, until))
		} else {
			give(kept.refund(r.Reprieve.From, r.Reprieve.Until))
		}
	}
}

// booked gives what is booked and refunded of a part of the slot. An extra worker costs nothing after its end, also
// if nobody led at that time.
func (r metered) booked(from, until time.Time, give func(Span)) {
	part := func(to time.Time) {
		if r.at, to = from, model.Earliest(to, until); from.Before(to) {
			give(steady(from, to, Tally{Booked: r.rate()}))
			r.refunds(from, to, give)
			from = to
		}
	}
	for end := range model.ByEnd(r.Nodes, r.End) {
		part(end)
	}
	part(until)
}

// refunds gives what is refunded of a part of the slot.
func (r metered) refunds(from, until time.Time, give func(Span)) {
	switch r.State {
	case api.StateBooked:
		give(steady(from, until, Tally{Refunded: r.rate()}))
	case api.StateProvisioning: // no node is of use before all are ready
		var owed time.Time
		for i := range r.Nodes {
			owed = later(owed, r.Nodes[i].Owed)
		}
		give(steady(from, model.Earliest(until, owed), Tally{Refunded: r.rate()}))
	default:
		var all Sum // of the nodes that are owed all the time, as most are
		for i := range r.Nodes {
			if owed := r.owedUntil(&r.Nodes[i]); !owed.Before(until) {
				all = all.Plus(r.rateOf(i), 1)
			} else if owed.After(from) {
				give(steady(from, owed, Tally{Refunded: r.rateOf(i)}))
			}
		}
		give(steady(from, until, Tally{Refunded: all}))
	}
}

// owedUntil returns until when a node is refunded. No worker is of use without its frontend.
func (r metered) owedUntil(n *model.Node) time.Time {
	if n.Power.Off {
		return n.Owed
	}
	return later(n.Owed, r.WorkersOwed)
}

// beforeLedger gives the periods that an older program has counted. They are all that is known, so they
// count as booked, too. It returns the time from which the record itself says what accrues.
func beforeLedger(r *model.Reservation, now time.Time, give func(Span)) time.Time {
	for i := range r.Periods {
		give(periodPast(&r.Periods[i], r))
	}
	switch p := r.OpenPeriod(); {
	case p != nil:
		return p.Counted
	case r.State == api.StateActive:
		return usableFrom(r)
	case r.Kept:
		return r.ParkedAt
	}
	return now
}

// owe notes of each node until when it is refunded. A node is owed from its first start, or from a fault
// of vcn, until it is ready. What a guest does is up to its owner, so its boot is owed for BootOwedMax only.
func (t *tx) owe(was, r *model.Reservation) {
	begins := r.State == api.StateProvisioning && (was.State == api.StateBooked || was.Metered.IsZero())
	rebootBy := t.state.Outage.To.Add(model.BootOwedMax) // a power cut shows only as nodes that are off
	for i := range r.Nodes {
		switch n := &r.Nodes[i]; {
		case r.Halted() && (r.Running() || r.InGrace()):
			n.Owed = Forever
		case !r.Running() && !r.InGrace(), n.Power.Off && !n.Power.OffForSite(), n.State == model.NodeReady, n.State == model.NodeDraining:
			n.Owed = time.Time{}
		case n.Owed.Equal(Forever) && n.State != model.NodeBooting: // it stays so, and atFault is dear for a thousand nodes
		case begins, n.Joining && i >= len(was.Nodes), t.atFault(r, n):
			n.Owed = Forever
		case n.Owed.Before(rebootBy) && t.now.Before(rebootBy):
			n.Owed = rebootBy
		case n.State == model.NodeBooting:
			n.Owed = model.Earliest(n.Owed, t.now.Add(model.BootOwedMax))
		}
	}
	if len(r.Nodes) > 0 && t.has(workersOwedWithFrontend) {
		r.WorkersOwed = r.Nodes[0].Owed
	}
}

// atFault reports whether vcn is known to keep a node from being ready: a host of it or of its disks is
// lost, it is moved, it has lent its room, or its cluster has lost disks.
// A guest itself can make its node off, paused or failing, so these prove nothing.
func (t *tx) atFault(r *model.Reservation, n *model.Node) bool {
	if r.Rebuilding || n.Role == api.RoleFrontend && len(t.lostData(r)) > 0 {
		return true
	}
	return n.State == model.NodeLost || n.Power.OffForSite() || n.Migration != nil && n.Migration.Switched || t.disksAway(r, n) != ""
}
