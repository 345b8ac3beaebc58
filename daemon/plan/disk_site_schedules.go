package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// fsm/disk_cmd_inherit.go says what the site's schedules are.

// Inheritances returns the commands that bring the schedules of all volumes up to the site's policy.
func Inheritances(v *fsm.View, now time.Time) (out []fsm.VolumeInherit) {
	if !v.Uses(fsm.SiteSchedules) || v.KeepsBack() { // an owner may have declined in the time that the state has missed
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

// SiteCopy asks for a copy by a schedule of the site. It takes only room that nobody has booked now.
type SiteCopy struct {
	Volume, Kind string
	Name         string // of a snapshot
	By           string
}

func (a *SiteCopy) propose(r *round) (*Proposal, error) {
	id, err := newDataID()
	if err != nil {
		return nil, err
	}
	v := r.state.View()
	d, ok := v.DataVolume(a.Volume)
	if !ok || !d.Present() || !d.Schedule(a.Kind).Site {
		return nil, ErrNothingToDo
	}
	if err := underWay(v, &d); err != nil {
		return nil, err
	}
	own, _ := v.Host(d.Location().Server())
	if own.Status != model.HostAlive {
		return nil, &Refusal{Code: api.CodeConflict, Detail: "its store does not answer"}
	}
	if a.Kind == model.TransferSnapshot {
		// Older snapshots give way to it, so that each volume has a new one before any has two.
		fresh := spareBytes(v, func(s *model.DataVolume) bool { return r.now.Sub(s.Created) < d.Snapshots.Every })
		if why := unusable(own); why != "" {
			return nil, &Refusal{Code: api.CodeNoFit, Detail: "its store cannot be used: " + why}
		}
		if !hasSpareRoom(v, &own, fresh[own.ID], d.SizeBytes) {
			return nil, &Refusal{Code: api.CodeNoFit, Detail: "its store has no room to spare for a snapshot"}
		}
		return r.keep(nil, nil).with(fsm.VolumeCreate{ID: id, Name: a.Name, Project: d.Project, Owner: d.Owner, Host: own.ID,
			SizeBytes: d.SizeBytes, From: d.ID, Scheduled: true, By: a.By}), nil
	}
	for _, h := range append([]model.Host{own}, stores(v)...) {
		if !h.NoBackups && hasSpareRoom(v, &h, 0, d.SizeBytes) {
			return r.keep(nil, nil).with(fsm.VolumeBackup{ID: id, Volume: d.ID, Host: h.ID, Scheduled: true, By: a.By}), nil
		}
	}
	return nil, &Refusal{Code: api.CodeNoFit, Detail: "no store has room to spare for the copy that a backup reads"}
}

// hasSpareRoom reports whether a store can take a copy that books nothing, beside some snapshots of the site.
func hasSpareRoom(v *fsm.View, h *model.Host, snapshotBytes, sizeBytes int64) bool {
	if cmp.Or(unusable(*h), cannotHold(h, sizeBytes)) != "" || roomIsShort(h) {
		return false
	}
	return h.Room.Bound(unclaimedBytes(v, h)-snapshotBytes) >= sizeBytes
}

func roomIsShort(h *model.Host) bool {
	return h.Room.Level == api.RoomLow || h.Room.Level == api.RoomFull
}

// unclaimedBytes returns the room of a store beside its bookings, its deleted volumes and the site's backups. It may be
// negative.
func unclaimedBytes(v *fsm.View, h *model.Host) int64 {
	free := h.Capacity()[calendar.Storage] - v.Used(h.ID)[calendar.Storage] - deletedBytes(v)[h.ID]
	for _, x := range siteBackupsOn(v, h.ID) {
		d, _ := v.DataVolume(x.Volume)
		free -= d.SizeBytes
	}
	return free
}

func siteBackupsOn(v *fsm.View, store string) []model.Transfer {
	return slices.DeleteFunc(v.Transfers(), func(x model.Transfer) bool {
		return !x.Spare || x.Kind != model.TransferBackup || x.To != store || !x.Active()
	})
}

// spareBytes returns for each store the size of some of the snapshots that give way.
func spareBytes(v *fsm.View, counts func(*model.DataVolume) bool) map[string]int64 {
	out := map[string]int64{}
	for _, s := range v.SpareSnapshots() {
		if counts(&s) {
			out[s.Location().Server()] += s.SizeBytes
		}
	}
	return out
}

func allSnapshots(*model.DataVolume) bool { return true }

// sparePurges returns the site's snapshots that have to go now, the oldest first, and the stores that lose one.
// measured is that of Purges.
func sparePurges(v *fsm.View, measured func(host string) bool) (out []fsm.VolumeDelete, eased map[string]bool) {
	free, eased := map[string]int64{}, map[string]bool{}
	for id, size := range spareBytes(v, allSnapshots) {
		h, _ := v.Host(id)
		free[id] = unclaimedBytes(v, &h) - size
	}
	for _, s := range v.SpareSnapshots() {
		h, _ := v.Host(s.Location().Server())
		of, _ := v.DataVolume(s.Origin)
		purge := fsm.VolumeDelete{ID: s.ID, Purge: true, Cause: api.CauseRoom, Modified: s.Modified}
		switch {
		case !of.Present() || of.Snapshots.Every == 0:
			purge.Cause = api.CauseSurplus
		case h.Status != model.HostAlive:
			continue
		case free[h.ID] < 0 && h.Capacity()[calendar.Storage] > 0: // a store that cannot say its size offers 0
		case roomIsShort(&h) && !eased[h.ID] && measured(h.ID):
		case h.MustBeEmpty() && !h.DrainsOnlyForReboot() && !of.Location().On(h.ID):
		default:
			continue
		}
		if v.BeingRead(&s) {
			continue
		}
		out, eased[h.ID] = append(out, purge), true
		free[h.ID] += s.SizeBytes
	}
	return out, eased
}

// BackupsInTheWay returns the cancellations of the site's backups whose copies take room that is needed, one for each store.
func BackupsInTheWay(v *fsm.View) (out []fsm.TransferCancel) {
	for _, h := range stores(v) {
		backups := siteBackupsOn(v, h.ID)
		if len(backups) > 0 && (unclaimedBytes(v, &h) < 0 || storeFull(h) != "") {
			out = append(out, fsm.TransferCancel{ID: backups[0].ID, By: "the site, because its store needs the room"})
		}
	}
	return out
}
