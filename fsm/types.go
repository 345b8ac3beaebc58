package fsm

import (
	"time"

	"vcn/api"
	"vcn/internal/calendar"
)

// Meta is the one record about the whole.
type Meta struct {
	ClusterID string
	Name      string
	CACert    []byte // PEM of the CA that clients are shown and tokens name; hosts go by the Keyring
	CAKey     []byte // PEM; replicated to Raft peers only, never shown
	GossipKey []byte // until the first rotation
	Expect    int    // voters to wait for before reservations are accepted
	Formed    bool
	Pools     Pools
	Policy    Policy
	Created   time.Time
	// NewProjects are the limits that new projects get; nil until the operator sets some.
	NewProjects *api.Limits `json:",omitempty"`
	// SnapshotKey is the public key that copies of the state are sealed to; empty: they are plain.
	SnapshotKey string `json:",omitempty"`
}

// Policy has the operator's settings for all projects. The zero value means
// DefaultPolicy.
type Policy struct {
	HoldMax   time.Duration // longest hold of offers
	HoldsMax  int           // holds of one project at a time
	ParkMax   time.Duration // longest parking
	ParkBytes int64         // parked volumes of one project; 0 is unlimited
	SeriesMax int           // dates of one series
	WaitMax   int           // waitlisted reservations of one project
	DataBytes int64         // data volumes of one project; 0 is unlimited
	// FreshImages is the age at which images that clusters use are built anew; 0 is never.
	FreshImages time.Duration
	// OS is the system of new clusters that name none; empty: Debian 12.
	OS string `json:",omitempty"`
	// Limits are the rates of new nodes that name none.
	Limits api.NodeLimits `json:",omitzero"`
	// IdleAfter is how long a cluster may be idle before its owner is warned; 0 is for ever.
	IdleAfter time.Duration `json:",omitzero"`
	// KeepDeleted is how long deleted data volumes and homes can be taken back.
	KeepDeleted time.Duration `json:",omitzero"`
}

// Pools are the scarce identifiers the operator gives: one range of each kind by "vcnd init", and more later.
type Pools struct {
	VLANFirst, VLANLast int    // 1-4094, inclusive
	Subnets             string // CIDR that subnets are cut from
	SubnetBits          int    // prefix length of one cluster's subnet
	PublicFirst         string // first public address, inclusive
	PublicLast          string
	PublicBits          int         // prefix length of the public network
	PublicGateway       string      // may be empty
	MACPrefix           string      // first three octets, locally administered
	Added               []PoolRange `json:",omitempty"`
}

