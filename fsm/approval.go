package fsm

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"vcn/api"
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

// Asking is what a request for approval tells the operator.
type Asking struct {
	By, Reason string
	Beyond     []string // what the limits lack
}

// Decision is an operator's word on a request.
type Decision struct{ By, Reason string }

// Approval is a request for approval. While it is pending, a hold has the same ID.
type Approval struct {
	ID, Project, Owner string
	Asking
	Offer            api.Offer
	Held             bool // its hold books hosts
	State            api.ApprovalState
	Created, Expires time.Time
	Closed           time.Time `json:",omitzero"`
	Decision         Decision  `json:",omitzero"`
	Reservation      string    `json:",omitempty"` // that the approval has booked
}

const tabApprovals table[Approval] = "approvals"

var _ = registerTable(tabApprovals, schema[Approval]{
	place: 28, since: 6,
	id: func(a *Approval) string { return key(a.ID) },
	indexes: []index[Approval]{
		{"project", func(a *Approval) string { return key(a.Project, a.ID) }},
		{"due", approvalByDue},
	},
	checks: []func(*View) error{(*View).checkApprovals},
})

func approvalByDue(a *Approval) string {
	if a.Closed.IsZero() {
		return ""
	}
	return key(a.Closed, a.ID)
}

// Approval returns one request by id.
func (v *View) Approval(id string) (Approval, bool) {
	return get[Approval](v.reader, tabApprovals, key(id))
}

// Approvals returns all requests by id.
func (v *View) Approvals() []Approval { return list(scan[Approval](v.reader, tabApprovals, "id", "")) }

// ask makes a request for approval of a hold that is about to be written.
func (t *tx) ask(h *Hold, q Asking) error {
	if len(h.Offers) != 1 || len(h.Offers[0].Parts) != 1 || len(h.Offers[0].Offer.Parts) != 1 {
		return invalid("request %s: want one offer of one slot", h.ID)
	}
	offer, kept, pending := h.Offers[0].Offer, 0, 0
	for o := range scan[Approval](t.reader, tabApprovals, "project", key(h.Project)) {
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
	h.Approval, h.Seatless = true, !t.requestsMayHold(h)
	t.put(tabApprovals, &Approval{ID: h.ID, Project: h.Project, Owner: h.Owner, Asking: q, Offer: offer, Held: !h.Seatless,
		State: api.ApprovalPending, Created: t.now, Expires: h.Expires})
	t.eventOf(h.Project, "", "", "approval.pending", "%s of project %s: %s: %s", offer.Name, h.Project, by("approval is asked for", q.By), q.Reason)
	return nil
}

// requestsMayHold reports whether all requests together, with h, hold at most half of each resource of
// the site. No limit binds a request, so a stranger could keep everybody out otherwise.
func (t *tx) requestsMayHold(h *Hold) bool {
	var held Amounts
	count := func(h *Hold) {
		held = held.Plus(clusterNeeds())
		for _, n := range h.Offers[0].Parts[0].Nodes {
			held = held.Plus(n.Needs()).Plus(n.DiskNeeds())
		}
	}
	count(h)
	for o := range scan[Hold](t.reader, tabHolds, "id", "") {
		if o.Approval && !o.Seatless {
			count(o)
		}
	}
	site, _ := t.capacity(Identifiers)
	for host := range scan[Host](t.reader, tabHosts, "name", "") {
		site = site.Plus(host.Offered())
	}
	return calendar.Fits(held.Plus(held), site)
}

// closeApproval ends the pending request of a hold. reservation is what an approval books.
func (t *tx) closeApproval(id string, state api.ApprovalState, d Decision, reservation string) error {
	old, ok := first[Approval](t.reader, tabApprovals, "id", key(id))
	if !ok || old.State != api.ApprovalPending {
		return fmt.Errorf("request for approval %q: %w", id, ErrNoHold)
	}
	a := *old
	a.State, a.Closed, a.Held, a.Decision, a.Reservation = state, t.now, false, Decision{clip(d.By), clip(d.Reason)}, reservation
	t.put(tabApprovals, &a)
	text := strings.TrimSuffix(by(string(state), d.By)+": "+a.Decision.Reason, ": ")
	t.eventOf(a.Project, "", "", "approval."+string(state), "the request for %s of project %s is %s", a.Offer.Name, a.Project, text)
	return nil
}

// undecided closes the request of a hold that ends, unless an operator has decided it.
func (t *tx) undecided(h *Hold) {
	state := api.ApprovalWithdrawn
	if !h.Expires.After(t.now) {
		state = api.ApprovalExpired
	}
	_ = t.closeApproval(h.ID, state, Decision{}, "") // it fails for a request that is decided
}

// forgetApprovals removes the requests that were closed ClosedLife ago.
func (t *tx) forgetApprovals() {
	for _, a := range all(upTo(scan[Approval](t.reader, tabApprovals, "due", ""), func(a *Approval) bool { return !a.Closed.Add(ClosedLife).After(t.now) })) {
		t.del(tabApprovals, a)
	}
}

// holdDeadlines tells when the next hold expires, and when the next request is forgotten.
func (r reader) holdDeadlines(tell func(time.Time)) {
	for h := range scan[Hold](r, tabHolds, "due", "") {
		tell(h.Expires)
		break
	}
	for a := range scan[Approval](r, tabApprovals, "due", "") {
		tell(a.Closed.Add(ClosedLife))
		break
	}
}

// checkApprovals returns an error unless pending requests and their holds come in pairs.
func (v *View) checkApprovals() error {
	for a := range scan[Approval](v.reader, tabApprovals, "id", "") {
		if h, _ := v.Hold(a.ID); h.Approval != (a.State == api.ApprovalPending) {
			return fmt.Errorf("request %s is %s, and has a hold: %t", a.ID, a.State, h.Approval)
		}
	}
	for h := range scan[Hold](v.reader, tabHolds, "id", "") {
		if _, ok := v.Approval(h.ID); ok != h.Approval {
			return fmt.Errorf("hold %s has a request for approval: %t, and wants one: %t", h.ID, ok, h.Approval)
		}
	}
	return nil
}
