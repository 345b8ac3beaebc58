package control

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// Deleted data books capacity while it can be taken back, and counts for no quota. A project that creates and deletes in a
// loop could so book all stores. The leader therefore bounds that capacity: it suffices for a project that deletes its whole
// storage quota once a day. Only new data is refused, because a deletion or the end of a cluster must always be possible.

// deletedLimit returns how many bytes of deleted data a project may have at one time. ok is false if it has no storage quota.
func deletedLimit(v *fsm.View, project string) (bytes int64, ok bool) {
	p, _ := v.Project(project)
	if p.Quota.Storage == nil || v.UndeletePeriod() == 0 {
		return 0, false
	}
	quota := *p.Quota.Storage
	for _, period := range p.Quota.Periods {
		if period.Storage != nil {
			quota = max(quota, *period.Storage)
		}
	}
	const day = 24 * time.Hour
	days := int64((v.UndeletePeriod() + day - 1) / day)
	return int64(quota) * (days + 1), true
}

// checkDeletedLimit returns a problem if a command would add data to a project that has too much deleted data.
func checkDeletedLimit(v *fsm.View, cmd fsm.Command, now time.Time) error {
	var project string
	var added []*calendar.Booking
	switch cmd := cmd.(type) {
	case fsm.ReservationBook:
		for i := range cmd.Reservations {
			if r := &cmd.Reservations[i]; !r.OnDemand() && cmd.Approved == nil {
				project, added = r.Project, append(added, retained(model.StorageUntil(r), v.UndeletePeriod(), r.Nodes[0].HomeBytes))
			}
		}
	case fsm.VolumeCreate:
		if !cmd.Scheduled && cmd.Replaces == "" { // it can be deleted at once
			project, added = cmd.Project, append(added, retained(now, v.UndeletePeriod(), cmd.SizeBytes))
		}
	case fsm.NodeReinstall:
		project, added = oldDisksOf(v, cmd.ID, now, func(node string) bool {
			return slices.ContainsFunc(cmd.Volumes, func(disk model.Volume) bool { return disk.Node == node }) && !slices.Contains(cmd.Discard, node)
		})
	case fsm.ReservationChange:
		if cmd.Rollout != nil {
			project, added = oldDisksOf(v, cmd.ID, now, func(node string) bool { return node != api.FrontendName })
		}
	}
	limit, limited := deletedLimit(v, project)
	if !limited {
		return nil
	}
	line := calendar.Sum(append(retainedOf(v, project), added...)...)
	for _, b := range added {
		peak := line.Peak(calendar.Instant(b.From), calendar.Instant(b.Until))[calendar.Storage]
		if peak > limit && !b.Amounts.IsZero() {
			return deletedLimitProblem(project, peak, limit, v.UndeletePeriod())
		}
	}
	return nil
}

// oldDisksOf returns the disks that would be kept if some nodes of a reservation got new ones now.
func oldDisksOf(v *fsm.View, id string, now time.Time, renews func(node string) bool) (project string, disks []*calendar.Booking) {
	r, _ := v.Reservation(id)
	for i := range r.Nodes {
		if n := &r.Nodes[i]; v.OldDisk(&r, n) == fsm.OldDiskKept && renews(n.Name) {
			disks = append(disks, retained(now, v.UndeletePeriod(), n.DiskBytes))
		}
	}
	return r.Project, disks
}

func retained(from time.Time, undeletePeriod time.Duration, bytes int64) *calendar.Booking {
	return &calendar.Booking{From: from, Until: from.Add(undeletePeriod), Amounts: model.DiskNeeds(bytes)}
}

// retainedOf returns the times in which a project's deleted volumes, and the homes of its reservations, can be taken back.
func retainedOf(v *fsm.View, project string) (out []*calendar.Booking) {
	for _, d := range v.DeletedVolumes(project) {
		if d.BooksCapacity() {
			out = append(out, retained(d.Deleted.At, d.Expires.Sub(d.Deleted.At), d.SizeBytes))
		}
	}
	for r := range v.EachLiveOf(project) {
		if !r.HomesDeleted && r.State != api.StateWaitlisted {
			out = append(out, retained(r.DisksUntil(), r.UndeletePeriod, r.Nodes[0].HomeBytes))
		}
	}
	return out
}

func deletedLimitProblem(project string, bytes, limit int64, undeletePeriod time.Duration) *api.Problem {
	detail := fmt.Sprintf("project %s could have %s of deleted homes and volumes at one time, and its storage quota allows %s; each stays for %s so that it can be taken back",
		project, api.Quantity(bytes).Short(), api.Quantity(limit).Short(), wording.Span(undeletePeriod))
	return advise(api.CodeConflict, detail, wording.Run("purge deleted volumes that nobody needs", "volume delete NAME --deleted --purge"),
		wording.Do("or ask for smaller homes, or let the clusters share their homes on a data volume"))
}
