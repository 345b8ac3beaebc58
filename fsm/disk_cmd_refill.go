package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// VolumeRefill gives a lost data volume, or the lost homes of a cluster, the content of a backup or of another volume.
// Without either it becomes blank. Nothing can be overwritten, so it keeps its row and its id.
type VolumeRefill struct {
	model.Requested
	Volume string
	// Host is its new store. The homes of a cluster stay beside the disk of its frontend.
	Host string
	// Transfer is the id of the transfer that reads Backup or From. BackupOf is the volume that Backup was made of.
	Transfer, Backup, BackupOf, From string `json:",omitempty"`
	By                               string
}

// EventBackupUnreadable tells operators that the restore of a lost volume has failed on its backup.
const EventBackupUnreadable = "repository.backup_unreadable"

var _ = register[VolumeRefill](TypeVolumeRefill)

func (c VolumeRefill) apply(t *tx) error {
	v := &View{reader: t.reader}
	d, ok := v.DataVolume(c.Volume)
	switch {
	case !ok || !d.Lost():
		return fmt.Errorf("lost data volume %q: %w", c.Volume, ErrChanged)
	case d.Of != "" && !d.Location().On(c.Host):
		return fmt.Errorf("the disk of the frontend is not on host %q: %w", c.Host, ErrChanged)
	}
	if x, found := v.TransferOf(&d); found && x.Kind == model.TransferMove {
		t.cancelTransfer(x, "the disk gets its content first")
	}
	if err := cmp.Or(t.makeWay(v.TransferOf(&d)), t.checkStoreOfLost(&d, c.Host)); err != nil {
		return err
	}
	t.approved = true // its project has had this room all along
	t.dropPendingCopies(&d)
	relocate(&d.Disk, model.LocationOn(c.Host))
	d.ServedBytes, d.From, d.Filling = 0, "", false
	t.forgetFailed(func(x *model.Transfer) bool { return x.Into == d.ID })
	if d.Of == "" {
		if err := t.rebook(d.ID, dataVolumeBookings(&d)); err != nil {
			return err
		}
	}
	t.remember(d.Project, c.Requested, d.ID)
	if c.Backup+c.From == "" {
		d.Unused, d.Homes, d.HomesKnown = true, nil, true
		t.noteEmptied(&d)
		t.refilled(d, event.LostVolumeEmptied{Disk: t.eventDisk(&d), By: actorOf(c.By)})
		return nil
	}
	return c.begin(t, d)
}

// checkStoreOfLost returns an error if a lost volume cannot get its content on a host. A cordon keeps only new disks away.
func (t *tx) checkStoreOfLost(d *model.DataVolume, host string) error {
	if d.Location().On(host) && t.alive(host) {
		return nil
	}
	return t.checkLocation(model.LocationOn(host))
}

// dropPendingCopies ends the copies that the lost store was making of a volume. They stay lost.
func (t *tx) dropPendingCopies(d *model.DataVolume) {
	for pending, ok := t.copyOf(d); ok; pending, ok = t.copyOf(d) {
		row := *pending
		row.From = ""
		t.putData(row)
	}
}

// relocate makes a lost disk one that another store has yet to make. It is newer than any copy that may turn up.
func relocate(d *model.Disk, to model.Location) {
	d.Locate(to)
	d.Made, d.Moves, d.MovedFrom, d.Awaits = false, d.Moves+1, "", ""
}

// begin starts the transfer that fills the volume.
func (c VolumeRefill) begin(t *tx, d model.DataVolume) error {
	v := &View{reader: t.reader}
	x := model.Transfer{ID: c.Transfer, Kind: model.TransferRestore, Project: d.Project, Into: d.ID, Backup: c.Backup, To: c.Host, By: c.By}
	from, found := v.DataVolume(c.From)
	switch {
	case c.From == "" && validID(c.Backup):
	case c.Backup != "" || !found || !from.Present() || from.Loss != nil || from.Project != d.Project || from.SizeBytes > d.SizeBytes:
		return invalid("backup %q and original %q: want one of them, of its project and no larger", c.Backup, c.From)
	default:
		x.Kind, x.Volume, x.From = model.TransferSnapshot, from.ID, from.Location().Server()
		if err := t.makeWay(v.TransferOf(&from)); err != nil {
			return err
		}
	}
	content := model.DataVolume{Project: d.Project, From: c.From}
	t.firstHomes(&content, c.BackupOf)
	t.inheritUse(&content, cmp.Or(c.From, c.BackupOf))
	takeRecords(&d, &content)
	loss := *d.Loss
	loss.Waits, d.Loss = "", &loss
	t.putData(d)
	if err := t.beginTransfer(x); err != nil {
		return err
	}
	t.transferEvent(&model.Transfer{Volume: d.ID, To: c.Host}, event.VolumeRestoring{Disk: t.eventDisk(&d), By: actorOf(c.By)})
	t.settleHolders(&d)
	return nil
}

