package hostops

import (
	"context"
	"io"
	"net/netip"
	"time"
)

// VolumeSpec is one disk carved on this host.
type VolumeSpec struct {
	ID        string // immutable, a-z 0-9 '-'
	SizeBytes int64
	Base      string // path of the image to clone; empty for a blank volume
	// Image names Base's content: two volumes with the same Image may share its
	// blocks. The image's digest, a-z 0-9 '-'; empty means that nothing is shared.
	Image string
	// Copy is the ID of a volume of this store whose content the new one gets, instead of Base's.
	// Nobody may write to that one meanwhile, unless the store SharesBlocks.
	Copy string
	// ForBackup says that the new volume is a Copy that will be backed up and removed. The store may keep what it needs
	// to tell the changes since the last such copy.
	ForBackup bool
	// Fill gives the new volume its content, instead of both.
	Fill Content `json:"-"`
	// MayOverlay lets the store make an overlay on Base, if it cannot share blocks with it.
	MayOverlay bool
}

// Volume is an observed volume of ours.
type Volume struct {
	ID        string
	Path      string
	SizeBytes int64 // at least what was asked for: drivers round up
	// Base is set if Path is an overlay in the format qcow2: it is the raw file below.
	Base string
	// Label is the text that was last set for it. A new volume has none, and neither has a copy.
	Label string
}

// Volumes carves disks.
type Volumes interface {
	// Ensure creates the volume (clone, then grow to size) if it is absent; an
	// existing one keeps its content and is only ever grown. A half-made
	// volume is never visible.
	Ensure(ctx context.Context, s VolumeSpec) (Volume, error)
	Remove(ctx context.Context, id string) error
	List(ctx context.Context) ([]Volume, error)
	// SetLabel durably replaces the text beside a volume. Errors: ErrInvalid (see CheckLabel), ErrNotFound.
	SetLabel(ctx context.Context, id, label string) error
	// Read is the Content of a volume to which nobody writes.
	Read(ctx context.Context, id string, w io.WriterAt) error
	// Open opens a copy of a volume, to which nobody writes, for a backup. Reads may fail once ctx has ended.
	Open(ctx context.Context, id string) (DiskReader, error)
	// Flush makes durable what anybody has written to a volume.
	Flush(ctx context.Context, id string) error
	// SharesBlocks reports whether a VolumeSpec.Copy is that of one instant.
	SharesBlocks() bool
	// Capacity returns total and free bytes of the store.
	Capacity(ctx context.Context) (total, free int64, err error)
}

// Access lets one host's initiator use one export.
type Access struct {
	Initiator string     // IQN
	Addr      netip.Addr // source address
	User      string     // CHAP
	Secret    string     // CHAP, 12-64 characters
	// Next says that the entry is of the generation after its export's. Its session goes on when that
	// generation is published with the same entry. The embedded engine holds its writes until then.
	Next bool `json:",omitempty"`
}

// Export is one volume served over iSCSI, as LUN 1 of a target of its own.
type Export struct {
	Volume     string // volume id
	Path       string
	IQN        string
	Generation uint64
	Access     []Access
}

// GenerationOf returns the generation to which the sessions of an access entry belong.
func (e Export) GenerationOf(a Access) uint64 {
	if a.Next {
		return e.Generation + 1
	}
	return e.Generation
}

// ExportStatus is an observed export.
type ExportStatus struct {
	Volume     string
	IQN        string
	Generation uint64
	Sessions   []Session
	Failed     string // not empty: the unit has failed for good, and why
	// Lost says that this host has crashed with writes that were acknowledged and
	// not flushed. All I/O fails until a higher generation is published.
	Lost bool
}

// Session is one logged-in initiator.
type Session struct {
	Initiator string
	Addr      netip.AddrPort
	Since     time.Time
}

// Targets serves volumes over iSCSI.
type Targets interface {
	// Publish serves the volume. If generation or access differ from what is
	// published, sessions that are no longer allowed are cut and drained
	// before a new one is admitted. A lower generation than published is an
	// error.
	Publish(ctx context.Context, e Export) error
	// Withdraw stops serving. When it returns, nothing more is written.
	Withdraw(ctx context.Context, volume string) error
	List(ctx context.Context) ([]ExportStatus, error)
	// Resize tells initiators that the volume's file has grown.
	Resize(ctx context.Context, volume string) error
}

// Attachment is a unit of another host that is a block device of this one.
type Attachment struct {
	IQN    string
	Portal netip.AddrPort
	Path   string // block device; empty while there is none
	Detail string // for people: why it cannot be used now, or nothing
}

// Initiators attaches units with the kernel's own initiator, so that a guest's
// hypervisor needs none.
type Initiators interface {
	// Attach logs in and returns the block device's path, which stays the same
	// while the session is lost and found. The same access again is left alone;
	// but that its size is looked at again; another portal or secret replaces the
	// session. While the target is away
	// I/O waits, for ever: no error reaches a guest. Errors: ErrInvalid,
	// ErrDenied, and ErrForeign for a session that is not ours.
	Attach(ctx context.Context, d ISCSIDisk) (path string, err error)
	// Detach ends the session and forgets its secret; what was not written is
	// lost if the target does not answer. What a guest uses is ErrBusy.
	Detach(ctx context.Context, iqn string) error
	List(ctx context.Context) ([]Attachment, error)
}
