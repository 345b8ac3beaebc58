package rolls

import (
	"time"

	"vcn/rolls/guestapi"
)

// Roll is a versioned bundle of software and configuration. It is a directory
// with a roll.yaml, which reads into this, and the files it names.
type Roll struct {
	Name        string   `json:"name"`
	Version     string   `json:"version"`
	Description string   `json:"description"`
	Requires    []string `json:"requires,omitempty"`  // rolls, name or name@version
	Conflicts   []string `json:"conflicts,omitempty"` // rolls, name
	// Systems are those on which it works; empty: all.
	Systems []string `json:"systems,omitempty"`
	// Sources have packages beside those of the system, for all images with this roll.
	Sources []Source `json:"sources,omitempty"`
	// Apply says what it does to each appliance it applies to: "frontend",
	// "worker", "login", "data", one of its own, or "*" for all.
	Apply   map[string]Apply `json:"apply"`
	Secrets []SecretSpec     `json:"secrets,omitempty"`
	Apps    []App            `json:"apps,omitempty"` // in the order of their buttons
	// Files holds the roll's own files by path relative to its directory.
	Files map[string][]byte `json:"-"`
	// Project is whose roll it is. What a project's roll does to an image is done in a virtual
	// machine, never on a host. Empty: an operator's, or one that comes with vcn.
	Project string `json:"-"`

	builtin      bool // it comes with vcn
	onlyDebian12 bool // see onlyDebian12
	// cachedDigest is set for built-in rolls, which never change.
	cachedDigest func() string
}

// Apply is what a roll does to one appliance.
type Apply struct {
	Packages []string `json:"packages,omitempty"`
	// PackagesOn has further packages by system.
	PackagesOn map[string][]string `json:"packagesOn,omitempty"`
	// Kernel is a package that takes the place of CloudKernel.
	Kernel string     `json:"kernel,omitempty"`
	Files  []FileSpec `json:"files,omitempty"` // copied at image time
	// Abilities are the commands of vcn-guest that the node has.
	Abilities []guestapi.Ability `json:"abilities,omitempty"`
	// Seed files are rendered for each node, as text/template, into its seed.
	Seed     []FileSpec `json:"seed,omitempty"`
	Enable   []string   `json:"enable,omitempty"`   // systemd units
	Disable  []string   `json:"disable,omitempty"`  // systemd units, masked
	Scripts  []string   `json:"scripts,omitempty"`  // sources, run in the image's chroot, in order
	FirstRun []string   `json:"firstRun,omitempty"` // sources, run once in the guest, at its first boot
	// Ready commands (templates, run by sh) must all succeed in the guest, tried
	// again and again, before the node may call itself ready.
	Ready []string `json:"ready,omitempty"`
	// Reload commands (templates, run by sh) run in the guest, in order, after one
	// or more of its live files have changed. Running twice must not harm.
	Reload []string `json:"reload,omitempty"`
	// Keep names the files and directories that the frontend takes along when it gets a new disk.
	Keep []string `json:"keep,omitempty"`
}

// FileSpec is one file in an image or a seed. Exactly one of Source, Secret and
// Dir says what it is.
type FileSpec struct {
	Path   string `json:"path"`             // absolute, in the guest
	Source string `json:"source,omitempty"` // in the roll's directory
	Dir    bool   `json:"dir,omitempty"`    // a directory
	Mode   string `json:"mode,omitempty"`   // octal, at most 1777; default 0644, directories 0755
	Owner  string `json:"owner,omitempty"`  // user:group by name; default root:root
	// Secret, in seeds only: the content of a secret, by its name, or roll/name
	// if it is of a required roll; ssh-ed25519 also has name.pub. Per node it is
	// this node's, per user (with forEach: user) that user's.
	Secret string `json:"secret,omitempty"`
	// ForEach, in seeds only: "user" makes one such file for each user of the
	// cluster. Path and Owner may then hold {{.User.Name}}, and templates see .User.
	ForEach string `json:"forEach,omitempty"`
	When    string `json:"when,omitempty"` // "", "always" (each boot the seed is new); reserved
	// Live, in seeds only and not for directories: it is rewritten in running
	// nodes when the cluster changes.
	Live bool `json:"live,omitempty"`
}

// SecretSpec is something random that the leader makes once per cluster, and
// that images never hold.
type SecretSpec struct {
	Name  string `json:"name"`
	Kind  string `json:"kind"`            // random, ssh-ed25519
	Bytes int    `json:"bytes,omitempty"` // with random: 1-4096, default 32
	Per   string `json:"per,omitempty"`   // cluster (default), node, user
}

// Recipe is what an image is made of: an appliance and its resolved rolls, in
// order.
type Recipe struct {
	Appliance string
	System    System
	Rolls     []*Roll
	// Extra are the Debian packages that the owner wants beside those of the rolls,
	// sorted, each once. See With.
	Extra []string
	// Edition tells images of one recipe apart that were built from the packages of different
	// days. The first one has none.
	Edition string
}

