package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// HoldPlace holds the offers that answer one question. It does nothing if the same question came
// before, under the same key, and its hold is still there.
type HoldPlace struct {
	Hold    model.Hold
	Instead string `json:",omitempty"` // id of a hold that ends with this
	// Asking makes it a request for approval.
	Asking *model.Asking `json:",omitempty"`
	// SameAccounts says that all offers have the accounts of the first one. EncodeAs sets it.
	SameAccounts bool `json:",omitzero"`
}

// HoldRelease gives a hold back before it expires.
type HoldRelease struct {
	ID     string
	Denied *model.Decision `json:",omitempty"` // of a request for approval; without it the request is withdrawn
}

var (
	_ = register[HoldPlace](TypeHoldPlace)
	_ = register[HoldRelease](TypeHoldRelease)
)

func (c HoldPlace) apply(t *tx) error {
	h := c.Hold
	if !validID(h.ID) || !validID(h.Project) || len(h.Offers) == 0 || len(h.Offers) > model.OffersMax {
		return invalid("hold %q of project %q with %d offers: want 1-%d", h.ID, h.Project, len(h.Offers), model.OffersMax)
	}
	if _, dup := first[model.Hold](t.reader, tabHolds, "id", key(h.ID)); dup {
		return fmt.Errorf("hold %q: %w", h.ID, ErrExists)
	}
	if held, err := t.answered(&h); held || err != nil {
		return err
	}
	if err := t.takeHold(c.Instead, h.Project); err != nil {
		return err
	}
	m, err := t.meta()
	if err != nil {
		return err
	}
	policy, have := m.Policy.OrDefault(), 0
	for o := range scan[model.Hold](t.reader, tabHolds, "id", "") {
		if o.Project == h.Project {
			have++
		}
	}
	if have >= policy.HoldsMax {
		return fmt.Errorf("project %s has %d holds: %w", h.Project, have, ErrQuota)
	}
	h.Created, h.Expires, h.UndeletePeriod = t.now, h.Expires.UTC(), t.undeletePeriod()
	life := policy.HoldMax
	if c.Asking != nil {
		life = ApprovalLife
	}
	if !h.Expires.After(t.now) || h.Expires.After(t.now.Add(life)) {
		return invalid("hold until %s: want at most %s from now", h.Expires, life)
	}
	ids := map[string]bool{}
	for i, o := range h.Offers {
		if c.SameAccounts {
			h.Offers[i].Spec.Users = h.Offers[0].Spec.Users
		}
		if err := t.checkOffer(o); err != nil {
			return err
		}
		if _, _, dup := (&View{reader: t.reader}).OfferByID(o.ID); dup || ids[o.ID] {
			return fmt.Errorf("offer %q: %w", o.ID, ErrExists)
		}
		ids[o.ID] = true
	}
	if h.Approval, h.Seatless = false, false; c.Asking != nil {
		if err := t.ask(&h, *c.Asking); err != nil {
			return err
		}
	}
	t.put(tabHolds, &h)
	held := heldBy(&h)
	for _, b := range held {
		if spec := &h.Offers[0].Spec; spec.KeepAddress && b.Host == Identifiers {
			if err := t.checkAddressRoom(spec.Name, b, nil); err != nil {
				return err
			}
		}
	}
	return t.admit(held, nil)
}

// answered reports whether the question of h has a hold already. A hold that has expired ends here.
func (t *tx) answered(h *model.Hold) (bool, error) {
	if h.Key == "" {
		return false, nil
	}
	old, ok := first[model.Hold](t.reader, tabHolds, "asked", key(h.Project, h.Key))
	switch {
	case !ok:
		return false, nil
	case !old.Expires.After(t.now):
		t.endHold(old)
		return false, nil
	}
	return true, sameRequest(h.Requested, old.RequestHash)
}

func (t *tx) checkOffer(o model.HeldOffer) error {
	if !validID(o.ID) || len(o.Parts) < 1 || len(o.Parts) > model.OfferPartsMax {
		return invalid("offer %q of %d slots: want 1-%d", o.ID, len(o.Parts), model.OfferPartsMax)
	}
	for _, p := range o.Parts {
		r := model.Reservation{Start: p.Start, End: p.End, Provision: p.Provision, Lead: p.Lead, Grace: p.Grace, Nodes: p.Nodes, Spec: o.Spec}
		if err := t.checkPromise(&r); err != nil {
			return fmt.Errorf("offer %s: %w", o.ID, err)
		}
	}
	return nil
}

func (c HoldRelease) apply(t *tx) error {
	h, ok := first[model.Hold](t.reader, tabHolds, "id", key(c.ID))
	if !ok {
		return fmt.Errorf("hold %q: %w", c.ID, ErrNotFound)
	}
	if c.Denied != nil {
		if err := t.closeApproval(h.ID, api.ApprovalDenied, *c.Denied, ""); err != nil {
			return err
		}
	}
	t.endHold(h)
	return nil
}

func (t *tx) endHold(h *model.Hold) {
	if h.Approval {
		t.undecided(h)
	}
	t.unbookAll(h.ID)
	t.del(tabHolds, h)
}

// takeHold ends a hold so that its share of the hosts can be booked.
func (t *tx) takeHold(id, project string) error {
	if id == "" {
		return nil
	}
	h, ok := first[model.Hold](t.reader, tabHolds, "id", key(id))
	if !ok || h.Project != project || !h.Expires.After(t.now) {
		return fmt.Errorf("hold %q: %w", id, ErrNoHold)
	}
	t.endHold(h)
	return nil
}

// heldBy returns what a hold books: of each host, at each instant, the most that any one of its
// offers needs.
func heldBy(h *model.Hold) []*Booking {
	if h.Seatless {
		return nil
	}
	lines := map[string]calendar.Line{}
	for _, o := range h.Offers {
		byHost := map[string][]*Booking{}
		for _, p := range o.Parts {
			r := model.Reservation{ID: h.ID, State: "booked", Start: p.Start, End: p.End, Provision: p.Provision, Grace: p.Grace, Nodes: p.Nodes, Spec: o.Spec,
				UndeletePeriod: h.UndeletePeriod}
			address := model.Address{From: h.Created}
			if o.Spec.KeepAddress {
				address.Until = addressUntil(&r)
			}
			for _, b := range append(bookingsOf(&r), addressBookings(&address)...) {
				byHost[b.Host] = append(byHost[b.Host], b)
			}
		}
		for host, own := range byHost { // each host has a line of its own: the order does not matter
			line := lines[host]
			lines[host] = line.Highest(calendar.Sum(own...))
		}
	}
	var out []*Booking
	for host, line := range lines { // sorted below
		for _, b := range line.Bookings(host, h.ID) {
			out = append(out, &b)
		}
	}
	slices.SortFunc(out, func(a, b *Booking) int { return cmp.Or(cmp.Compare(a.Host, b.Host), a.From.Compare(b.From)) })
	return out
}
