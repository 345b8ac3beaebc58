package plan

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// explainer explains one reservation, line by line.
type explainer struct {
	v    *fsm.View
	r    model.Reservation
	now  time.Time
	zone *time.Location
	out  *api.Explanation
}

func (x *explainer) say(format string, args ...any) {
	x.out.Lines = append(x.out.Lines, fmt.Sprintf(format, args...))
}

func (x *explainer) clock(t time.Time) string { return minuteText(t, x.zone) }

func minuteText(t time.Time, zone *time.Location) string {
	return t.In(zone).Format("2006-01-02T15:04Z07:00")
}

// state explains what the reservation's state means for it.
func (x *explainer) state() {
	r := x.r
	switch r.State {
	case api.StateWaitlisted:
		x.waiting()
	case api.StateBooked:
		x.say("it is promised: hosts that can carry it are kept free from %s to %s, and may change until then",
			x.clock(r.Provision), x.clock(timesOf(&r).until()))
		x.say("provisioning begins %s before its start, as it is expected to take that long (learned from what was measured)",
			api.FormatDuration(r.Start.Sub(r.Provision)))
		if r.Kept {
			x.say("its disks exist and stay on their storage hosts")
		}
	case api.StateParked:
		x.say("it is parked: only its disks are kept, until %s; vcnctl resume brings it back", x.clock(r.ParkedUntil))
	case api.StateEnding:
		x.say("it is ending as %s: %s", r.Outcome, r.Message)
	case api.StateProvisioning, api.StateReady, api.StateActive:
		x.say("its hosts are bound since %s and are held until %s", x.clock(r.Provision), x.clock(timesOf(&r).until()))
	default:
		x.say("it is over: %s", r.Message)
	}
	if !r.ReadyAt.IsZero() {
		if d := r.Start.Sub(r.ReadyAt); d >= 0 {
			x.say("it was ready %s before its start", api.FormatDuration(d))
		} else {
			x.say("it was ready %s after its start; %s had been expected", api.FormatDuration(-d), api.FormatDuration(r.Lead))
		}
	}
	mayRun := r.Running() || r.State == api.StateBooked || r.State == api.StateWaitlisted
	if text := x.v.ShutdownWarning(fsm.SlotOf(&r)); text != "" && mayRun {
		x.say("%s", text)
	}
	for _, cond := range r.Conditions {
		x.say("%s since %s: %s", cond.Type, x.clock(cond.Since), cond.Message)
	}
}

func (x *explainer) waiting() {
	w := x.r.Wait
	x.say("it waits for a start from %s to %s; then it fails", x.clock(w.Earliest), x.clock(w.Latest))
	if w.Message != "" {
		x.say("when it came this was short: %s", w.Message)
	}
	list := x.v.Waitlist()
	at := slices.IndexFunc(list, func(o model.Reservation) bool { return o.ID == x.r.ID })
	x.say("it is number %d of %d in the waitlist; who is before it is tried first", at+1, len(list))
	x.say("it was passed by %d that fitted where it did not; after %d nobody whose slot overlaps its window is booked before it", w.Passed, model.PassedMax)
}

// nodes explains the hosts of each node. inv leaves out the reservation.
func (x *explainer) nodes(inv *placement.Inventory) {
	r := x.r
	q := placeRequest(nodeRequests(r.Nodes, false), timesOf(&r))
	q.HomeStore = homeStore(x.v, &r.Spec)
	if q.From.Before(x.now) {
		q.From = x.now
	}
	if !q.From.Before(q.Until) {
		q.Until = q.From.Add(time.Minute)
	}
	plan := sameSeats(nodeRequests(r.Nodes, true))
	for i, n := range r.Nodes {
		why, passed := inv.Why(q, plan, i)
		if n.Extra() {
			why, passed = "it follows the queue, and this host had room for it until "+n.Until.In(Zone(r.Zone)).Format(time.RFC3339), nil
		}
		x.out.Nodes = append(x.out.Nodes, api.NodeWhy{Node: n.Name, Host: hostName(x.v, n.Host), Storage: hostName(x.v, n.Location().Server()), Why: why, Passed: passed})
	}
}

// explainWaiting explains what a waitlisted reservation lacks now.
func (r *round) explainWaiting(x *explainer, inv *placement.Inventory) {
	d := claimDraft(&x.r, x.now)
	r.limit(x.v, d)
	times, _, err := findSlot(inv, d, r.leadOf(x.v, d, x.now), x.now, d.behind(x.v, waitlist(x.v.Waitlist()).aheadOf(x.r.ID)))
	var no *placement.NoFit
	switch {
	case err == nil:
		x.say("there is room for it from %s now; it is about to be booked", x.clock(times.start))
	case errors.As(err, &no) && len(no.Reasons) > 0:
		x.say("short now: %s", no.Reasons[0])
	}
}

// Explain returns why a reservation has its place or has none, and what stands in the way of a
// longer one.
func (p *Planner) Explain(id string, sees func(string) bool, now time.Time) (api.Explanation, error) {
	round := &round{Planner: p, now: now, dry: true}
	v, inv := round.snapshot()
	r, ok := v.Reservation(id)
	if !ok {
		return api.Explanation{}, NoReservation(id)
	}
	inv = forOwner(v, inv, r.ID)
	e := api.Explanation{ID: r.ID, Name: r.Name, State: r.State, Lines: []string{}, Nodes: []api.NodeWhy{}}
	x := &explainer{v: v, r: r, now: round.now, out: &e, zone: Zone(r.Zone)}
	x.state()
	held := v.BookingsOf(r.ID)
	if r.State == api.StateWaitlisted {
		round.explainWaiting(x, inv)
	}
	if !r.Live() || r.State == api.StateWaitlisted || r.State == api.StateParked || r.State == api.StateEnding {
		return e, nil
	}
	if r.Running() {
		x.blockedMoves(inv, sees)
	}
	w := &changePlan{round: round, v: v, r: r, sees: sees, times: timesOf(&r)}
	longest := w.longest(inv, held, r.Start.Add(api.SlotLengthMax))
	end := longest.end.UTC()
	e.Until, e.Causes = &end, append(w.blockers(longest), wording.Plain(w.volumesWanted(end)...)...)
	if no := shortage(noFit(w.quota().check(w.demand(r.Nodes, end.Add(time.Second))))); no != nil {
		e.Causes = append(e.Causes, no.Causes...)
	}
	if next := end.Add(time.Second); v.LastEndWithAddress(&r, next).Before(next) {
		e.Causes = append(e.Causes, api.Cause{Text: "it keeps its public address, and another cluster needs one then"})
	}
	e.Blocked = wording.Reasons(e.Causes)
	inv.Remove(held...)
	x.nodes(inv)
	return e, nil
}