// Manifest describes a built image. It is written beside it.
type Manifest struct {
	Recipe    string            `json:"recipe"`
	Edition   string            `json:"edition,omitempty"` // the recipe's
	System    System            `json:"os,omitzero"`
	Digest    string            `json:"digest"`
	Appliance string            `json:"appliance"`
	Rolls     []string          `json:"rolls"`    // name@version
	Packages  map[string]string `json:"packages"` // name to version
	Users     map[string]ID     `json:"users"`    // the image's /etc/passwd, by name
	Groups    map[string]int    `json:"groups"`
	Kernel    string            `json:"kernel"`  // release
	Cmdline   string            `json:"cmdline"` // what the image wants; the host adds its own
	// Sources has the source of each package whose source has another name or version. Release 0.5 did not record them.
	Sources map[string]SourcePackage `json:"sources,omitempty"`
	// StaleSources says that the builder could not read the package sources, and has used the lists that it had.
	StaleSources bool `json:"staleSources,omitempty"`
	// Output is the end of what the scripts of added rolls have printed, without control sequences.
	Output string `json:"output,omitempty"`
	// Imported says that the disk is a stranger's and boots by its own loader. Only Recipe and Digest are set then.
	Imported bool `json:"imported,omitempty"`
}

// SourcePackage is what Debian has built a package from.
type SourcePackage struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

// ID is a user's numbers.
type ID struct {
	UID int `json:"uid"`
	GID int `json:"gid"`
}

// Cluster is everything a seed is rendered from.
type Cluster struct {
	ID        string
	Name      string
	Project   string
	Subnet    string    // CIDR
	End       time.Time // of its slot; zero on nodes that need not know
	Nodes     []Node
	Users     []User
	Gone      []string `json:",omitempty"` // names of accounts that were removed
	Mounts    []Mount  `json:",omitempty"`
	Shares    []Share  `json:",omitempty"`
	Exposed   []Ports  `json:",omitempty"`
	HomeQuota int64    `json:",omitempty"` // of each account, in bytes; 0: none
	KeepPaths []string `json:",omitempty"` // of the owner, which the frontend takes along to a new disk
	// AbsentUIDs has the uids of accounts that it lacks, and that may have files on its volumes. Only the frontend is sure to be told.
	AbsentUIDs map[string]int `json:",omitempty"`
	// MinWorkers is the number of workers with which the cluster is ready; 0: all.
	MinWorkers int `json:",omitempty"`
	// PatchWithin is the time within which the site wants nodes to have updates; 0: it has no such policy.
	PatchWithin time.Duration `json:",omitempty"`
	// ExtraFor bounds how far ahead its extra workers are booked; 0: no bound. Only the frontend is sure to be told.
	ExtraFor time.Duration `json:",omitempty"`
	// Spare are the extra workers that it may still get. They have no addresses.
	Spare   []Node `json:",omitempty"`
	Site    Site
	Secrets Secrets
	Common  *Common `json:"-"` // may be nil
}

// Share is a directory of the site, which each node mounts from its host.
type Share struct{ Name, Mount string }

// Mount is a data volume of the cluster: a disk of the frontend, which shares it.
type Mount struct {
	Volume string // serial number of the disk
	Name   string // for people
	Path   string // where all nodes have it
	// FrontendOnly says that the other nodes do not mount it, because it comes or goes.
	FrontendOnly bool `json:",omitempty"`
	// SizeBytes is what the disk has at least. Only the frontend is sure to be told.
	SizeBytes int64 `json:",omitempty"`
	// ReadOnly says that the disk takes no writes.
	ReadOnly bool `json:",omitempty"`
}

// Ports are ports of the frontend that are open to the public.
type Ports struct {
	Protocol string // tcp, udp
	Range    string // 443 or 60000-60010
}

// Site names the servers around a cluster: for names, time and packages.
type Site struct {
	Resolvers      []string // addresses of name servers, for the frontend
	TimeServers    []string // names or addresses, for the frontend
	PackageSources []string // lines of sources.list(5)
	// Hosts compare digests of a Site, which must not change with an upgrade.
	Proxy   string   `json:",omitempty"` // URL
	NoProxy []string `json:",omitempty"` // names and networks
	Conda   Conda    `json:",omitzero"`
	CRAN    string   `json:",omitempty"` // URL of a mirror
}

// Node is one node of it. The frontend is first.
type Node struct {
	Name      string
	Role      string // frontend, worker
	Appliance string `json:",omitempty"`
	Group     string
	CPUs      int
	MemoryMiB int
	DiskMiB   int `json:",omitempty"`
	Private   NIC
	Public    *NIC // frontend only
	// Successor says that the frontend got its disk while the cluster ran, and took over what the rolls keep.
	Successor bool     `json:",omitempty"`
	Devices   []Device `json:",omitempty"`
	Topology  Topology `json:",omitzero"`
	// Extra says that the worker follows the queue. Only the frontend is sure to know its End: no job may run beyond it.
	Extra bool      `json:",omitempty"`
	End   time.Time `json:",omitzero"`
}

// NIC is one network card with its address.
type NIC struct {
	MAC     string
	Address string   // CIDR
	Gateway string   // empty for none
	DNS     []string // for rolls of earlier versions; see Site
}

// User is an account.
type User struct {
	Name  string
	UID   int
	Keys  []string
	Admin bool
	// InProjectGroup says that the account is in the Unix group of the cluster's project.
	InProjectGroup bool `json:",omitempty"`
}

// Secrets maps roll/name, roll/name/NODE or roll/name/USER to content. For
// ssh-ed25519 there are two entries: KEY (OpenSSH private key) and KEY.pub.
type Secrets map[string][]byte
