package hostops

import (
	"context"
	"errors"
	"io"
	"net/netip"
	"time"
)

// Content writes the data of a disk, in ascending order. What it leaves out is zero.
// It may write no bytes, to show how far it has come while it reads zeros.
type Content func(ctx context.Context, w io.WriterAt) error

// Piece is a range of a disk that may have data.
type Piece struct {
	At, Bytes int64
	// Version identifies the content. Two pieces of copies of one volume have the same bytes if they have the same range
	// and version. It is 0 if the store cannot tell.
	Version uint64
}

// End returns the offset that follows the piece.
func (p Piece) End() int64 { return p.At + p.Bytes }

// DiskReader reads a disk in any order, and from several goroutines. Offsets, lengths and the addresses of buffers
// must be multiples of 4096.
type DiskReader interface {
	io.ReaderAt
	io.Closer
	// Pieces returns the disk's pieces in ascending order. Everything between them is zero.
	Pieces() []Piece
}

// MirrorState is how far the mirrors of a machine are.
type MirrorState struct {
	Disks       int  // that are being mirrored; a mirror that breaks is gone
	Ready       bool // each copy has every write that the guest was told of
	Done, Total int64
}

// Mirrors copies the disks of machines that run or are Blocked. A DataDisk without a serial number names the machine's own disk.
type Mirrors interface {
	// Mirror begins to copy disks to others of the same size. From then on each write of the guest goes to both.
	// rate bounds the copy of the old blocks, in bytes a second; 0 does not. ErrNotFound: this generation does not run.
	Mirror(ctx context.Context, reservation, node string, generation uint64, to []DataDisk, rate int64) error
	Mirrored(ctx context.Context, reservation, node string) (MirrorState, error)
	// Hold pauses a machine whose mirrors are ready, and lets its writes end. It stays paused until Domains.Resume.
	// One that is Blocked stays so, and repeats its failed writes when it goes on.
	// ErrNotFound: this generation does not run.
	Hold(ctx context.Context, reservation, node string, generation uint64) error
	// Pivot has a machine use the copies. ErrStale: it has other disks, and no mirror to these that is ready.
	Pivot(ctx context.Context, reservation, node string, to []DataDisk) error
	// Unmirror ends all mirrors of a machine. ErrBusy: one still waits for its copy's host.
	// A machine that is off is success, for Pivot too.
	Unmirror(ctx context.Context, reservation, node string) error
}

// RBDDisk is an image of Ceph, as QEMU needs it.
type RBDDisk struct {
	Monitors    []netip.AddrPort
	Pool, Image string
	User        string // without "client."
	Key         []byte
}

// SharedStore is the store that all hosts reach, as a host with nodes sees it.
type SharedStore interface {
	// Disk says how a hypervisor opens a volume that is published with these credentials.
	Disk(volume string, generation uint64, user, secret string) Disk
	// Barred reports whether the store keeps this host away. It may ask as the user of a published disk.
	Barred(ctx context.Context, disk Disk) (bool, error)
	// CheckFence returns an error unless a bar of this host would shut out whoever opens a published disk now.
	CheckFence(ctx context.Context, disk Disk) error
}

// Bars keeps lost hosts away from a shared store.
type Bars interface {
	// Bar shuts out all clients at the barred addresses, without an end, and lets those at the others in again.
	// Once it has returned, no write of a barred client can follow a request of a client that connects later.
	Bar(ctx context.Context, barred, admitted []netip.Addr) error
}

// Backup is the content of a volume at one time, in a repository.
type Backup struct {
	ID                    string
	Site, Project, Volume string // Site is the ID of the cluster of hosts that made it
	VolumeID              string // names are used again; backups of release 0.3 have none
	SizeBytes             int64
	Time                  time.Time
	Scheduled             bool
	// KeptUntil is the end of a scheduled backup's retention. It is zero for those of releases up to 0.6.
	KeptUntil time.Time `json:",omitzero"`
}

// StateBackup is a snapshot of the control state in a repository.
type StateBackup struct {
	ID      string
	Site    string // the ID of the cluster of hosts
	Time    time.Time
	Index   uint64 // of the last change in the state
	Content string // the state's digest
}

// ErrNoPrune says that the operator prunes a repository.
var ErrNoPrune = errors.New("vcnd.yaml says noPrune")

// ErrDamaged says that a backup cannot be read, however often that is tried.
var ErrDamaged = errors.New("needs damaged data of the repository")

// CheckSpec says which data a check of a repository reads.
type CheckSpec struct {
	Part, Parts int      // Part counts from 1. With 0 Parts, only Suspects are read
	Suspects    []string // packs that an earlier check has found damaged
}

// Damage is what a check has found in a repository. It is zero if nothing is wrong.
type Damage struct {
	Cause   string   // in the words of the repository's program
	Packs   []string // damaged or missing files whose data a new backup would take for stored
	Backups []string // beginnings of the IDs of the backups that need damaged data
	Volumes []string // PROJECT/NAME of their volumes
	States  bool     // snapshots of the control state are among them
	Partial bool     // further backups may be hit
}

// Backups is a repository that several hosts use at a time.
type Backups interface {
	// Save stores a backup, and returns its ID and by how much the repository has grown. After an error there is none.
	// It need not read the pieces whose versions the volume's last backup has. It waits for a Prune.
	Save(ctx context.Context, b Backup, disk DiskReader) (id string, addedBytes int64, err error)
	// Forget removes backups. An absent one is success. It may fail while a backup is being saved.
	Forget(ctx context.Context, ids []string) error
	// Prune frees room that only forgotten backups take. A Load may fail meanwhile. It is safe to interrupt.
	Prune(ctx context.Context) error
	// PruneFully is a Prune that leaves no data of forgotten or broken backups, however much it has to rewrite.
	// The error is ErrNoPrune if that is left to the operator.
	PruneFully(ctx context.Context) error
	// List returns the backups of a project, or all, the oldest first.
	List(ctx context.Context, project string) ([]Backup, error)
	// Load writes the content of a backup. It fails unless it has written all of it. The error may be ErrDamaged.
	Load(ctx context.Context, id string, w io.WriterAt) error
	// Check verifies the structure of the repository and some of its data. It changes nothing, and nothing waits for it.
	// An error says that it has come to no result.
	Check(ctx context.Context, s CheckSpec) (Damage, error)
	// Needs reports whether a backup has data in one of some packs.
	Needs(ctx context.Context, id string, packs []string) (bool, error)
	// SaveState stores the file of a snapshot, and returns its ID. List and Load never see it; Forget removes it.
	SaveState(ctx context.Context, b StateBackup, file []byte) (id string, err error)
	// ListStates returns the snapshots of a site, in any order.
	ListStates(ctx context.Context, site string) ([]StateBackup, error)
}
