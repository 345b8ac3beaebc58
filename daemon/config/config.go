package config

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"vcn/api"
	"vcn/hostops/iscsi/targetd"
)

// Ports used where an address in the configuration has none.
const (
	PortAPI      = 7443
	PortInternal = 7444
	PortGossip   = 7445
	PortISCSI    = 3260
	PortDNS      = 53
)

// DataDirDefault is the data directory of a configuration that names none.
const DataDirDefault = "/var/lib/vcn"

// VotersDefault is the default of raft.voters.
const VotersDefault = 3

const configBytesMax = 64 << 10

// Config is vcnd's configuration file. Only address is needed. docs/reference/vcnd.yaml.md is made of
// the fields' comments in this package: each ends with the field's default.
type Config struct {
	// Name is the host's name for people, unique among hosts; it cannot change; default: the
	// name that the host joined with, which was the machine's host name.
	Name string `json:"name,omitempty"`
	// DataDir is the directory of the host's identity, Raft data and nodes' files. This and every
	// other path is absolute; default /var/lib/vcn.
	DataDir string `json:"dataDir,omitempty"`
	// Address is this host's address on the network between hosts.
	Address string `json:"address"`
	// UserAddress is the name or address at which users reach this host from outside the network between hosts.
	// With it, the API listens on all addresses by default; default: users reach api.listen.
	UserAddress string `json:"userAddress,omitempty"`
	// Classes is what the host offers: gateway, compute, storage; default compute.
	Classes []api.Class `json:"classes,omitempty"`
	// FailureDomain is what fails together with this host, such as its rack. Voters and
	// nodes are spread over failure domains; default: none.
	FailureDomain string `json:"failureDomain,omitempty"`
	// Labels are properties that workers may ask for in needs, such as ib; default: none.
	Labels []string `json:"labels,omitempty"`
	// Devices are the [pools of devices](../howto/offer-gpus.md) that workers may ask for; default: none.
	Devices []DevicePool `json:"devices,omitempty"`
	// Shares are the [directories](../howto/host-storage.md#share-directories-with-clusters) that clusters may ask for; default: none.
	Shares []Share `json:"shares,omitempty"`

	API      Listener `json:"api,omitempty,omitzero"`      // the API, for clients and hosts
	Internal Listener `json:"internal,omitempty,omitzero"` // Raft and the API between hosts
	Gossip   Listener `json:"gossip,omitempty,omitzero"`   // gossip between hosts
	Storage  Storage  `json:"storage,omitempty,omitzero"`  // volumes; hosts of class storage only
	Ceph     Ceph     `json:"ceph,omitempty,omitzero"`     // a [pool of Ceph](../howto/ceph.md) for disks; the same on every host
	Backup   Backup   `json:"backup,omitempty,omitzero"`   // the [repository of backups](../howto/backups.md#set-up-the-backup-repository); for storage hosts, and with Ceph for hosts that can lead
	Network  Network  `json:"network,omitempty,omitzero"`  // networks of clusters
	Nodes    Nodes    `json:"nodes,omitempty,omitzero"`    // servers that clusters use
	Images   Images   `json:"images,omitempty,omitzero"`   // where images are kept and built
	Libvirt  Libvirt  `json:"libvirt,omitempty,omitzero"`  // the hypervisor
	// Initiator is what reaches the volumes of other hosts: qemu, each node's own, or
	// kernel, this host's, by open-iscsi; default qemu.
	Initiator string   `json:"initiator,omitempty"`
	Capacity  Capacity `json:"capacity,omitempty,omitzero"` // what the host offers, where that is not all it has
	Raft      Raft     `json:"raft,omitempty,omitzero"`     // the hosts that keep the replicated state
	Notify    Notify   `json:"notify,omitempty,omitzero"`   // messages to owners; the same on every host
	Login     Login    `json:"login,omitempty,omitzero"`    // how people log in; the same on every host
	DNS       DNS      `json:"dns,omitempty,omitzero"`      // names of clusters
	Install   Install  `json:"install,omitempty,omitzero"`  // machines that install themselves from this host
	Pages     Pages    `json:"pages,omitempty,omitzero"`    // a certificate that browsers trust

	Catalogue Catalogue `json:"catalogue,omitzero"` // the blueprints that the pages offer

	Rate  Rate  `json:"rate,omitempty,omitzero"`  // how many requests the API and the pages take; the same on every host
	Audit Audit `json:"audit,omitempty,omitzero"` // the audit trail; the same on every host
	// Proxies are the addresses or networks of proxies before the API. Their header X-Forwarded-For is taken as the
	// client's address, for the audit trail and for rates; default: none.
	Proxies []string `json:"proxies,omitempty"`
	// WorkerDelay is how long a worker's first start waits for its frontend;
	// default: 0s.
	WorkerDelay string `json:"workerDelay,omitempty"`
	// RebootCommand is the program, with its arguments, that [reboots this host](../howto/maintenance.md#reboot-all-hosts-for-a-new-kernel). No shell reads it;
	// default: systemctl reboot if vcnd runs as the systemd unit vcnd.service, else none.
	RebootCommand []string `json:"rebootCommand,omitempty"`
	// LogLevel is debug, info, warn or error; default info.
	LogLevel string `json:"logLevel,omitempty"`
	// LogFormat is text, or json for one object a line; default text.
	LogFormat string `json:"logFormat,omitempty"`
}

