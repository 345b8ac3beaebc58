package plan

import (
	"errors"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Reserve asks for a cluster.
type Reserve struct {
	Spec  api.Spec // with its project
	Owner string   // id of the caller's token
	// WaitFor, if not nil, is how long the cluster may wait for a start if it does not fit
	// now. It is then put into the waitlist.
	WaitFor *string
	Asked   model.Requested
	// On has the host of some worker groups. It binds only a cluster that starts at once, because promises may move.
	On map[string]string

	draft *draft
}

func (a *Reserve) propose(r *round) (*Proposal, error) {
	if a.draft == nil {
		d, err := r.newDraft(a.Spec, a.Owner)
		if err == nil && a.WaitFor != nil {
			err = r.waitUntil(d, *a.WaitFor)
		}
		if err != nil {
			return nil, err
		}
		if a.On != nil {
			d.written, d.wants = d.spec, nodeRequests(d.nodes, false)
			for i, n := range d.nodes {
				d.wants[i].Host = a.On[n.Group]
			}
		}
		a.draft = d
	}
	p, err := r.book([]*draft{a.draft}, nil, a.Asked)
	why := shortage(err)
	switch {
	case why == nil, a.On != nil:
		return p, err
	case a.WaitFor == nil:
		waiting := *a.draft
		why.WaitsInVain = r.waitUntil(&waiting, "7d") == nil && r.couldFit(&waiting) != nil
		return nil, r.nearest(a.draft, why)
	}
	if err := r.couldFit(a.draft); err != nil {
		if never := shortage(err); never != nil {
			never.WaitsInVain = true
			return nil, r.nearest(a.draft, never)
		}
		return nil, err
	}
	return r.enlist(a.draft, a.Asked, why), nil
}

// Refused returns the request as the operator sees it among the refused ones. ok is false unless err says that hosts
// have no room for it, and more of these hosts would help.
func (a *Reserve) Refused(v *fsm.View, err error) (q api.RefusedRequest, ok bool) {
	var no *Refusal
	if !errors.As(err, &no) || no.Code != api.CodeNoFit || no.Limit != "" || no.short == nil || len(no.short.Shortages) == 0 || a.draft == nil {
		return q, false
	}
	hosts := v.Hosts()
	for i := range a.draft.nodes {
		if !slices.ContainsFunc(hosts, func(h model.Host) bool { return calendar.Fits(a.draft.nodes[i].Guest(), h.Capacity()) }) {
			return q, false
		}
	}
	spec, w := a.draft.spec, a.draft.window
	return api.RefusedRequest{Project: spec.Project, Name: spec.Name, Start: w.Earliest, Seconds: int64(w.EndOf(w.Earliest).Sub(w.Earliest) / time.Second),
		Frontend: spec.Frontend, Workers: spec.Workers}, true
}

// book proposes new reservations, which are booked together or not at all. s is the series
// whose dates they are; nil for a single reservation.
func (r *round) book(drafts []*draft, s *model.Series, asked model.Requested) (*Proposal, error) {
	b, err := r.placeLargest(drafts, s)
	if err != nil && s == nil && wantsRoom(err) {
		b, err = r.placeMoving(drafts[0], err)
	}
	if err != nil {
		return nil, err
	}
	cmd := b.command(s)
	cmd.Requested = asked
	b.proposal.made, b.proposal.recipes, b.proposal.unchecked = &cmd.Reservations[0], drafts[0].recipes, drafts[0].unchecked
	b.proposal.asked = drafts[0].asked
	err = r.bindFirst(&cmd)
	return r.finish(b.proposal, cmd, err)
}

// bindFirst adds the binding of the first reservation if its provisioning begins at once.
func (r *round) bindFirst(cmd *fsm.ReservationBook) error {
	first := &cmd.Reservations[0]
	if first.Provision.After(r.now) {
		return nil
	}
	b, err := r.binding(first, first.Nodes)
	cmd.Bind = &b
	return err
}

// seated is a draft with its slot and its hosts.
type seated struct {
	draft *draft
	times slotTimes
	plan  placement.Plan
}

// placed has the drafts that were placed together.
type placed struct {
	seated   []seated
	images   []fsm.ImageWant
	passed   []string // ids of the waitlisted reservations whose windows these slots overlap
	hold     string   // id of the hold that ends with the booking
	proposal *Proposal
}

// command returns the booking of the drafts as the dates of a series, which may be nil.
func (b placed) command(s *model.Series) fsm.ReservationBook {
	cmd := fsm.ReservationBook{Hold: b.hold, Images: b.images, Passed: b.passed}
	if s != nil && s.Created.IsZero() { // else they join it
		cmd.Series = new(*s)
		cmd.Series.Spec.Frontend, cmd.Series.Spec.Workers = b.seated[0].draft.spec.Frontend, b.seated[0].draft.spec.Workers
		cmd.Series.Spec.Users = nil // its reservations have the accounts
	}
	for _, x := range b.seated {
		made := x.draft.record(x.times, x.plan)
		if s != nil {
			made.Series = s.ID
		}
		cmd.Reservations = append(cmd.Reservations, made)
	}
	return cmd
}

// place finds a slot for a draft that has a window, and places all drafts.
func (r *round) place(drafts []*draft) (placed, error) {
	if err := admit(r.state.View(), drafts); err != nil {
		return placed{}, err
	}
	if len(drafts) == 1 { // the dates of a series have no windows
		if err := r.search(drafts[0]); err != nil {
			return placed{}, err
		}
	}
	return r.placeDrafts(drafts, nil)
}

// placeMoving places a draft after promises of others have moved. If moves do not help, it
// returns why: the refusal without them.
func (r *round) placeMoving(d *draft, why error) (placed, error) {
	v, inv := r.snapshot()
	r.limit(v, d)
	_, own := ownOffers(v, d, r.now) // they end with the booking, which is after the moves
	m, times, ok := r.moveFor(v, inv, d, own, d.behind(v, v.Waitlist()))
	if !ok {
		return placed{}, why
	}
	d.slot = &times
	return r.placeDrafts([]*draft{d}, m)
}

// placeDrafts places drafts on the latest state, after the moves m. It returns errSlotTaken if
// the slot that was found for a draft is taken.
func (r *round) placeDrafts(drafts []*draft, m relocations) (placed, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	if err := admit(v, drafts); err != nil {
		return placed{}, err
	}
	waiting := waitlist(v.Waitlist()).contenders(v)
	inv := r.inv.sync(v)
	hold, held := ownOffers(v, drafts[0], r.now)
	if len(drafts) > 1 || hold != "" || len(m) > 0 { // else the inventory is only read
		inv = inv.Clone()
		if err := m.lay(v, inv); err != nil {
			return placed{}, err
		}
		inv.Remove(held...)
	}
	out := placed{images: r.images(v, drafts), hold: hold}
	var booked []calendar.Booking
	var earlier earlierDrafts
	var share model.Share
	left := r.inv.besidePending(v, drafts[0].spec.Project, quotaFor(v, drafts[0], r.now))
	for _, d := range drafts {
		d.quota = left.beside(share)
		if len(earlier) > 0 {
			earlier.addTo(inv, firstHeld(d, r.lead.of(v, d, r.now), r.now))
		}
		s, err := r.seat(v, inv, d, d.behind(v, waiting))
		if err != nil {
			return placed{}, err
		}
		s.plan = avoidMaintenance(v, inv, d, s.times, s.plan)
		own := s.plan.Bookings(d.request(s.times))
		if d.spec.KeptHomes() != "" {
			if err := homesRoom(v, inv, own, "", int64(d.spec.HomeSize()), r.now, fsm.Forever); err != nil {
				return placed{}, err
			}
		}
		earlier = append(earlier, own...)
		if left != nil {
			share = share.Plus(d.demand(s.times).Share())
		}
		booked = append(booked, own...)
		out.seated, out.passed = append(out.seated, s), waiting.passedBy(s.times, out.passed)
	}
	if hold != "" {
		booked = calendar.Beyond(booked, held)
	}
	f := newPending(drafts[0].id, booked, out.images)
	f.project, f.share = drafts[0].spec.Project, share
	f.share.Free = true // it may be another member's; the state refuses what overdraws a budget
	out.proposal = r.keep(m, f)
	return out, nil
}

// seat places a draft in the slot that was found for it, or else at its first start. The
// planner's lock is held.
func (r *round) seat(v *fsm.View, inv *placement.Inventory, d *draft, starving waitlist) (seated, error) {
	s := seated{draft: d}
	var err error
	if d.slot == nil {
		if s.times, s.plan, err = findFirst(inv, d, r.lead.of(v, d, r.now), r.now, starving); err != nil {
			return s, noFit(err)
		}
		return s, nil
	}
	s.times = *d.slot
	if s.plan, err = inv.Plan(d.request(s.times)); err != nil || starving.before(s.times) != nil || d.overQuota(s.times) != nil {
		return s, errSlotTaken
	}
	return s, nil
}

// search finds the slot of a draft that has a window. That may take long, so it reads a snapshot
// without the lock. The slot is placed again under the lock.
func (r *round) search(d *draft) error {
	d.slot = nil
	if !d.window.Latest.After(d.window.Earliest) {
		return nil
	}
	v, inv, _ := r.snapshotFor(d, r.now)
	r.limit(v, d)
	times, _, err := findSlot(inv, d, r.leadOf(v, d, r.now), r.now, d.behind(v, v.Waitlist()))
	if err == nil {
		d.slot = &times
	}
	return noFit(err)
}
