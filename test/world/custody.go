package world

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// custody checks that data goes only because its owner asked, its time ended, or its last host was lost. It judges
// by what people asked for and by what the stores hold. It reads none of the causes that vcn gives.
type custody struct {
	w        *World
	keep     time.Duration         // for which the operator wants deleted data to stay
	replaces map[string]string     // by the disk that a restore in place fills
	data     map[string]*datum     // homes, data volumes and snapshots, by id
	consents map[string][]*consent // by the id of a datum or a reservation
	keeps    map[series]int        // the least that an owner has asked a schedule to keep
	spoiled  map[string]time.Time  // by volume: when somebody last asked for what ends a copy of it
}

// datum is a volume that was whole once.
type datum struct {
	name     string
	cluster  string // whose homes it has
	origin   string // whose schedule has made it
	created  time.Time
	restored bool      // its owner has asked for a restore in place
	expires  time.Time // as its owner was told
	lapsed   time.Time // the expiry that had passed when it was adopted or taken back
	backedUp bool      // its owner was told that it has a schedule of backups
}

// consent lets a datum go.
type consent struct {
	since time.Time
	purge bool
	open  bool // the request has no answer yet
}

// series names the snapshots or the backups of a volume.
type series struct{ volume, kind string }

// keepDeleted sets the policy in the worlds in which people copy data, and in as many others.
func (w *World) keepDeleted(at time.Time) {
	if w.log.format < formatKeepsData || !w.copying && w.seed%8 != 0 && w.seed%8 != 6 {
		return
	}
	m, _ := w.log.view.Meta()
	policy := m.Policy.OrDefault()
	policy.KeepDeleted = pick(w, []time.Duration{0, 90 * time.Minute, api.KeepDeletedDefault})
	w.custody.keep = policy.KeepDeleted
	w.mustApply(fsm.PolicySet{Policy: policy}, at)
}

// first returns the id that a volume had before all restores in place.
func (c *custody) first(id string) string {
	for c.replaces[id] != "" {
		id = c.replaces[id]
	}
	return id
}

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

func (c *custody) allow(id string, purge bool) {
	c.consents[id] = append(c.consents[id], &consent{since: time.Now(), purge: purge})
}

func (c *custody) purges(id string) bool {
	return slices.ContainsFunc(c.consents[id], func(o *consent) bool { return o.purge })
}

// schedule notes how many copies an owner wants to keep.
func (c *custody) schedule(s series, keep int) {
	s.volume = c.first(s.volume)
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
			c.specified(d.ID, &r.Spec)
		}
		if old, ok := before.Reservation(r.ID); ok && !dropsDisks(&old) && dropsDisks(r) {
			c.ended(before, &old, r)
		}
	}
	for _, d := range v.DataVolumes("") {
		c.learn(v, &d, "")
		if old, had := before.DataVolume(d.ID); d.Named() && (!had || old.Deleted != nil) { // it is adopted or taken back
			c.consents[d.ID] = slices.DeleteFunc(slices.Clone(c.consents[d.ID]), func(o *consent) bool { return !o.open })
		} else if d.Named() && old.Replaces != "" {
			c.replaced(old.Replaces, d.ID)
		}
	}
	for _, d := range v.DeletedVolumes("") {
		if c.wanted(d.ID) == nil && !c.purges(d.ID) && c.w.host(d.Location().Server()).squeezed(v) {
			c.allow(d.ID, true)
		}
	}
	return c.checkCopies(before, v)
}

// specified notes the schedules that a specification gives its homes.
func (c *custody) specified(id string, spec *api.Spec) {
	if s := spec.HomeSnapshots; s != nil {
		c.schedule(series{id, model.TransferSnapshot}, s.Keep)
	}
	if s := spec.HomeBackups; s != nil {
		c.schedule(series{id, model.TransferBackup}, s.Keep)
		c.data[id].backedUp = true
	}
}

// replaced lets the old content of a volume go, once the restore in place that its owner has asked for is whole.
func (c *custody) replaced(old, id string) {
	if d := c.data[old]; d != nil && d.restored {
		c.data[id].backedUp, d.backedUp = d.backedUp, false
		c.allow(old, false)
	}
	c.replaces[id] = old
}

