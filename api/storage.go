package api

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// Routes of storage.
const (
	PathStores  = "/v1/stores"  // GET List[Store]
	PathBackups = "/v1/backups" // GET List[Backup] (?project=, ?volume=)
)

// Limits of schedules and of moves.
const (
	ScheduleEveryMin    = 15 * time.Minute
	ScheduleKeepMax     = 400
	ScheduleKeepDefault = 7
	MoveRateMin         = MiB

	// ScheduleNever ends a schedule.
	ScheduleNever = "never"
	// StorageStandard is the class of storage hosts that name none.
	StorageStandard = "standard"
	// TransferCancelled begins the message of a transfer that somebody has given up.
	TransferCancelled = "cancelled"

	homesSuffix = ".homes"
)

// HomesName returns the name under which the routes of data volumes take the homes of a cluster. No data volume has such a name.
func HomesName(cluster string) string { return cluster + homesSuffix }

// HomesOf is the inverse of HomesName.
func HomesOf(name string) (cluster string, ok bool) { return strings.CutSuffix(name, homesSuffix) }

// SnapshotName returns the name of a snapshot that is made at a time. It has the time in UTC.
func SnapshotName(volume string, at time.Time) string {
	return derivedName(volume, at.UTC().Format("-20060102-150405"))
}

// snapshotSuffix matches the end of each SnapshotName.
var snapshotSuffix = lazyregexp.New(`-\d{8}-\d{6}$`)

// IsSnapshotName reports whether a name ends as those of [SnapshotName] do. A copy with such a name is a snapshot,
// which clusters can only read. A copy with any other name is a clone, unless a schedule has made it.
func IsSnapshotName(name string) bool { return snapshotSuffix.MatchString(name) }

// IsClone reports whether the volume is a clone that no cluster has mounted for writing yet.
func (v Volume) IsClone() bool {
	return v.SnapshotOf != nil && !v.SnapshotOf.Scheduled && !IsSnapshotName(v.Name)
}

// CopyKind returns "snapshot" or "clone" for a volume that has a SnapshotOf.
func (v Volume) CopyKind() string {
	if v.IsClone() {
		return "clone"
	}
	return "snapshot"
}

// IsReadOnly reports whether the volume is a snapshot, which clusters can only read.
func (v Volume) IsReadOnly() bool { return v.SnapshotOf != nil && !v.IsClone() }

// derivedName returns a valid name that is made of a volume's name and a suffix. A name that has to be cut gets a
// hash of the whole, so that two with the same beginning stay apart.
func derivedName(volume, suffix string) string {
	name := strings.ReplaceAll(volume, ".", "-")
	if len(name+suffix) <= NameSizeMax {
		return name + suffix
	}
	sum := sha256.Sum256([]byte(volume))
	suffix = "-" + hex.EncodeToString(sum[:2]) + suffix
	return strings.TrimRight(name[:NameSizeMax-len(suffix)], "-") + suffix
}

// Store is a place for disks: a storage host, or a pool of Ceph.
type Store struct {
	Name      string   `json:"name"`
	Class     string   `json:"class" doc:"class of storage, which specifications and data volumes ask for"`
	Driver    string   `json:"driver" doc:"file, lvm or rbd"`
	Copies    int      `json:"copies" doc:"how many copies of each disk the store keeps"`
	Instant   bool     `json:"instant" doc:"a snapshot shares its blocks with the volume, and takes seconds"`
	Size      Quantity `json:"size"`
	Free      Quantity `json:"free" doc:"the space that is not booked now, at most what is really left"`
	SizeBytes int64    `json:"sizeBytes"`
	FreeBytes int64    `json:"freeBytes"`
	Unusable  string   `json:"unusable,omitempty" doc:"why it takes no new disks"`

	Room         RoomLevel `json:"room,omitempty" doc:"enough, low or full, by what its file system or pool has left; none: it has not measured"`
	LeftBytes    int64     `json:"leftBytes,omitempty" doc:"what its file system or pool has left"`
	DeletedBytes int64     `json:"deletedBytes,omitempty" doc:"size of the deleted volumes that it keeps; they stay booked while they can be taken back"`
	SoleBytes    int64     `json:"soleBytes,omitempty" doc:"size of the data volumes and homes that would be lost with it: it keeps one copy, and they have no recent backup"`
	Warning      string    `json:"warning,omitempty" doc:"what is wrong with it, such as missing replicas"`
}

