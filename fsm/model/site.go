package model

import (
	"time"

	"vcn/api"
	"vcn/api/event"
)

// Address is the public address of a keeper that has a live reservation.
type Address struct {
	ID            string // of the keeper
	Name, Project string
	Value         string
	// It is promised during [From, Until). Both are zero if it is only preferred.
	From, Until time.Time
}

// Promised reports whether nobody else gets the address.
func (a *Address) Promised() bool { return !a.Until.IsZero() }

// Owner returns the owner of the address's booking.
func (a *Address) Owner() string { return "address/" + a.ID }

// Gap is a time of which the state knows nothing.
type Gap struct{ From, To time.Time }

// Event is something that happened.
type Event struct {
	Index       uint64 // Raft index; unique with Sub
	Sub         int
	Time        time.Time
	Project     string `json:",omitempty"` // of a data volume; else that of the reservation
	Reservation string
	Host        string
	Person      string `json:",omitempty"` // of the events "person.…", and whose booking or home is lost
	Mail        string `json:",omitempty"` // where the owner of a lost booking wanted to be told
	Kind        string
	// StoredText is the message of an event from before log format 10. Such an event has none of the fields below.
	StoredText string     `json:"Message"`
	Data       event.Data `json:",omitzero"`
	// By is the id of the person or token whose request caused the event.
	By      string        `json:",omitempty"`
	Volume  EventVolume   `json:",omitzero"`
	Changes []FieldChange `json:",omitempty"` // of the event "reservation.changed"
	// Concerns has the ids of those who are told beside the present owners, such as a former owner.
	Concerns []string `json:",omitempty"`
}

// With returns the event with the kind and the arguments of what.
func (e Event) With(what event.Event) Event {
	e.Kind, e.Data = what.Kind(), event.Encode(what)
	return e
}

// Text returns the event's message.
func (e Event) Text() api.Text {
	if e.Data.Type == "" {
		return api.Stored(e.StoredText).Text()
	}
	return e.Data.Text()
}

// Message returns the event's message as plain text.
func (e Event) Message() string { return e.Text().String() }

// EventVolume describes the data volume of an event. The volume's record may be gone when the event is read.
type EventVolume struct {
	Owner    string   `json:",omitempty"`
	CoOwners []string `json:",omitempty"`
	Private  bool     `json:",omitzero"`
	// Scheduled is true of a snapshot that a schedule has made.
	Scheduled bool `json:",omitzero"`
	// Deleted is the cause of its deletion, if it is deleted.
	Deleted api.DeletionCause `json:",omitempty"`
}

// FieldChange is one setting of a reservation before and after a change. Field is as in api.FieldChange, or one of
// the constants below. The values of those are the names of accounts.
type FieldChange struct {
	Field    string
	From, To string `json:",omitempty"`
}

// The fields of a FieldChange that are about accounts. From lists those that lost the property, and To those that got it.
const (
	FieldAccounts = "accounts"
	FieldSudo     = "sudo"
	FieldKeys     = "keys" // To lists the accounts whose keys have changed
)

// Lease holds a scarce identifier. Kind is vlan, subnet, mac or public.
type Lease struct {
	Kind, Value, Reservation, Node string
}

// SiteKeys are the secrets that all hosts rely on.
type SiteKeys struct {
	CACert    []byte // PEM
	CAKey     []byte // PEM
	GossipKey []byte
}

// Handover is pki.Handover.
type Handover struct{ Former, Link []byte }

// Keyring has the keys of the hosts, and the rotation that replaces them. Until the first rotation they are those
// of Meta. Afterwards Meta keeps the CA that clients are shown.
type Keyring struct {
	// Serial rises with each step. It is 0 until the hosts of an old site have restarted together.
	Serial uint64
	Phase  string   // one of api.RotationPhases or api.PhaseRetire; empty while nothing is under way
	Used   SiteKeys // sign certificates and encrypt gossip
	Other  SiteKeys // accepted, too: the next ones in the phase offer, the previous ones in the phase use
	Link   []byte   // from Used to Other, in the phase offer
	// Handovers lead from earlier CAs to that of Used. The newest comes first.
	Handovers []Handover
	Since     time.Time // of the last step
}

// HostPin is the public key by which a host proves itself. A host keeps its key for life.
type HostPin struct {
	Host  string
	Key   string // pki.KeyID
	Since time.Time
	Has   uint64 // the Serial that the host has last acknowledged
}
