package api

import (
	"strings"
	"time"
)

// PathApprovals has the requests for clusters beyond a project's quota or budget: GET List[Approval]
// (?project=); POST ApprovalRequest 201 Approval (header Idempotency-Key); GET /{id or name} Approval;
// POST /{id or name}/approve and /deny Decision: Approval; DELETE /{id or name} withdraws it: Approval.
const PathApprovals = "/v1/approvals"

// ApprovalState says what has become of a request for approval.
type ApprovalState string

// The states of a request for approval. Only a pending one changes.
const (
	ApprovalPending   ApprovalState = "pending"
	ApprovalApproved  ApprovalState = "approved"
	ApprovalDenied    ApprovalState = "denied"
	ApprovalWithdrawn ApprovalState = "withdrawn"
	ApprovalExpired   ApprovalState = "expired"
)

// ApprovalRequest asks an operator for a cluster or a series that the project's quota or budget refuses.
type ApprovalRequest struct {
	Spec   Spec   `json:"spec" doc:"of one cluster, of a series, or of a cluster for each of several people"`
	Reason string `json:"reason" doc:"one line for the operator"`
	Home   bool   `json:"home,omitempty" doc:"the volume of spec.atEnd.keepHomes becomes the private home of the person who asks"`
}

// Decision is an operator's word on a request for approval.
type Decision struct {
	Reason string `json:"reason,omitempty" doc:"one line for the person who asked; a denial needs one"`
}

// Approval is a request for approval, and what has become of it.
type Approval struct {
	ID          string        `json:"id"`
	Name        string        `json:"name" doc:"of the cluster"`
	Project     string        `json:"project"`
	State       ApprovalState `json:"state" enum:"pending,approved,denied,withdrawn,expired"`
	By          string        `json:"by" doc:"who asked"`
	Reason      string        `json:"reason"`
	Beyond      []string      `json:"beyond" doc:"each limit that a pending request exceeds now; else what the limits lacked when it was asked for"`
	Start       time.Time     `json:"start"`
	End         time.Time     `json:"end"`
	Workers     int           `json:"workers"`
	Shape       NodeShape     `json:"shape" doc:"of the first worker group"`
	Devices     Devices       `json:"devices,omitempty" doc:"of each worker of that group"`
	Held        bool          `json:"held" doc:"the hosts are kept free for it; if not, it needs room when it is approved"`
	Created     time.Time     `json:"created"`
	Expires     time.Time     `json:"expires" doc:"when it expires, unless it is decided before"`
	Closed      *time.Time    `json:"closed,omitempty" doc:"since when it is no longer pending"`
	DecidedBy   string        `json:"decidedBy,omitempty"`
	Answer      string        `json:"answer,omitempty" doc:"the reason of the decision"`
	Reservation string        `json:"reservation,omitempty" doc:"id of the reservation that the approval has booked"`
	MayWithdraw bool          `json:"mayWithdraw,omitempty" doc:"the caller has asked for it, or manages its project"`

	Series *SeriesExtent `json:"series,omitempty" doc:"if it asks for several clusters. start, end and workers are then those of the first"`
}

// SeriesExtent says how many clusters a request for a series has.
type SeriesExtent struct {
	Clusters int       `json:"clusters"`
	Each     bool      `json:"each,omitempty" doc:"they are for several people in one slot, and no dates"`
	End      time.Time `json:"end" doc:"of the last one"`
}

// Text returns a phrase such as "each of 12 dates until END".
func (s SeriesExtent) Text() Text {
	if s.Each {
		return Textf("each of %d people", s.Clusters)
	}
	return Textf("each of %d dates until %s", s.Clusters, s.End)
}

// Validate checks what is not checked of every specification.
func (r ApprovalRequest) Validate() []FieldError {
	var c checker
	c.justification(r.Reason, "why the project needs more than its limits allow")
	if r.Home && r.Spec.KeptHomes() == "" {
		c.want("home", "true", "a name for the home in %s", Field("atEnd.keepHomes"))
	}
	return c.errs
}

// Validate checks a decision that leads to a state.
func (d Decision) Validate(state ApprovalState) []FieldError {
	var c checker
	if d.Reason != "" || state == ApprovalDenied {
		c.justification(d.Reason, "a line for the person who asked")
	}
	return c.errs
}

// justification checks a reason that must not be empty.
func (c *checker) justification(text, want string) {
	if strings.TrimSpace(text) == "" {
		c.bad("reason", text, want)
		return
	}
	c.oneLine("reason", text, DescriptionMax)
}
