package control

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Offers answers when a cluster could be had. The offers are held together for as long as the
// request says, and one of them can be taken. A repeated request gets the same offers while they
// are held.
func (c *Control) Offers(ctx context.Context, who caller.Caller, req api.OfferRequest) (api.OfferList, error) {
	written := req
	req = req.Defaults()
	errs := req.Validate()
	project := cmp.Or(req.Spec.Project, who.Project)
	if project == "" {
		errs = append(errs, api.FieldError{Field: "spec.project", Want: "the project that this is for (an operator's token has none of its own)"})
	}
	if len(errs) > 0 {
		return api.OfferList{}, api.Invalid("", errs)
	}
	if err := c.checkMounts(who, project, req.Spec.Volumes); err != nil {
		return api.OfferList{}, err
	}
	q, done, err := c.begin(ctx, who.Key, project, req)
	if err != nil {
		return api.OfferList{}, err
	}
	defer done()
	next, err := c.asked.Claim(ctx, project+" "+req.Spec.Name) // the later of two requests replaces the other's offers
	if err != nil {
		return api.OfferList{}, unconfirmed()
	}
	defer next()
	return commit(c, q, c.answered, func() (api.OfferList, error) {
		a := &plan.Offers{Request: written, Project: project, Owner: who.Owner(), Asked: q.Requested}
		if _, err := c.carryOut(ctx, a); err != nil {
			return api.OfferList{}, err
		}
		if same, ok, _ := c.answered(q); ok { // the same request was answered elsewhere meanwhile
			return same, nil
		}
		return a.Answer, nil
	})
}

// answered returns the earlier answer to a request, if its offers are still held.
func (c *Control) answered(q request) (api.OfferList, bool, error) {
	h, ok := c.cfg.State.View().HoldByKey(q.project, q.Key)
	if !ok || !h.Expires.After(c.now()) {
		return api.OfferList{}, false, nil
	}
	if !bytes.Equal(h.RequestHash, q.RequestHash) {
		return api.OfferList{}, false, problem(fsm.ErrKeyReused)
	}
	list := api.OfferList{Items: []api.Offer{}, Reasons: h.Reasons}
	for _, o := range h.Offers {
		list.Items = append(list.Items, c.cfg.State.View().PricedOffer(o))
	}
	return list, true, nil
}

// Offer returns a held offer. It names its project.
func (c *Control) Offer(id string) (api.Offer, error) {
	h, o, ok := c.cfg.State.View().OfferByID(id)
	if !ok || h.Approval {
		return api.Offer{}, problem(plan.OfferGone())
	}
	return c.cfg.State.View().PricedOffer(o), nil
}

// HeldOffers lists the held offers of the projects that the caller may see. Offers that are held
// together stand one after another.
func (c *Control) HeldOffers(who caller.Caller) []api.Offer {
	var out []api.Offer
	for _, h := range c.cfg.State.View().Holds() {
		if h.Approval || !who.Sees(h.Project) || !h.Expires.After(c.now()) {
			continue
		}
		for _, o := range h.Offers {
			o.Offer.Name = o.Spec.Name
			out = append(out, c.cfg.State.View().PricedOffer(o))
		}
	}
	return out
}

// ReleaseOffer ends the hold of an offer and of all its alternatives.
func (c *Control) ReleaseOffer(ctx context.Context, who caller.Caller, id string) error {
	h, _, ok := c.cfg.State.View().OfferByID(id)
	if !ok {
		return problem(plan.OfferGone())
	}
	if err := c.checkOffer(who, h); err != nil {
		return err
	}
	_, err := c.apply(ctx, fsm.HoldRelease{ID: h.ID})
	if errors.Is(err, fsm.ErrNotFound) {
		return nil
	}
	return err
}

// TakeOffer books a held offer. name, if not empty, replaces the name in the offer.
func (c *Control) TakeOffer(ctx context.Context, who caller.Caller, id, name string) (*model.Reservation, error) {
	if h, o, ok := c.cfg.State.View().OfferByID(id); ok && h.Project == who.Project { // the planner refuses any other
		if err := cmp.Or(c.checkOffer(who, h), c.checkMounts(who, h.Project, o.Spec.Volumes)); err != nil {
			return nil, err
		}
	}
	q, done, err := c.begin(ctx, who.Key, who.Project, struct{ Offer, Name string }{id, name})
	if err != nil {
		return nil, err
	}
	defer done()
	return c.commitAsk(ctx, q, &plan.Take{Offer: id, Name: name, Project: who.Project, Owner: who.Owner(), Asked: q.Requested})
}
