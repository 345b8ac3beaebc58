package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// VolumeDelete deletes a data volume that no reservation names. To do it again changes nothing.
type VolumeDelete struct {
	ID, By string
	// Purge says that it cannot be taken back. It also applies to a volume that is deleted already.
	Purge bool `json:",omitempty"`
	// Cause is empty if somebody has asked. With Modified, the command is refused unless the record still has that.
	Cause    api.DeletionCause `json:",omitempty"`
	Modified uint64            `json:",omitempty"`
}

var _ = register[VolumeDelete](TypeVolumeDelete)

func (c VolumeDelete) apply(t *tx) error {
	v, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(c.ID))
	switch {
	case !ok || v.Of != "" || v.Replaces != "":
		return fmt.Errorf("data volume %q: %w", c.ID, ErrNotFound)
	case v.GoneIndex != 0, v.Deleted != nil && !c.Purge:
		return nil
	case c.Modified != 0 && c.Modified != v.Modified:
		return fmt.Errorf("data volume %q: %w", c.ID, ErrChanged)
	}
	if users := t.usersOf(v); len(users) > 0 {
		return fmt.Errorf("%w: %s by reservation %s, which is %s", ErrVolumeBooked, v.Name, users[0].Name, users[0].State)
	}
	if to, ok := t.copyOf(v); ok {
		return fmt.Errorf("%w: %s is being copied to %s", ErrVolumeBooked, v.Name, to.Name)
	}
	d := model.Deletion{Cause: c.Cause, Why: by("deleted", c.By), Purge: c.Purge}
	switch {
	case c.Cause == "":
		d.Cause = api.CauseAsked
	case c.Cause == api.CauseSurplus && !v.KeptUntil.IsZero():
		if !t.snapshotExpired(v) {
			return fmt.Errorf("snapshot %s has not expired: %w", v.Name, ErrChanged)
		}
	case c.Cause == api.CauseSurplus && t.surplus(v) && !t.state.reprieves(v.Created):
	case v.GivesWay() && c.Cause == api.CauseSurplus:
	case v.GivesWay() && c.Cause == api.CauseRoom:
		t.tellSnapshotLost(v)
	case c.Cause == api.CauseRoom && v.Deleted != nil && !v.BooksCapacity(): // only leaders before log format 10 ask for this
		d.Why = "host " + t.locationName(v.Location()) + " needs its room"
	case c.Cause == api.CauseExpired && v.Deleted != nil && t.mayStopWaiting(v):
		d.Why = "it has waited too long for its last copy"
	default:
		return fmt.Errorf("data volume %s cannot go for the cause %q: %w", v.Name, c.Cause, ErrChanged)
	}
	t.deleteData(v, d)
	return nil
}

// tellSnapshotLost tells the owners of a volume if one of the site's snapshots of it is deleted before its retention is over.
func (t *tx) tellSnapshotLost(s *model.DataVolume) {
	if t.now.Before(s.KeptUntil) {
		about := &model.Transfer{Volume: s.Origin}
		t.transferTrouble(about, event.SnapshotDeletedEarly{Disk: t.transferDisk(about), Snapshot: s.Name, Host: t.locationName(s.Location())})
	}
}

// mayStopWaiting reports whether a deleted volume may go without its last copy.
func (t *tx) mayStopWaiting(v *model.DataVolume) bool {
	return v.Overdue && !t.state.reprieves(v.Deleted.At)
}

// surplus reports whether a snapshot's schedule has enough newer ones that are whole.
func (r reader) surplus(v *model.DataVolume) bool {
	of, ok := first[model.DataVolume](r, tabDataVolumes, "id", key(v.Origin))
	if !ok || of.Snapshots.Every == 0 {
		return false
	}
	newer := 0
	for s := range scan[model.DataVolume](r, tabDataVolumes, "origin", key(of.ID)) {
		if s.Made && s.Created.After(v.Created) {
			newer++
		}
	}
	return newer >= of.Snapshots.Keep
}
