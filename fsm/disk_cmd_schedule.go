package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ScheduleOf returns the stored form of a valid schedule, or of nil.
func ScheduleOf(s *api.Schedule) model.Schedule {
	if s = s.Over(nil); s == nil {
		return model.Schedule{}
	}
	every, _ := api.ParseDuration(s.Every)
	return model.Schedule{Every: every, Keep: s.Keep}
}

// validSchedule reports whether a command may set a schedule.
func validSchedule(s model.Schedule) bool {
	if s == (model.Schedule{Declined: s.Declined}) {
		return true
	}
	return !s.Site && !s.Declined && s.Every >= api.ScheduleEveryMin && s.Keep >= 1 && s.Keep <= api.ScheduleKeepMax
}

// missed notes why a schedule was not kept. An empty text says that it was.
func (t *tx) missed(volume, kind, why string) {
	if d, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(volume)); ok && d.Schedule(kind).Every != 0 && d.Schedule(kind).Missed != why {
		d.Schedule(kind).Missed = clip(why)
		t.putData(d)
	}
}

// VolumeSchedule sets the schedules of a data volume, or of the homes of a cluster. A nil schedule stays as it is.
type VolumeSchedule struct {
	ID                 string
	Snapshots, Backups *model.Schedule `json:",omitempty"`
	// Missed says why the leader cannot make a copy of this Kind. With it, the command changes no schedule.
	Kind, Missed string `json:",omitempty"`
	// Notify tells the owners that the copy was missed although the schedule is the site's.
	Notify bool `json:",omitzero"`
	By     string
}

var _ = register[VolumeSchedule](TypeVolumeSchedule)

func (c VolumeSchedule) apply(t *tx) error {
	d, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(c.ID))
	if !ok || d.GoneIndex != 0 || !d.Present() && c.Missed == "" {
		return fmt.Errorf("data volume %q: %w", c.ID, ErrNotFound)
	}
	about := &model.Transfer{Volume: d.ID}
	if c.Missed != "" {
		t.missed(d.ID, c.Kind, c.Missed)
		if !d.Schedule(c.Kind).Site || c.Notify {
			t.transferTrouble(about, event.ScheduledCopyMissed{Disk: t.eventDisk(&d), Operation: event.DiskOperation(clip(c.Kind)), Cause: api.Stored(clip(c.Missed))})
		}
		return nil
	}
	for _, s := range []*model.Schedule{c.Snapshots, c.Backups} {
		if s != nil && !validSchedule(*s) {
			return invalid("schedule %s: want at least %s, and 1-%d", s, api.ScheduleEveryMin, api.ScheduleKeepMax)
		}
	}
	if c.Snapshots != nil {
		d.Snapshots = *c.Snapshots
	}
	if c.Backups != nil {
		d.Backups = *c.Backups
	}
	t.putData(d)
	t.respecifyHomes(&d)
	t.transferEvent(about, event.VolumeSchedulesChanged{Disk: t.eventDisk(&d), By: actorOf(c.By),
		Snapshots: event.CopySchedule{Every: d.Snapshots.Every, Keep: d.Snapshots.Keep},
		Backups:   event.CopySchedule{Every: d.Backups.Every, Keep: d.Backups.Keep}})
	return nil
}

// respecifyHomes keeps a specification true that names a schedule of these homes.
func (t *tx) respecifyHomes(d *model.DataVolume) {
	for _, old := range all(scan[model.Reservation](t.reader, tabReservations, "name", key(d.Project))) {
		if homes, ok := (&View{reader: t.reader}).HomeDisk(old); !ok || homes.ID != d.ID || old.Spec.HomeSnapshots == nil && old.Spec.HomeBackups == nil {
			continue
		}
		r := clone(old)
		if r.Spec.HomeSnapshots != nil {
			r.Spec.HomeSnapshots = d.Snapshots.Spec()
		}
		if r.Spec.HomeBackups != nil {
			r.Spec.HomeBackups = d.Backups.Spec()
		}
		t.save(r)
	}
}

// BackedUp returns the data volumes and homes that have a backup, or have lost one.
func (v *View) BackedUp() (out []model.DataVolume) {
	for d := range scan[model.DataVolume](v.reader, tabDataVolumes, "id", "") {
		if d.Present() && d.SavedAs+d.BackupMissing != "" {
			out = append(out, *d)
		}
	}
	return out
}

func dataVolumeScheduled(v *model.DataVolume) string {
	if v.GoneIndex != 0 || v.Deleted != nil && len(v.Deleted.Owes) == 0 || v.Snapshots.Every == 0 && v.Backups.Every == 0 {
		return ""
	}
	return key(v.ID)
}

func dataVolumeByOrigin(v *model.DataVolume) string {
	if !v.Named() || v.Origin == "" {
		return ""
	}
	return key(v.Origin, v.Created, v.ID)
}

// Scheduled returns the data volumes and homes that have a schedule.
func (v *View) Scheduled() []model.DataVolume {
	return slices.DeleteFunc(list(scan[model.DataVolume](v.reader, tabDataVolumes, "scheduled", "")), func(d model.DataVolume) bool {
		r, err := v.reservation(d.Of)
		return d.Loss != nil || err == nil && !r.KeepsDisks()
	})
}

// HasSchedules reports whether any data volume has a schedule.
func (v *View) HasSchedules() bool {
	for range scan[model.DataVolume](v.reader, tabDataVolumes, "scheduled", "") {
		return true
	}
	return false
}

// ScheduledSnapshots returns the snapshots that the schedule of a data volume has made, the oldest first.
func (v *View) ScheduledSnapshots(d *model.DataVolume) []model.DataVolume {
	return list(scan[model.DataVolume](v.reader, tabDataVolumes, "origin", key(d.ID)))
}

func dataVolumeIfSpare(v *model.DataVolume) string {
	if !v.Present() || !v.GivesWay() {
		return ""
	}
	return key(v.Created, v.ID)
}

// SpareSnapshots returns the snapshots that give way, the oldest first.
func (v *View) SpareSnapshots() []model.DataVolume {
	return list(scan[model.DataVolume](v.reader, tabDataVolumes, "spare", ""))
}

// HasSpareSnapshots reports whether there is any such snapshot.
func (v *View) HasSpareSnapshots() bool {
	for range scan[model.DataVolume](v.reader, tabDataVolumes, "spare", "") {
		return true
	}
	return false
}
