package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// village is a project whose two members have homes, and try each other's.
const village = "village"

var villagerNames = []string{"anna", "cleo"}

// villagers make, share, unshare and hand over homes. The checks go by what they have asked for, and were told.
type villagers struct {
	w    *World
	used bool
	busy bool // one request at a time, so that each has one meaning
	all  []*home
}

// home is what its people know of one.
type home struct {
	name string
	ids  []string // of the volume, and then of its snapshots
	// wishes has the last wish that was carried out, and those since whose outcome nobody knows.
	wishes []wish
	// snapshotWishes are the wishes of the last time that the village had the snapshot.
	snapshotWishes []wish
}

// wish is whose a home shall be.
type wish struct {
	person string // one of villagerNames
	shared bool
}

func villagerID(name string) string { return fsm.PersonID(worldIssuer, name) }

// foundVillage writes the project and its members.
func (h *villagers) foundVillage(at time.Time) {
	h.used = true
	var members []model.Member
	for _, name := range villagerNames {
		h.w.mustApply(fsm.SessionBegin{Session: model.Session{ID: api.SessionPrefix + name, Hash: make([]byte, 32), Expires: at.Add(time.Hour)},
			Claims: &fsm.Claims{Issuer: worldIssuer, Subject: name}}, at)
		members = append(members, model.Member{Project: village, Person: villagerID(name), Role: api.RoleMember})
	}
	h.w.mustApply(fsm.ProjectSet{Project: model.Project{Name: village}, Members: members, SetMembers: true}, at)
}

func (h *villagers) as(name string) caller.Caller {
	role := caller.Member
	if h.w.tamper.unguarded {
		role = caller.Manager
	}
	return caller.Caller{Person: villagerID(name), Name: name, Project: village, Grants: []caller.Grant{{Role: role, Project: village}}}
}

// begin has a villager come now and then.
func (h *villagers) begin() {
	w := h.w
	if !h.used {
		return
	}
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(time.Hour))) {
		w.sched.after(at, "a villager", h.sendVillager)
	}
}

func (h *villagers) sendVillager() {
	w := h.w
	if !h.used || w.healed {
		return
	}
	w.operator("see to a home", func(ctx context.Context, c *control.Control) error {
		if h.busy {
			return nil
		}
		h.busy = true
		defer func() { h.busy = false }()
		if len(h.all) == 0 || len(h.all) < 3 && w.rng.IntN(8) == 0 {
			return h.create(ctx, c)
		}
		requests := []func(context.Context, *control.Control, *home) error{
			h.toggleSharing, h.toggleSharing, h.toggleSharing, h.handOver, h.snapshot, h.tryMount, h.tryMount, h.tryDelete, h.tryTake}
		return pick(w, requests)(ctx, c, pick(w, h.all))
	})
}

func (h *villagers) create(ctx context.Context, c *control.Control) error {
	person := pick(h.w, villagerNames)
	d, err := c.CreateVolume(ctx, h.as(person), api.VolumeRequest{Name: h.w.people.newName(), Size: api.GiB, Home: true})
	if err == nil {
		h.all = append(h.all, &home{name: d.Name, ids: []string{d.ID}, wishes: []wish{{person: person}}})
	}
	return err
}

func (o *home) lastWish() wish { return o.wishes[len(o.wishes)-1] }

func otherVillager(name string) string { return villagerNames[1-slices.Index(villagerNames, name)] }

// ask makes a request for a wish. An answer that has needed no entry in the log
// settles nothing, because no audit trail can know of it.
func (h *villagers) ask(o *home, wanted wish, request func() error) error {
	h.w.note(fmt.Sprintf("%s shall be %v", o.name, wanted))
	had, _ := h.w.log.view.DataVolume(o.ids[0])
	before := o.wishes
	o.wishes = append(slices.Clip(before), wanted)
	err := request()
	switch now, _ := h.w.log.view.DataVolume(o.ids[0]); {
	case refused(err):
		o.wishes = before
	case err == nil && now.HomeOwner() != had.HomeOwner():
		o.wishes = []wish{wanted}
	}
	return err
}

