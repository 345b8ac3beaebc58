package model

import "time"

// Kinds of transfers.
const (
	TransferMove     = "move"
	TransferSnapshot = "snapshot"
	TransferBackup   = "backup"
	TransferRestore  = "restore"
)

// Ways of transfers.
const (
	WayPull   = "pull"
	WayClone  = "clone"
	WayFreeze = "freeze"
	WayMirror = "mirror"
	WayLoad   = "load"
)

// Stages of transfers.
const (
	StageWaiting   = "waiting"   // for the disk to be at rest, or in use by a node that runs
	StageMeasuring = "measuring" // the source says how large the disk is, and that nobody else writes
	StageOpening   = "opening"   // the target makes a blank disk, and serves it to the node's host
	StageFreezing  = "freezing"  // the node holds the writes to its file system
	StageCopying   = "copying"
	StageReleasing = "releasing" // the node goes on with the original or the copy; both are still served
	StageSaving    = "saving"
	StageFailed    = "failed" // the row stays for a while, so that people can read why
)

// Transfer is one copy in the making.
type Transfer struct {
	ID, Kind, Project string
	// Volume is the data volume that is read. Without one, Reservation and Node name whose own disk it is.
	Volume            string `json:",omitempty"`
	Reservation, Node string `json:",omitempty"`
	// Into is the ID of the copy. A move has none, because its disks keep theirs.
	Into      string `json:",omitempty"`
	Backup    string `json:",omitempty"` // ID of the backup that a restore reads
	Replaces  string `json:",omitempty"` // see DataVolume.Replaces
	From, To  string // host IDs
	Rate      int64  `json:",omitzero"`  // bytes a second; 0: no bound
	Automatic bool   `json:",omitempty"` // a drain or a schedule has asked for it
	Spare     bool   `json:",omitzero"`  // a schedule of the site has, so it books no room
	By        string
	// Retention is that of the schedule when it began this backup.
	Retention time.Duration `json:",omitzero"`
	// HeldBytes are booked on To from Began until Until. A copy that is a data volume books its own room.
	Began, Until time.Time
	HeldBytes    int64 `json:",omitzero"`

	Stage string
	Index uint64 // Raft index at which the stage began
	Waits string `json:",omitempty"` // why it is waiting
	Try   Try    `json:",omitzero"`
	// Freezing is when the node was last told to freeze. Unfrozen is the note on a copy that may not be of a frozen file system.
	Freezing time.Time `json:",omitzero"`
	Unfrozen string    `json:",omitempty"`
	// Copied is when the copy was whole. Failed says why the transfer is given up.
	Copied time.Time `json:",omitzero"`
	Failed string    `json:",omitempty"`
	Broke  bool      `json:",omitempty"` // it has failed although nobody gave it up
	// Since is when a host began to fail at its step, or when the transfer was given up.
	Since time.Time `json:",omitzero"`
}

// Try records the disks and the node with which one try began. The try is void once any of them has changed.
type Try struct {
	Index uint64 // Raft index at which it began; it tells tries apart
	Way   string
	Disks [2]TryDisk // the second is that of a frontend's homes
	User  DiskUser   `json:",omitzero"`
	// Freeze and Save are those of TransferWork.
	Freeze string   `json:",omitempty"`
	Save   SaveWork `json:",omitzero"`
}

// TryDisk is a disk of a try. Bytes is its size at the source, which may have rounded SizeBytes up.
type TryDisk struct {
	ID               string
	Generation       uint64
	SizeBytes, Bytes int64
}

// DiskUser is a node that runs with a disk.
type DiskUser struct {
	Reservation, Node, Host string
	Generation              uint64
}

// AllDisks returns the disks of the try.
func (y *Try) AllDisks() []TryDisk {
	if y.Disks[1].ID != "" {
		return y.Disks[:]
	}
	return y.Disks[:1]
}

// CopyID returns the ID that the copy of a disk has.
func (x *Transfer) CopyID(d TryDisk) string {
	if x.Into != "" {
		return x.Into
	}
	return d.ID
}

// Active reports whether the transfer has yet to make its copy, or to save it.
func (x *Transfer) Active() bool {
	return x.Failed == "" && (x.Copied.IsZero() || x.Kind == TransferBackup)
}

// Purpose returns the kind as people see it. A restore from a snapshot works as a snapshot of that.
func (x *Transfer) Purpose() string {
	if x.Replaces != "" {
		return TransferRestore
	}
	return x.Kind
}

// TransferWork is a try of a transfer, for each host that has a part in it. Hosts keep the disks that it names.
type TransferWork struct {
	Kind, Way, Stage string
	Try              uint64
	From, To         string // host IDs
	Rate             int64  `json:",omitzero"`
	Copies           []CopyWork
	User             DiskUser `json:",omitzero"`
	// Freeze is where the node has mounted the disk, unless it is moved.
	Freeze string `json:",omitempty"`
	// Backup is the one that a restore reads. Save describes the one that is made.
	Backup string    `json:",omitempty"`
	Save   SaveWork  `json:",omitzero"`
	Copied time.Time `json:",omitzero"`
	// DamagedPacks are files of the repository that the new backup must not need.
	DamagedPacks []string `json:",omitempty"`
}

// CopyWork is one disk of a transfer.
type CopyWork struct {
	Source string     // the original's ID
	Serial string     `json:",omitempty"` // by which the node knows it; empty for its own disk
	Target VolumeWork // as the target keeps it
	Open   DiskWork   `json:",omitzero"` // how the node's host reaches the target, for a mirror
}

// SaveWork describes a backup to the repository.
type SaveWork struct {
	Project, Volume string
	Keep            int `json:",omitempty"` // backups by schedule that stay; 0: somebody has asked for this one
	// Retention is how long a scheduled backup is guaranteed to stay. It is set even if the schedule has ended meanwhile.
	Retention time.Duration `json:",omitzero"`
}

// Scheduled reports whether a schedule has begun the backup.
func (s SaveWork) Scheduled() bool { return s.Keep > 0 || s.Retention > 0 }

// KeptUntil returns the end of the retention of a backup that shows the time copied, or zero if it has none.
func (s SaveWork) KeptUntil(copied time.Time) time.Time {
	if s.Retention == 0 {
		return time.Time{}
	}
	return copied.Add(s.Retention)
}
