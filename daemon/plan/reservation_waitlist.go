package plan

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// waitForMax is the longest time that a reservation may wait for a start.
const waitForMax = 365 * 24 * time.Hour

// waitUntil sets the latest start of a draft that may wait. A given latest start is kept,
// because the owner has no use for a later one. Provisioning does not count as waiting.
func (r *round) waitUntil(d *draft, waitFor string) error {
	wait, err := api.ParseDuration(waitFor)
	if err != nil || wait < time.Minute || wait > waitForMax {
		return invalid("", []api.FieldError{{Field: "waitFor", Value: waitFor, Want: "a length from 1m to 1y, such as 7d"}})
	}
	if slot := d.spec.Slot; slot.Repeat != "" || slot.End != "" {
		return invalid("", []api.FieldError{{Field: "slot", Want: "a length (for) and no rule: who waits does not know the start"}})
	}
	_, first := slots(d, r.leadOf(r.state.View(), d, r.now), r.now)
	if until := first.Add(wait); !d.window.Latest.After(d.window.Earliest) || until.Before(d.window.Latest) {
		d.window.Latest = until
	}
	return nil
}

// enlist proposes a place in the waitlist for a draft that does not fit.
func (r *round) enlist(d *draft, asked model.Requested, why *Refusal) *Proposal {
	w, v := d.window, r.state.View()
	made := d.record(slotTimes{start: w.Earliest, end: w.EndOf(w.Earliest), provision: w.Earliest, grace: d.grace}, placement.Plan{})
	fsm.Waitlist(&made, model.Wait{Earliest: w.Earliest, Latest: w.Latest, Length: w.Length})
	if len(why.Causes) > 0 {
		made.Wait.Message = wording.Reasons(why.Causes)[0]
	}
	cmd := fsm.ReservationBook{Requested: asked, Reservations: []model.Reservation{made}}
	cmd.Hold, _ = ownOffers(v, d, r.now) // nobody can take them now that the name is taken
	r.mu.Lock()
	defer r.mu.Unlock()
	cmd.Images = r.images(v, []*draft{d})
	return r.keep(nil, nil).with(cmd)
}

// Claim asks for a slot for a reservation in the waitlist.
type Claim struct {
	ID string
	// Move allows promises of others to move, so that it can start as early as it wants.
	Move bool
}