// Host is a registered physical machine.
type Host struct {
	ID, Name      string
	Classes       []api.Class
	Internal      string // mTLS address
	API           string // public API address
	Storage       string // address:port of its iSCSI portal; empty without class storage
	Underlay      string // address of its end of the cluster networks, and source of its iSCSI sessions
	FailureDomain string
	CPUs          int
	MemoryBytes   int64
	ReserveBytes  int64 `json:",omitzero"` // the part of MemoryBytes that it keeps for itself; see memory.go
	StorageBytes  int64
	Accel         string
	Network       string
	VolumeDriver  string `json:",omitempty"` // file or lvm; empty without class storage
	TargetEngine  string `json:",omitempty"` // embedded or lio; empty without class storage
	Initiator     string `json:",omitempty"` // qemu or kernel; empty: qemu
	StorageClass  string `json:",omitempty"` // see Class
	// SharesBlocks says that its store copies a volume in one instant.
	SharesBlocks bool `json:",omitempty"`
	// Shared says that this is a shared store, which keeps so many Copies of each disk; see sharedstore.go.
	// StoreAddr is the address from which a machine reaches that store.
	Shared    bool   `json:",omitempty"`
	Copies    int    `json:",omitempty"`
	StoreAddr string `json:",omitempty"`
	// Room is what its store has really left. NoBackups says that it cannot reach the repository of backups, and
	// NoStoreKey that it cannot do the work of the shared store.
	Room                  StoreRoom `json:",omitzero"`
	NoBackups, NoStoreKey bool      `json:",omitempty"`
	// Platform names the processor and the hypervisor. Between hosts of one platform a node can go on
	// from its memory. Empty: unknown.
	Platform string `json:",omitempty"`
	// Revision names the microcode, kernel and QEMU below a node that runs on the host's own processor. They
	// must be equal for that, too. Empty: the host emulates, or its vcnd does not say.
	Revision string `json:",omitempty"`
	// System is the host's operating system, such as debian-13. Empty: its vcnd does not say.
	System string `json:",omitempty"`
	// NoBuilds says why the host can build no images. It is empty if the host can.
	NoBuilds string   `json:",omitempty"`
	Labels   []string `json:",omitempty"`
	Devices  []Device `json:",omitempty"`
	// Pinnable is how many threads it can give to dedicated nodes. CoreThreads and CellThreads are the
	// threads of one core and of one NUMA node.
	Pinnable, CoreThreads, CellThreads int `json:",omitempty"`
	// Rates are the highest rates that the host can deliver. A rate of 0 has no bound.
	Rates   api.NodeLimits `json:",omitzero"`
	Version string
	// Incarnation rises when the host takes another address or another machine; see place.Claim.
	Incarnation uint64 `json:",omitempty"`
	Registered  time.Time
	Status      string // alive, dead, left (by the leader's hostwatch)
	StatusSince time.Time
	Cordoned    string    // reason; empty if not
	CordonedBy  string    `json:",omitempty"`
	CordonedAt  time.Time `json:",omitzero"`
	// Drained is when it was last asked to be drained; zero if it is not.
	Drained   time.Time `json:",omitzero"`
	DrainRate int64     `json:",omitzero"` // Transfer.Rate of the moves of that drain
	// Maintenance has the times in which it is not to be used.
	Maintenance []Maintenance `json:",omitempty"`
	// Away is until when the host's nodes keep running and using their networks although its vcnd was
	// stopped. They are not started elsewhere before.
	Away time.Time `json:",omitzero"`
	// Short says that the host registered with less than was already booked on
	// it. It is the only way a host may be overbooked; empty otherwise.
	Short string
}

// Reservation is the contract with its placement.
//
// Until provisioning begins it is a promise: every node has a seat (Host and Storage). The seats
// show that the promise can be kept, and may be changed. Bind adds identifiers, volumes and secrets.
type Reservation struct {
	ID, Name, Project, Owner string
	State                    api.State
	// Outcome is the state after ending: ended, failed, cancelled or parked.
	Outcome    api.State
	Message    string
	Start, End time.Time
	Zone       string        `json:",omitempty"` // of the slot, as it was given
	Grace      time.Duration `json:",omitempty"` // after End until nodes are stopped
	// Provision is when provisioning begins: Start - Lead, or when it was booked if that is later.
	Provision time.Time
	Lead      time.Duration // how long provisioning was expected to take
	// Asap says that the reservation begins as soon as it is ready. Start is the expected
	// time of that, and the reservation may be active before it.
	Asap            bool `json:",omitempty"`
	Created         time.Time
	ReadyAt, Closed time.Time // zero until then
	Bound           bool      // identifiers, volumes and secrets are given
	Series          string    `json:",omitempty"`
	Wait            *Wait     `json:",omitempty"` // while waitlisted
	// Notices are shown in the cluster. Warned counts the warnings before the end that were given.
	Notices []NoticeWork `json:",omitempty"`
	Warned  int          `json:",omitempty"`
	// Kept says that the volumes exist although nothing runs: the reservation is parked, or was
	// parked and is booked again. ParkedAt and ParkedUntil are the times of the last parking, until
	// the disks are made anew. While ParkedAt is set and ReadyAt is not, a failure parks the
	// reservation again.
	Kept                  bool      `json:",omitempty"`
	ParkedAt, ParkedUntil time.Time // zero if never
	// StopAt is the end of the grace. It is set while ending, as long as users may save their work.
	StopAt time.Time `json:",omitzero"`
	// FrontendStops says that the frontend of a cluster that is being parked may stop, because no
	// worker runs any more. Workers write to the frontend's home until they stop.
	FrontendStops bool `json:",omitempty"`
	// HomesStay says that the homes are read after the end, so that the nodes stop cleanly. Purge says that the owner
	// wants them gone at once.
	HomesStay, Purge bool `json:",omitempty"`
	// WorkersWait says that the frontend has yet to start. StallAt is when the boot counts as stalled. See boot.go.
	WorkersWait bool      `json:",omitempty"`
	StallAt     time.Time `json:",omitzero"`
	// NodesGone is set while ending, once no host holds a node any more. Volumes and networks go
	// only then.
	NodesGone bool
	// Freed lists the clean hosts of an ending reservation while others are not clean yet. Nothing is
	// booked on them any more.
	Freed []string
	// Plugs are the data volumes that come or go while it runs; see plug.go.
	Plugs []Plug `json:",omitempty"`
	// Vacated are hosts that nodes have left while nobody knew what they do.
	Vacated []Vacated `json:",omitempty"`
	// EndIndex is the Raft index at which the present stage of ending began. A host counts as clean
	// only after a report that had seen it.
	EndIndex uint64
	Spec     api.Spec
	// HomeVolume is the data volume that atEnd.keepHomes has made of the homes; see homedisk.go.
	HomeVolume string `json:",omitempty"`
	VLAN       int
	Subnet     string
	// FormerAddress is the public address that it preferred and did not get; see address.go.
	FormerAddress string `json:",omitempty"`
	Nodes         []Node
	Users         []User
	Codes         []Code                  // of people who have no account yet
	Left          map[string]api.Identity `json:",omitempty"` // whose the removed accounts were, if a list said it
	Rolls         []string                // resolved, name@version, in order
	Recipes       map[string]string       // appliance to recipe digest
	Rollout       *Rollout                `json:",omitempty"` // while disks have other recipes
	Secrets       map[string][]byte       // rolls.Secrets; once it has ended, the frontend's host key alone
	Conditions    []api.Condition
	Phases        []api.Phase
	// Periods are the times in which the reservation ran, oldest first.
	Periods []Period
	// Waiting says why a job gets no extra workers; see extra.go. Idle is set while nobody uses the cluster; see idle.go.
	Waiting api.Waiting `json:",omitzero"`
	Idle    api.Idle    `json:",omitzero"`
	// Metered is up to when the ledger has what was booked. It is zero while the ledger has nothing of it.
	Metered time.Time `json:",omitzero"`
	// Modified is the Raft index of the last change to this record.
	Modified uint64
}

