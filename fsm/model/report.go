package model

import (
	"time"

	"vcn/internal/vcpu"
)

// KindPlace is the kind of an object by which a host of release 0.4 says where the group before had a disk that has moved. Digest is the store, and
// the label counts the moves. A node may write to the copy before its store has heard of the switch, and has labelled it.
const KindPlace = "place"

// HostReport is a host's full account of what it holds.
type HostReport struct {
	Host    string
	Applied uint64
	Objects []Object
}

// HostStatus is the last report of a host.
type HostStatus struct {
	Host    string
	Applied uint64 // index of the assignment it had fully looked at
	Objects []Object
	Time    time.Time
}

// Object is one thing a host holds or works on.
type Object struct {
	Kind        string // network, volume, node, image, drain
	ID          string // VLAN, volume id, reservation/node, recipe
	Reservation string
	Node        string
	Generation  uint64
	State       string // see the Obj* constants
	Message     string
	Digest      string // image
	SizeBytes   int64  // image; data volume, once it is served with that size
	BootOnly    bool   // image without its root disk
	Lasting     bool   `json:",omitzero"`  // image: its build has failed, and would on every host
	Output      string `json:",omitempty"` // image, from its builder: what its scripts printed
	Migration   uint64 `json:",omitempty"` // volume: VolumeWork.Migration, once the new host is admitted; transfer: its try
	// Unchanged says that an image is not built, because it would be like ImageWork.Unless.
	Unchanged bool `json:",omitzero"`
	// Damaged says that a backup or a restore has failed at damaged data of the repository, so that no later try helps.
	Damaged bool `json:",omitempty"`
	// Queued says that a step of a transfer waits until the host has finished other transfers.
	Queued bool `json:",omitzero"`
	// LostWrites says that a store refuses this generation of a volume, because a crash may have lost acknowledged writes.
	LostWrites bool `json:",omitzero"`
	// Config is api.ConfigUpdating or api.ConfigFailed while a ready node lacks the configuration of the
	// host's assignment. Message says why.
	Config string `json:",omitempty"`
	// Measured says that a node's disks were looked at. Full names those that are nearly full. It has no
	// numbers, so that a measurement is no news.
	Measured bool   `json:",omitempty"`
	Full     string `json:",omitempty"`
	// NoDisk repeats NodeWork.NoDisk; see AwaitsDisk.
	NoDisk bool `json:",omitempty"`
	// Lacks says that a node does not run, and that the host has too few working devices to start it.
	Lacks bool `json:",omitempty"`
	// ShareTrouble says which shares a ready node cannot read.
	ShareTrouble string `json:",omitempty"`
	// Outdated says that the host still has a machine of an older generation of the node.
	Outdated bool `json:",omitempty"`
	// CPU is that of a node that runs.
	CPU vcpu.Guest `json:",omitzero"`
	// Quiet says that a node has had no load, login or job for QuietAfter.
	Quiet bool `json:",omitempty"`
	// Transferring says that data moves through the frontend of an access to files.
	Transferring bool `json:",omitzero"`
	// Queue is the jobqueue.Queue of a frontend whose workers follow it.
	Queue string `json:",omitempty"`
	// Workers is the jobqueue.Workers of a frontend.
	Workers string `json:",omitempty"`
	// Inventory is set for a running node whose last answer the state lacks; see InventoryWork.
	Inventory InventoryReport `json:",omitzero"`
	// Run is set for a frontend that has answered for its run.
	Run RunReport `json:",omitzero"`
	// Label is set for a volume in the state ObjKept, which also has SizeBytes. Release 0.4 also sets it if it contradicts a restored state.
	Label DiskLabel `json:",omitzero"`
	// Blocked says that a node is ObjPaused because a store does not take its writes. BlockedBy is the ID of the
	// disk, if the hypervisor names it.
	Blocked   bool   `json:",omitempty"`
	BlockedBy string `json:",omitempty"`
	// Repair says what the host last repaired of a running node, and when. Each new text is an event.
	Repair string `json:",omitempty"`
	// CutOff says when and why the host last cut the power of a node that it had asked to power off. Each new text is an event.
	CutOff string `json:",omitempty"`
	// Pause says how long and when a migration last paused a node that runs again. Each new text is an event.
	Pause string `json:",omitempty"`
}

// Object kinds and states. A volume is ready when it is cloned and, where it
// has access entries, published under its generation.
const (
	KindNetwork = "network"
	KindVolume  = "volume"
	KindNode    = "node"
	KindImage   = "image"
	KindDrain   = "drain"

	ObjWaiting  = "waiting"  // for something named in Message
	ObjWorking  = "working"  // being made; Message says the step
	ObjReady    = "ready"    // network up, volume served, node usable, image here
	ObjBooting  = "booting"  // node: running, not yet ready
	ObjPaused   = "paused"   // node: stopped by the hypervisor, as on an I/O error
	ObjOff      = "off"      // node: not running
	ObjStopping = "stopping" // node: asked to power off
	ObjArrived  = "arrived"  // node: its whole memory is here, and both copies are paused
	ObjKept     = "kept"     // not assigned, and not removed before the state discards it
	ObjFailed   = "failed"   // Message says why; it is tried again
)

// Kinds of the objects by which hosts report on transfers. Object.Migration names the try.
const (
	KindOutgoing = "outgoing" // by the disk's ID
	KindIncoming = "incoming" // by the copy's ID
	KindMirror   = "mirror"   // by reservation/node
	KindBackup   = "backup"   // by the copy's ID
)
