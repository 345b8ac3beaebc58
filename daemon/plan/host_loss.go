package plan

import (
	"fmt"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// LossOf returns what is lost if a host is forgotten now, and what becomes of the rest.
func LossOf(v *fsm.View, host model.Host) api.HostLoss {
	out := api.HostLoss{Host: host.Name, Alive: host.Status == model.HostAlive, Reservations: []api.ReservationLoss{}, Volumes: []string{}}
	for _, owner := range v.OwnersOn(host.ID) {
		if d, ok := v.DataVolume(owner); ok && d.Present() {
			out.Volumes = append(out.Volumes, d.Project+"/"+d.Name)
		}
		if r, ok := v.Reservation(owner); ok {
			out.Reservations = append(out.Reservations, lossOf(&r, host.ID))
		}
	}
	for _, d := range v.DeletedVolumes("") {
		if d.Location().On(host.ID) {
			out.Deleted = append(out.Deleted, d.Project+"/"+d.Name)
		}
	}
	return out
}

func lossOf(r *model.Reservation, host string) api.ReservationLoss {
	l := api.ReservationLoss{ID: r.ID, Name: r.Name, Project: r.Project, State: r.State, Disks: []string{}}
	carried := 0
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Location().On(host) && n.Volume != "" && r.Placed() {
			l.Disks = append(l.Disks, n.Name)
			l.Fails = l.Fails || i == 0
		} else if n.Host == host {
			carried++
		}
	}
	l.Fails = l.Fails && (r.State != api.StateEnding || r.Outcome == api.StateParked)
	switch {
	case l.Fails:
		l.Effect = "it fails: the disk of its frontend is lost"
		if r.Nodes[0].HomeBytes > 0 {
			l.Effect += ", and so are the homes"
		}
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
