package model

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"vcn/api"
)

// Disk is what a storage host keeps, and serves to one generation of one node at a time. A node's own
// disk (Volume) and a project's data volume (DataVolume) both embed it.
type Disk struct {
	ID         string
	Host       string // storage host ID; see Location
	SizeBytes  int64
	Generation uint64 // the one that it is served to
	User       string // CHAP, of that generation
	Secret     string
	// Made is set by the first report that the disk is ready. From then on its content is its
	// owner's: a disk that is missing is lost, and is never made anew.
	Made bool
	// Moves counts how often it has changed its store.
	Moves int `json:",omitempty"`
	// MovedFrom is the store before its last move; see Records.Moved.
	MovedFrom string `json:",omitempty"`
	// Awaits is an absent store to which it may have moved. No node starts with it until that has reported, or is forgotten.
	Awaits string `json:",omitempty"`
}

func (d *Disk) Served() *Disk { return d }

// ServedTo returns the disk under another generation. Its host cuts off whoever had it before.
func (d Disk) ServedTo(generation uint64, user, secret string) Disk {
	d.Generation, d.User, d.Secret = generation, user, secret
	return d
}

// Fit gives a new disk the location, size and generation of its node.
func (d *Disk) Fit(n *Node) {
	d.Locate(n.Location())
	d.SizeBytes, d.Generation = n.DiskBytes, n.Generation
}

// DiskLabel is what a store keeps beside a disk. It identifies the disk to a state that was restored from an older copy.
type DiskLabel struct {
	Project, Name string `json:",omitempty"` // of a data volume, or of the homes
	Moves         int    `json:",omitempty"` // of two disks with one ID, the one with more is the newer
	Scheduled     bool   `json:",omitempty"` // it is a snapshot that its schedule will delete
}

// LeftSchedule reports whether a store's label contradicts a state that has the disk as a scheduled snapshot.
func (l DiskLabel) LeftSchedule(scheduled bool) bool {
	return scheduled && l.Name != "" && !l.Scheduled
}

// IsDataID reports whether an ID is that of a data volume or of homes, and not that of a node's own disk.
func IsDataID(id string) bool { return strings.HasPrefix(id, "dv-") || strings.HasPrefix(id, "h-") }

// HoldsData reports whether a disk that a store keeps with this label is a data volume or has homes. A replaced disk
// of a node keeps its ID when it becomes a data volume, and gets a name in its label.
func HoldsData(id string, label DiskLabel) bool {
	return IsDataID(id) || strings.HasPrefix(id, "v-") && label.Name != ""
}

// Volume is the disk of one node. Its generation is that of the node.
type Volume struct {
	Reservation string
	Node        string
	Recipe      string
	Disk
	// ImageDigest is the image from which it was cloned. It is set with Made. The kernel of this image
	// boots the node, also if another image is built from the same recipe later.
	ImageDigest string
}

func (v *Volume) HandedTo(generation uint64, user, secret string) Disk {
	return v.ServedTo(generation, user, secret)
}

// Schedule says how often the leader makes a snapshot or a backup, and how many of them stay. Zero makes none.
type Schedule struct {
	Every time.Duration
	Keep  int
	// Missed says why the last copy that was due was not made.
	Missed string `json:",omitempty"`
	// Declined says that the owner wants none, so that the site's does not hold.
	Declined bool `json:",omitzero"`
	// Site says that it is the site's default. See fsm/disk_cmd_inherit.go.
	Site bool `json:",omitzero"`
	// Since is when the schedule began, or was last reduced. It deletes no earlier copy that lacks a retention time.
	Since time.Time `json:",omitzero"`
	// Latest is the time of the last whole snapshot of the site's schedule.
	Latest time.Time `json:",omitzero"`
}

// Retention returns how long each copy that the schedule makes is guaranteed to stay.
func (s Schedule) Retention() time.Duration {
	if s.Keep == 0 {
		return 0
	}
	keep := time.Duration(s.Keep)
	return min(s.Every, api.VolumeLifeMax/keep) * keep
}

// ByOwner reports whether the volume's owner has set the schedule, or has declined any.
func (s Schedule) ByOwner() bool { return s.Declined || s.Every > 0 && !s.Site }

// Spec is the inverse of ScheduleOf.
func (s Schedule) Spec() *api.Schedule {
	if s.Every == 0 {
		return nil
	}
	return &api.Schedule{Every: api.FormatDuration(s.Every), Keep: s.Keep}
}

func (s Schedule) String() string {
	if s.Every == 0 {
		return "none"
	}
	return fmt.Sprintf("every %s, of which %d stay", api.FormatDuration(s.Every), s.Keep)
}

// DataSecret returns the CHAP secret of a data volume. It is made of that of the frontend's own disk,
// which is new for each generation of the frontend, so that the host of one disk cannot read another.
func DataSecret(secret, volume string, generation uint64) string {
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(secret+"\x00"+volume+"\x00"), generation))
	return base64.RawURLEncoding.EncodeToString(sum[:12])
}