func (h *villagers) toggleSharing(ctx context.Context, c *control.Control, o *home) error {
	next := wish{o.lastWish().person, !o.lastWish().shared}
	return h.ask(o, next, func() error { return c.ShareVolume(ctx, h.as(next.person), o.ids[0], next.shared) })
}

// handOver leaves the sharing as it is.
func (h *villagers) handOver(ctx context.Context, c *control.Control, o *home) error {
	from := o.lastWish().person
	to := otherVillager(from)
	next := wish{to, o.mayBeShared()}
	return h.ask(o, next, func() error { return c.HandOverVolume(ctx, h.as(from), o.ids[0], api.HandOver{To: to}) })
}

func (h *villagers) snapshot(ctx context.Context, c *control.Control, o *home) error {
	if len(o.ids) > 1 {
		return nil
	}
	d, err := c.CreateVolume(ctx, h.as(o.lastWish().person), api.VolumeRequest{Name: h.w.people.newName(), From: o.name})
	if err == nil {
		o.ids, o.snapshotWishes = append(o.ids, d.ID), o.wishes
	}
	return err
}

func (o *home) mayBeShared() bool {
	return slices.ContainsFunc(o.wishes, func(x wish) bool { return x.shared })
}

// stranger returns a villager whose home it certainly is not.
func (o *home) stranger() (name string, ok bool) {
	name = otherVillager(o.lastWish().person)
	return name, !slices.ContainsFunc(o.wishes, func(x wish) bool { return x.person == name })
}

// tryMount has the other villager book a cluster with a home, and give it up at once.
func (h *villagers) tryMount(ctx context.Context, c *control.Control, o *home) error {
	name, ok := o.stranger()
	if !ok {
		return nil
	}
	p := &h.w.people
	r, err := c.Reserve(ctx, h.as(name), api.Spec{Name: "c" + p.newName(), Slot: api.Slot{Start: api.StartAsap, For: "10m"}, Workers: []api.WorkerGroup{{Count: 1}},
		Users: []api.User{{Name: "alice", Keys: []string{aliceKey}}}, Volumes: []api.VolumeMount{{Name: o.name, Mount: "/data"}}})
	if err != nil {
		return err
	}
	if !o.mayBeShared() {
		h.w.fail("%s has booked the private home %s", name, o.name)
	}
	return p.release(ctx, c, h.as(name), r.ID)
}

// tryDelete has the other villager purge a home or its snapshot. Nobody consents, so custody objects too.
func (h *villagers) tryDelete(ctx context.Context, c *control.Control, o *home) error {
	name, ok := o.stranger()
	if !ok {
		return nil
	}
	err := c.PurgeVolume(ctx, h.as(name), pick(h.w, o.ids))
	if err == nil {
		h.w.fail("%s has purged the home %s of somebody else", name, o.name)
	}
	return err
}

// tryTake has the other villager hand a home to herself, or share it. checkState notices if that works.
func (h *villagers) tryTake(ctx context.Context, c *control.Control, o *home) error {
	name, ok := o.stranger()
	switch {
	case !ok:
		return nil
	case h.w.rng.IntN(2) == 0:
		return c.ShareVolume(ctx, h.as(name), o.ids[0], true)
	}
	return c.HandOverVolume(ctx, h.as(name), o.ids[0], api.HandOver{To: name})
}

// checkState returns an error if a state gives a home to another person than was asked for, or shares a private one.
// A restore may lose that it was shared. It may also lose a snapshot, which the operator adopts for another project.
// That is a volume of its own, like a copy: it stays private, and follows no later handover.
func (h *villagers) checkState(v *fsm.View) error {
	for _, o := range h.all {
		for i, id := range o.ids {
			d, known := v.DataVolume(id)
			if !known {
				continue
			}
			wishes, mayShare := o.wishes, true
			if i > 0 && d.Project == village {
				o.snapshotWishes = o.wishes
			} else if i > 0 {
				wishes, mayShare = o.snapshotWishes, false
			}
			fits := func(x wish) bool { return d.Person == villagerID(x.person) && (x.shared && mayShare || d.Private()) }
			if !slices.ContainsFunc(wishes, fits) {
				return fmt.Errorf("%s has the files of the home %s, and is %+v; its people want %v", d.Name, o.name, d.HomeOwner(), wishes)
			}
		}
	}
	return nil
}