// Wait describes the slot for which a waitlisted reservation waits: it is of Length and starts within
// [Earliest, Latest].
type Wait struct {
	Earliest, Latest time.Time
	Length           time.Duration
	Passed           int    // number of later reservations that were booked before it
	Message          string // names the resource that is short
}

// Series is the common part of the reservations of one recurrence rule.
type Series struct {
	ID, Name, Project, Owner string
	Spec                     api.Spec // with its slot, rule and exceptions
	Created                  time.Time
}

// Hold keeps the capacity of offers until one is taken or it expires. The offers
// answer one question, so only one can be taken, and each host holds the
// largest of them at any instant, not their sum.
type Hold struct {
	ID, Project, Owner string
	Requested          // the question; as long as the hold exists, it answers the same question again
	Created, Expires   time.Time
	Offers             []HeldOffer
	Reasons            []string // why the request does not fit as it is
	// Approval says that it is a request for approval, and Seatless that it books no hosts; see approval.go.
	Approval, Seatless bool `json:",omitempty"`
}

// HeldOffer is one of the alternatives.
type HeldOffer struct {
	ID    string
	Offer api.Offer
	Spec  api.Spec
	Parts []Promise
}

// Promise is one slot with seats for its nodes.
type Promise struct {
	Start, End, Provision time.Time
	Lead, Grace           time.Duration
	Nodes                 []Node
}

// User is an account with its number.
type User struct {
	Name  string
	UID   int
	Keys  []string
	Admin bool
	// Gone means that the account was removed. Its number is given to nobody else, because its
	// home stays; an account of the same name gets both back.
	Gone bool
}