// DataVolume is a disk of a project that outlives the clusters that use it.
type DataVolume struct {
	Name, Project, Owner string
	CoOwners             []string `json:",omitempty"` // ids of people
	// Person marks a personal home. From log format 10 on it equals Owner.
	Person string  `json:",omitempty"`
	Shared Sharing `json:",omitzero"`
	// Of is the reservation whose homes it has, and with which it goes. It has no name then; see fsm/disk_homes.go.
	Of      string `json:",omitempty"`
	Created time.Time
	Expires time.Time `json:",omitzero"` // zero: never
	// Until is when it is deleted at the latest, plus a Turnaround. Its project's quota counts it until then.
	Until time.Time
	// UndeletePeriod is the time for which its capacity stays booked after its deletion; see fsm/disk_undelete_period.go.
	UndeletePeriod time.Duration `json:",omitzero"`
	// Reprieve is the part of that time which an outage or a restore has added.
	Reprieve Reprieve `json:",omitzero"`
	// Warned counts the warnings before its expiry that were given. Overdue says that it has expired
	// and goes as soon as no reservation names it any more.
	Warned  int  `json:",omitempty"`
	Overdue bool `json:",omitempty"`
	// Reservation is the cluster that has the volume; empty if none has. Node is the generation of
	// its frontend. Last is the reservation that had the volume last.
	Reservation string `json:",omitempty"`
	Node        uint64 `json:",omitempty"`
	Last        string `json:",omitempty"`
	// Disk has an ID of at most 20 characters of a-z 0-9 '-', unless it was a node's own disk. Its generation rises
	// whenever another node generation gets it.
	Disk
	// ServedBytes is the size that its host has reported. It is less than SizeBytes while it grows.
	ServedBytes int64 `json:",omitzero"`
	// From is the data volume of the same host that it becomes a copy of; empty once it is made.
	From string `json:",omitempty"`
	// Filling says that a transfer has yet to give it its content.
	Filling bool `json:",omitempty"`
	// Origin is the data volume whose schedule has made it, and will delete it.
	Origin             string   `json:",omitempty"`
	Snapshots, Backups Schedule `json:",omitzero"`
	// KeptUntil is the end of a scheduled snapshot's retention. No schedule deletes it earlier; see fsm/disk_retention.go.
	KeptUntil time.Time `json:",omitzero"`
	// Emptied has the recent times at which the volume was lost and started empty.
	Emptied []time.Time `json:",omitempty"`
	// Spare says that the site's schedule has made it; see GivesWay.
	Spare bool `json:",omitzero"`
	// Rests is since when no cluster has had it. It is known only while it has a schedule of the site.
	Rests time.Time `json:",omitzero"`
	// Saved is the instant that its latest backup shows, and SavedAs the id of that backup.
	Saved   time.Time `json:",omitzero"`
	SavedAs string    `json:",omitempty"`
	// Homes are those that clusters have left on it, the latest last. HomesKnown says that it has
	// no others.
	Homes      []api.Home `json:",omitempty"`
	HomesKnown bool       `json:",omitempty"`
	// LastUse bounds who reaches its files outside a slot, and how; see fsm/disk_last_use.go.
	LastUse *LastUse `json:",omitzero"`
	// GoneIndex is the Raft index from which on its host shall not have it any more; 0 until then.
	GoneIndex uint64            `json:",omitempty"`
	GoneCause api.DeletionCause `json:",omitempty"`
	// SystemOf is the name of the node whose own disk it was, or is a copy of; see fsm/disk_replaced.go.
	SystemOf string `json:",omitempty"`
	// Deleted is set once it is deleted, unless it goes at once; see fsm/disk_deletion.go.
	Deleted *Deletion `json:",omitempty"`
	// Unused says that no cluster has given it a file system yet.
	Unused bool `json:",omitempty"`
	// Original is what it is a snapshot of, until a cluster may write to it.
	Original api.Original `json:",omitzero"`
	// Replaces is the data volume whose place it takes once it is filled. Former has the ids of those whose place
	// it has taken. See fsm/disk_restore.go.
	Replaces string   `json:",omitempty"`
	Former   []string `json:",omitempty"`
	// BackupMissing is a backup that the repository has lost, or has damaged. The next backup clears it.
	BackupMissing string `json:",omitempty"`
	// Loss is set from when its host is forgotten until it has content again. No store has it meanwhile.
	Loss *Loss `json:",omitempty"`
	// Metered is up to when the ledger has the volume. It is zero while the ledger has nothing of it.
	Metered time.Time `json:",omitzero"`
	// Modified is the Raft index of the last change to this record.
	Modified uint64
}

// Equal reports whether two states of a data volume have the same size and expiry.
func (v *DataVolume) Equal(o *DataVolume) bool {
	return v.SizeBytes == o.SizeBytes && v.Expires.Equal(o.Expires) && v.Until.Equal(o.Until)
}