// Listener is where something listens.
type Listener struct {
	// Listen is address:port. The API's may be 0.0.0.0 or [::] and a port: then others
	// are told address and that port; default: address, and port 7443 (api), 7444 (internal) or 7445 (gossip).
	Listen string `json:"listen,omitempty"`
	// Names are more names or addresses that clients may use, put into the
	// host's certificate; only of api.
	Names []string `json:"names,omitempty"`
}

// Storage is for hosts of class storage.
type Storage struct {
	// Class is what specifications ask for to get this host's store, such as fast; default standard.
	Class string `json:"class,omitempty"`
	// Driver is file, lvm or auto. Auto is lvm where a volume group is
	// given, else file; default auto.
	Driver string `json:"driver,omitempty"`
	// Dir is the directory of volumes with driver file; default /var/lib/vcn/volumes.
	Dir string `json:"dir,omitempty"`
	// VolumeGroup is the LVM volume group that volumes are carved from. The operator makes it.
	VolumeGroup string `json:"volumeGroup,omitempty"`
	// ThinPool is the thin pool in the volume group; vcnd makes it if it is absent; default vcn.
	ThinPool string `json:"thinPool,omitempty"`
	// Engine is embedded, lio or auto. Auto is lio where the kernel has it
	// and initiator is kernel, else embedded; default auto.
	Engine string `json:"engine,omitempty"`
	// WriteThrough makes every write durable before it is acknowledged, as the
	// engine lio always does. Without it, a crash of this host restarts the nodes
	// that had unflushed writes; default false.
	WriteThrough bool `json:"writeThrough,omitempty"`
	// Portal is the address:port at which volumes are served; default: address and port 3260.
	Portal string `json:"portal,omitempty"`
	// Reserve is space that volumes never get. In a file system that has a monitor of Ceph, it is at least a tenth; default 1GiB.
	Reserve api.Quantity `json:"reserve,omitempty"`
}

// Network is how cluster networks travel and where the public one is.
type Network struct {
	// Driver is vlan, vxlan or auto. Auto is vlan where the kernel makes 802.1Q
	// links, else vxlan. All hosts use the same one; default auto.
	Driver string `json:"driver,omitempty"`
	// Underlay is the link that carries the clusters' networks; default: the link that has address.
	Underlay string `json:"underlay,omitempty"`
	// PublicBridge is the bridge of the public network, which the operator makes. Gateways need it if the site has
	// [public addresses](../howto/networks.md#give-frontends-public-addresses); default: none.
	PublicBridge string `json:"publicBridge,omitempty"`
	// MTU is the largest packet that guests may send, 1280-9216 bytes; default 1500.
	MTU int `json:"mtu,omitempty"`
}

// Nodes names the servers that frontends use for their clusters.
type Nodes struct {
	Resolvers      []string `json:"resolvers,omitempty"`      // addresses of name servers; default: this host's
	TimeServers    []string `json:"timeServers,omitempty"`    // names or addresses; default: Debian's pool
	PackageSources []string `json:"packageSources,omitempty"` // lines of sources.list(5), without passwords; default: this host's
	Proxy          string   `json:"proxy,omitempty"`          // URL of the HTTP proxy for apt, logins and jobs, without a password; default: none
	NoProxy        []string `json:"noProxy,omitempty"`        // names, domains and networks that nodes reach without it, beside their own cluster
	Conda          Conda    `json:"conda,omitzero"`           // for clusters with the roll conda
	CRAN           string   `json:"cran,omitempty"`           // URL of a mirror of CRAN for clusters with the roll r, without a password; default: https://cloud.r-project.org
}

// Images is where images are kept and built.
type Images struct {
	Dir   string `json:"dir,omitempty"`   // images; default /var/lib/vcn/images
	Cache string `json:"cache,omitempty"` // packages and base trees; default /var/lib/vcn/cache
	Init  string `json:"init,omitempty"`  // the guests' init; default: vcn-init beside vcnd
	// Sources are lines of sources.list(5) for the packages of images. Lines for one release of Debian serve
	// the other too, unless it has its own; default: this host's.
	Sources []string `json:"sources,omitempty"`
	// FetchNetns is the path of the network namespace from which the package
	// sources are reached; default: vcnd's own.
	FetchNetns string `json:"fetchNetns,omitempty"`
	// BuildMemory is the memory that all processes of one build may use together; default 4GiB.
	BuildMemory api.Quantity `json:"buildMemory,omitempty"`
}

