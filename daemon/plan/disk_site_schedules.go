package plan

import (
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// fsm/disk_cmd_inherit.go says what the site's schedules are.

// Inheritances returns the commands that bring the schedules of all volumes up to the site's policy.
func Inheritances(v *fsm.View, now time.Time) (out []fsm.VolumeInherit) {
	if v.KeepsBack() { // an owner may have declined in the time that the state has missed
		return nil
	}
	hasRepository := MakesBackups(v)
	for _, d := range v.DataRecords() {
		if !d.Present() || d.IsSnapshot() {
			continue
		}
		cluster := clusterOfHomes(v, &d)
		var snapshots, backups model.Schedule
		if livesLong(v, &d, &cluster, now) {
			snapshots = v.SiteSchedule(d.Project, model.TransferSnapshot)
			if hasRepository {
				backups = v.SiteSchedule(d.Project, model.TransferBackup)
			}
		}
		cmd := fsm.VolumeInherit{ID: d.ID, Snapshots: inherited(d.Snapshots, snapshots, cluster.Spec.HomeSnapshots),
			Backups: inherited(d.Backups, backups, cluster.Spec.HomeBackups)}
		if cmd.Snapshots != nil || cmd.Backups != nil {
			out = append(out, cmd)
		}
	}
	return out
}

// clusterOfHomes returns the reservation whose own or kept homes a volume has, once that has begun. It is zero otherwise.
func clusterOfHomes(v *fsm.View, d *model.DataVolume) model.Reservation {
	if r, ok := v.Reservation(d.Of); ok {
		return r
	}
	if r, ok := v.Reservation(d.Last); ok && r.Live() && r.HomeVolume == d.Name {
		return r
	}
	return model.Reservation{}
}

// livesLong reports whether a volume is to live, or has lived, longer than the policy's ScheduleAfter.
func livesLong(v *fsm.View, d *model.DataVolume, cluster *model.Reservation, now time.Time) bool {
	m, _ := v.Meta()
	from, until := d.Created, d.Until.Add(-model.Turnaround)
	if d.Of != "" {
		from, until = earliest(cluster.Start, from.Add(cluster.Lead)), latest(cluster.End, cluster.ParkedUntil)
	}
	return latest(until, now).Sub(from).Truncate(time.Hour) > m.Policy.ScheduleAfter
}

// inherited returns what is to replace a volume's schedule, or nil. specified is that of its cluster.
func inherited(has, site model.Schedule, specified *api.Schedule) *model.Schedule {
	switch {
	case has.ByOwner():
		return nil
	case specified.Declines():
		return &model.Schedule{Declined: true}
	case has.Every == site.Every && has.Keep == site.Keep:
		return nil
	}
	return &site
}

// siteCopyDue reports whether a schedule of the site wants a copy. last is the time that its latest one shows.
func siteCopyDue(d *model.DataVolume, s model.Schedule, last, now time.Time) bool {
	if d.Unused || d.UnchangedSince(last) {
		return false
	}
	return !latest(last, d.Created).Add(s.Every).After(now)
}
