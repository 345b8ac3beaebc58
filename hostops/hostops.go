package hostops

import (
	"context"
	"errors"
	"io"
	"net/netip"
	"time"

	"vcn/internal/vcpu"
	"vcn/rolls"
)

var (
	// ErrNotFound: the named thing does not exist on this host.
	ErrNotFound = errors.New("not found")
	// ErrForeign: something of that name exists and does not carry our mark.
	ErrForeign = errors.New("exists and is not ours")
	// ErrNoSpace: the host's storage cannot hold it.
	ErrNoSpace = errors.New("no space")
	// ErrBusy: it is in use and cannot be removed yet; try again.
	ErrBusy = errors.New("busy")
	// ErrStale: a newer generation is here than the one asked for.
	ErrStale = errors.New("a newer generation is here")
	// ErrDenied: the other side refuses this host.
	ErrDenied = errors.New("access denied")
	// ErrInvalid: the specification cannot be met by any host.
	ErrInvalid = errors.New("invalid specification")
)

// Mark is the prefix of every name, alias and metadata that vcn leaves on a
// host.
const Mark = "vcn"

// DomainSpec is one node's virtual machine. Reservation and Node name it.
type DomainSpec struct {
	Reservation string
	Node        string
	Generation  uint64
	CPUs        int
	MemoryBytes int64
	Kernel      string // path on this host
	Initrd      string // path on this host
	Cmdline     string
	Disk        Disk
	Data        []DataDisk // behind Disk, in this order
	SeedPath    string     // ISO 9660, read-only
	ConsolePath string     // console log, appended
	NICs        []NIC      // in order: private, then public
	// HotPlug says that the guest must be able to use disks that it gets while it runs.
	HotPlug bool `json:",omitempty"`
	// ReadyPort names a virtio port that takes the place of the guest agent's channel. The guest is ready
	// while it holds that port open, and gets no commands.
	ReadyPort string
	// UEFI has the machine boot by UEFI. One with Devices always does.
	UEFI bool `json:",omitempty"`
	// Devices has the Functions of each device. The guest sees them behind DevicePort.
	Devices [][]string `json:",omitempty"`
	// Dedicated, if it is not zero, gives the machine whole cores and huge pages, near its devices.
	Dedicated Topology   `json:",omitzero"`
	Limits    DiskLimits `json:",omitzero"`
	// Shares are served already. A machine with any cannot migrate.
	Shares []Share `json:",omitempty"`
}

// NIC is one network card, bridged. Guests see eth0, eth1 in this order.
type NIC struct {
	MAC    string
	Bridge string
	MTU    int // told to the guest's driver; 0 means Ethernet's 1500
}

// Disk is a path on this host, an iSCSI unit elsewhere, or an image of Ceph.
type Disk struct {
	Path  string
	Base  string `json:",omitempty"` // see Volume.Base
	ISCSI *ISCSIDisk
	RBD   *RBDDisk `json:",omitempty"`
}

// DataDisk is a further disk of a node. The guest finds it by its serial number.
type DataDisk struct {
	Serial string // a volume's ID; the guest sees GuestSerial of it
	Disk   Disk
	// ReadOnly has the hypervisor refuse the guest's writes, also after Mirrors.Pivot and a migration.
	ReadOnly bool `json:",omitempty"`
}

// ImageSerialPrefix begins the serial number of a DataDisk that is a packed image, and no volume.
const ImageSerialPrefix = "image-"

// Disks returns all disks of the domain, its own first.
func (s DomainSpec) Disks() []Disk {
	out := []Disk{s.Disk}
	for _, d := range s.Data {
		out = append(out, d.Disk)
	}
	return out
}

// ISCSIDisk is a unit as QEMU's own initiator needs it.
type ISCSIDisk struct {
	Portal    netip.AddrPort
	IQN       string
	LUN       int
	Initiator string // IQN of this host
	User      string // CHAP
	Secret    string
}

// DomainState is what the hypervisor says.
type DomainState string

const (
	DomainRunning DomainState = "running"
	DomainPaused  DomainState = "paused" // also: stopped on an I/O error
	DomainOff     DomainState = "off"
	DomainCrashed DomainState = "crashed"
)

// Domain is an observed virtual machine of ours.
type Domain struct {
	Reservation string
	Node        string
	Generation  uint64
	State       DomainState
	// Ready is true while the guest agent's channel is connected. The guest
	// opens it as the last thing, when it can do its work (see docs/reference/rolls.md).
	Ready   bool
	Started time.Time  // zero if unknown
	Detail  string     // for people: why it is off, paused or crashed
	Sent    bool       // it is paused because of Send
	Held    bool       // it is paused because of Mirrors.Hold, or by an operator
	Data    []string   // serial numbers of the volumes that its process has beside its own disk
	Limits  DiskLimits // of its process
	CPU     vcpu.Guest // of its process
	// Starting says that it is paused while its process is set up.
	Starting bool
	// Blocked says that it is paused by an I/O error. FailedDisks has the serial numbers of the disks that had one,
	// as far as the hypervisor tells. The empty one is that of the machine's own disk.
	Blocked     bool
	FailedDisks []string
	// Targets has the portal of each disk that its process reaches with its own initiator, by IQN.
	Targets map[string]netip.AddrPort
	// Taps names the host's link of each NIC of its process, in the order of DomainSpec.NICs.
	Taps []string
}

