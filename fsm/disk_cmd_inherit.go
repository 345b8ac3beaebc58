package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
)

// The site has default schedules for data whose owner has said nothing. The leader gives them to each volume, so they
// are kept like any other. But nobody has asked for their copies, and so these cost nobody anything:
//
//	a snapshot    books no capacity, counts for no quota, and has no events. The leader deletes it early only if its store is
//	              full. It becomes an ordinary one when it is changed, or a reservation names it
//	a backup      books no capacity for its temporary copy. The leader cancels it if its store is full
//	either        is cancelled when somebody asks for another copy of the volume, or for its move
//	a failure     is noted in the schedule and reported by the doctor. Owners are told if disk space is the cause
//
// A volume that is deleted gets no last copy.

// VolumeInherit gives a data volume the schedules that hold while its owner sets none: the site's, none, or the refusal
// in its cluster's specification. A nil schedule stays as it is.
type VolumeInherit struct {
	ID                 string
	Snapshots, Backups *model.Schedule `json:",omitempty"`
}

var _ = register[VolumeInherit](TypeVolumeInherit)

func (c VolumeInherit) apply(t *tx) error {
	d, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(c.ID))
	if !ok || !d.Present() {
		return fmt.Errorf("data volume %q: %w", c.ID, ErrNotFound)
	}
	if err := t.inherit(&d.Snapshots, c.Snapshots); err != nil {
		return err
	}
	if err := t.inherit(&d.Backups, c.Backups); err != nil {
		return err
	}
	t.putData(d)
	return nil
}

func (t *tx) inherit(s, given *model.Schedule) error {
	switch {
	case given == nil:
	case s.ByOwner():
		return fmt.Errorf("the owner has set a schedule: %w", ErrChanged)
	case given.Every == 0:
		*s = model.Schedule{Declined: given.Declined}
	case !validSchedule(*given):
		return invalid("schedule %s", given)
	case s.Site:
		s.Every, s.Keep = given.Every, given.Keep
	default:
		*s = model.Schedule{Every: given.Every, Keep: given.Keep, Site: true, Since: t.now}
	}
	return nil
}

// noteRest records since when no cluster has had a volume with a schedule of the site.
func (t *tx) noteRest(v *model.DataVolume) {
	switch {
	case v.Reservation != "" || !v.Snapshots.Site && !v.Backups.Site:
		v.Rests = time.Time{}
	case v.Rests.IsZero():
		v.Rests = t.now
	}
}

// noteSiteSnapshot records a whole snapshot in the site's schedule. That outlasts a snapshot which gives way.
func (t *tx) noteSiteSnapshot(s *model.DataVolume) {
	if of, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(s.Origin)); ok && of.Snapshots.Site {
		of.Snapshots.Latest = s.Created
		t.putData(of)
	}
}

// claimSnapshot makes a snapshot that gives way an ordinary one, if its store and its project have room.
func (t *tx) claimSnapshot(v *model.DataVolume) error {
	row := *v
	row.Spare, row.SizeBytes = false, 0 // all of it is new to the project
	if err := t.sizeData(&row, v.SizeBytes, v.Expires); err != nil {
		return fmt.Errorf("keep the site's snapshot %s: %w", v.Name, err)
	}
	return nil
}

// SiteSchedule returns the site's default schedule of a kind for the volumes of a project. It is zero if there is none.
func (v *View) SiteSchedule(project, kind string) model.Schedule {
	m, _ := v.Meta()
	if kind == model.TransferSnapshot {
		return m.Policy.Snapshots
	}
	if p, _ := v.Project(project); p.NoSiteBackups {
		return model.Schedule{}
	}
	return m.Policy.Backups
}

// WithoutSecondCopy returns the data volumes and homes that would be lost with one host: their store keeps one copy, and
// they have no recent backup. It leaves out snapshots, blank volumes, and those that are lost already.
func (v *View) WithoutSecondCopy(now time.Time) []model.DataVolume {
	sole := slices.DeleteFunc(all(scan(v.reader, tabDataVolumes, "id", "")), func(d *model.DataVolume) bool {
		if !d.Present() || !d.Made || d.Unused || d.IsSnapshot() {
			return true
		}
		store, _ := v.Host(d.Location().Server())
		return store.DiskCopies() > 1 || d.HasRecentBackup(now) || v.dataLost(d) != ""
	})
	return list(slices.Values(sole))
}