// Libvirt is how to reach the hypervisor.
type Libvirt struct {
	Socket string `json:"socket,omitempty"` // libvirtd's socket; default /run/libvirt/libvirt-sock
	// Accel is kvm, tcg (emulation), xen or auto, which is xen under Xen, and else kvm where the processor has it; default auto.
	Accel string `json:"accel,omitempty"`
	// CPUMode is host-model, or host-passthrough, with which nodes see [the host's own CPU](limits.md#processors-and-numa) and migrate only between equal hosts; default host-model.
	CPUMode string `json:"cpuMode,omitempty"`
	// Multifd lets large nodes leave this host on [several connections](../howto/maintenance.md#migrate-large-nodes-faster); default false.
	Multifd bool `json:"multifd,omitempty"`
	// Virtiofsd is the program that serves shares; default /usr/libexec/virtiofsd.
	Virtiofsd string `json:"virtiofsd,omitempty"`
}

// CPUPassthrough is the Libvirt.CPUMode that gives no node a named CPU model.
const CPUPassthrough = "host-passthrough"

// Capacity overrides what the machine says it has; 0 does not.
type Capacity struct {
	CPUs     int          `json:"cpus,omitempty"`     // hardware threads, each a core of a node; default: what the machine has
	Memory   api.Quantity `json:"memory,omitempty"`   // memory of all nodes, with their [overhead](limits.md#memory); default: what the machine has, less 2GiB and 1/64 of it, but at least 7/8 of it
	Storage  api.Quantity `json:"storage,omitempty"`  // size of all volumes; default: what their store has
	IOPS     int          `json:"iops,omitempty"`     // requests a second that its store delivers; default: no bound
	DiskRate api.Quantity `json:"diskRate,omitempty"` // bytes a second that its store delivers; default: no bound
	NetRate  api.Quantity `json:"netRate,omitempty"`  // bytes a second that its network delivers to nodes, in each direction; default: no bound
}

// Raft is the same on every host.
type Raft struct {
	Voters    int    `json:"voters,omitempty"`    // hosts that vote, 3 or 5; default 3
	NeverPeer bool   `json:"neverPeer,omitempty"` // true bars this host from the Raft group, until an operator allows it; default false
	DeadAfter string `json:"deadAfter,omitempty"` // a peer that is dead for so long is replaced; default 30s
	// KeyFile holds this host's own key, which [seals](../howto/rotate-keys.md#secrets-on-disk) its Raft data. vcnd makes
	// the file; default: seal.key in dataDir.
	KeyFile string `json:"keyFile,omitempty"`
}

// DNS is for hosts that answer DNS.
type DNS struct {
	// Zone is what the operator delegates to hosts. A cluster is NAME.PROJECT.ZONE there; default: this
	// host answers no DNS.
	Zone string `json:"zone,omitempty"`
	// Listen is address:port, for UDP and TCP; default: address and port 53.
	Listen string `json:"listen,omitempty"`
	// NameServers are the names of the hosts that answer, as in the zone's delegation; default: none are told.
	NameServers []string `json:"nameServers,omitempty"`
}

// Install is for a host with a card in an installation network, beside the site's DHCP server. It
// answers only machines that an operator has ordered.
type Install struct {
	// Interface is the card in the installation network; default: this host installs no machines.
	Interface string `json:"interface,omitempty"`
	// Packages are Debian packages that new hosts get beside vcn, such as firmware; default: none.
	Packages []string `json:"packages,omitempty"`
	// PackageFile is vcn's Debian package, for new hosts; default: made of what is installed here.
	PackageFile string `json:"packageFile,omitempty"`
}

// Load reads and checks a configuration file, of at most 64 KiB. An
// unknown field, a value of the wrong kind or out of range is an error that
// names the field, its value and what would be right.
func Load(path string) (Config, error) {
	c, err := Read(path)
	if err != nil {
		return c, err
	}
	if err := c.Complete(); err != nil {
		return c, fmt.Errorf("check configuration %s: %w", path, err)
	}
	return c, nil
}

// Read reads a configuration file as it is, without defaults.
func Read(path string) (Config, error) {
	var c Config
	b, err := os.ReadFile(path)
	if err != nil {
		return c, fmt.Errorf("read configuration: %w", err)
	}
	if err := api.ReadStored(bytes.NewReader(b), configBytesMax, &c); err != nil {
		return c, fmt.Errorf("read configuration %s: %w", path, err)
	}
	return c, nil
}