// Domains runs virtual machines.
type Domains interface {
	// Ensure defines the domain and starts it if it is not running. A running
	// domain of the same generation is left alone, whatever else differs, and
	// one that stopped on an I/O error goes on, unless its mirrors are ready; an older generation is
	// destroyed first, a newer one is ErrStale.
	Ensure(ctx context.Context, s DomainSpec) error
	// Shutdown asks the guest to power off, and waits that long while it runs. It returns the state in which it
	// leaves the machine; one that is absent is DomainOff. A paused guest cannot be asked.
	Shutdown(ctx context.Context, reservation, node string, wait time.Duration) (DomainState, error)
	// Stop cuts the machine's power. The definition stays.
	Stop(ctx context.Context, reservation, node string) error
	// Send writes the memory of a machine while it runs, and pauses it for the last part, as package precopy decides.
	// Then it stays paused until Resume or Remove. After an error it may be paused, too. pausedAt is when the
	// pause began; zero if there was none. ErrNotFound: it does not run. precopy.ErrTooSlow: the pause would
	// pass link.PauseMax.
	Send(ctx context.Context, reservation, node string, link Outgoing) (pausedAt time.Time, err error)
	// Receive makes a paused copy of the machine that Send wrote, on a processor like the one it had. The
	// copy opens its disks, and writes nothing before Resume. Without an error the original is paused for
	// sure, since pausedAt. After an error there is no copy, and the text has the
	// reason of a Send that gave up. ErrBusy: the node has a process here.
	Receive(ctx context.Context, s DomainSpec, link Incoming) (pausedAt time.Time, err error)
	// Resume lets a machine go on that Send, Receive or Mirrors.Hold has left paused; Ensure does not. One that
	// is Blocked tries again. ErrBusy: its process does not answer. A machine that runs, or is off, is left alone.
	Resume(ctx context.Context, reservation, node string) error
	// Plug gives a running machine a further disk, until it is off. A disk with that serial number is left
	// alone. Plug, Unplug and Grow return ErrNotFound if this generation does not run.
	Plug(ctx context.Context, reservation, node string, generation uint64, d DataDisk) error
	// Unplug asks the guest to release a disk, and closes it. An absent disk is success. ErrBusy: the guest has
	// not released it yet, and may still do so. Linux releases a disk even if it is mounted.
	Unplug(ctx context.Context, reservation, node string, generation uint64, serial string) error
	// Grow tells the guest that the volume behind a disk has grown to at least that size. No disk shrinks.
	Grow(ctx context.Context, reservation, node string, generation uint64, serial string, sizeBytes int64) error
	// Limit changes the limits of a running machine's disks. ErrNotFound: this generation does not run.
	Limit(ctx context.Context, reservation, node string, generation uint64, l DiskLimits) error
	// Remove destroys and undefines, and forgets its secrets.
	Remove(ctx context.Context, reservation, node string) error
	List(ctx context.Context) ([]Domain, error)
	// Watch sends a value (coalesced) at once, and whenever List may have
	// changed, until ctx or the driver ends; then the channel is closed. It
	// survives a restart of the hypervisor's daemon.
	Watch(ctx context.Context) <-chan struct{}
	Close() error
}

// TestGuests proves that a host can run guests.
type TestGuests interface {
	// RunTestGuest starts a tiny machine, waits until that has executed code, and removes it. It needs no image,
	// disk or network. Domains never lists the machine, and it does not outlast a caller that dies.
	RunTestGuest(ctx context.Context) error
}

// GuestCommand is a program to run inside a node, as root.
type GuestCommand struct {
	Args  []string // absolute path first
	Stdin []byte   // at most GuestInputBytesMax
	// Prompt says that somebody waits for the end of a command that may sleep for long. The driver notices it sooner.
	Prompt bool
}

// GuestInputBytesMax bounds what goes into a command in a guest. It has room for the files of all accounts.
const GuestInputBytesMax = 16 << 20

// GuestBytesMax bounds each output of a command in a guest; what is beyond is cut off.
const GuestBytesMax = 2 << 20

// GuestResult is how a command in a guest ended.
type GuestResult struct {
	Exit           int // -1 if a signal ended it
	Stdout, Stderr []byte
}

// ErrNoAgent: the guest's agent does not answer now. Whether the command ran is
// not known.
var ErrNoAgent = errors.New("the guest's agent does not answer")

// Guests runs commands inside nodes, by their guest agent. What comes back is
// the guest's word: its owner may have changed anything in it.
type Guests interface {
	// Run runs a command and waits for its end, or ctx's: then it may go on
	// in the guest. Errors: ErrNotFound (no such node, or of another
	// generation, or it does not run), ErrNoAgent, ErrInvalid.
	Run(ctx context.Context, reservation, node string, generation uint64, c GuestCommand) (GuestResult, error)
}

