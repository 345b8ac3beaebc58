package model

import (
	"cmp"
	"time"

	"vcn/api"
)

// Assignment is everything one host has to hold, computed from a snapshot. It
// is the whole desired state: what is not in it has to go.
type Assignment struct {
	Index uint64 // Raft index it was computed at
	// Version is the Raft index at which this host's assignment last may have
	// changed. While it stands, everything below but Index is the same, on
	// every peer; FSM.WatchHost waits for it to rise.
	Version uint64
	// Era is that of the last GroupFounded. A volume that a host has when it gets the first assignment of an era, and
	// that this does not name, stays until Discard names it.
	Era     uint64   `json:",omitempty"`
	Discard []string `json:",omitempty"`
	// Hold names the host, in place of Host, while the state is in recovery. The host keeps its last assignment, and
	// answers with Holdings. Older releases refuse an assignment without their Host, and so keep theirs too.
	Hold string `json:",omitempty"`

	// These four are for a state that release 0.4 or an older one has restored; see fsm/recovery_census.go.
	Allowed  uint64   `json:",omitempty"` // zero until RemovalsAllow: nodes and networks are kept, too
	Discards bool     `json:",omitempty"` // false: Allowed frees the kept volumes
	Census   bool     `json:",omitempty"` // the host only reports what it has
	Moved    []string `json:",omitempty"` // nodes that run on other hosts now, and are not kept

	Host     string
	Networks []NetworkWork
	Volumes  []VolumeWork
	Nodes    []NodeWork
	Images   []ImageWork
	Clusters map[string]ClusterWork // by reservation, for the nodes above
	Runs     map[string]RunWork     `json:",omitempty"` // by reservation
	Rolls    []RollWork             `json:",omitempty"` // the added ones that the clusters and builds name
	// OffLimits is what the host's frontends behind NAT must not reach. It is empty if the host has none.
	OffLimits []AddressRange `json:",omitempty"`
	// Retired are recipes whose images are to be removed wherever they are.
	Retired   []string       `json:",omitempty"`
	Farewells []FarewellWork `json:",omitempty"`
	Transfers []TransferWork `json:",omitempty"`
	Clients   []ClientWork   `json:",omitempty"` // of a shared store
	Reboot    RebootOrder    `json:",omitzero"`
	// TestGuest is the id of a reboot after which the host has to prove that it can run a guest.
	TestGuest string `json:",omitempty"`
	// Records are as of Index. Unlike the other fields, they may differ between two assignments of one version.
	Records Records `json:",omitzero"`
	// SameVolumes is set only in the result of VolumesSince.
	SameVolumes *SameVolumes `json:",omitempty"`
	// Accounts is set only in the result of AccountFolder.Fold.
	Accounts *FoldedAccounts `json:",omitempty"`
}

// Addressee returns the host that the assignment is for.
func (a Assignment) Addressee() string { return cmp.Or(a.Host, a.Hold) }

// AddressRange is a range of IP addresses, with both ends.
type AddressRange struct{ First, Last string }

// NetworkWork is one private network to hold.
type NetworkWork struct {
	Reservation string
	VLAN        int
	Peers       []string // underlay addresses of the other hosts that carry it
	// SamePeers stands for Peers only in the result of Assignment.Since.
	SamePeers bool `json:",omitempty"`
}

// VolumeWork is one volume to hold on this storage host.
type VolumeWork struct {
	ID          string
	Reservation string
	Node        string
	SizeBytes   int64
	Recipe      string
	ImageDigest string // empty while the image is not built
	// Empty says that it is not cloned: its node installs the image.
	Empty bool `json:",omitempty"`
	// MayOverlay says that it may be an overlay on its image, because no host goes back to a vcnd that cannot open one.
	MayOverlay bool `json:",omitempty"`
	// Blank says that this is a data volume of a project, or the disk of the homes. It has no recipe and no image, and no
	// reservation and node while no cluster uses it.
	Blank bool `json:",omitempty"`
	// Copy is the data volume of this host whose content a blank one gets when it is made.
	Copy       string `json:",omitempty"`
	Generation uint64
	// Made is Disk.Made: what is not there any more must not be cloned again.
	Made bool
	// Access is who may log in; empty if the node runs on this same host and
	// opens the volume directly.
	Access []AccessWork
	// Migration is the index of its node's migration. Access has the new host then, unless it is this one.
	Migration uint64 `json:",omitempty"`
	// Label is zero for the copy that a transfer makes, and for a node's disk that has never moved.
	Label DiskLabel `json:",omitzero"`
}

