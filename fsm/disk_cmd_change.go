package fsm

import (
	"fmt"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
)

// VolumeChange makes a data volume larger, or gives it another expiry. The frontend that has it sees
// the new size when it starts the next time. A snapshot that is changed belongs to its schedule no more.
type VolumeChange struct {
	ID        string
	Modified  uint64 // the record's, that the change was made for
	SizeBytes int64
	Expires   time.Time // zero: never
	By        string
}

var _ = register[VolumeChange](TypeVolumeChange)

func (c VolumeChange) apply(t *tx) error {
	old, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(c.ID))
	switch {
	case !ok || !old.Named():
		return fmt.Errorf("data volume %q: %w", c.ID, ErrNotFound)
	case old.Modified != c.Modified:
		return fmt.Errorf("data volume %q: %w", c.ID, ErrChanged)
	}
	if old.GivesWay() {
		if err := t.claimSnapshot(old); err != nil {
			return err
		}
		old, _ = t.dataVolume(old.Project, old.Name)
	}
	v := *old
	if err := t.sizeData(&v, c.SizeBytes, c.Expires); err != nil {
		return err
	}
	if v.SizeBytes != old.SizeBytes {
		t.touchDisk(v.Location())
		t.dataEvent(&v, event.VolumeResized{Volume: v.Name, From: event.Size(old.SizeBytes), To: event.Size(v.SizeBytes), By: actorOf(c.By)})
	}
	if !v.Expires.Equal(old.Expires) {
		t.dataEvent(&v, event.VolumeExpiryChanged{Volume: v.Name, Expires: v.Expires, By: actorOf(c.By)})
	}
	if v.Origin != "" { // also if nothing else changes: a schedule's snapshots have no expiry
		v.Origin = ""
		if t.has(diskLabels) {
			t.touchDisk(v.Location()) // for its label
		}
		t.dataEvent(t.putData(v), event.SnapshotUnscheduled{Volume: v.Name, By: actorOf(c.By)})
	}
	return nil
}
