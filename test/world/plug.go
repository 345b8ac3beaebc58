package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/caller"
)

// plug has somebody grow a data volume, give it to a cluster, or take it from one.
func (p *people) plug(ctx context.Context, c *control.Control, who caller.Caller, r model.Reservation) {
	w := p.w
	d, ok := w.log.view.DataVolume(p.disks[w.rng.IntN(len(p.disks))])
	if !ok {
		return
	}
	if w.rng.IntN(5) == 0 {
		w.custody.spoiled[d.ID] = time.Now()
		p.hears("grow volume", nil, c.ChangeVolume(ctx, who, d.ID, api.VolumeChange{Size: new(api.Quantity(d.SizeBytes) + api.GiB)}))
		return
	}
	if !d.Expires.IsZero() && w.rng.IntN(2) == 0 {
		p.prolong(ctx, c, &d)
		return
	}
	w.forgetGuests(r.ID)
	what, ch := "add volume to ", api.Change{AddVolumes: []api.VolumeMount{{Name: d.Name, Mount: "/" + d.Name}}}
	if slices.ContainsFunc(r.Spec.Volumes, func(m api.VolumeMount) bool { return m.Name == d.Name }) {
		what, ch = "remove volume from ", api.Change{RemoveVolumes: []string{d.Name}}
	}
	_, err := c.Change(ctx, who, r.ID, ch, "")
	p.hears(what+r.Name, nil, err)
}

// regroup returns a change that gives a cluster a login node, or takes it away.
func regroup(r model.Reservation) api.Change {
	if len(r.Spec.Workers) > 1 {
		return api.Change{Workers: map[string]int{"login": 0}, Deadline: new("10m")}
	}
	return api.Change{AddGroups: []api.WorkerGroup{{Name: "login", Count: 1, Appliance: api.LoginAppliance}}}
}

// checkPlugged returns an error if a cluster that runs has lost a data volume whose disk its frontend still has.
func (w *World) checkPlugged() (err error) {
	v := w.log.view
	for _, h := range w.hosts {
		for d, spec := range h.machine.Active {
			for _, id := range d.Data {
				r, ok := v.Reservation(d.Reservation)
				data, _ := v.DataVolume(id)
				if slices.ContainsFunc(r.Spec.Volumes, func(m api.VolumeMount) bool { return m.Name == data.Name && m.ReadOnly }) &&
					slices.ContainsFunc(spec.Data, func(o hostops.DataDisk) bool { return o.Serial == id && !o.ReadOnly }) {
					err = least(err, fmt.Errorf("%s mounts %s read-only, and can write to it", r.Name, data.Name))
				}
				current := ok && r.Running() && r.Nodes[0].Generation == d.Generation
				givenBack := current && data.Reservation != r.ID && !w.disks.lost[id]
				if givenBack && !w.excuseIf(w.gaps.plugged[[2]string{r.ID, id}], lostVolume) {
					err = least(err, fmt.Errorf("%s has given back %s, and its frontend on %s still has the disk", r.Name, data.Name, h.id))
				}
			}
		}
	}
	return err
}

// unplugged says what a cluster whose nodes are ready still lacks of its data volumes, or nothing.
func (w *World) unplugged(r *model.Reservation) string {
	v := w.log.view
	if len(r.Plugs) > 0 {
		return v.Plugging(r)
	}
	for _, m := range r.Spec.Volumes {
		d, _ := v.DataVolumeByName(r.Project, m.Name)
		if spec, _ := w.host(r.Nodes[0].Host).machine.Spec(r.ID, api.FrontendName); !slices.ContainsFunc(spec.Data, func(o hostops.DataDisk) bool { return o.Serial == d.ID }) {
			return "its frontend lacks the disk of " + d.Name
		}
	}
	return ""
}
