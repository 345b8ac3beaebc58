package world

import (
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// lastBackupStays is how long the manual says that the last backup of a deleted volume stays.
const lastBackupStays = 30 * 24 * time.Hour

// noteRetention records for each copy that a schedule has just begun how long the manual says that it stays. It takes
// the schedule as its owner saw it, and reads none of the times that vcn gives the copy.
func (c *custody) noteRetention(before, v *fsm.View) {
	for _, x := range v.Transfers() {
		if _, old := before.Transfer(x.ID); !old && x.Automatic && x.Kind != model.TransferMove && c.w.log.format >= formatRetains {
			d, _ := before.DataVolume(x.Volume)
			s := d.Schedule(x.Kind)
			c.retention[x.Into] = s.Every * time.Duration(s.Keep)
			if s.Site {
				c.siteCopies[x.Into] = c.w.host(x.To)
				c.schedule(series{x.Volume, x.Kind}, s.Keep)
			}
		}
		if retention, promised := c.retention[x.Into]; promised && x.Stage == model.StageSaving {
			c.backupRetention[backupKey{x.Try.Save.Project, x.Try.Save.Volume, x.Copied.UnixNano()}] = retention
		}
	}
}

// endSchedule notes that an owner wants no more copies of a kind.
func (c *custody) endSchedule(s series) { c.keeps[series{c.first(s.volume), s.kind}] = 0 }

// deletedAfter reports whether a volume was deleted as its owner wanted, and returns a time at which it still existed.
// first is its id before all restores in place.
func (c *custody) deletedAfter(first string) (existed time.Time, deleted bool) {
	for id, d := range c.data {
		if c.first(id) != first {
			continue
		}
		if row, known := c.w.log.view.DataVolume(id); known && row.Present() || c.wanted(id) != nil {
			return time.Time{}, false
		}
		existed = model.Latest(existed, d.seen)
	}
	return existed, !existed.IsZero()
}

// hasSiteSchedules reports whether the operator sets default schedules. That is so in half of the risky worlds.
func (w *World) hasSiteSchedules() bool { return w.seed%16 == 5 && w.log.format >= formatRetains }

// yieldsSpace reports whether a snapshot of the site may go for lack of disk space. That is so if other files have filled its
// store. Once its retention is over, it is also so if the store lacks the space to copy a large volume.
func (c *custody) yieldsSpace(id string) bool {
	store, created := c.siteCopies[id], c.data[id].created
	if store == nil || c.w.disks.used[id] {
		return false
	}
	return store.wasFilledSince(created) || c.w.expired(created, created.Add(c.retention[id])) && store.lacksRoom(int64(largeVolume+largeVolume/10))
}

// hasNewCopy reports whether the last entry has begun a transfer or a copy, for which one of the site may be cancelled.
func hasNewCopy(before, v *fsm.View, volume string) bool {
	for _, x := range v.Transfers() {
		if _, old := before.Transfer(x.ID); !old && !x.Spare {
			return true
		}
	}
	d, _ := v.DataVolume(volume)
	_, copied := v.DataCopy(d)
	return copied
}

// isShownAsSiteSnapshot reports whether the question before a deletion says that the volume cannot be taken back.
func (c *custody) isShownAsSiteSnapshot(id string) bool {
	d, _ := c.w.log.view.DataVolume(id)
	return c.siteCopies[id] != nil && d.GivesWay()
}
