package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"uuid"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Take asks to book an offer that is held. Name, if not empty, replaces the name in the offer.
// The second slot of a split offer is named NAME-2.
type Take struct {
	Offer, Name    string
	Project, Owner string
	Asked          model.Requested
	Approved       *model.Decision // of an operator, if the offer is a request for approval
}

func (a *Take) propose(r *round) (*Proposal, error) {
	p, cmd, err := r.take(a)
	if err != nil {
		return nil, err
	}
	cmd.Requested = a.Asked
	err = r.bindFirst(&cmd)
	return r.finish(p, cmd, err)
}

// take places all slots of an offer. An offer that was to begin as soon as possible begins now.
// It keeps its length if that is still free, or else its end. Hosts that are out of use are
// replaced.
func (r *round) take(a *Take) (*Proposal, fsm.ReservationBook, error) {
	var cmd fsm.ReservationBook
	r.mu.Lock()
	defer r.mu.Unlock()
	h, o, ok := r.state.View().OfferByID(a.Offer)
	if !ok || h.Project != a.Project || h.Approval != (a.Approved != nil) || !h.Expires.After(r.now) {
		return nil, cmd, OfferGone()
	}
	cmd.Hold, cmd.Taken, cmd.Approved = h.ID, true, a.Approved
	s, err := r.site(h.ID, nil)
	if err != nil {
		return nil, cmd, err
	}
	waiting := waitlist(s.v.Waitlist()).contenders(s.v)
	name, left := a.Name, quotaOf(s.v, h.Project, a.Owner, h.ID, o.Spec.Slot.Zone, r.now)
	if h.Approval {
		name, left = freeName(s.v, o.Spec, nil), nil // its owner may have given the name to a smaller cluster meanwhile
	}
	var booked []calendar.Booking
	var drafts []*draft
	for i := range o.Parts {
		var b seated
		for _, part := range slotsNow(o, i, r.now) {
			if b, err = r.seatPart(s.inv, left, partSpec(o.Spec, name, i, part), part, a.Owner); err == nil {
				break
			}
		}
		if err != nil {
			return nil, cmd, err
		}
		left = left.beside(b.draft.demand(b.times).Share())
		b.draft.window.Asap = i == 0 && o.Spec.Slot.Start == api.StartAsap
		own := b.plan.Bookings(placeRequest(nodeRequests(b.draft.nodes, true), b.times))
		s.inv.Add(own...)
		booked, drafts = append(booked, own...), append(drafts, b.draft)
		cmd.Reservations, cmd.Passed = append(cmd.Reservations, b.draft.record(b.times, b.plan)), waiting.passedBy(b.times, cmd.Passed)
	}
	cmd.Images = r.images(s.v, drafts)
	return r.keep(nil, newPending(cmd.Reservations[0].ID, calendar.Beyond(booked, s.held), cmd.Images)), cmd, nil
}

// bookable returns the candidates that could be taken, and why the first of the others could not.
func (r *round) bookable(s *offerSearch, all []candidate) (good []candidate, why error) {
	good = slices.DeleteFunc(all, func(c candidate) bool {
		err := r.tryBooking(s, &c)
		why = cmp.Or(why, err)
		return err != nil
	})
	return good, why
}

// tryBooking books a candidate on a copy of the state, which has rules that placement does not know.
func (r *round) tryBooking(s *offerSearch, c *candidate) error {
	o, cmd := c.heldOffer(), fsm.ReservationBook{Hold: s.oldHold}
	var drafts []*draft
	for i, part := range o.Parts {
		spec := partSpec(o.Spec, "", i, part)
		spec.Name = freeName(s.v, spec, drafts) // whoever takes an offer may rename it
		d, times, err := r.offerDraft(spec, part, c.draft.owner)
		if err == nil && spec.KeptHomes() != "" {
			err = homesRoom(s.v, s.inv, c.plans[i].Bookings(d.request(times)), "", int64(spec.HomeSize()), r.now, fsm.Forever)
		}
		if err != nil {
			return err
		}
		drafts, cmd.Reservations = append(drafts, d), append(cmd.Reservations, d.record(times, c.plans[i]))
		cmd.Passed = waitlist(s.v.Waitlist()).contenders(s.v).passedBy(times, cmd.Passed)
	}
	if err := admit(s.v, drafts); err != nil {
		return err
	}
	r.mu.Lock()
	cmd.Images = r.images(s.v, drafts)
	r.mu.Unlock()
	return s.v.DryRun().Apply(cmd, r.now)
}

