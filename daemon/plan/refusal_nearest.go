package plan

import (
	"slices"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// nearest adds requests that fit to a refusal: a later start, fewer workers, or the whole request
// once the project gives up offers that it holds.
func (r *round) nearest(d *draft, no *Refusal) error {
	v, inv, had := r.snapshotFor(d, r.now)
	return r.nearestOn(v, inv, d, no, 1, had)
}

// nearestOn does the same on an inventory that leaves out the hold had. If workersMin is 0, the
// number of workers is fixed.
func (r *round) nearestOn(v *fsm.View, inv *placement.Inventory, d *draft, no *Refusal, workersMin int, had string) error {
	if why := tooLarge(v, nodeRequests(d.nodes, false)); why != nil {
		return outsized(no, why)
	}
	a := r.newOfferSearch(v, inv, d)
	a.oldHold = had
	a.req, a.why = api.OfferRequest{Spec: d.spec, WorkersMin: workersMin}, no.short
	a.latest = a.horizon(latest(latest(r.now, d.window.Earliest), d.window.Latest))
	_, _ = a.later(), a.fewer() // it is a refusal even if they find nothing
	if _, booked := v.Reservation(d.id); !booked {
		a.out, _ = r.bookable(a, a.out)
	}
	p := *no
	p.Causes = a.withBookableCount(p.Causes)
	if closed := closureCauses(v, no.short); closed != nil {
		p.Causes = closed
	}
	p.Causes = slices.Concat(p.Causes, deletedCausesOf(v, no.short))
	p.Remedies = slices.DeleteFunc(slices.Clone(p.Remedies), func(step api.Remedy) bool { return p.WaitsInVain && step.Kind == api.RemedyWaitlist })
	if why, next := a.ownOffers(); why != "" {
		p.Causes, p.Remedies = append(slices.Clone(p.Causes), api.Cause{Text: why}), advice{next}
	}
	for _, o := range a.out {
		p.Nearest = append(p.Nearest, o.offer)
	}
	return p.withFewer()
}

// withBookableCount returns the causes of a shortage with the number of workers that could be booked. Placement counts the
// workers that had a host when it gave up, and a smaller cluster may be placed better.
func (a offerSearch) withBookableCount(causes []api.Cause) []api.Cause {
	all := workers(a.d.spec)
	i := slices.IndexFunc(causes, func(c api.Cause) bool {
		return c.Shortage != nil && c.Class == string(api.ClassCompute) && c.Shortage.Wanted == all
	})
	if i < 0 {
		return causes
	}
	isFewer := func(c candidate) bool { return c.offer.Kind == api.OfferFewer }
	if !slices.ContainsFunc(a.out, isFewer) {
		a.out, a.req.WorkersMin = nil, 1
		_ = a.fewer() // without an offer the count stays
	}
	j := slices.IndexFunc(a.out, isFewer)
	if j < 0 || all-a.out[j].offer.Workers >= causes[i].Shortage.Missing {
		return causes
	}
	causes = slices.Clone(causes)
	short := *causes[i].Shortage
	short.Missing = all - a.out[j].offer.Workers
	causes[i].Text = placement.WithMissing(causes[i].Text, short.Missing)
	causes[i].Shortage = &short
	return causes
}

// ownOffers names the offers of the draft's own project that take its room, and says how to
// release them. It is empty if there are none.
func (a *offerSearch) ownOffers() (why string, next api.Remedy) {
	holds := heldInTheWay(a.v, a.inv, a.d.spec.Project, a.oldHold, a.now, func(inv *placement.Inventory, without []model.Hold) bool {
		d := *a.d
		d.quota = d.quota.without(a.v, without)
		_, _, err := a.find(inv, &d)
		return err == nil
	})
	if len(holds) == 0 {
		return "", next
	}
	return heldText(holds, Zone(a.d.spec.Slot.Zone))
}

// beyond returns offers outside of the request: after the latest start, or with fewer workers. They
// are not held.
func (a *offerSearch) beyond(r *round) []api.Offer {
	b := *a
	b.out, b.latest = nil, a.horizon(a.latest)
	b.req.WorkersMin = max(b.req.WorkersMin, 1)
	_, _ = b.later(), b.fewer() // it is an answer even if they find nothing
	b.out, _ = r.bookable(a, b.out)
	var out []api.Offer
	for _, o := range b.out {
		out = append(out, a.v.PricedOffer(o.heldOffer()))
	}
	return out
}