// NetworkSpec is one cluster's private network on this host.
type NetworkSpec struct {
	Reservation string
	VLAN        int          // 1-4094; also the VXLAN network identifier's low bits
	Peers       []netip.Addr // underlay addresses of the other hosts that carry it
	MTU         int          // what guests see; 0 means 1500
}

// Network is an observed private network of ours.
type Network struct {
	Reservation string
	VLAN        int
	Bridge      string
	Healthy     bool
	Detail      string
}

// Networks makes private networks. Bridge names are BridgeName(VLAN).
type Networks interface {
	// Driver names the driver in use and why it was chosen.
	Driver() (name, why string)
	// Ensure makes or repairs the network and returns its bridge. A VLAN that
	// carries another reservation here is ErrBusy until that is removed.
	Ensure(ctx context.Context, s NetworkSpec) (bridge string, err error)
	// Remove takes down the network, with every tap still on its bridge.
	Remove(ctx context.Context, vlan int) error
	List(ctx context.Context) ([]Network, error)
}

// Neighbours asks the networks that this host is on.
type Neighbours interface {
	// WhoHas returns the hardware addresses that answer for an IPv4 address on a
	// link, sorted. It listens for a second.
	WhoHas(ctx context.Context, link string, addr netip.Addr) ([]string, error)
}

// BuildSpec asks for one image.
type BuildSpec struct {
	Recipe rolls.Recipe
	// Unless is an earlier edition, which need not be here. If the new one would have the same packages and programs,
	// the build ends with ErrUnchanged.
	Unless Edition
	// Ahead says that nobody waits for the image. The build then runs at low priority. It fails unless the host has
	// plenty of disk space and can read its package sources.
	Ahead bool
}

// Edition names an image by the digests of its recipe and of its lock.
type Edition struct{ Recipe, Digest string }

// ErrUnchanged ends a build that would give nothing new.
var ErrUnchanged = errors.New("the package sources have nothing new")

// BuildWaits is the progress of a build that has not had its turn.
const BuildWaits = "waiting for another build to end"

// BuildError is a build that failed.
type BuildError struct {
	// Cause is for the owner of the rolls. Its first line is short, and begins with what went wrong.
	Cause string
	// Lasting says that the recipe is at fault, so that every host would fail again.
	Lasting bool
	// Output is what rolls.Manifest.Output would have been.
	Output string
	Err    error
}

func (e *BuildError) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *BuildError) Unwrap() error { return e.Err }

// Image is an image in this host's store.
type Image struct {
	Recipe    string // rolls.Recipe.Digest()
	Digest    string // digest of the lock: recipe and exact package versions
	Appliance string
	Dir       string
	Root      string // path of the raw root disk; empty if only boot files are here
	Kernel    string // empty if the image was imported, as Initrd is
	Initrd    string
	Manifest  rolls.Manifest
	SizeBytes int64   // allocated bytes of Root
	DiskBytes int64   // size of Root
	Loaders   Loaders // only TakeDisk sets them
	// CloneKey replaces Digest in VolumeSpec.Image once this host has found a copy of the image damaged. A store keeps
	// its own copy under that name, and may have made it from the damaged one.
	CloneKey string
}

// Images builds and keeps images.
type Images interface {
	// Build makes the image of a recipe, or returns the one that is here.
	// progress is called with a short line at each step. One build at a time.
	// A *BuildError among the errors says more.
	Build(ctx context.Context, s BuildSpec, progress func(string)) (Image, error)
	// TakeDisk keeps a stranger's disk as an image. After an error nothing of it is left.
	// Errors: *DiskError, ErrNoSpace, and those of the content's reader.
	TakeDisk(ctx context.Context, s DiskSpec) (Image, error)
	// Get returns the image with that digest, ErrNotFound without it.
	Get(ctx context.Context, digest string) (Image, error)
	List(ctx context.Context) ([]Image, error)
	// Export writes the image as one stream; bootOnly leaves the root disk out, unless it was imported.
	Export(ctx context.Context, digest string, bootOnly bool, w io.Writer) error
	// Import reads a stream that Export wrote, checks it, and keeps it. An
	// image that is here already is completed, never replaced.
	Import(ctx context.Context, r io.Reader) (Image, error)
	Remove(ctx context.Context, digest string) error
}

// Facts is what a host can offer.
type Facts struct {
	CPUs        int // threads of all online processors
	MemoryBytes int64
	Accel       string // kvm, tcg or xen
	AccelWhy    string
	Kernel      string
	QEMU        string
	Processor   string // model of the CPU
	// Platform names the processor and the hypervisor. A machine without a CPU model migrates only between hosts
	// with the same.
	Platform string
	// Revision names microcode, kernel and QEMU, which must be equal too where machines run on the host's own
	// processor. It is empty without KVM.
	Revision string
}
