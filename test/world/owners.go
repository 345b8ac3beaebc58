package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// risky reports whether a world puts data at risk: its owners are hasty, its stores fill up, and its control state is
// restored. These are half of the worlds in which people copy data.
func risky(seed uint64) bool { return seed%16 == 1 || seed%16 == 5 }

// beginHaste has hasty owners come now and then.
func (p *people) beginHaste() {
	w := p.w
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(2 * time.Hour))) {
		w.sched.spawn(p.life.ctx, p.life, at, "a hasty owner", func(ctx context.Context) { p.hurry(ctx, pick(w, habits)) })
	}
}

// act is something that an owner does with a data volume, or with the homes of a cluster.
type act func(p *people, ctx context.Context, c *control.Control, d *model.DataVolume)

// habits are what hasty owners do in a row. Data is lost where two features meet, and chance alone seldom brings them together.
var habits = [][]act{
	{(*people).move, (*people).snapshot, (*people).move},
	{(*people).snapshot, (*people).end},
	{(*people).backUp, (*people).end},
	{(*people).schedule, (*people).end, (*people).reuseName, (*people).schedule},
	{(*people).end, (*people).undelete, (*people).mount},
	{(*people).schedule, (*people).end, (*people).purge},
	{(*people).snapshot, (*people).purge},
	{(*people).backUp, (*people).snapshot, (*people).restore},
	{(*people).snapshot, (*people).turnToSnapshot, (*people).mount},
	{(*people).snapshot, (*people).turnToSnapshot, (*people).prolong},
	{(*people).hoard, (*people).end, (*people).hoard, (*people).end},
}

// hurry has an owner follow a habit. Now and then an act of another habit comes between.
func (p *people) hurry(ctx context.Context, next []act) {
	w := p.w
	d, ok := p.someData()
	if !ok && w.leader != nil && !w.healed {
		p.volume(ctx, w.leader.proc.control, somebody())
	}
	for ok && len(next) > 0 && w.leader != nil && !w.healed {
		do := next[0]
		if w.rng.IntN(6) == 0 {
			do = pick(w, pick(w, habits))
		} else {
			next = next[1:]
		}
		do(p, ctx, w.leader.proc.control, &d)
		actorOf(ctx).wait(w.some(pick(w, []time.Duration{5 * time.Second, 10 * time.Minute})), "the owner goes on")
	}
}

func pick[T any](w *World, from []T) T { return from[w.rng.IntN(len(from))] }

// someData returns a data volume or the homes of a cluster, with the name that people call it by.
func (p *people) someData() (d model.DataVolume, ok bool) {
	v := p.w.log.view
	all := v.DataVolumes("studio")
	for r := range v.EachReservation() {
		if d, ok := v.HomeDisk(r); ok && r.Project == "studio" && r.Live() {
			all = append(all, d, d)
		}
	}
	if len(all) == 0 {
		return d, false
	}
	d = pick(p.w, all)
	d.Name = v.DataName(&d)
	return d, true
}

func (p *people) newName() string {
	p.made++
	return fmt.Sprintf("d%d", p.made)
}

func (p *people) move(ctx context.Context, c *control.Control, d *model.DataVolume) {
	to := pick(p.w, p.w.keepers()).id
	if h := p.w.host(to); !h.has(api.ClassStorage) || h.holds(d.ID) { // most moves should happen
		to = pick(p.w, p.w.keepers()).id
	}
	p.hears("move "+d.Name+" to "+to, nil, c.MoveVolume(ctx, somebody(), d.ID, api.VolumeMove{To: to}))
}

func (p *people) snapshot(ctx context.Context, c *control.Control, d *model.DataVolume) {
	_, err := c.CreateVolume(ctx, somebody(), api.VolumeRequest{Name: p.newName(), Project: d.Project, From: d.Name, For: pick(p.w, []string{"", "", "1h"})})
	p.hears("snapshot "+d.Name, nil, err)
}

func (p *people) backUp(ctx context.Context, c *control.Control, d *model.DataVolume) {
	p.hears("back up "+d.Name, nil, c.BackUpVolume(ctx, somebody(), d.ID))
}

func (p *people) schedule(ctx context.Context, c *control.Control, d *model.DataVolume) {
	every := &api.VolumeSchedule{Every: "2h", Keep: pick(p.w, []int{1, 1, 2})}
	kind, change := model.TransferBackup, api.VolumeChange{Backups: every}
	if p.w.rng.IntN(3) == 0 {
		kind, change = model.TransferSnapshot, api.VolumeChange{Snapshots: every}
	}
	p.w.custody.schedule(series{d.ID, kind}, every.Keep)
	err := c.ChangeVolume(ctx, somebody(), d.ID, change)
	p.hears("schedule a "+kind+" of "+d.Name, nil, err)
	if known := p.w.custody.data[d.ID]; known != nil && err == nil && change.Backups != nil {
		known.backedUp = true
	}
}

// prolong keeps a volume that has an expiry for longer.
func (p *people) prolong(ctx context.Context, c *control.Control, d *model.DataVolume) {
	known := p.w.custody.data[d.ID]
	if known == nil || known.expires.IsZero() {
		return
	}
	expires := known.expires.Add(10 * oneDay).Truncate(time.Minute)
	if expires.Before(d.Expires) { // outages have postponed it further, and the owner wants no less
		return
	}
	err := c.ChangeVolume(ctx, somebody(), d.ID, api.VolumeChange{Expires: new(expires.Format(time.RFC3339))})
	p.hears("keep "+d.Name, nil, err)
	if err == nil {
		known.expires = expires
	}
}