// Forever is the end of bookings without an end.
var Forever = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// BooksCapacity reports whether the volume has a booking of its own. A deleted one has while it can be taken back.
func (v *DataVolume) BooksCapacity() bool {
	if v.Deleted != nil {
		return v.UndeletePeriod > 0 && !v.Overdue
	}
	return v.Of == "" && !v.GivesWay()
}

// BookedUntil returns the end of the volume's booking.
func (v *DataVolume) BookedUntil() time.Time {
	if v.Deleted != nil {
		return v.Expires
	}
	return Earliest(v.Until.Add(v.UndeletePeriod), Forever)
}

// Schedule returns the schedule of snapshots or of backups.
func (v *DataVolume) Schedule(kind string) *Schedule {
	if kind == TransferBackup {
		return &v.Backups
	}
	return &v.Snapshots
}

// GivesWay reports whether it is a snapshot by the site's schedule that nobody has claimed. It books no room, and its
// project neither counts it nor pays for it.
func (v *DataVolume) GivesWay() bool { return v.Spare && v.Origin != "" }

// UnchangedSince reports whether it is known that no cluster has had the volume since a time.
func (v *DataVolume) UnchangedSince(at time.Time) bool {
	return !v.Rests.IsZero() && !at.Before(v.Rests)
}

// BackupLasts returns for how long a backup of the volume counts as recent.
func (v *DataVolume) BackupLasts() time.Duration {
	if v.Backups.Every > 0 {
		return 2 * v.Backups.Every
	}
	return 7 * 24 * time.Hour
}

// HasRecentBackup reports whether the volume's latest backup is recent, or still shows what it has.
func (v *DataVolume) HasRecentBackup(now time.Time) bool {
	return !v.Saved.IsZero() && (now.Sub(v.Saved) <= v.BackupLasts() || v.UnchangedSince(v.Saved))
}

// Private reports whether only its owner, its co-owners and the managers may mount and copy the volume.
func (v *DataVolume) Private() bool {
	return v.Shared == SharingOff || v.Shared == SharingUnstated && v.Person != ""
}

// IsSnapshot reports whether the volume is a copy to which no cluster could write yet.
func (v *DataVolume) IsSnapshot() bool { return v.SnapshotOf() != "" }

// LastUsedBy reports whether a reservation is the last that has had the volume.
func (v *DataVolume) LastUsedBy(r *Reservation) bool { return v.Last == r.ID }

// Named reports whether the volume is one of its project's: it holds a name, counts for the quota, and is metered.
func (v *DataVolume) Named() bool { return v.Present() && v.Of == "" }

// Present reports whether people can work with the volume. The homes of a cluster are present, too.
func (v *DataVolume) Present() bool { return v.GoneIndex == 0 && v.Deleted == nil && v.Replaces == "" }

// Recoverable reports whether the volume is deleted, and can be taken back.
func (v *DataVolume) Recoverable() bool { return v.Deleted != nil && v.GoneIndex == 0 }

// IsOldDisk reports whether the volume is a replaced disk of a node that can be taken back.
func (v *DataVolume) IsOldDisk() bool { return v.Recoverable() && v.HasImageBelow() }

// HasImageBelow reports whether the volume itself was a node's disk, and so may be an overlay on an image. Its copies are not.
func (v *DataVolume) HasImageBelow() bool { return v.SystemOf != "" && !IsDataID(v.ID) }

// HandedTo counts the data volume's own generations, because it goes from cluster to cluster.
func (v *DataVolume) HandedTo(_ uint64, user, secret string) Disk {
	return v.ServedTo(v.Generation+1, user, DataSecret(secret, v.ID, v.Generation+1))
}

// AwaitedBy returns the reservation that does not end before the disk is gone, or "".
func (v *DataVolume) AwaitedBy() string {
	if v.Deleted != nil && v.GoneIndex != 0 {
		return v.Deleted.Of
	}
	return v.Of
}

// Deletion says why a data volume is deleted.
type Deletion struct {
	Cause api.DeletionCause
	Why   string // for people
	// Purge says that it goes as soon as no copy reads it.
	Purge bool `json:",omitempty"`
	At    time.Time
	Index uint64
	Of    string `json:",omitempty"` // the reservation whose own homes it had
	// Expires is the expiry that the volume had. It has it again if it is taken back.
	Expires time.Time `json:",omitzero"`
	// Owes has the kinds of which a schedule has yet to make the last copy.
	Owes []string `json:",omitempty"`
}

// ForEvent returns what an event records of the volume.
func (v *DataVolume) ForEvent() EventVolume {
	out := EventVolume{Owner: cmp.Or(v.Person, v.Owner), CoOwners: v.CoOwners, Private: v.Private(), Scheduled: v.Origin != "", Deleted: v.GoneCause}
	if v.Deleted != nil {
		out.Deleted = v.Deleted.Cause
	}
	return out
}