// Node is one node with its placement.
type Node struct {
	Name        string
	Role        api.Role
	Group       string
	Appliance   string
	Netboot     bool `json:",omitempty"` // it installs itself from the frontend; see netboot.go
	LocalDisk   bool `json:",omitempty"` // its disk is on its own host; see lostdisk.go
	CPUs        int
	MemoryBytes int64
	// OverheadBytes is booked beside MemoryBytes; see memory.go. Nodes of older releases have none.
	OverheadBytes int64 `json:",omitzero"`
	DiskBytes     int64
	HomeBytes     int64 `json:",omitzero"` // of a frontend: booked beside DiskBytes; see homedisk.go
	// Devices, Labels and Dedicated are what it needs of its host's stocks; see devices.go.
	Devices    api.Devices    `json:",omitempty"`
	Labels     api.Labels     `json:",omitempty"`
	Dedicated  bool           `json:",omitempty"`
	Limits     api.NodeLimits `json:",omitzero"`
	DiskClass  string         `json:",omitempty"` // class of storage that its disk needs; empty: any
	Host       string         // host ID; its seat while it is only promised; empty while parked
	Storage    string         // host ID of its volume; see Location
	Volume     string         // volume ID; empty until bound
	PrivateMAC string
	PrivateIP  string // address without prefix
	PublicMAC  string // frontend only
	PublicIP   string
	Generation uint64 // raised whenever the node is to start elsewhere
	State      string // api.Node.State
	Since      time.Time
	Message    string
	// Leaving says that the node is being drained, to be removed from its cluster. LeaveBy is the
	// time at which it goes although jobs run on it; zero: never. LeaveDue says that this time is
	// over. LeaveIndex is the Raft index at which it began to leave: earlier reports of the frontend
	// say nothing about its jobs now.
	// Joining says that the node was added to a running cluster, or was not waited for, and has not been ready since.
	Leaving    bool      `json:",omitempty"`
	LeaveBy    time.Time `json:",omitzero"`
	LeaveDue   bool      `json:",omitempty"`
	LeaveIndex uint64    `json:",omitempty"`
	Joining    bool      `json:",omitempty"`
	// LeftIndex is the Raft index from which on the node must not run; 0 until then.
	LeftIndex uint64 `json:",omitempty"`
	Power     Power  `json:",omitzero"`
	// Renewal is the disk that the worker gets once no job runs on it. Until then it is drained,
	// with LeaveBy, LeaveDue and LeaveIndex as above. Renewed says that it has got the disk, and
	// has not been ready since.
	Renewal *Volume `json:",omitempty"`
	Renewed bool    `json:",omitempty"`
	// Queued is a disk that the worker gets after others (NodeReinstall.AtOnce).
	Queued *Queued `json:",omitempty"`
	// Successor says that the frontend's disk came while the cluster ran. Unrenewed says why its last
	// renewal was given up. See handover.go.
	Successor bool   `json:",omitempty"`
	Unrenewed string `json:",omitempty"`
	// Evict says that its host is being drained, and that it is to start on another one.
	Evict bool `json:",omitempty"`
	// Migration is set while the node moves to another host as it runs. Cold says that this has failed.
	// See migration.go.
	Migration *Migration `json:",omitempty"`
	Cold      bool       `json:",omitempty"`
	// Rehosted is when the node last had to leave lost hosts, the latest first. Stays says why it does
	// not leave the lost host that it is on.
	Rehosted [RehostedMax]time.Time `json:",omitzero"`
	Stays    string                 `json:",omitempty"`
	Lag      Lag                    `json:",omitzero"`  // see following.go
	Full     string                 `json:",omitempty"` // Object.Full, as last measured
	Stalls   int                    `json:",omitempty"` // how often its boot has stood still; see boot.go
	// Owed is until when the node is refunded, because it is not ready by vcn's fault; see meter.go.
	Owed time.Time `json:",omitzero"`
	// Until is the promised end of an extra worker, and zero for any other node; see extra.go.
	// ToEnd says that this was the end of the slot when it was promised.
	Until time.Time `json:",omitzero"`
	ToEnd bool      `json:",omitempty"`
	Quiet bool      `json:",omitempty"` // Object.Quiet, or it is stopped
}

// Vacated is a host that a node has left, at a Raft index. Until the host has reported since, it may hold
// something of the cluster that nobody knows of, and the cluster has a booking of nothing there.
type Vacated struct {
	Host  string
	Index uint64
}

