package model

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/calendar"
	"vcn/internal/vcpu"
)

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
	ReserveBytes  int64 `json:",omitzero"` // the part of MemoryBytes that it keeps for itself; see fsm/host_memory.go
	StorageBytes  int64
	Accel         string
	Network       string
	VolumeDriver  string `json:",omitempty"` // file or lvm; empty without class storage
	TargetEngine  string `json:",omitempty"` // embedded or lio; empty without class storage
	Initiator     string `json:",omitempty"` // qemu or kernel; empty: qemu
	StorageClass  string `json:",omitempty"` // see Class
	// SharesBlocks says that its store copies a volume in one instant.
	SharesBlocks bool `json:",omitempty"`
	// VolumeBytesMax is the size of the largest volume that its store can make; see LargestVolume.
	VolumeBytesMax int64 `json:",omitempty"`
	// Shared says that this is a shared store, which keeps so many Copies of each disk; see fsm/host_shared_store.go.
	// StoreAddr is the address from which a machine reaches that store.
	Shared    bool   `json:",omitempty"`
	Copies    int    `json:",omitempty"`
	StoreAddr string `json:",omitempty"`
	// NoFence says why a bar of StoreAddr would not hold all of a machine's clients. It opens no disk of that store then.
	NoFence string `json:",omitempty"`
	// CephDaemons names the monitors and OSDs that run on it, such as osd.0.
	CephDaemons []string `json:",omitempty"`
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
	// GuestCPU is what it gives to a node that starts now; see fsm/node_migration_fit.go.
	GuestCPU vcpu.Offer `json:",omitzero"`
	// Multifd says that large nodes leave it on several connections.
	Multifd bool `json:",omitzero"`
	// NoKVM says why it emulates, unless its configuration asks for that.
	NoKVM string `json:",omitempty"`
	// System is the host's operating system, such as debian-13. Empty: its vcnd does not say.
	System string `json:",omitempty"`
	// UEFI says that it can boot nodes by UEFI.
	UEFI bool `json:",omitzero"`
	// EnforcesReach says that it can carry the frontends of closed clusters.
	EnforcesReach bool `json:",omitzero"`
	// Shares are the directories of the site that it can give to nodes now.
	Shares []string `json:",omitempty"`
	// NoBuilds says why the host can build no images. It is empty if the host can.
	NoBuilds string   `json:",omitempty"`
	Labels   []string `json:",omitempty"`
	Devices  []Device `json:",omitempty"`
	// Pinnable is how many threads it can give to dedicated nodes. CoreThreads and CellThreads are the
	// threads of one core and of one NUMA node.
	Pinnable, CoreThreads, CellThreads int `json:",omitempty"`
	// CellBytes is the memory that one NUMA node has for guests. Zero: its vcnd does not say.
	CellBytes int64 `json:",omitzero"`
	// Rates are the highest rates that the host can deliver. A rate of 0 has no bound.
	Rates   api.NodeLimits `json:",omitzero"`
	Version string
	// UserAPI is the address and port at which users reach its API. It is empty if that is API.
	UserAPI string `json:",omitempty"`
	// Addresses has its IPv4 addresses in all networks.
	Addresses []string `json:",omitempty"`
	// NoPublicBridge says that it offers to be a gateway, and can carry only frontends behind NAT.
	NoPublicBridge bool `json:",omitzero"`
	// NeverPeer says that its configuration has raft.neverPeer now. A PeerBar outlasts that.
	NeverPeer bool `json:",omitzero"`
	// Incarnation rises when the host takes another address or another machine; see place.Claim.
	Incarnation uint64 `json:",omitempty"`
	Registered  time.Time
	Status      string // alive, dead, left (by the leader's hostwatch)
	StatusSince time.Time
	// These six are the one cordon of states before log format 9. Later the first three repeat the first of Cordons,
	// for the audit trail. See host_single_cordon.go.
	Cordoned    string      // reason; empty if not
	CordonedBy  string      `json:",omitempty"`
	CordonedAt  time.Time   `json:",omitzero"`
	CordonCause CordonCause `json:",omitzero"`
	Drained     time.Time   `json:",omitzero"` // when it was last asked to be drained; zero if it is not
	DrainRate   int64       `json:",omitzero"`
	// Cordons say who keeps it out of service, and SaidOff that an operator has called it switched off. See host_service.go.
	Cordons []Cordon `json:",omitempty"`
	SaidOff bool     `json:",omitzero"`
	// Staying are the nodes that its drain leaves alone, because no other host had room for them.
	Staying []NodeName `json:",omitempty"`
	// Maintenance has the times in which it is not to be used.
	Maintenance []Maintenance `json:",omitempty"`
	// Away is until when the host's nodes keep running and using their networks although its vcnd was
	// stopped. They are not started elsewhere before.
	Away time.Time `json:",omitzero"`
	// Short says that the host registered with less than was already booked on
	// it. It is the only way a host may be overbooked; empty otherwise.
	Short string
	// Check is the result of its last check.
	Check *api.HostCheck `json:",omitempty"`
	// Restarted is when it last registered with another boot than before.
	Restarted time.Time `json:",omitzero"`
	// Boot is zero if its vcnd does not say. Reboot is its part in the latest plan of reboots, if it has one.
	Boot   Boot    `json:",omitzero"`
	Reboot *Reboot `json:",omitempty"`
}

