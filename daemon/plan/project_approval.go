package plan

import (
	"fmt"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// AskApproval asks to hold a cluster beyond the limits of its project, until an operator decides. The operator approves it
// with Take. A request for a series holds no hosts, and is approved with Series.
type AskApproval struct {
	Spec   api.Spec // with its project
	Owner  string
	Asking model.Asking
	Asked  model.Requested
	ID     string // of the request, as planned last
}

func (a *AskApproval) propose(r *round) (*Proposal, error) {
	d, err := a.firstDraft(r)
	if err != nil {
		return nil, err
	}
	d.exempt = true
	v, inv, own := r.snapshotFor(d, r.now)
	if err := admit(v, []*draft{d}); err != nil {
		return nil, err
	}
	s := r.newOfferSearch(v, inv, d)
	times, plan, err := s.find(inv, d)
	if err != nil {
		return nil, noFit(err)
	}
	s.offer(api.OfferExact, d, []slotTimes{times}, []placement.Plan{plan})
	expires := r.now.Add(fsm.ApprovalLife)
	if !d.window.Asap || d.spec.Slot.End != "" { // else the slot begins with the approval, whenever that comes
		expires = earliest(expires, times.end)
	}
	o := s.out[0]
	a.ID, o.offer.ID = d.id, fmt.Sprintf("%s-1", d.id)
	h := model.Hold{ID: d.id, Project: d.spec.Project, Owner: a.Owner, Requested: a.Asked, Expires: expires, Offers: []model.HeldOffer{o.heldOffer()}}
	if a.Asking.Series != nil {
		held := &h.Offers[0]
		held.Spec, held.Offer.Name = a.Spec, a.Spec.Name
	} else if all := v.Beyond(&h, r.now); len(all) > 0 {
		a.Asking.Beyond = all
	}
	return &Proposal{Steps: []Step{{Command: fsm.HoldPlace{Hold: h, Instead: own, Asking: &a.Asking}}}}, nil
}

// firstDraft returns the draft of the only cluster, or of the first one of a series. It refuses a series that the hosts
// could not carry even with an approval.
func (a *AskApproval) firstDraft(r *round) (*draft, error) {
	if !a.Spec.Several() {
		return r.newDraft(a.Spec, a.Owner)
	}
	drafts, _, err := r.several(a.Spec, a.Owner)
	if err != nil {
		return nil, err
	}
	for _, d := range drafts {
		d.exempt = true
	}
	found, err := r.fitting(drafts)
	if err != nil {
		return nil, err
	}
	if len(found.result.Missing) > 0 {
		return nil, missing(found.result, a.Spec, found)
	}
	booked := found.result.Booked
	a.Asking.Series = &api.SeriesExtent{Clusters: len(booked), Each: len(a.Spec.Each) > 0, End: booked[len(booked)-1].End.UTC()}
	return drafts[0], nil
}
