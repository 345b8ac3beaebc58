package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
)

// A transfer makes a copy of a disk, or of the two disks of a frontend. What it is for (Kind) and how the bytes
// travel (Way) are independent:
//
//	way       when                                          stages of one try
//	pull      no node runs with the disk                    measuring, copying
//	clone     the same, within one store                    measuring, copying
//	freeze    a node runs, and the store shares blocks      measuring, freezing, copying, releasing
//	mirror    a node runs, and its hypervisor copies        measuring, opening, copying, releasing
//	load      the source is a backup                        copying
//
// A backup has the stage saving after these. The original is the disk until the report that the copy is whole.
// That report switches a move. So a try can be given up at any time, and a transfer holds up nothing else: when the
// disk gets another size, generation or user, the transfer begins a new try. docs/design/transfers.md has the reasons.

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

// Kinds of the objects by which hosts report on transfers. Object.Migration names the try.
const (
	KindOutgoing = "outgoing" // by the disk's ID
	KindIncoming = "incoming" // by the copy's ID
	KindMirror   = "mirror"   // by reservation/node
	KindBackup   = "backup"   // by the copy's ID
)

const (
	// failingMax is how long hosts try a step of a transfer again.
	failingMax = 3 * time.Minute
	// failedKept is how long a transfer that has failed is shown. Drains and schedules try again after it.
	failedKept = 10 * time.Minute
	// FrozenMax is how long a guest stays frozen. Then it thaws by itself, whatever has become of its host.
	FrozenMax = 20 * time.Second
	// BackupHeld is how long a backup books room for its copy. A backup that takes longer goes on without a booking.
	BackupHeld = 12 * time.Hour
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
	By        string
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

const tabTransfers table[Transfer] = "transfers"

var _ = registerTable(tabTransfers, schema[Transfer]{
	place: 32, since: 6,
	id:     func(x *Transfer) string { return key(x.ID) },
	books:  transferBookings,
	checks: []func(*View) error{(*View).checkTransfers, (*View).checkBars},
})

func transferBookings(x *Transfer) []*Booking {
	if x.HeldBytes == 0 {
		return nil
	}
	return []*Booking{{Host: x.To, Owner: x.ID, From: x.Began, Until: x.Until, Amounts: DiskNeeds(x.HeldBytes)}}
}

// disks returns the disks of the try.
func (y *Try) disks() []TryDisk {
	if y.Disks[1].ID != "" {
		return y.Disks[:]
	}
	return y.Disks[:1]
}

// copyID returns the ID that the copy of a disk has.
func (x *Transfer) copyID(d TryDisk) string {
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

// Transfer returns one transfer by ID.
func (v *View) Transfer(id string) (Transfer, bool) {
	return get[Transfer](v.reader, tabTransfers, key(id))
}

// Transfers returns all transfers by ID, also those that have failed lately.
func (v *View) Transfers() []Transfer { return list(scan[Transfer](v.reader, tabTransfers, "id", "")) }

// TransferOf returns the transfer that reads or fills a data volume. One that is active comes first.
func (v *View) TransferOf(d *DataVolume) (Transfer, bool) {
	return v.latestTransfer(func(x *Transfer) bool {
		return x.Volume == d.ID || x.Into == d.ID || x.Replaces != "" && x.Replaces == d.ID || d.Of != "" && x.Reservation == d.Of && x.Node == api.FrontendName
	})
}

// TransferOfNode returns the move of a node's own disk, likewise.
func (v *View) TransferOfNode(r *Reservation, n *Node) (Transfer, bool) {
	homes := ""
	if n.HomeBytes > 0 {
		homes = homeDiskID(r.ID)
	}
	return v.latestTransfer(func(x *Transfer) bool {
		return x.Reservation == r.ID && x.Node == n.Name || homes != "" && x.Volume == homes
	})
}

func (v *View) latestTransfer(is func(*Transfer) bool) (out Transfer, found bool) {
	for x := range scan[Transfer](v.reader, tabTransfers, "id", "") {
		if is(x) && (!found || x.Active() || !out.Active() && x.Began.After(out.Began)) {
			out, found = *x, true
		}
	}
	return out, found
}

// TransferProgress says what a transfer does now, or why it has failed.
func (v *View) TransferProgress(x *Transfer) string {
	switch {
	case x.Failed != "":
		return x.Failed
	case x.Stage == StageWaiting:
		return "waiting: " + x.Waits
	}
	for _, o := range v.stepReports(x) {
		if o != nil && o.Message != "" {
			return o.Message
		}
	}
	return x.Stage
}

// beginTransfer stores a new transfer, and books its room.
func (t *tx) beginTransfer(x Transfer) error {
	if _, dup := first[Transfer](t.reader, tabTransfers, "id", key(x.ID)); dup || !validID(x.ID) || x.Rate < 0 {
		return invalid("transfer %q at %d bytes a second: want a new id, and no negative rate", x.ID, x.Rate)
	}
	if err := t.checkLocation(Location{x.To}); err != nil {
		return err
	}
	if x.Kind == TransferMove || x.Kind == TransferBackup { // an earlier failure would be shown after this one succeeds
		t.forgetFailed(func(o *Transfer) bool {
			return o.Kind == x.Kind && o.Volume == x.Volume && o.Reservation == x.Reservation && o.Node == x.Node
		})
	}
	x.By, x.Began, x.Stage, x.Index = clip(x.By), t.now, StageWaiting, t.index
	t.put(tabTransfers, &x)
	return t.admit(transferBookings(&x), nil)
}

// forgetFailed deletes the failed transfers that match. Snapshots and restores must not match: their rows delete
// their blank copies later.
func (t *tx) forgetFailed(match func(*Transfer) bool) {
	for _, x := range all(scan[Transfer](t.reader, tabTransfers, "id", "")) {
		if x.Stage == StageFailed && match(x) {
			t.del(tabTransfers, x)
		}
	}
}

// underWay returns an error if a transfer is at work on a disk.
func underWay(x Transfer, found bool) error {
	if found && x.Active() {
		return fmt.Errorf("a %s of it is under way: %w", x.Kind, ErrState)
	}
	return nil
}

// touchTransfer touches the hosts that have a part in a transfer.
func (t *tx) touchTransfer(x *Transfer) {
	for _, host := range []string{x.From, x.To, x.Try.User.Host} {
		if _, err := t.host(host); err == nil {
			t.touch(host)
		}
	}
}

// checkTransfers checks that a disk and a node each have one transfer at work, and that each blank copy has its own.
func (v *View) checkTransfers() error {
	var taken []string
	for _, x := range v.Transfers() {
		var mine []string
		if x.Active() && x.Copied.IsZero() && x.Stage != StageWaiting && x.Stage != StageReleasing {
			for _, d := range x.Try.disks() {
				mine = append(mine, d.ID)
			}
		}
		if x.holdsNode() {
			mine = append(mine, nodeID(x.Try.User.Reservation, x.Try.User.Node))
		}
		if slices.ContainsFunc(mine, func(id string) bool { return slices.Contains(taken, id) }) {
			return fmt.Errorf("transfer %s shares one of %v with another", x.ID, mine)
		}
		taken = append(taken, mine...)
	}
	for d := range scan[DataVolume](v.reader, tabDataVolumes, "id", "") {
		if _, has := v.TransferOf(d); d.Filling && d.GoneIndex == 0 && (!has || d.Made) {
			return fmt.Errorf("data volume %s is being filled, and nothing fills it", d.ID)
		}
	}
	return nil
}
