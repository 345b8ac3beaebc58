package plan

import (
	"fmt"
	"time"
	"uuid"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// offer adds a candidate.
func (a *offerSearch) offer(kind string, d *draft, times []slotTimes, plans []placement.Plan) {
	o := api.Offer{Kind: kind, Name: d.spec.Name, Project: d.spec.Project, Workers: workers(d.spec), Shape: d.spec.Workers[0].NodeShape,
		Devices: d.spec.Workers[0].Devices}
	for _, t := range times {
		o.Parts = append(o.Parts, api.OfferPart{Start: t.start, End: t.end, Provision: t.provision, Expected: expected(t.start, t.provision, t.lead)})
	}
	o.Summary = summary(o, d.window.Zone)
	if d.spec.Frontend != a.d.spec.Frontend {
		o.Summary += ", with a frontend of " + wording.Guest(d.spec.Frontend)
	}
	a.out = append(a.out, candidate{o, d, times, plans})
}

// heldOffer returns the part of a candidate that the state keeps.
func (f *candidate) heldOffer() model.HeldOffer {
	h := model.HeldOffer{ID: f.offer.ID, Offer: f.offer, Spec: f.draft.spec}
	if f.draft.nodes == nil {
		f.draft.nodes = f.draft.layOut()
	}
	for i, t := range f.times {
		h.Parts = append(h.Parts, model.Promise{Start: t.start.UTC(), End: t.end.UTC(), Provision: t.provision.UTC(),
			Lead: t.lead, Grace: t.grace, Nodes: f.draft.record(t, f.plans[i]).Nodes})
	}
	return h
}

// summary describes an offer in one line.
func summary(o api.Offer, zone *time.Location) string {
	if zone == nil {
		zone = time.UTC
	}
	text := fmt.Sprintf("%s of %s", wording.Count(o.Workers, "worker"), wording.Guest(o.Shape))
	if o.Devices != "" {
		text += " with " + o.Devices.Text()
	}
	for i, p := range o.Parts {
		if i > 0 {
			text += ", and"
		}
		text += fmt.Sprintf(" from %s for %s", p.Start.In(zone).Format("2006-01-02T15:04Z07:00"), api.FormatDuration(p.End.Sub(p.Start)))
	}
	return o.Kind + ": " + text
}

// hold proposes to hold the candidates for as long as was asked, and puts their offers into the
// answer. The proposal is empty if nothing is to be held.
func (a *offerSearch) hold(q *Offers) (*Proposal, error) {
	q.Answer.Items = q.Answer.Items[:0]
	life := a.req.HoldFor()
	if m, ok := a.v.Meta(); ok {
		life = min(life, m.Policy.OrDefault().HoldMax)
	}
	if life == 0 || len(a.out) == 0 {
		for _, o := range a.out {
			q.Answer.Items = append(q.Answer.Items, a.v.PricedOffer(o.heldOffer()))
		}
		return &Proposal{}, nil
	}
	id := uuid.NewV7().String()
	expires := a.now.Add(life).UTC()
	h := model.Hold{ID: id, Project: a.d.spec.Project, Owner: a.d.owner, Requested: q.Asked, Expires: expires, Reasons: q.Answer.Reasons}
	for i, o := range a.out {
		o.offer.ID, o.offer.Expires = fmt.Sprintf("%s-%d", h.ID, i+1), &expires
		h.Offers = append(h.Offers, o.heldOffer())
		q.Answer.Items = append(q.Answer.Items, a.v.PricedOffer(h.Offers[i]))
	}
	return &Proposal{Steps: []Step{{Command: fsm.HoldPlace{Hold: h, Instead: a.oldHold}}}}, nil
}