// RoomLevel says how much a store has left.
type RoomLevel string

// A store that is full takes no new disks.
const (
	RoomEnough RoomLevel = "enough"
	RoomLow    RoomLevel = "low"
	RoomFull   RoomLevel = "full"
)

// Safety says how many copies a disk has, and when it was last backed up.
type Safety struct {
	Copies int        `json:"copies,omitempty" doc:"how many copies its store keeps; with 1 it is lost with its host"`
	Saved  *time.Time `json:"saved,omitempty" doc:"the time that its latest backup shows; none: it has no backup"`
}

// ClusterData is the homes of a cluster, or a data volume that it mounts.
type ClusterData struct {
	Name  string `json:"name" doc:"the name to use in the routes of data volumes"`
	Mount string `json:"mount"`
	Safety

	ReadOnly bool   `json:"readOnly,omitempty"`
	Note     string `json:"note,omitempty" doc:"why it can have neither snapshot nor backup"`

	Snapshots *VolumeSchedule `json:"snapshots,omitempty" doc:"the schedule of its snapshots"`
	Backups   *VolumeSchedule `json:"backups,omitempty" doc:"the schedule of its backups"`
	Lost      string          `json:"lost,omitempty" doc:"set while it is lost with a forgotten host: why, and what happens next. The route that restores a volume takes the choice"`
	LostParts Text            `json:"lostParts,omitempty" doc:"lost in typed parts; absent if it has only words and times"`
	ChooseBy  *time.Time      `json:"chooseBy,omitempty" doc:"when vcn restores it unasked, or makes it empty if it has no backup"`
}

// Transfer is a copy of a disk in the making, or one that has failed in the last minutes.
type Transfer struct {
	Kind    string    `json:"kind" doc:"move, snapshot, backup or restore"`
	To      string    `json:"to" doc:"name of the store that gets the copy"`
	Began   time.Time `json:"began"`
	Failed  bool      `json:"failed,omitempty"`
	Message string    `json:"message" doc:"how far it is, or why it has failed"`

	Automatic bool `json:"automatic,omitempty" doc:"a schedule or a drain has begun it"`
}

// Text describes the transfer for people.
func (t Transfer) Text() string {
	what := t.Kind
	if t.Kind == "move" {
		what += " to " + t.To
	}
	if t.Failed {
		what += " has failed"
	}
	return what + ": " + t.Message
}

// VolumeSchedule says how often snapshots or backups are made.
type VolumeSchedule struct {
	Every  string `json:"every" doc:"15m-1y, such as 1d, never, or site for the site's default; empty: as it is"`
	Keep   int    `json:"keep,omitempty" doc:"how many snapshots or backups stay, 1-400; older ones are deleted; default: as it is, or 7"`
	Missed string `json:"missed,omitempty" doc:"only in answers: why the last one was not made"`
	Site   bool   `json:"site,omitempty" doc:"only in answers: it is the site's default, which holds until the owner sets a schedule or never"`
}

// Schedule is a VolumeSchedule in a specification.
type Schedule struct {
	Every string `json:"every,omitempty" doc:"15m-1y, such as 1d, or never"`
	Keep  int    `json:"keep,omitempty" doc:"how many stay, 1-400; older ones are deleted; default 7"`
}

// Schedule returns what a request asks for. It is nil if s is.
func (s *VolumeSchedule) Schedule() *Schedule {
	if s == nil {
		return nil
	}
	return &Schedule{Every: s.Every, Keep: s.Keep}
}

// Over returns the schedule that s makes of an old one: what s leaves out stays. Nil is no schedule.
func (s *Schedule) Over(old *Schedule) *Schedule {
	switch {
	case s == nil:
		return old
	case s.Every == ScheduleNever:
		return nil
	}
	old = cmp.Or(old, &Schedule{})
	return &Schedule{Every: cmp.Or(s.Every, old.Every), Keep: cmp.Or(s.Keep, old.Keep, ScheduleKeepDefault)}
}

const wantEvery = "15m to 1y, such as 1d, or " + ScheduleNever