func (a *Claim) propose(r *round) (*Proposal, error) {
	v, inv := r.snapshot()
	w, ok := v.Reservation(a.ID)
	if !ok || w.State != api.StateWaitlisted || suspended(v, w.Project) {
		return nil, ErrNothingToDo
	}
	inv = forOwner(v, inv, w.ID)
	d := claimDraft(&w, r.now)
	if d.window.Latest.Before(r.now) {
		return nil, ErrNothingToDo // the clock will fail it
	}
	r.limit(v, d)
	d.homeStore = homeStore(v, &d.spec)
	ahead := d.behind(v, waitlist(v.Waitlist()).aheadOf(w.ID))
	times, _, err := findSlot(inv, d, r.leadOf(v, d, r.now), r.now, ahead)
	var m relocations
	if err != nil {
		moved := false
		if a.Move && wantsRoom(err) {
			m, times, moved = r.moveFor(v, inv, d, nil, ahead)
		}
		if !moved {
			return nil, err
		}
	}
	cmd := fsm.ReservationClaim{ID: w.ID, Modified: w.Modified, Start: times.start, End: times.end, Provision: times.provision,
		Lead: times.lead, Asap: d.window.Asap}
	if !times.provision.After(r.now) {
		b, err := r.binding(&w, w.Nodes)
		if err != nil {
			return nil, err
		}
		cmd.Bind = &b
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s, err := r.site(w.ID, m)
	if err != nil {
		return nil, err
	}
	before := waitlist(s.v.Waitlist()).aheadOf(w.ID).contenders(s.v)
	plan, err := s.inv.Plan(d.request(times))
	if err != nil || d.behind(s.v, before).before(times) != nil {
		return nil, errSlotTaken
	}
	plan = avoidMaintenance(s.v, s.inv, d, times, plan)
	cmd.Passed, cmd.Seats = before.passedBy(times, nil), seats(plan)
	return r.keep(m, changePending(&w, plan.Bookings(d.request(times)))).with(cmd), nil
}

// suspended reports whether a project is suspended. Its waitlisted reservations are not booked then, and keep
// nobody from hosts.
func suspended(v *fsm.View, project string) bool {
	p, _ := v.Project(project)
	return p.Suspended != ""
}

// claimDraft returns a waitlisted reservation as a draft.
func claimDraft(r *model.Reservation, now time.Time) *draft {
	d := &draft{spec: r.Spec, id: r.ID, nodes: r.Nodes, grace: r.Grace, parkFor: timesOf(r).parkFor, undeletePeriod: r.UndeletePeriod, rolls: r.Rolls, recipes: digests(r.Recipes)}
	d.window = api.Window{Earliest: r.Wait.Earliest, Latest: r.Wait.Latest, Length: r.Wait.Length}
	if !d.window.Earliest.After(now) {
		d.window.Earliest, d.window.Asap = now, true
	}
	return d
}

// digests returns the recipes of a reservation as those of a draft.
func digests(recipes map[string]string) map[string]resolved {
	out := make(map[string]resolved, len(recipes))
	for a, digest := range recipes {
		out[a] = resolved{digest: digest}
	}
	return out
}

// couldFit refuses a draft that would not fit even if all hosts were there and free, and its project
// held nothing. It would wait in vain, and keep others from time that it can never use.
func (r *round) couldFit(d *draft) error {
	v := r.state.View()
	if err := r.neverWithinQuota(v, *d); err != nil {
		return noFit(err)
	}
	hosts := placeHosts(v)
	for i := range hosts {
		hosts[i].Unusable = ""
	}
	m, _ := v.Meta()
	hosts = append(hosts, poolHost(m.Pools))
	free := *d
	free.quota = nil
	_, _, err := findFirst(placement.New(hosts, nil), &free, r.leadOf(v, d, r.now), r.now, nil)
	return noFit(err)
}

// waitlist has waitlisted reservations, first come first.
type waitlist []model.Reservation

// span is the half-open time [from, until).
type span struct{ from, until time.Time }

// waitSpan returns the window of a waitlisted reservation: all the time that it might use.
func waitSpan(r *model.Reservation) span {
	return span{r.Wait.Earliest, r.Wait.Latest.Add(r.Wait.Length)}
}

func (s span) overlaps(from, until time.Time) bool {
	return s.from.Before(until) && s.until.After(from)
}

// starving returns the reservations that were passed as often as is fair.
func (q waitlist) starving() waitlist {
	var out waitlist
	for _, r := range q {
		if r.Wait.Passed >= model.PassedMax {
			out = append(out, r)
		}
	}
	return out
}

// passedBy adds the ids of the reservations whose windows a slot overlaps.
func (q waitlist) passedBy(s slotTimes, out []string) []string {
	for i := range q {
		if waitSpan(&q[i]).overlaps(s.provision, s.until()) && !slices.Contains(out, q[i].ID) {
			out = append(out, q[i].ID)
		}
	}
	return out
}

// before returns a *behindError or a *volumeError if a slot overlaps the window of one of the
// reservations.
func (q waitlist) before(s slotTimes) error {
	for i := range q {
		if waitSpan(&q[i]).overlaps(s.provision, s.until()) {
			if q[i].State != api.StateWaitlisted {
				return &volumeError{q[i].Message}
			}
			return &behindError{at: q[i].Wait.Latest, passed: q[i].Wait.Passed}
		}
	}
	return nil
}

// gap returns the first span of times from which hosts may be held for some length without
// overlapping a window. It lies between earliest and last, and both its ends are possible. ok is
// false if there is none.
func (q waitlist) gap(earliest, last time.Time, length time.Duration) (gap span, ok bool) {
	for moved := true; moved; {
		moved = false
		for i := range q {
			if w := waitSpan(&q[i]); w.overlaps(earliest, earliest.Add(length)) {
				earliest, moved = w.until, true
			}
		}
	}
	for i := range q {
		if w := waitSpan(&q[i]); !w.from.Before(earliest.Add(length)) && w.from.Add(-length).Before(last) {
			last = w.from.Add(-length)
		}
	}
	return span{earliest, last}, !last.Before(earliest)
}

// aheadOf returns the reservations that came before the one with this id.
func (q waitlist) aheadOf(id string) waitlist {
	for i := range q {
		if q[i].ID == id {
			return q[:i]
		}
	}
	return q
}

// behindError means that a reservation that was passed too often goes first.
type behindError struct {
	at     time.Time
	passed int
}

func (e *behindError) Error() string {
	return "behind a waitlisted reservation that was passed too often"
}

// Unwrap makes it a refusal like any other of placement.
func (e *behindError) Unwrap() error { return e.noFit() }

func (e *behindError) noFit() *placement.NoFit {
	return &placement.NoFit{Reasons: []string{fmt.Sprintf("a waitlisted reservation that was passed %d times goes first; it waits for a start until %s",
		e.passed, e.at.UTC().Format(time.RFC3339))}}
}

func (e *behindError) refusal() *Refusal {
	no := e.noFit()
	return &Refusal{Code: api.CodeNoFit, Causes: causesOf(no), short: no,
		Detail:   "somebody has waited for this time and was passed too often",
		Remedies: advice{api.Step("join the waitlist behind it%s, or ask for another time", api.Hint("reserve --wait-for"))}}
}
