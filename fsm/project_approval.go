package fsm

import (
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// A request for approval is a hold of one offer that no limit of its project binds. An operator approves
// it by taking the offer, and denies it by releasing the hold. The row Approval outlives the hold, so
// that the person who asked sees the result.

const (
	// ApprovalLife is the longest time that a request waits for a decision.
	ApprovalLife = 3 * 24 * time.Hour
	// ApprovalsPendingMax bounds the pending requests of one project, ApprovalsMax those that the state
	// keeps of it. It keeps each for ClosedLife after its end.
	ApprovalsPendingMax = 3
	ApprovalsMax        = 50
	// beyondMax bounds Asking.Beyond.
	beyondMax = 8
)

// ErrApprovals says that a project has as many requests for approval as it may.
var ErrApprovals = errors.New("too many requests")

const tabApprovals table[model.Approval] = "approvals"

var _ = registerTable(tabApprovals, schema[model.Approval]{
	place: 28, since: 6,
	id: func(a *model.Approval) string { return key(a.ID) },
	indexes: []index[model.Approval]{
		{"project", func(a *model.Approval) string { return key(a.Project, a.ID) }},
		{"due", approvalByDue},
	},
	checks: []func(*View) error{(*View).checkApprovals},
})

func approvalByDue(a *model.Approval) string {
	if a.Closed.IsZero() {
		return ""
	}
	return key(a.Closed, a.ID)
}

// Approval returns one request by id.
func (v *View) Approval(id string) (model.Approval, bool) {
	return get[model.Approval](v.reader, tabApprovals, key(id))
}

// Approvals returns all requests by id.
func (v *View) Approvals() []model.Approval {
	return list(scan[model.Approval](v.reader, tabApprovals, "id", ""))
}

// ask makes a request for approval of a hold that is about to be written.
func (t *tx) ask(h *model.Hold, q model.Asking) error {
	if len(h.Offers) != 1 || len(h.Offers[0].Parts) != 1 || len(h.Offers[0].Offer.Parts) != 1 {
		return invalid("request %s: want one offer of one slot", h.ID)
	}
	offer, kept, pending := h.Offers[0].Offer, 0, 0
	for o := range scan[model.Approval](t.reader, tabApprovals, "project", key(h.Project)) {
		if kept++; o.State != api.ApprovalPending {
			continue
		}
		if pending++; o.Offer.Name == offer.Name {
			return fmt.Errorf("project %s has a pending request for %s: %w", h.Project, offer.Name, ErrNameTaken)
		}
	}
	if pending >= ApprovalsPendingMax || kept >= ApprovalsMax {
		return fmt.Errorf("project %s has %d pending requests for approval (at most %d), and %d recent ones (at most %d): %w",
			h.Project, pending, ApprovalsPendingMax, kept, ApprovalsMax, ErrApprovals)
	}
	q.By, q.Reason, q.Beyond = clip(q.By), clip(q.Reason), q.Beyond[:min(len(q.Beyond), beyondMax)]
	for i := range q.Beyond { // decoded for this apply alone
		q.Beyond[i] = clip(q.Beyond[i])
	}
	h.Approval, h.Seatless = true, q.Series != nil || !t.requestsMayHold(h)
	t.put(tabApprovals, &model.Approval{ID: h.ID, Project: h.Project, Owner: h.Owner, Asking: q, Offer: offer, Held: !h.Seatless,
		State: api.ApprovalPending, Created: t.now, Expires: h.Expires})
	t.emitForProject(h.Project, event.ApprovalRequested{Cluster: offer.Name, Project: h.Project, Reason: q.Reason, By: actorOf(q.By)})
	return nil
}

// requestsMayHold reports whether all requests together, with h, hold at most half of each resource of
// the site. No limit binds a request, so a stranger could keep everybody out otherwise.
func (t *tx) requestsMayHold(h *model.Hold) bool {
	var held Amounts
	count := func(h *model.Hold) {
		held = held.Plus(model.ClusterNeeds())
		for _, n := range h.Offers[0].Parts[0].Nodes {
			held = held.Plus(n.Needs()).Plus(n.DiskNeeds())
		}
	}
	count(h)
	for o := range scan[model.Hold](t.reader, tabHolds, "id", "") {
		if o.Approval && !o.Seatless {
			count(o)
		}
	}
	site, _ := t.capacity(Identifiers)
	for host := range scan[model.Host](t.reader, tabHosts, "name", "") {
		site = site.Plus(host.Offered())
	}
	return calendar.Fits(held.Plus(held), site)
}

// closeApproval ends the pending request of a hold. reservation is what an approval books.
func (t *tx) closeApproval(id string, state api.ApprovalState, d model.Decision, reservation string) error {
	old, ok := first[model.Approval](t.reader, tabApprovals, "id", key(id))
	if !ok || old.State != api.ApprovalPending {
		return fmt.Errorf("request for approval %q: %w", id, ErrNoHold)
	}
	a := *old
	a.State, a.Closed, a.Held, a.Decision, a.Reservation = state, t.now, false, model.Decision{By: clip(d.By), Reason: clip(d.Reason)}, reservation
	t.put(tabApprovals, &a)
	t.emitForProject(a.Project, event.ApprovalClosed{Cluster: a.Offer.Name, Project: a.Project, State: state, Reason: a.Decision.Reason, By: actorOf(d.By)})
	return nil
}

// undecided closes the request of a hold that ends, unless an operator has decided it.
func (t *tx) undecided(h *model.Hold) {
	state := api.ApprovalWithdrawn
	if !h.Expires.After(t.now) {
		state = api.ApprovalExpired
	}
	_ = t.closeApproval(h.ID, state, model.Decision{}, "") // it fails for a request that is decided
}

// forgetApprovals removes the requests that were closed ClosedLife ago.
func (t *tx) forgetApprovals() {
	for _, a := range all(upTo(scan[model.Approval](t.reader, tabApprovals, "due", ""), func(a *model.Approval) bool { return !a.Closed.Add(model.ClosedLife).After(t.now) })) {
		t.del(tabApprovals, a)
	}
}

// holdDeadlines tells when the next hold expires, and when the next request is forgotten.
func (r reader) holdDeadlines(tell func(time.Time)) {
	for h := range scan[model.Hold](r, tabHolds, "due", "") {
		tell(h.Expires)
		break
	}
	for a := range scan[model.Approval](r, tabApprovals, "due", "") {
		tell(a.Closed.Add(model.ClosedLife))
		break
	}
}

// checkApprovals returns an error unless pending requests and their holds come in pairs.
func (v *View) checkApprovals() error {
	for a := range scan[model.Approval](v.reader, tabApprovals, "id", "") {
		if h, _ := v.Hold(a.ID); h.Approval != (a.State == api.ApprovalPending) {
			return fmt.Errorf("request %s is %s, and has a hold: %t", a.ID, a.State, h.Approval)
		}
	}
	for h := range scan[model.Hold](v.reader, tabHolds, "id", "") {
		if _, ok := v.Approval(h.ID); ok != h.Approval {
			return fmt.Errorf("hold %s has a request for approval: %t, and wants one: %t", h.ID, ok, h.Approval)
		}
	}
	return nil
}
