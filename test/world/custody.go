package world

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
)

// custody checks that data goes only because its owner asked, its time ended, or its last host was lost. It judges
// by what people asked for and by what the stores hold. It reads none of the causes that vcn gives.
type custody struct {
	w        *World
	data     map[string]*datum     // homes, data volumes and snapshots, by id
	consents map[string][]*consent // by the id of a datum or a reservation
	keeps    map[series]int        // the least that an owner has asked a schedule to keep
	spoiled  map[string]time.Time  // by volume: when somebody last asked for what ends a copy of it
}

// datum is a volume that was whole once.
type datum struct {
	name    string
	cluster string // whose homes it has
	origin  string // whose schedule has made it
	created time.Time
}

// consent lets a datum go.
type consent struct {
	since time.Time
	purge bool
	open  bool // the request has no answer yet
}

// series names the snapshots or the backups of a volume.
type series struct{ volume, kind string }

// ask makes a request that lets a volume, or the homes of a reservation, go. A request that is refused allows nothing.
func (c *custody) ask(id string, purge bool, request func() error) error {
	given := &consent{since: time.Now(), purge: purge, open: true}
	c.consents[id] = append(c.consents[id], given)
	err := request()
	if given.open = false; refused(err) {
		c.consents[id] = slices.DeleteFunc(slices.Clone(c.consents[id]), func(o *consent) bool { return o == given })
	}
	return err
}

// refused reports whether an answer says that nothing was done.
func refused(err error) bool {
	p, ok := errors.AsType[*api.Problem](err)
	return ok && (p.Code == api.CodeConflict || p.Code == api.CodeNotFound)
}

func (c *custody) allow(id string, since time.Time) {
	c.consents[id] = append(c.consents[id], &consent{since: since})
}

// schedule notes how many copies an owner wants to keep.
func (c *custody) schedule(s series, keep int) {
	if old, ok := c.keeps[s]; keep > 0 && (!ok || keep < old) {
		c.keeps[s] = keep
	}
}

// check learns of the data that the last entry has made whole, and of the time that it has ended.
func (c *custody) check(before, v *fsm.View) error {
	for r := range v.EachReservation() {
		if r.Modified != v.Index() {
			continue
		}
		if d, ok := v.HomeDisk(r); ok {
			c.learn(v, &d, r.ID)
		}
		if old, ok := before.Reservation(r.ID); ok && !dropsDisks(&old) && dropsDisks(r) {
			c.ended(before, &old, r)
		}
	}
	for _, d := range v.DataVolumes("") {
		c.learn(v, &d, "")
	}
	return c.checkCopies(before, v)
}

func dropsDisks(r *fsm.Reservation) bool {
	return !r.Live() || r.State == api.StateEnding && r.Outcome != api.StateParked
}

func (c *custody) learn(v *fsm.View, d *fsm.DataVolume, cluster string) {
	if c.data[d.ID] != nil || d.Filling {
		return
	}
	c.data[d.ID] = &datum{name: v.DataName(d), cluster: cluster, origin: d.Origin, created: d.Created}
}

// ended lets the homes of a reservation go, if its owner has released it or its time is over.
func (c *custody) ended(before *fsm.View, old, r *fsm.Reservation) {
	d, ok := before.HomeDisk(old)
	if !ok || r.Spec.KeptHomes() != "" {
		return
	}
	end := old.End
	if old.State == api.StateParked {
		end = old.ParkedUntil
	} else if old.Spec.AtEnd != nil && old.Spec.AtEnd.Action == api.EndPark {
		end = end.Add(old.Spec.ParkFor())
	}
	if neverUsed := old.ReadyAt.IsZero() && old.ParkedAt.IsZero(); neverUsed {
		c.consents[d.ID] = append(c.consents[d.ID], &consent{purge: true})
	} else if len(c.consents[r.ID]) > 0 || time.Now().Add(early).After(end) {
		c.allow(d.ID, time.Now())
	}
}

// holds reports whether a store has a volume.
func (h *host) holds(id string) bool { return slices.Contains(h.machine.Inventory().Volumes, id) }

// hasLast reports whether a store has a volume, and no other store has all its records.
func (h *host) hasLast(id string) bool {
	return h.holds(id) && !slices.ContainsFunc(h.w.keepers(), func(o *host) bool {
		return o != h && o.holds(id) && o.machine.Records(id) >= h.machine.Records(id)
	})
}

// checkRemoval returns an error unless the last copy of a volume may go.
func (c *custody) checkRemoval(h *host, id string) error {
	d, w := c.data[id], c.w
	if d == nil || w.disks.lost[id] || d.cluster != "" && !w.disks.used[id] {
		return nil
	}
	if known := diskOf(w.log.view, id); len(c.consents[id]) == 0 && known.ID != "" && !known.Location().On(h.id) {
		return fmt.Errorf("%s removes the last copy of %s (%s), which the state seeks on %s", h.id, d.name, id, known.Location().Server())
	}
	if len(c.consents[id]) == 0 && !c.surplus(d) {
		return fmt.Errorf("%s removes the last copy of %s (%s): nobody has asked for that, and its time has not ended", h.id, d.name, id)
	}
	return nil
}

// surplus reports whether the schedule that has made a snapshot has made enough newer ones.
func (c *custody) surplus(d *datum) bool {
	keep, scheduled := c.keeps[series{d.origin, fsm.TransferSnapshot}]
	for _, o := range c.data {
		if o.origin == d.origin && o.created.After(d.created) {
			keep--
		}
	}
	return scheduled && keep <= 0
}

// checkCopies returns an error if the last entry has given up a snapshot or a backup without need.
func (c *custody) checkCopies(before, v *fsm.View) error {
	w := c.w
	for _, x := range before.Transfers() {
		if !x.Active() || x.Kind != fsm.TransferSnapshot && x.Kind != fsm.TransferBackup || w.log.format < formatKeepsData {
			continue
		}
		now, there := v.Transfer(x.ID)
		if there && now.Failed == "" || !there && w.host(x.To).holds(x.Into) {
			continue
		}
		since := x.Began.Add(-early)
		if len(c.consents[x.Into]) == 0 && c.spoiled[x.Volume].Before(since) && !w.disks.lost[x.Volume] && w.calmSince(since) {
			return fmt.Errorf("the %s of %s is destroyed while it is under way: %s", x.Kind, x.Volume, now.Failed)
		}
	}
	return nil
}

// calmSince reports whether nothing has been wrong with any host since a time.
func (w *World) calmSince(t time.Time) bool {
	return w.stirred.Before(t) && w.suffering == 0 && !slices.ContainsFunc(w.hosts, func(h *host) bool { return !h.inOrder() })
}