// Power records the power commands for a node since its cluster came up.
type Power struct {
	// Off says that the node was stopped and shall not run until it is started.
	Off bool `json:",omitempty"`
	// Restarts counts the restarts that were asked for. The node's host compares it with
	// the count at the node's last start.
	Restarts uint64 `json:",omitempty"`
	// Cut says that the last command cuts the power without asking the guest.
	Cut bool `json:",omitempty"`
	// Last names the last command and its author: "stopped by an operator".
	Last string `json:",omitempty"`
	// Index is the Raft index of the last command until the node's host has seen it.
	// Reports from before then are out of date.
	Index uint64 `json:",omitempty"`
	// BackBy is set while a node that was ready restarts. Before that time the node
	// does not count as lost.
	BackBy time.Time `json:",omitzero"`
}

// Image is the image of a recipe, built or not.
type Image struct {
	Recipe    string
	Appliance string
	OS        string   `json:",omitempty"` // empty: Debian 12
	Rolls     []string // name@version, in order
	Packages  []string `json:",omitempty"` // beside those of the rolls, sorted
	Edition   string   // see rolls.Recipe; later ones sort after earlier ones
	First     string   // recipe of the first edition; empty: this is it
	Retired   bool     // hosts remove it: see ImageRetire
	Digest    string   // empty until built
	Builder   string   // host ID that builds it; empty when built
	Project   string   `json:",omitempty"` // in whose turn it is built; empty: the site's
	State     string   // api.Image.State
	Message   string   // while wanted: why it is not known whether its packages can be installed
	Failure   string   `json:",omitempty"` // until it is built: where its last build failed, and why
	Lasting   bool     `json:",omitzero"`  // its recipe is at fault: only an ImageWant has it built again
	Booked    bool     `json:",omitzero"`  // only reservations have asked for it, so its build ends with the last of them
	TriedBy   []string `json:",omitempty"` // projects that asked for it without a reservation, sorted
	Trial     bool     `json:",omitzero"`  // it was built for such a project, and no operator has asked for it
	Output    string   `json:",omitempty"` // what the scripts of its last build printed
	SizeBytes int64
	Wanted    time.Time
	Imported  *Imported `json:",omitempty"` // nil for an image that hosts build
}

// Token is a bearer token; Hash is the SHA-256 of its whole text.
type Token struct {
	ID      string
	Kind    api.TokenKind
	Project string
	Note    string
	Hash    []byte
	Created time.Time
	Expires time.Time
	// Role is empty for a member's token, and for one that has all rights of its kind.
	Role api.ProjectRole `json:",omitempty"`
	// Maker is the person who made it, or who made the token that made it. It is empty if an operator did.
	Maker string `json:",omitempty"`
}

// States of hosts, nodes and images, as the API shows them.
const (
	HostAlive = "alive"
	HostDead  = "dead"
	HostLeft  = "left"
	// HostForgotten is a host that is gone for good, while something is still booked on it.
	HostForgotten = "forgotten"

	NodeWaiting  = "waiting"  // for its slot, or for an image
	NodeVolume   = "volume"   // for its volume to be served
	NodeStarting = "starting" // for its host to run it; also when it stopped by itself
	NodeBooting  = "booting"
	NodeReady    = "ready"
	NodeDraining = "draining" // takes no new jobs, to leave its cluster
	NodeStopping = "stopping"
	NodeStopped  = "stopped" // somebody had it stopped, and it is off; see Node.Shown
	NodeGone     = "gone"
	NodeLost     = "lost" // its host is dead, or has not reported since it came back

	ImageWanted   = "wanted"
	ImageBuilding = "building"
	ImageReady    = "ready"
	ImageFailed   = "failed"
)

// Live is true until the reservation has reached ended, failed or cancelled.
// A live reservation holds its name, and its share of hosts.
func (r *Reservation) Live() bool {
	switch r.State {
	case api.StateEnded, api.StateFailed, api.StateCancelled:
		return false
	}
	return true
}

// Placed is true while hosts have, or may have, something of it.
func (r *Reservation) Placed() bool { return r.Running() || r.State == api.StateEnding || r.Kept }

// Running is true while its nodes are to run.
func (r *Reservation) Running() bool {
	switch r.State {
	case api.StateProvisioning, api.StateReady, api.StateActive:
		return true
	}
	return false
}

// Identifiers is the pseudo host on which every cluster books one set of identifiers. The pools of
// VLANs, subnets and public addresses bound how many clusters exist at once.
const Identifiers = calendar.IdentifiersHost