// end deletes a data volume, or releases the cluster whose homes it has.
func (p *people) end(ctx context.Context, c *control.Control, d *model.DataVolume) {
	if d.Of != "" {
		p.hears("release the cluster of "+d.Name, nil, p.release(ctx, c, somebody(), d.Of))
	} else {
		p.hears("delete "+d.Name, nil, p.deleteVolume(ctx, c, somebody(), d.ID))
	}
}

func (p *people) release(ctx context.Context, c *control.Control, who caller.Caller, id string) error {
	if p.told[id] == nil {
		p.told[id] = &promise{}
	}
	p.told[id].given = true
	return p.w.custody.ask(id, false, func() error {
		_, err := c.Release(ctx, who, id)
		return err
	})
}

func (p *people) deleteVolume(ctx context.Context, c *control.Control, who caller.Caller, id string) error {
	delete(p.kept, id)
	return p.w.custody.ask(id, false, func() error { return c.DeleteVolume(ctx, who, id) })
}

// reuseName makes another volume or cluster of the same name. The owner goes on with that one.
func (p *people) reuseName(ctx context.Context, c *control.Control, d *model.DataVolume) {
	cluster, homes := api.HomesOf(d.Name)
	if !homes {
		made, err := c.CreateVolume(ctx, somebody(), api.VolumeRequest{Name: d.Name, Project: d.Project, Size: api.GiB})
		if p.hears("create another "+d.Name, nil, err); err == nil {
			*d = made
		}
		return
	}
	r, err := c.Reserve(ctx, somebody(), p.smallCluster(cluster))
	if p.hears("reserve another "+cluster, r, err); err == nil && r != nil {
		if made, ok := p.w.log.view.HomeDisk(r); ok {
			d.ID, d.Of = made.ID, made.Of
		}
	}
}

func (p *people) smallCluster(name string) api.Spec {
	spec := api.Spec{Name: name, Project: "studio", Slot: api.Slot{Start: api.StartAsap, For: p.length()},
		Workers: []api.WorkerGroup{{Count: 1}}, Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	switch every := (&api.Schedule{Every: "2h", Keep: 1}); p.w.rng.IntN(4) {
	case 0:
		spec.HomeSnapshots = every
	case 1:
		spec.HomeBackups = every
	}
	return spec
}

// purge does what end does, for good. It also takes what is deleted already.
func (p *people) purge(ctx context.Context, c *control.Control, d *model.DataVolume) {
	if delete(p.kept, d.ID); d.Of == "" {
		p.hears("purge "+d.Name, nil, p.w.custody.ask(d.ID, true, func() error { return c.PurgeVolume(ctx, somebody(), d.ID) }))
		return
	}
	p.told[d.Of] = &promise{given: true}
	p.hears("release and purge "+d.Name, nil, p.w.custody.ask(d.Of, true, func() error {
		_, err := c.ReleaseAndPurge(ctx, somebody(), d.Of)
		return err
	}))
}

func (p *people) undelete(ctx context.Context, c *control.Control, d *model.DataVolume) {
	err := c.UndeleteVolume(ctx, somebody(), d.ID, api.VolumeUndelete{})
	if p.hears("undelete "+d.Name, nil, err); err == nil {
		d.Name, d.Of = api.OwnName(d.Name), ""
	}
}

// turnToSnapshot has the owner go on with a snapshot of the volume, if it has one.
func (p *people) turnToSnapshot(_ context.Context, _ *control.Control, d *model.DataVolume) {
	all := p.w.log.view.DataVolumes(d.Project)
	if i := slices.IndexFunc(all, func(s model.DataVolume) bool { return s.Original.ID == d.ID }); i >= 0 {
		*d = all[i]
	}
}

// restore gives a volume the content of the latest backup, or of a snapshot.
func (p *people) restore(ctx context.Context, c *control.Control, d *model.DataVolume) {
	from := *d
	p.turnToSnapshot(ctx, c, &from)
	req := api.VolumeRestore{From: from.Name}
	if all, _ := c.Backups(ctx, somebody(), d.Project); len(all) > 0 && p.w.rng.IntN(2) == 0 {
		req = api.VolumeRestore{Backup: all[len(all)-1].ID}
	}
	if known := p.w.custody.data[d.ID]; known != nil {
		known.restored = true
		delete(p.kept, d.ID)
		p.hears("restore "+d.Name+" in place", nil, c.RestoreVolume(ctx, somebody(), d.ID, req))
	}
}

// mount reserves a cluster with a volume, which is mostly read-only.
func (p *people) mount(ctx context.Context, c *control.Control, d *model.DataVolume) {
	spec := p.smallCluster("c" + p.newName())
	spec.Volumes = []api.VolumeMount{{Name: d.Name, Mount: "/old", ReadOnly: p.w.rng.IntN(3) > 0}}
	r, err := c.Reserve(ctx, somebody(), spec)
	p.hears("reserve "+spec.Name+" with "+spec.Volumes[0].Text(), r, err)
}

// largeVolume takes more than half of a store.
const largeVolume = 110 * api.GiB

// hoard makes a large volume. The owner goes on with that one.
func (p *people) hoard(ctx context.Context, c *control.Control, d *model.DataVolume) {
	made, err := c.CreateVolume(ctx, somebody(), api.VolumeRequest{Name: p.newName(), Project: d.Project, Size: largeVolume})
	if p.hears("create a large volume", nil, err); err == nil {
		*d = made
	}
}
