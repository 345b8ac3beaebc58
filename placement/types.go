package placement

import (
	"time"

	"vcn/internal/calendar"
)

// Policy says how nodes are laid over hosts.
type Policy string

const (
	Spread Policy = "spread" // emptiest host first, failure domains apart
	Pack   Policy = "pack"   // fullest host that still fits first
	// Together is Pack, with the workers in as few failure domains as have room.
	Together Policy = "together"
)

// Booking and Step are those of the calendar.
type (
	Booking = calendar.Booking
	Step    = calendar.Step
)

// IdentifiersHost is the ID of the pseudo host on which every cluster books one set of identifiers.
// It has no class.
const IdentifiersHost = calendar.IdentifiersHost

// Host is one physical machine with its whole capacity. One without a class is only a holder: it gets no
// node and no volume, but may be booked and asked what it has free.
type Host struct {
	ID, Name                  string
	Gateway, Compute, Storage bool
	FailureDomain             string
	DiskClass                 string // of the volumes that it keeps
	Paravirtual               bool   // it has no full machines
	VolumeBytesMax            int64  // size of the largest volume that it can make; 0: any
	// Capacity is what may be booked. The pseudo host IdentifiersHost has a unit for each cluster
	// that may exist at once. Its Name says which identifiers bound them, such as "VLANs".
	Capacity calendar.Amounts
	// Reserve is there beside Capacity. Only an inventory WithReserves has it.
	Reserve calendar.Amounts
	// Kinds is what the host has of kinds that the site has named. Each is booked on its stock.
	Kinds []calendar.Count
	// Unusable is the reason why nothing new may go to the host (dead, cordoned). It is empty if
	// something may.
	Unusable string
	// Returns says that a host which is Unusable now is expected back; see SetReturn.
	Returns bool
	// NoDisks is the reason why no new volume may go to the host. Those that are pinned to it stay.
	NoDisks string

	stock calendar.Kind // not empty if this is the pseudo host of a stock
}

// NodeRequest is one node to place, with its volume.
type NodeRequest struct {
	Name     string
	Frontend bool             // on a gateway host; otherwise on a compute host
	Needs    calendar.Amounts // of its host
	Disk     calendar.Amounts // of a storage host
	// Kinds is what it needs of its host beside Needs: in the order of their names, each once.
	Kinds []calendar.Count
	// Overhead is the part of Needs that its owner has not asked for. Reasons name it apart.
	Overhead calendar.Amounts
	// Host and Storage pin the node and its volume to a host ID. Where they are empty, Plan
	// chooses.
	Host, Storage string
	// DiskClass bounds the hosts that Plan chooses for the volume. Empty: any.
	DiskClass string
	// VolumeBytes is the size of the largest single volume among the storage that it needs.
	VolumeBytes int64
	// RetainedBytes is the part of that storage which stays booked for the request's Retention.
	RetainedBytes int64
	// CopiedBytes is the size of a volume among that storage which will get backups; see Request.CopySpace.
	CopiedBytes int64
	// Full bounds the hosts that Plan chooses for the node to those that are not Paravirtual.
	Full bool
	// Apart puts the volume on a host that has none of the request's other such volumes. They share
	// a host only where no other one has room.
	Apart bool
	// Local says that the node's volume is on the node's own host. Needs includes the volume then, and Disk is
	// zero. Either pin binds both.
	Local bool
}

// Request is all nodes of one reservation. They are placed together or not at all.
type Request struct {
	From, Until time.Time     // within the years 1700-2200
	Lead        time.Duration // from From to the start of the slot, which may not fall into a Pause
	Nodes       []NodeRequest
	Policy      Policy
	Full        bool // as if each node had it
	// HomeStore is the ID of the host with the cluster's homes, if they are not part of the request. The volume
	// of a frontend goes there too if there is room.
	HomeStore string
	// KeepStorage is how much longer than Until the volumes are held. Volumes may be kept when the
	// nodes are gone. It is 0 to some years.
	KeepStorage time.Duration
	// Retention is how much longer than that the RetainedBytes of the nodes are held.
	Retention time.Duration
	// CopySpace has the IDs of the hosts that need free storage to back a volume up, with the size of the largest such volume
	// of each. Plan leaves that much free there, or the CopiedBytes of a node if that is more.
	CopySpace map[string]int64
	// Stay allows pinned nodes and volumes on hosts that are not usable any more, because they are
	// there already. Only Plan looks at it.
	Stay bool
	// Brief asks for a refusal without reasons. Its NoFit is empty, and is found sooner.
	Brief bool
	// Clusters is the number of sets of identifiers that are wanted, 0 or 1. Without a host
	// IdentifiersHost nothing bounds them.
	Clusters int
}

// Assigned says on which hosts one node and its volume are.
type Assigned struct {
	Node    string
	Host    string // host ID
	Storage string // host ID
}

// Plan answers a Request, in the order of its nodes.
type Plan struct {
	Nodes []Assigned
}

// NoFit is the error when a request cannot be placed.
type NoFit struct {
	Reasons   []string   // each names class, resource, time and how much is short
	Shortages []Shortage // the same as facts, in the same order
	Words     []Words    // the parts of the reason of each shortage
}

// Words describes a Shortage to people.
type Words struct {
	Text string // the reason without its class
	Each string // the size of one node or volume; empty unless any host of the class would do
}

// HostUnusable stands in a Shortage or Block for the whole host: it is unknown or not usable. In a
// Shortage it may also mean that there is no host of the class.
var HostUnusable = calendar.Info{Name: "host"}

// Shortage says why nodes of one shape find no host. It looks at the host with most room for one
// more of them, and names the resource that lacks most there in proportion.
type Shortage struct {
	Class       string // gateway, compute, storage or identifiers
	From, Until time.Time
	At          time.Time     // when in the slot most is booked; From where bookings are not the cause
	Resource    calendar.Info // or HostUnusable
	Short       int64         // amount that lacks for one more; 0 for HostUnusable
	Of, Missing int           // number of nodes of the shape, and number of them without a host
}

// Undecided is the error of Earliest where a call has used up its ProbesMax or ProbeWorkMax without
// finding a start. Only requests of mixed shapes come to that. Every start before Before is ruled
// out: ask again from there. Undecided unwraps to the *NoFit of the request's own From.
type Undecided struct {
	Before time.Time
	Probes int // starts that were planned in vain
	NoFit  *NoFit
}

// Block is an obstacle to prolonging a booking.
type Block struct {
	Host     string // ID of a host or a stock
	At       time.Time
	Resource calendar.Info // HostUnusable if the host is not known
	Short    int64         // amount that lacks
}

// FreeStep says what is free from an instant until the next step.
type FreeStep struct {
	From time.Time
	calendar.Amounts
}