// AllAddresses returns the addresses that the host is known to have.
func (h *Host) AllAddresses() []string {
	if h.Underlay == "" || slices.Contains(h.Addresses, h.Underlay) {
		return h.Addresses
	}
	return append([]string{h.Underlay}, h.Addresses...)
}

// Meeting returns the maintenance of a host that a reservation meets first, or nil.
func (h *Host) Meeting(r *Reservation) *Maintenance {
	for i := range h.Maintenance {
		if h.Maintenance[i].Meets(r) {
			return &h.Maintenance[i]
		}
	}
	return nil
}

// MaintenancesAfter returns the host's maintenances that begin after a time, without that of its reboot.
func (h *Host) MaintenancesAfter(at time.Time) []Maintenance {
	return slices.DeleteFunc(slices.Clone(h.Maintenance), func(m Maintenance) bool { return m.Reboot || !m.Start.After(at) })
}

// Stocks returns what the host has of each kind, sorted. A pool whose devices are all out of service has 0.
func (h *Host) Stocks() (out []calendar.Count) {
	for pool, n := range h.Pools().All() {
		out = append(out, calendar.Count{Kind: calendar.Kind(pool), N: int64(n)})
	}
	for _, label := range h.Labels {
		out = append(out, calendar.Count{Kind: calendar.Label(label), N: calendar.Plenty})
	}
	for _, name := range h.Shares {
		out = append(out, calendar.Count{Kind: calendar.Share(name), N: calendar.Plenty})
	}
	if h.EnforcesReach {
		out = append(out, calendar.Count{Kind: calendar.Guard, N: calendar.Plenty})
	}
	if h.UEFI {
		out = append(out, calendar.Count{Kind: calendar.UEFI, N: calendar.Plenty})
	}
	if h.Pinnable > 0 {
		out = append(out, calendar.Count{Kind: calendar.Pinned, N: int64(h.Pinnable)})
	}
	slices.SortFunc(out, byKind)
	return out
}

// Pools returns the numbers of the host's devices that are in service.
func (h *Host) Pools() api.Devices {
	if len(h.Devices) == 0 {
		return ""
	}
	counts := map[string]int{}
	for _, d := range h.Devices {
		if counts[d.Pool] += 0; d.Fault == "" {
			counts[d.Pool]++
		}
	}
	return api.DevicesOf(counts)
}

// Stock returns the capacity of the host's stock of a kind.
func (h *Host) Stock(kind calendar.Kind) calendar.Amounts {
	for _, c := range h.Stocks() {
		if c.Kind == kind {
			return c.Amounts()
		}
	}
	return calendar.Amounts{}
}

// Offers reports whether the host has all kinds that a node needs, whatever is booked of them.
func (h *Host) Offers(kinds []calendar.Count) bool {
	return !slices.ContainsFunc(kinds, func(c calendar.Count) bool { return !calendar.Fits(c.Amounts(), h.Stock(c.Kind)) })
}

// RegisteredItself reports whether this is the record of a machine that has registered. A recovery also makes
// records for hosts of which it knows only the id.
func (h *Host) RegisteredItself() bool { return !h.Shared && h.Internal != "" }

// Paravirtual reports whether the host has no full machines, only such without firmware and emulated devices.
func (h *Host) Paravirtual() bool { return h.Accel == "xen" }

// CarriesNodes reports whether the host is of a class that runs nodes.
func (h *Host) CarriesNodes() bool {
	return slices.Contains(h.Classes, api.ClassGateway) || slices.Contains(h.Classes, api.ClassCompute)
}