// refilled ends the loss of a volume. The event says what content it has now.
func (t *tx) refilled(d model.DataVolume, e event.Event) {
	d.Loss, d.Rests = nil, time.Time{}
	t.touchDisk(d.Location())
	t.tellHolders(t.putData(d), e)
	t.restartUser(&d)
	t.settleHolders(&d)
}

// refillArrived puts a volume to use whose transfer is whole.
func (t *tx) refillArrived(x *model.Transfer, d model.DataVolume) {
	restored := event.LostVolumeRestored{Disk: t.eventDisk(&d), Backup: event.LastBackup{ID: x.Backup}}
	if from, ok := get(t.reader, tabDataVolumes, key(x.Volume)); ok {
		restored.Original = from.Name
	} else if x.Backup == d.Loss.Backup {
		restored.Backup = lastBackup(d.Loss)
	}
	d.Made, d.Unused = true, false
	t.refilled(d, restored)
}

// refillFailed leaves the next choice to people, unless the new store is what has failed. It returns false for
// any other transfer than a refill.
func (t *tx) refillFailed(x *model.Transfer, unreadable bool) bool {
	d, ok := get(t.reader, tabDataVolumes, key(x.Into))
	if !ok || d.Loss == nil || d.Filling {
		return false
	}
	if !d.Present() {
		if d.Deleted != nil && d.Deleted.Of != "" {
			t.emit(d.Deleted.Of, x.To, event.HomesRestoreAbandoned{Volume: d.Name})
		}
		return true
	}
	loss := *d.Loss
	if d.Loss = &loss; t.alive(x.To) {
		loss.Restore = false
		if unreadable && x.Backup != "" {
			loss.Failed = append(slices.Clip(loss.Failed), x.Backup)
			t.emit("", x.To, event.BackupUnreadable{Project: d.Project, Volume: t.DataName(&d), Backup: x.Backup, Cause: api.Stored(x.Failed)})
			t.askForCheck(true, "vcn")
		}
	}
	t.tellHolders(t.putData(d), event.DiskOperationFailed{Disk: t.eventDisk(&d), Operation: event.DiskRestore, Cause: api.Stored(x.Failed)})
	return true
}

// LossNote records what the leader knows and plans of a lost volume, and tells its owners. It also takes up a volume
// whose host was forgotten before the log had losses.
type LossNote struct {
	Volume   string
	Modified uint64
	Loss     model.Loss
	Quiet    bool `json:",omitempty"` // it is no news to the owners
}

var _ = register[LossNote](TypeLossNote)

func (c LossNote) apply(t *tx) error {
	d, ok := get(t.reader, tabDataVolumes, key(c.Volume))
	switch {
	case !ok || !d.Present() || d.Modified != c.Modified || d.Loss == nil && !t.locationGone(d.Location()):
		return fmt.Errorf("lost data volume %q: %w", c.Volume, ErrChanged)
	case !t.forgotten(c.Loss.Host) || c.Loss.Backup != "" && !validID(c.Loss.Backup):
		return invalid("loss with host %q and backup %q: want a forgotten host, and an id", c.Loss.Host, c.Loss.Backup)
	}
	loss := c.Loss
	loss.Waits, d.Loss = clip(loss.Waits), &loss
	t.putData(d)
	if !c.Quiet {
		lost := t.lossEvent(&d)
		lost.Again = true
		t.tellHolders(&d, lost)
	}
	t.settleHolders(&d)
	return nil
}

// holders returns the reservations that have a data volume or will have it, or the one whose homes it is.
func (r reader) holders(d *model.DataVolume) []*model.Reservation {
	if own, err := r.reservation(d.Of); err == nil {
		return []*model.Reservation{own}
	}
	return r.usersOf(d)
}

func (t *tx) settleHolders(d *model.DataVolume) {
	for _, r := range t.holders(d) {
		t.touchAll(r.ID)
		t.settle(r.ID)
	}
}

// tellHolders is tellOwners, also for the homes of a cluster.
func (t *tx) tellHolders(d *model.DataVolume, e event.Event) {
	if own, err := t.reservation(d.Of); err == nil {
		t.emit(own.ID, d.Location().Server(), e)
	} else if d.Person != "" && d.Private() {
		t.tellPerson(*d, e)
	} else {
		t.tellOwners(d, e)
	}
}

// tellPerson tells the person of a private home, and the clusters that wait for it. A colleague whose cluster had it
// last has no choice to make.
func (t *tx) tellPerson(home model.DataVolume, e event.Event) {
	users := t.usersOf(&home)
	if last, err := t.reservation(home.Last); err == nil && last.Owner == home.Person {
		users = append(users, last)
	} else {
		home.Last = ""
	}
	if len(users) > 0 {
		t.tellOwners(&home, e)
	}
	reachesPerson := func(r *model.Reservation) bool { return r.Owner == home.Person && r.Spec.Notify != nil }
	if !slices.ContainsFunc(users, reachesPerson) {
		t.emitAbout(model.Event{Project: home.Project, Person: home.Person, Concerns: home.CoOwners}, e)
	}
}