func dropsDisks(r *model.Reservation) bool {
	return !r.Live() || r.State == api.StateEnding && r.Outcome != api.StateParked
}

func (c *custody) learn(v *fsm.View, d *model.DataVolume, cluster string) {
	if c.data[d.ID] == nil && (d.Made && d.GoneIndex == 0 || cluster != "") {
		c.data[d.ID] = &datum{name: v.DataName(d), cluster: cluster, origin: c.first(d.Origin), created: d.Created}
	}
	if known := c.data[d.ID]; known != nil && d.Named() {
		if expired(known.expires) && !expired(d.Expires) {
			known.lapsed = known.expires
		}
		known.expires = d.Expires
	}
}

// ended lets the homes of a reservation go, if its owner has released it or its time is over.
func (c *custody) ended(before *fsm.View, old, r *model.Reservation) {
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
	if old.ReadyAt.IsZero() && old.ParkedAt.IsZero() { // nobody could log in yet
		c.allow(d.ID, true)
	} else if len(c.consents[r.ID]) > 0 || time.Now().Add(early).After(end) {
		c.allow(d.ID, false)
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
	err := c.wanted(id)
	over := func(t time.Time) bool { return !t.IsZero() && time.Since(t)+early >= c.keep }
	switch {
	case err != nil:
	case c.purges(id) || c.purges(d.cluster) || c.surplus(id):
		return nil
	case !over(d.expires) && !slices.ContainsFunc(c.consents[id], func(o *consent) bool { return over(o.since) }):
		err = fmt.Errorf("it is to stay for %s after its deletion, and its store has room", c.keep)
	case d.backedUp && w.disks.used[id] && !w.backedUp(id, h.machine.Records(id)):
		err = errors.New("its schedule has made no last backup")
	default:
		return nil
	}
	known := diskOf(w.log.view, id)
	return fmt.Errorf("%s removes the last copy of %s (%s, by the state on %q): %w", h.id, d.name, id, known.Location().Server(), err)
}

// wanted returns an error unless a datum may be deleted.
func (c *custody) wanted(id string) error {
	if d := c.data[id]; d == nil || len(c.consents[id]) > 0 || c.surplus(id) || expired(d.expires) {
		return nil
	}
	return errors.New("nobody has asked for that, and its time has not ended")
}

func expired(t time.Time) bool { return !t.IsZero() && time.Until(t) < early }

// surplus reports whether the schedule that has made a snapshot has made enough newer ones.
func (c *custody) surplus(id string) bool {
	d := c.data[id]
	keep, scheduled := c.keeps[series{d.origin, model.TransferSnapshot}]
	for _, o := range c.data {
		if o.origin == d.origin && o.created.After(d.created) {
			keep--
		}
	}
	return scheduled && keep <= 0 && !c.w.disks.used[id] // one that a guest has written to is no snapshot
}

// checkCopies returns an error if the last entry has given up a snapshot or a backup without need.
func (c *custody) checkCopies(before, v *fsm.View) error {
	w := c.w
	for _, x := range before.Transfers() {
		if !x.Active() || x.Kind != model.TransferSnapshot && x.Kind != model.TransferBackup || w.log.format < formatKeepsData {
			continue
		}
		now, there := v.Transfer(x.ID)
		if there && now.Failed == "" || !there && w.host(x.To).holds(x.Into) {
			continue
		}
		since := x.Began.Add(-early)
		into, _ := before.DataVolume(x.Into)
		if len(c.consents[x.Into]) == 0 && !expired(into.Expires) && x.Replaces == "" && !w.host(x.To).lacksRoom(x.Try.Disks[0].SizeBytes) && c.spoiled[x.Volume].Before(since) && !w.disks.lost[x.Volume] && w.calmSince(since) {
			return fmt.Errorf("the %s of %s is destroyed while it is under way: %s", x.Kind, x.Volume, now.Failed)
		}
	}
	return nil
}

// calmSince reports whether nothing has been wrong with any host since a time.
func (w *World) calmSince(t time.Time) bool {
	return w.stirred.Before(t) && w.suffering == 0 && !slices.ContainsFunc(w.hosts, func(h *host) bool { return !h.inOrder() })
}
