package plan

import (
	"errors"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// latestDefault is how far ahead a request for offers looks if it names no latest start.
const latestDefault = 30 * 24 * time.Hour

// offerSearch looks for offers that answer one request. It reads a snapshot without the lock.
type offerSearch struct {
	v       *fsm.View
	inv     *placement.Inventory
	req     api.OfferRequest // with its defaults
	written []api.NodeShape  // the shapes of req without them
	oldHold string           // id of the hold that these offers replace
	d       *draft
	lead    time.Duration
	now     time.Time
	latest  time.Time
	ahead   waitlist // waitlisted reservations that go first
	why     *placement.NoFit
	wants   []placement.NodeRequest // of the draft, pinned to nothing
	out     []candidate
	// latestEnd is the latest end of the draft at its own start, and seats its hosts then. It is
	// zero until it is known.
	latestEnd time.Time
	seats     placement.Plan
}

// candidate is an offer with what has to be held for it.
type candidate struct {
	offer api.Offer
	draft *draft
	times []slotTimes
	plans []placement.Plan
}

// Offers asks when a cluster could be had.
type Offers struct {
	Request        api.OfferRequest
	Project, Owner string
	Asked          model.Requested
	Answer         api.OfferList // as answered last
}

func (a *Offers) propose(r *round) (*Proposal, error) {
	s, err := r.prepareOffers(a)
	if err != nil {
		return nil, err
	}
	if a.Answer, err = s.answer(r); err != nil {
		return nil, err
	}
	s.enlargeOffers(r)
	return s.hold(a)
}

// prepareOffers returns a search for the answer to q.
func (r *round) prepareOffers(q *Offers) (*offerSearch, error) {
	spec := q.Request.Spec
	spec.Slot.Latest = ""
	spec.Project = q.Project
	d, err := r.newDraft(spec, q.Owner)
	if err != nil {
		return nil, err
	}
	v, inv, had := r.snapshotFor(d, r.now)
	if err := formed(v); err != nil {
		return nil, err
	}
	if err := parkFits(v, d.parkFor); err != nil {
		return nil, err
	}
	if err := volumesMissing(v, d.spec); err != nil {
		return nil, err
	}
	if err := subnetFits(v, len(d.nodes)); err != nil && q.Request.WorkersMin == 0 {
		return nil, err
	}
	a := r.newOfferSearch(v, inv, d)
	a.req, a.written, a.oldHold = q.Request.Defaults(), q.Request.Shapes, had
	window, err := a.req.Window(r.now)
	if err != nil {
		return nil, SlotRefusal(err)
	}
	a.latest = window.Latest
	if d.window.Asap { // only the first start: later ones are offers of another kind
		d.window.Latest = earliest(r.now.Add(a.lead), a.latest)
	}
	if d.window.Length == 0 { // a later start has a later end
		d.window = a.asLong(d.window)
		if d.window.Length < api.SlotLengthMin {
			at, first := slots(d, a.lead, r.now)
			return nil, endsTooSoon(d, at(first))
		}
	}
	return a, nil
}

func (r *round) newOfferSearch(v *fsm.View, inv *placement.Inventory, d *draft) *offerSearch {
	r.limit(v, d)
	return &offerSearch{v: v, inv: inv, d: d, now: r.now, lead: r.leadOf(v, d, r.now), ahead: d.behind(v, v.Waitlist())}
}

// find does what findSlot does. It refuses more nodes than a subnet has addresses for.
func (a *offerSearch) find(inv *placement.Inventory, d *draft) (slotTimes, placement.Plan, error) {
	if err := subnetFits(a.v, size(d)); err != nil {
		return slotTimes{}, placement.Plan{}, &placement.NoFit{Reasons: wording.Reasons(err.Causes)}
	}
	return findSlot(inv, d, a.lead, a.now, a.ahead)
}

// answer finds the candidates, best first. It returns the other parts of the answer.
func (a *offerSearch) answer(r *round) (api.OfferList, error) {
	list := api.OfferList{Items: []api.Offer{}}
	a.out = nil
	times, plan, err := a.find(a.inv, a.d)
	var no *placement.NoFit
	switch {
	case err == nil:
		a.offer(api.OfferExact, a.d, []slotTimes{times}, []placement.Plan{plan})
		return list, r.tryBooking(a, &a.out[0])
	case errors.As(err, &no):
		list.Causes, a.why = causesOf(no), no
		if refused := shortage(noFit(err)); refused != nil && refused.Pools {
			list.Causes = refused.WithPromisedAddresses(a.v).Causes
		} else if refused != nil && refused.Limit != "" {
			list.Causes = refused.Causes
		}
		for _, find := range []func() error{a.later, a.fewer, a.shapes, a.shorter, a.split} {
			if err := find(); err != nil && !errors.As(err, &no) {
				return list, err
			}
		}
		if a.out, err = r.bookable(a, a.out); err != nil && len(a.out) == 0 {
			return list, err
		}
		list.Causes = a.withBookableCount(list.Causes)
		a.help(r, &list)
		list.Reasons = wording.Reasons(list.Causes)
	default:
		return list, err
	}
	return list, nil
}

// help adds what can be done about a request that does not fit.
func (a *offerSearch) help(r *round, list *api.OfferList) {
	if !slices.ContainsFunc(a.out, func(f candidate) bool { return f.offer.Kind != api.OfferShape }) { // else it is not too large
		if why := tooLarge(a.v, nodeRequests(a.d.nodes, false)); why != nil {
			list.Causes, list.Next, list.Remedies = why.causes, why.next, advice{wording.Do(why.next)}
			return
		}
	}
	why, next := a.ownOffers()
	if why != "" {
		list.Causes, list.Next, list.Remedies = append(list.Causes, api.Cause{Text: why}), next.Text, advice{next}
	}
	if len(a.out) == 0 {
		list.Nearest = a.beyond(r)
	}
}

// variant returns the draft with other worker shapes, or with fewer workers. Most variants are
// only tried, so their nodes are not laid out before one is held. The nodes of the draft are in
// the order of fsm.LayOut, because it is a new request.
func (a *offerSearch) variant(change func(*api.Spec)) *draft {
	if a.wants == nil {
		a.wants = nodeRequests(a.d.nodes, false)
	}
	d := *a.d
	d.spec.Workers = slices.Clone(d.spec.Workers)
	change(&d.spec)
	d.nodes, d.wants = nil, make([]placement.NodeRequest, 1, 1+workers(d.spec))
	d.wants[0] = nodeRequest(resized(a.d.nodes[0], d.spec.Frontend))
	all, groups := a.wants[1:], d.spec.Workers
	for _, had := range a.d.spec.Workers {
		if len(groups) > 0 && groups[0].Name == had.Name {
			like := model.WorkerOf(groups[0], d.spec.Storage, "")
			like.SetOverhead()
			like.UEFI, like.Shares = a.d.nodes[0].UEFI, a.d.nodes[0].Shares
			sized := nodeRequest(&like)
			for i := range groups[0].Count { // the first ones keep their names
				sized.Name = all[i].Name
				d.wants = append(d.wants, sized)
			}
			groups = groups[1:]
		}
		all = all[had.Count:]
	}
	return &d
}

// size returns the number of nodes of a draft, laid out or not.
func size(d *draft) int { return max(len(d.nodes), len(d.wants)) }

// within returns the draft with a window that ends at the latest start asked for. Refusals then
// need no reasons.
func (a *offerSearch) within(d *draft) *draft {
	out := *d
	out.brief = true
	if out.window.Length == 0 { // a later start has a later end
		out.window = a.asLong(out.window)
	}
	out.window.Latest = a.latest
	return &out
}

// asLong returns the window for slots of a fixed length: that of its first slot.
func (a *offerSearch) asLong(w api.Window) api.Window {
	_, first := slots(&draft{window: w}, a.lead, a.now)
	w.Length, w.End = w.End.Sub(first), time.Time{}
	return w
}
