package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// LossOf returns what is lost if a host is forgotten now, and what becomes of the rest.
// backups has the latest one of each volume.
func LossOf(v *fsm.View, host model.Host, backups []fsm.LatestBackup, restore bool) api.HostLoss {
	out := api.HostLoss{Host: host.Name, Alive: host.Status == model.HostAlive, Reservations: []api.ReservationLoss{}, Volumes: []string{}}
	concerned, data := v.OwnersOn(host.ID), map[string][]api.DataLoss{}
	for _, b := range backups {
		d, _ := v.DataVolume(b.Volume)
		l := dataLossOf(v, &d, b, restore)
		out.Data = append(out.Data, l)
		users := []string{d.Of}
		for _, r := range v.DataUsers(d) {
			users = append(users, r.ID)
		}
		for _, id := range users {
			concerned, data[id] = append(concerned, id), append(data[id], l)
		}
	}
	slices.SortFunc(out.Data, func(a, b api.DataLoss) int {
		return cmp.Or(cmp.Compare(a.Project, b.Project), cmp.Compare(a.Name, b.Name))
	})
	out.Forgotten = host.Status == model.HostForgotten
	if out.Forgotten { // its reservations were told of then
		return out
	}
	slices.Sort(concerned)
	for _, owner := range slices.Compact(concerned) {
		if d, ok := v.DataVolume(owner); ok && d.Present() {
			out.Volumes = append(out.Volumes, d.Project+"/"+d.Name)
		}
		if r, ok := v.Reservation(owner); ok {
			out.Reservations = append(out.Reservations, lossOf(v, &r, host.ID, data[r.ID]))
		}
	}
	for _, d := range v.DeletedVolumes("") {
		if d.Location().On(host.ID) {
			out.Deleted = append(out.Deleted, d.Project+"/"+d.Name)
		}
	}
	return out
}

func dataLossOf(v *fsm.View, d *model.DataVolume, b fsm.LatestBackup, restore bool) api.DataLoss {
	l := api.DataLoss{ID: d.ID, Name: v.DataName(d), Project: d.Project}
	if b.Backup != "" {
		l.Saved, l.Restores = &b.Saved, restore || d.Loss != nil && d.Loss.Restore
	}
	switch {
	case restoreHasFailed(d, b.Backup):
		l.Effect = "its restore from that backup has failed; --restore tries it again"
	case v.RepositoryCheck().Damage.Hits(b.Backup):
		l.Effect = "that backup needs damaged data, so a restore may fail; see vcnctl storage check --last"
	case l.Restores:
		l.Effect = "vcn restores it from that backup"
	case l.Saved != nil:
		l.Effect = "it is lost until somebody restores it"
	case v.GoesWithHost(d):
		l.Effect = "this snapshot is lost, and is deleted"
	case v.NothingToLose(d):
		l.Effect = "vcn makes it again, empty"
	default:
		l.Effect = "it is lost, with all that was on it"
	}
	return l
}

// restoreHasFailed reports whether a backup of a lost volume could not be read, and nobody has asked again.
func restoreHasFailed(d *model.DataVolume, backup string) bool {
	if d.Loss == nil || d.Loss.Restore {
		return false
	}
	return slices.ContainsFunc(d.Loss.Failed, func(id string) bool { return strings.HasPrefix(backup, id) })
}

// rebuildText says what becomes of a cluster that loses the disk of its frontend, or data.
func rebuildText(r *model.Reservation, frontend bool, data []api.DataLoss) string {
	steps := []string{"it keeps its slot"}
	if r.State == api.StateParked || r.State == api.StateEnding {
		steps[0] = "it stays parked"
	} else if r.State == api.StateWaitlisted {
		steps[0] = "it stays in the waitlist"
	}
	switch {
	case frontend && !r.HomesApart():
		steps = append(steps, "its frontend gets a new disk with empty homes")
	case frontend:
		steps = append(steps, "its frontend gets a new disk")
	}
	for _, d := range data {
		if d.Restores {
			steps = append(steps, "it waits for the restore of "+d.Name)
		} else {
			steps = append(steps, "it waits for "+d.Name)
		}
	}
	return strings.Join(steps, "; ")
}

func lossOf(v *fsm.View, r *model.Reservation, host string, data []api.DataLoss) api.ReservationLoss {
	l := api.ReservationLoss{ID: r.ID, Name: r.Name, Project: r.Project, State: r.State, Disks: []string{}}
	carried, frontend := 0, false
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Location().On(host) && n.Volume != "" && r.Placed() {
			l.Disks = append(l.Disks, n.Name)
			frontend = frontend || i == 0
		} else if n.Host == host {
			carried++
		}
	}
	goesOn := r.State != api.StateEnding || r.Outcome == api.StateParked
	switch {
	case goesOn && (frontend || len(data) > 0):
		l.Effect = rebuildText(r, frontend, data)
	case r.State == api.StateEnding:
		l.Effect = "it ends without waiting for the host"
	case r.State == api.StateBooked && !r.Kept:
		l.Effect = "it moves to other hosts, if they have room"
	case len(l.Disks) > 0 && r.Kept:
		l.Effect = "these workers get new disks when it comes back"
	case len(l.Disks) > 0:
		l.Effect = "these workers get new disks, and what is on their old ones is lost"
	case carried > 0:
		l.Effect = fmt.Sprintf("%d of its nodes lose their host, and keep their disks", carried)
	default:
		l.Effect = "nothing of it is lost"
	}
	return l
}