// AccessWork is hostops.Access as data.
type AccessWork struct {
	Host   string // host ID, from which its initiator's name is made
	Addr   string
	User   string
	Secret string
	Next   bool `json:",omitempty"`
}

// NodeWork is one node to run on this host.
type NodeWork struct {
	Reservation string
	Node        string
	Generation  uint64
	CPUs        int
	MemoryBytes int64
	VLAN        int
	PrivateMAC  string
	PublicMAC   string // frontend only
	ImageDigest string // whose kernel and initrd boot it
	Appliance   string
	Frontend    bool
	// Imported says that its disk boots by its own loader, and that no command is run in it.
	Imported bool `json:",omitempty"`
	UEFI     bool `json:",omitzero"` // see Node
	DiskWork      // its own disk
	// LocalDisk says that it starts elsewhere with a new disk if this host is lost.
	LocalDisk bool `json:",omitempty"`
	// Devices are counts. The host chooses which devices these are.
	Devices api.Devices    `json:",omitempty"`
	Limits  api.NodeLimits `json:",omitzero"`
	// Rolls and Packages are those of its disk, if they are not those of its cluster.
	Rolls    []string `json:",omitempty"`
	Packages []string `json:",omitempty"`
	// Data lists the data volumes that the node has besides its own disk, in the order of the disks.
	Data []DiskWork `json:",omitempty"`
	// Serves lists the digests of the images that workers install from this frontend.
	Serves []string `json:",omitempty"`
	// Run is true once the volume is ready under this generation. Wait says
	// what is missing while it is false, and NoDisk that this is its own disk.
	Run    bool
	Wait   string
	NoDisk bool `json:",omitempty"`
	// Stop: it is to be powered off cleanly and then not to run; its volume stays.
	Stop bool
	// StopsNext is set on a frontend while its workers power off.
	StopsNext bool `json:",omitzero"`
	// Off says that the node shall be off, and keeps its disk and files. Restarts is
	// Power.Restarts. Cut says that the power is cut without asking the guest.
	Off      bool   `json:",omitempty"`
	Restarts uint64 `json:",omitempty"`
	Cut      bool   `json:",omitempty"`
	// Resizes is Node.Resizes. Each size has a seed of its own.
	Resizes int `json:",omitzero"`
	// Migration is set on both hosts of a node that migrates.
	Migration *Migration    `json:",omitempty"`
	Inventory InventoryWork `json:",omitzero"`
}

// Disks returns all disks of the node, its own first.
func (n NodeWork) Disks() []DiskWork { return append([]DiskWork{n.DiskWork}, n.Data...) }

// Software returns the rolls and packages of the node's disk.
func (n NodeWork) Software(c ClusterWork) (rolls, packages []string) {
	if len(n.Rolls) > 0 {
		return n.Rolls, n.Packages
	}
	return c.Rolls, c.Packages
}

// DiskWork says how a node's host reaches one disk of the node.
type DiskWork struct {
	Volume  string // volume ID; that of a data volume is also the serial number of the disk
	Portal  string // address:port of the storage host; empty if the volume is local
	Storage string `json:",omitempty"` // host ID of the storage host, beside Portal
	User    string // CHAP
	Secret  string
	// Shared is the generation of a disk in the shared store, which the host reaches by its own configuration.
	Shared uint64 `json:",omitempty"`
	Moves  int    `json:",omitempty"` // see Disk
	// ReadOnly says that the hypervisor refuses the node's writes.
	ReadOnly bool `json:",omitempty"`
}

// Local reports whether the disk is on the node's host, which opens it directly.
func (d DiskWork) Local() bool { return d.Portal == "" }

// MountWork says where the nodes of a cluster find a data volume. The frontend mounts it, and
// shares it with the workers.
type MountWork struct {
	Volume string // volume ID
	Name   string // of the volume in its project
	Path   string
	// FrontendOnly says that the workers do not mount it, because it comes or goes.
	FrontendOnly bool  `json:",omitempty"`
	SizeBytes    int64 `json:",omitzero"` // DataVolume.ServedBytes
	ReadOnly     bool  `json:",omitempty"`
}

// ImageWork is one image to build, or to have.
type ImageWork struct {
	Recipe    string
	Appliance string
	OS        string   `json:",omitempty"` // empty: Debian 12
	Rolls     []string // name@version
	Packages  []string `json:",omitempty"` // beside those of the rolls
	Edition   string   `json:",omitempty"`
	Digest    string
	Build     bool     // build it here
	Project   string   `json:",omitempty"` // with Build: in whose turn
	Ahead     bool     `json:",omitzero"`  // with Build: nobody waits for it, so all other builds go first
	BootOnly  bool     // kernel and initrd suffice
	Sources   []string // host IDs that have the whole image
	Unless    Edition  `json:",omitzero"` // with Build: see hostops.BuildSpec
}