// schedule checks the change of a schedule, which may leave out one of its fields.
func (c *checker) schedule(field string, s *Schedule) {
	if s == nil || s.Every == ScheduleNever {
		return
	}
	if s.Every != "" || s.Keep == 0 {
		c.length(field+".every", s.Every, ScheduleEveryMin, year, wantEvery)
	}
	if s.Keep != 0 {
		c.number(field+".keep", s.Keep, 1, ScheduleKeepMax)
	}
}

// VolumeMove asks that a disk moves.
type VolumeMove struct {
	To   string   `json:"to" doc:"name of a storage host, or of the pool of Ceph"`
	Rate Quantity `json:"rate,omitempty" doc:"bytes a second, at least 1MiB; default: no bound"`
}

// Validate checks what can be checked without the hosts.
func (m VolumeMove) Validate() []FieldError {
	var c checker
	if m.To == "" {
		c.want("to", "", "the name of a store%s", Hint("vcnctl storage list shows them"))
	}
	c.moveRate(m.Rate)
	return c.errs
}

func (c *checker) moveRate(rate Quantity) {
	if rate != 0 {
		c.quantity("rate", rate, MoveRateMin, RateMax)
	}
}

func (c *checker) storageClass(field, class string) {
	if class != "" && !nameShape.MatchString(class) {
		c.want(field, class, "a class of storage%s", Hint("vcnctl storage list shows them"))
	}
}

// Backup is the content of a data volume at one time, in the site's repository.
type Backup struct {
	ID        string    `json:"id" doc:"of restic's snapshot; its first 8 characters name it, too"`
	Project   string    `json:"project"`
	Volume    string    `json:"volume"`
	Size      Quantity  `json:"size"`
	SizeBytes int64     `json:"sizeBytes"`
	Time      time.Time `json:"time"`
	Scheduled bool      `json:"scheduled,omitempty" doc:"a schedule has made it, and will delete it"`
	Site      string    `json:"site" doc:"id of the installation that made it"`
	Damaged   bool      `json:"damaged,omitempty" doc:"it needs damaged data of the repository, so a restore is likely to fail"`

	VolumeID string `json:"volumeId,omitempty" doc:"id of its data volume, because a name can be used again. Absent if the backup has no record of the id"`

	KeptUntil *time.Time `json:"keptUntil,omitempty" doc:"of a scheduled backup: only an erasure deletes it before this time. Absent if the backup has no record of such a time"`
	Expires   *time.Time `json:"expires,omitempty" doc:"when vcn will delete it. None: it was made by hand, it is among the latest ones of a volume that exists, or its volume is lost or unknown"`
	Purged    bool       `json:"purged,omitempty" doc:"its volume was deleted for good, which has ended its sharing"`

	Person string       `json:"person,omitempty" doc:"id of the person whose home its volume is, or was last"`
	Shared bool         `json:"shared,omitempty" doc:"all members may restore it as a new volume"`
	May    VolumeRights `json:"may,omitzero" doc:"what the caller may do with its volume, also if that is gone"`
}

// VolumeRestore asks that a data volume gets the content of a backup, or of a snapshot.
type VolumeRestore struct {
	Backup  string `json:"backup,omitempty" doc:"id of the backup"`
	From    string `json:"from,omitempty" doc:"name of the snapshot, instead of backup"`
	Storage string `json:"storage,omitempty" doc:"class of storage; default: the one that it has"`

	Empty bool `json:"empty,omitempty" doc:"instead of backup: a volume that was lost with a forgotten host starts empty"`
}

// Validate checks what can be checked without the data volume.
func (r VolumeRestore) Validate() []FieldError {
	var c checker
	if r.Empty && r.Backup+r.From != "" {
		c.bad("empty", "true", "false, or neither backup nor from")
	}
	if !r.Empty && r.Backup+r.From == "" {
		c.bad("backup", "", "the id of a backup, or a snapshot in from")
	}
	c.source(r.From, r.Backup)
	c.storageClass("storage", r.Storage)
	return c.errs
}

// source checks where the content of a data volume comes from.
func (c *checker) source(from, backup string) {
	if name, _ := HomesOf(from); from != "" && !nameShape.MatchString(name) {
		c.bad("from", from, wantName)
	}
	if backup != "" && (from != "" || !backupShape.MatchString(backup)) {
		c.bad("backup", backup, "the id of a backup, or at least its first 8 characters, and no from")
	}
}

var backupShape = lazyregexp.New(`^[0-9a-f]{8,64}$`)
