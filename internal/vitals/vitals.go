package vitals

import "time"

// Vitals are the observations of one host. A host that is well sets only MTU and ACR.
type Vitals struct {
	// Unwritable says why the host cannot write to its data directory.
	Unwritable string `json:"unwritable,omitempty"`
	// Room is set while the file system of the data directory is nearly full.
	Room *Room `json:"room,omitempty"`
	// MTU is that of the link with the host's address. It is 0 if the host answers no probes.
	MTU int `json:"mtu,omitempty"`
	// Narrow lists paths from this host that pass small packets and lose those of full size.
	Narrow []Path `json:"narrow,omitempty"`
	// Unreported says why the host's reports have long failed although a host leads.
	Unreported string `json:"unreported,omitempty"`
	// Unobserved says why the host's last look at its nodes and disks has failed.
	Unobserved string `json:"unobserved,omitempty"`
	// SilentTarget says that the host's iSCSI target does not answer.
	SilentTarget bool `json:"silentTarget,omitempty"`
	// Stalled says that the host leads, and that entries of its log have long waited for a majority.
	Stalled bool `json:"stalled,omitempty"`
	// Lagging lists, at the leader, the ids of living Raft peers that have long not followed the log.
	Lagging []string `json:"lagging,omitempty"`
	// Divergence is set at the leader while the states of Raft peers differ.
	Divergence *Divergence `json:"divergence,omitempty"`
	// Shutdown is set from the beginning of a reboot or power-off.
	Shutdown Shutdown `json:"shutdown,omitempty"`
	// Sources lists the systems whose package sources the host cannot read.
	Sources []SourceFault `json:"sources,omitempty"`
	// Sandbox says what the builds of images go without.
	Sandbox Sandbox `json:"sandbox,omitzero"`
	// Copies lists the copies of data directories that lately told this host of their refusal.
	Copies []Copy `json:"copies,omitempty"`
	// Shares lists what is wrong with the host's shares.
	Shares []Share `json:"shares,omitempty"`
	// ACR is the host's login.provider.acr, which must be the same on all hosts.
	ACR []string `json:"acr,omitempty"`
	// BeforeRestore has the paths of the first few states that restores have saved in the data directory.
	BeforeRestore []string `json:"beforeRestore,omitempty"`
	// DamagedImages are the latest few images that the host has set aside.
	DamagedImages []DamagedImage `json:"damagedImages,omitempty"`
}

// DamagedImagesMax bounds Vitals.DamagedImages.
const DamagedImagesMax = 4

// DamagedImage is an image of which a file has lost its digest.
type DamagedImage struct {
	Recipe string    `json:"recipe"`
	Digest string    `json:"digest"`
	File   string    `json:"file"`
	Found  time.Time `json:"found"`
}

// HitsDisks reports whether disks that were made from the image may have the damage.
func (d DamagedImage) HitsDisks() bool { return d.File != "kernel" && d.File != "initrd" }

// Share is a share that has a fault, or one that a running node has lost.
type Share struct {
	Name        string `json:"name"`
	Fault       string `json:"fault,omitempty"`
	Reservation string `json:"reservation,omitempty"` // id
	Node        string `json:"node,omitempty"`
}

// SourceFault says why images of a system are built from old lists of packages.
type SourceFault struct {
	System string `json:"system"`
	Reason string `json:"reason"`
}

// Room is the space of a file system.
type Room struct {
	FreeBytes int64 `json:"freeBytes"`
	SizeBytes int64 `json:"sizeBytes"`
}

// Path is the way to another host. Sizes are those of IP packets.
type Path struct {
	To     string `json:"to"`     // host id
	MTU    int    `json:"mtu"`    // the smaller one of both ends
	Passes int    `json:"passes"` // the largest packet that arrived
}

// Copy is a machine that has the data directory of a host, and is not that host.
type Copy struct {
	Host    string `json:"host"`    // host id
	Address string `json:"address"` // ip:port
}