// DiskCopies returns how many copies the disks of a storage host have.
func (h *Host) DiskCopies() int { return max(h.Copies, 1) }

// Class returns the host's class of storage.
func (h *Host) Class() string {
	if h.StorageClass == "" {
		return api.StorageStandard
	}
	return h.StorageClass
}

// Forgotten is a host that is no member any more.
type Forgotten struct {
	ID, Name   string
	Time       time.Time
	Reason, By string
	Notice     string
}

// Maintenance is a time in which a host is not to be used. It is booked like a reservation: with all
// cores and memory that the host had when it was planned. It may overlap what was booked before.
type Maintenance struct {
	ID          string
	Start, End  time.Time
	Reason, By  string
	SparesLater bool `json:",omitzero"` // later bookings do not lack the host meanwhile; set since log format 8
	CPUs        int
	MemoryBytes int64
	// Reboot says that it belongs to Host.Reboot, which alone moves and ends it.
	Reboot bool `json:",omitempty"`
}

// Span is the time of a maintenance, for messages.
func (m *Maintenance) Span() string {
	return "from " + m.Start.Format(time.RFC3339) + " to " + m.End.Format(time.RFC3339)
}

func (m *Maintenance) Owner() string { return MaintenanceOwner + m.ID }

func (m *Maintenance) Booking(host string) *calendar.Booking {
	return &calendar.Booking{Host: host, Owner: m.Owner(), From: m.Start, Until: m.End, Amounts: m.needs()}
}

// Tentative reports whether the maintenance is the estimated time of a reboot, and holds nothing. Nodes must be able
// to migrate to a host whose own reboot is still to come.
func (m *Maintenance) Tentative() bool { return m.Reboot && m.needs().IsZero() }

// Meets reports whether a reservation uses its hosts at some time of a maintenance.
func (m *Maintenance) Meets(r *Reservation) bool {
	return !m.Tentative() && r.Provision.Before(m.End) && m.Start.Before(r.End.Add(r.Grace))
}

// MaintenanceOwner begins the owner of each booking for a maintenance.
const MaintenanceOwner = "maintenance-"

// Device is one device of a host's pools.
type Device struct {
	Pool, Address string
	Card          bool   `json:",omitempty"` // it is a network card, which all jobs of a node share
	Fault         string `json:",omitempty"` // why it is out of service
}

// Topology is how the threads of a dedicated node are arranged. A socket lies on one NUMA node if it fits.
type Topology struct{ Sockets, Cores, Threads int }

func byKind(a, b calendar.Count) int { return cmp.Compare(a.Kind, b.Kind) }

// Bar keeps a host away from the shared store.
type Bar struct {
	Host, Addr string
	Index      uint64 // Raft index at which the host last lost a disk
}

// StoreRoom is what the file system or pool of a store has left. Thin disks and other files take it, whatever the calendar
// has booked. The zero value is that of a store that has not measured.
type StoreRoom struct {
	Level     api.RoomLevel
	FreeBytes int64
	// Warning is another fault of the store, such as missing replicas. It has no numbers that change often.
	Warning string `json:",omitempty"`
}

// Measured returns the room after a measurement. A small change returns r itself, because each change is an
// entry of the log. A store leaves a level only with a quarter more than it entered it with.
func (r StoreRoom) Measured(totalBytes, freeBytes int64) StoreRoom {
	full, low := min(totalBytes/50, int64(20*api.GiB)), min(totalBytes/10, int64(200*api.GiB))
	now := StoreRoom{Level: api.RoomEnough, FreeBytes: max(freeBytes, 0), Warning: r.Warning}
	switch {
	case freeBytes <= full, r.Level == api.RoomFull && freeBytes <= full+full/4:
		now.Level = api.RoomFull
	case freeBytes <= low, r.Level == api.RoomLow && freeBytes <= low+low/4:
		now.Level = api.RoomLow
	}
	if change := now.FreeBytes - r.FreeBytes; now.Level == r.Level && max(change, -change) <= max(r.FreeBytes/20, int64(16*api.MiB)) {
		return r
	}
	return now
}

// Bound returns a number of free bytes, or what is really left if that is less.
func (r StoreRoom) Bound(freeBytes int64) int64 {
	if r.Level == "" {
		return freeBytes
	}
	return min(freeBytes, r.FreeBytes)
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
