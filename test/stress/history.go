package stress

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"vcn/api"
)

// Each cluster is booked with one account, one group of workers and a slot of the same length.
const (
	firstAccount = "bob"
	firstGroup   = "compute"
	slotLength   = time.Hour
	extension    = time.Minute // what each Extend adds to the slot
)

// volumeDeleting is the state of a volume whose deletion is under way.
const volumeDeleting = "deleting"

// History is all that clients have asked and were told.
type History struct {
	Changes   []*Change
	Listings  []Listing
	TokenUses []TokenUse
}

// Kind says what a change does.
type Kind string

// The kinds of changes. Each leaves a trace with its own name, so a listing shows which changes were applied.
const (
	Book Kind = "book"
	// Extend adds an account and extends the slot in one request. The account shows whether the
	// change was applied, and the slot's length shows how often.
	Extend       Kind = "extend"
	Grow         Kind = "grow" // adds a group of workers
	Release      Kind = "release"
	CreateVolume Kind = "create volume"
	DeleteVolume Kind = "delete volume"
	Revoke       Kind = "revoke"
)

// Change is one request to change something, with all attempts to send it.
type Change struct {
	Kind     Kind
	Project  string
	Object   string // name of the cluster or volume, or id of the token; unique in a history
	Part     string // name of the account or group that the change adds
	Attempts []Attempt
}

// The statuses of an attempt that got no answer.
const (
	NotSent  = 0
	NoAnswer = -1
)

// Attempt is one HTTP request and its answer. Times count from the start of the history.
type Attempt struct {
	Host           string
	Sent, Answered time.Duration
	Status         int
	Stale          bool   // the answer has the header X-Vcn-Stale
	ID             string // of the object in the answer
	Detail         string // of the error
}

// Listing is a list of reservations or of volumes that a host has answered.
type Listing struct {
	Attempt
	Project   string // empty: all projects
	OfVolumes bool
	Clusters  []api.Reservation
	Volumes   []api.Volume
}

// Purpose says what a token was used for.
type Purpose string

// The purposes of a TokenUse.
const (
	ToRead      Purpose = "read"
	ToWrite     Purpose = "write"
	ToGetSecret Purpose = "get a secret"
)

// TokenUse is a request with a token that may have been revoked.
type TokenUse struct {
	Attempt
	Token   string // id
	Purpose Purpose
}

func (a Attempt) acknowledged() bool { return a.Status >= 200 && a.Status < 300 }

// unknown reports whether the answer leaves open what the host has done.
func (a Attempt) unknown() bool {
	return a.Status == NoAnswer || a.Status >= 500 && a.Status != http.StatusServiceUnavailable
}

// postponed reports whether the client was told that nothing was done, and that it may ask again.
func (a Attempt) postponed() bool {
	return a.Status == NotSent || a.Status == http.StatusServiceUnavailable || a.Status == http.StatusTooManyRequests
}

// rejected reports whether a host has considered the request and said no.
func (a Attempt) rejected() bool { return !a.acknowledged() && !a.unknown() && !a.postponed() }

func (a Attempt) String() string {
	text := fmt.Sprintf("%s %.3fs-%.3fs status %d", a.Host, a.Sent.Seconds(), a.Answered.Seconds(), a.Status)
	if a.Stale {
		text += " stale"
	}
	if a.Detail != "" {
		text += fmt.Sprintf(" %.120q", a.Detail)
	}
	return text
}

// acknowledgement returns the first attempt that was acknowledged.
func (c *Change) acknowledgement() (Attempt, bool) {
	for _, a := range c.Attempts {
		if a.acknowledged() {
			return a, true
		}
	}
	return Attempt{}, false
}

// certainAt reports whether the change had been acknowledged by then.
func (c *Change) certainAt(t time.Duration) bool {
	a, ok := c.acknowledgement()
	return ok && a.Answered < t
}

// possibleAt reports whether an attempt that was not refused had been sent by then. An attempt with an
// unknown outcome may take effect at any later time, even after its repetition was refused.
func (c *Change) possibleAt(t time.Duration) bool {
	for _, a := range c.Attempts {
		if a.Sent < t && (a.acknowledged() || a.unknown()) {
			return true
		}
	}
	return false
}

func (c *Change) String() string {
	attempts := make([]string, len(c.Attempts))
	for i, a := range c.Attempts {
		attempts[i] = a.String()
	}
	return fmt.Sprintf("%s %s [%s]", c.Kind, traceOf(c).subject(), strings.Join(attempts, "; "))
}

func (l *Listing) String() string { return fmt.Sprintf("the listing [%v]", l.Attempt) }