// Complete fills defaults, then checks every field.
func (c *Config) Complete() error {
	if c.Name == "" {
		h, err := os.Hostname()
		if err != nil {
			return fmt.Errorf("name: not given, and the machine's cannot be read: %w", err)
		}
		c.Name = strings.ToLower(strings.SplitN(h, ".", 2)[0])
	}
	def := func(s *string, v string) {
		if *s == "" {
			*s = v
		}
	}
	def(&c.DataDir, DataDirDefault)
	if len(c.Classes) == 0 {
		c.Classes = []api.Class{api.ClassCompute}
	}
	addr, err := netip.ParseAddr(c.Address)
	if err != nil || addr.IsUnspecified() {
		return fmt.Errorf("address: %q: want this host's address on the network between hosts, such as 10.0.0.1", c.Address)
	}
	at := func(port int) string { return netip.AddrPortFrom(addr, uint16(port)).String() }
	if c.UserAddress != "" {
		def(&c.API.Listen, fmt.Sprint("0.0.0.0:", PortAPI))
	}
	def(&c.API.Listen, at(PortAPI))
	def(&c.Internal.Listen, at(PortInternal))
	def(&c.Gossip.Listen, at(PortGossip))
	def(&c.Storage.Portal, at(PortISCSI))
	if c.DNS.Zone != "" {
		def(&c.DNS.Listen, at(PortDNS))
	}
	def(&c.Storage.Dir, filepath.Join(c.DataDir, "volumes"))
	if c.Storage.Reserve == 0 {
		c.Storage.Reserve = 1 << 30
	}
	def(&c.Storage.Driver, "auto")
	def(&c.Storage.Engine, "auto")
	if c.Storage.VolumeGroup != "" {
		def(&c.Storage.ThinPool, "vcn")
	}
	c.Ceph.complete()
	def(&c.Initiator, "qemu")
	def(&c.Network.Driver, "auto")
	if len(c.Nodes.TimeServers) == 0 {
		c.Nodes.TimeServers = []string{"0.debian.pool.ntp.org", "1.debian.pool.ntp.org", "2.debian.pool.ntp.org"}
	}
	def(&c.Images.Dir, filepath.Join(c.DataDir, "images"))
	def(&c.Images.Cache, filepath.Join(c.DataDir, "cache"))
	def(&c.Libvirt.Socket, "/run/libvirt/libvirt-sock")
	def(&c.Libvirt.Accel, "auto")
	def(&c.Raft.DeadAfter, "30s")
	def(&c.LogLevel, "info")
	if c.Raft.Voters == 0 {
		c.Raft.Voters = VotersDefault
	}
	if c.Images.Init == "" {
		exe, err := os.Executable()
		if err != nil {
			return fmt.Errorf("images.init: not given, and the program's own place is unknown: %w", err)
		}
		c.Images.Init = filepath.Join(filepath.Dir(exe), "vcn-init")
	}
	return c.check()
}

// VolumeDriver is lvm or file: what storage.driver says, or auto means.
func (c *Config) VolumeDriver() string {
	if c.Storage.Driver == "lvm" || c.Storage.Driver == "auto" && c.Storage.VolumeGroup != "" {
		return "lvm"
	}
	return "file"
}

// TargetEngine returns the engine that the target process is asked for. When QEMU's
// initiator reconnects, LIO lets the old and the new session write for a moment.
// So auto means LIO only where the hosts use the kernel's initiator, and
// WriteThrough is not set.
func (c *Config) TargetEngine() string {
	if c.Storage.Engine == targetd.EngineAuto && (c.Storage.WriteThrough || c.Initiator != "kernel") {
		return targetd.EngineEmbedded
	}
	return c.Storage.Engine
}

// Has tells whether the host offers a class.
func (c *Config) Has(cl api.Class) bool { return slices.Contains(c.Classes, cl) }

// APIAddress is where other hosts reach the API: api.listen, with
// Address where that is every address of the host.
func (c *Config) APIAddress() string {
	at, err1 := netip.ParseAddrPort(c.API.Listen)
	addr, err2 := netip.ParseAddr(c.Address)
	if err1 != nil || err2 != nil || !at.Addr().IsUnspecified() {
		return c.API.Listen
	}
	return netip.AddrPortFrom(addr, at.Port()).String()
}

// UserAPIAddress returns the address and port at which users reach the API.
func (c *Config) UserAPIAddress() string {
	_, port, err := net.SplitHostPort(c.API.Listen)
	if c.UserAddress == "" || err != nil {
		return c.APIAddress()
	}
	return net.JoinHostPort(c.UserAddress, port)
}

// TargetSocket is where the target process is driven.
func (c *Config) TargetSocket() string { return filepath.Join(c.DataDir, "target.sock") }

// TargetState is where the target process keeps its export table.
func (c *Config) TargetState() string { return filepath.Join(c.DataDir, "target") }