// Edition names an image that is built.
type Edition struct{ Recipe, Digest string }

// NoticeWork is a text to be shown to the cluster's users, once.
type NoticeWork struct {
	ID   string
	Text string
	// Zone is where its readers are. The host converts the times in Text, because the rules of zones differ between releases.
	Zone string `json:",omitempty"`
}

// RollWork is an added roll that a host needs for its nodes or images.
type RollWork struct {
	ID      string // name@version
	Digest  string
	Project string `json:",omitempty"` // whose it is; hosts do not run what a project wrote
}

// ClusterWork is what the seeds of a cluster's nodes are rendered from.
type ClusterWork struct {
	// Opening says that the cluster never gets a worker, so its queue does not matter.
	Opening bool `json:",omitzero"`
	// FileAccess says that the host reports whether a transfer moves.
	FileAccess bool `json:",omitzero"`

	ID, Name, Project string
	Subnet            string
	PublicBits        int
	PublicGateway     string
	BehindNAT         bool `json:",omitzero"` // the frontend's host is PublicGateway
	Nodes             []Node
	Users             []User
	Rolls             []string
	Packages          []string `json:",omitempty"` // beside those of the rolls
	Secrets           map[string][]byte
	Mounts            []MountWork `json:",omitempty"`
	Expose            []string    `json:",omitempty"` // ports of the frontend that are open to the public
	KeepPaths         []string    `json:",omitempty"` // of the owner, on the frontend
	HomeQuota         int64       `json:",omitzero"`  // of each account, in bytes
	MinWorkers        int         `json:",omitzero"`
	// ProjectGroup has the names of the accounts in the project's Unix group. It is empty for an imported image.
	ProjectGroup []string `json:",omitempty"`
	// PatchWithin is the site's policy. It is zero for an imported image.
	PatchWithin time.Duration `json:",omitzero"`
	// Closed is nil for an open cluster. Each node has all Shares.
	Closed *api.Perimeter   `json:",omitzero"`
	Shares []api.ShareMount `json:",omitempty"`
	// Cards are the pools whose devices are network cards. Topologies has the dedicated nodes, by name.
	Cards      []string            `json:",omitempty"`
	Topologies map[string]Topology `json:",omitempty"`
	// Imported says that the seeds are for cloud-init, with UserData.
	Imported bool   `json:",omitempty"`
	UserData string `json:",omitempty"`
	// Elastic are the groups that follow the queue.
	Elastic []api.WorkerGroup `json:",omitempty"`
	// EmptyGroup is that of a run without workers.
	EmptyGroup *api.WorkerGroup `json:",omitzero"`
	// End, Ends, ExtraFor, Drain and Downtimes are for the frontend's host alone; zero elsewhere.
	End       time.Time            // of the slot
	Ends      map[string]time.Time `json:",omitempty"` // of extra workers
	ExtraFor  time.Duration        `json:",omitzero"`  // the site's policy, if the cluster has or may get extra workers
	Drain     []DrainWork
	Downtimes []Downtime `json:",omitempty"`
	// AbsentUIDs is for that host too. It has the uids of accounts that the cluster lacks, and that may have files on its data volumes.
	AbsentUIDs map[string]int `json:",omitempty"`
	// Notices are for the hosts of the frontend and of login nodes.
	Notices []NoticeWork
	// Same is set only in the result of Assignment.Since.
	Same *SameWork `json:",omitempty"`
}

// FarewellWork is a node on which people work, and that is about to be stopped with its cluster. Its
// host shows them the notices first.
type FarewellWork struct {
	Reservation, Node string
	Generation        uint64
	Notices           []NoticeWork
}

// DrainWork is a worker that is to be given no more jobs by the cluster's
// scheduler. What is not listed, and was drained by vcn, is to be given jobs
// again. Reported as an object of KindDrain with the worker's nodeID: ready when
// no job runs on it, working while one does, waiting while that is not known.
// A frontend that is listed packs what its rolls keep, and that may also have failed.
type DrainWork struct {
	Node   string
	Reason string
}

// ClientWork is an address from which a host reaches the shared store.
type ClientWork struct {
	Addr   string
	Barred bool `json:",omitempty"`
}