// freeName returns the name of a specification, or a like one that neither a reservation nor a draft has.
func freeName(v *fsm.View, spec api.Spec, beside []*draft) string {
	name := spec.Name
	for i := 1; ; i++ {
		if _, taken := v.ReservationByName(spec.Project, name); !taken && !slices.ContainsFunc(beside, func(d *draft) bool { return d.spec.Name == name }) {
			return name
		}
		name = partSpec(spec, "", i, model.Promise{}).Name
	}
}

// slotsNow returns the slots that a part of an offer can become now, best first. For an asap
// offer the first one has the whole length: it ends later than the held slot, and may not fit.
// The second one ends with the held slot.
func slotsNow(o model.HeldOffer, i int, now time.Time) []model.Promise {
	p := o.Parts[i]
	ready := now.Add(p.Lead)
	if i > 0 || o.Spec.Slot.Start != api.StartAsap || !ready.After(p.Start) {
		return []model.Promise{p}
	}
	rest, whole := p, p
	rest.Start, whole.Start, whole.End = ready, ready, ready.Add(p.End.Sub(p.Start))
	if len(o.Parts) > 1 || o.Spec.Slot.End != "" {
		return []model.Promise{rest}
	}
	if now.After(p.End) { // as of a request that has waited for its approval
		return []model.Promise{whole}
	}
	return []model.Promise{whole, rest}
}

// seatPart places one part of an offer. It keeps the held hosts if they can be used.
func (r *round) seatPart(inv *placement.Inventory, left *quota, spec api.Spec, part model.Promise, owner string) (seated, error) {
	d, times, err := r.offerDraft(spec, part, owner)
	if err != nil {
		return seated{}, err
	}
	if err := left.check(d.demand(times)); err != nil {
		return seated{}, noFit(err)
	}
	q := placeRequest(nodeRequests(d.nodes, true), times)
	plan, err := inv.Plan(q)
	if err != nil {
		plan, err = inv.Plan(unpinned(q, false))
	}
	if err != nil {
		return seated{}, noFit(err)
	}
	return seated{draft: d, times: times, plan: plan}, nil
}

// partSpec returns the specification of one slot of an offer.
func partSpec(spec api.Spec, name string, i int, p model.Promise) api.Spec {
	if name != "" {
		spec.Name = name
	}
	if i > 0 { // a very long name loses its end
		spec.Name = fmt.Sprintf("%s-%d", strings.TrimRight(spec.Name[:min(len(spec.Name), api.NameSizeMax-2)], "-"), i+1)
	}
	zone := Zone(spec.Slot.Zone)
	spec.Slot = api.Slot{Start: p.Start.In(zone).Format(time.RFC3339), End: p.End.In(zone).Format(time.RFC3339), Zone: spec.Slot.Zone}
	return spec
}

// offerDraft returns one slot of an offer as a draft, with its times.
func (r *round) offerDraft(spec api.Spec, p model.Promise, owner string) (*draft, slotTimes, error) {
	s := slotTimes{start: p.Start, end: p.End, provision: p.Provision, lead: p.Lead, grace: p.Grace, keepsAddress: spec.KeepAddress, pack: packs(&spec),
		undeletePeriod: r.state.View().UndeletePeriod()}
	if errs := spec.Validate(); len(errs) > 0 {
		return nil, s, invalid("", errs)
	}
	if spec.AtEnd != nil && spec.AtEnd.Action == api.EndPark {
		s.parkFor = spec.ParkFor()
	}
	s.provision, s.start = latest(s.provision, r.now), latest(s.start, r.now) // time went on since it was offered
	if s.end.Sub(s.start) < api.SlotLengthMin {
		return nil, s, &Refusal{Code: api.CodeExpired,
			Detail: "the slot of this offer is over", Remedies: advice{wording.Run("ask again", "when")}}
	}
	var err error
	if spec.Users, err = withMembers(r.state.View(), spec, owner); err != nil {
		return nil, s, err
	}
	if err := checkAccess(r.state.View(), &spec, nil, nil); err != nil { // the project may have changed since
		return nil, s, err
	}
	d := &draft{spec: spec, owner: owner, nodes: slices.Clone(p.Nodes), users: fsm.Accounts(spec)}
	d.nodes[0].Closed = r.state.View().Perimeter(spec.Project, &spec) != nil
	if spec.Image == "" {
		err = d.resolveRolls(r.recipes)
	} else if err = d.useImported(r.state.View(), r.now); err == nil { // the name may mean another image by now
		d.nodes = fsm.WithFirmware(d.nodes, d.firmware == api.FirmwareUEFI)
		err = d.checkHardware(r.state.View(), "workers", spec.Workers)
	}
	if err != nil {
		return nil, s, err
	}
	s.paravirtual = mayBeParavirtual(d.rolls)
	d.id = uuid.NewV7().String()
	return d, s, nil
}
