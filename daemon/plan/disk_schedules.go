package plan

import (
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// DueCopies returns the kinds of copies that the schedules of a data volume want now. A backup comes first.
// A kind that has just failed is not due. Nor is a copy of a disk that a booting frontend has yet to format.
func DueCopies(v *fsm.View, d *model.DataVolume, now time.Time) (kinds []string) {
	x, has := v.TransferOf(d)
	if !d.Made || has && x.Active() {
		return nil
	}
	var snapped time.Time
	if all := v.ScheduledSnapshots(d); len(all) > 0 {
		snapped = all[len(all)-1].Created
	}
	backup := d.Backups.Every > 0 && !d.Unused && !d.Saved.Add(d.Backups.Every).After(now)
	if d.Backups.Site {
		backup = siteCopyDue(d, d.Backups, d.Saved, now)
	}
	snapshot := d.Snapshots.Every > 0 && (!d.Unused || d.Reservation == "") && !snapped.Add(d.Snapshots.Every).After(now)
	if d.Snapshots.Site {
		snapshot = siteCopyDue(d, d.Snapshots, d.Snapshots.Latest, now)
	}
	if backup {
		kinds = append(kinds, model.TransferBackup)
	}
	if snapshot {
		kinds = append(kinds, model.TransferSnapshot)
	}
	if damage := v.RepositoryCheck().Damage; damage.Hits(d.BackupMissing) && len(damage.Packs) > 0 {
		// A new backup would share the damaged data. Each try would read the whole volume, fail, and send a mail.
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return kind == model.TransferBackup })
	}
	if d.Deleted != nil {
		kinds = slices.Clone(d.Deleted.Owes)
	}
	return slices.DeleteFunc(kinds, func(kind string) bool { return has && x.Failed != "" && x.Kind == kind })
}

// ExpiredSnapshots returns the scheduled snapshots of a volume that are to be deleted now, the oldest first. The
// volume may be gone. A snapshot that is in use stays.
func ExpiredSnapshots(v *fsm.View, origin string, now time.Time) []model.DataVolume {
	if v.KeepsBack() { // the owner may have changed the schedule in the time that the state has missed
		return nil
	}
	expiries := v.SnapshotExpiries(origin)
	return slices.DeleteFunc(v.ScheduledSnapshots(&model.DataVolume{ID: origin}), func(s model.DataVolume) bool {
		if at, expires := expiries[s.ID]; !expires || at.After(now) || v.Reprieves(s.Created) {
			return true
		}
		x, has := v.TransferOf(&s)
		_, copied := v.DataCopy(s)
		return len(v.DataUsers(s)) > 0 || copied || has && x.Active()
	})
}
