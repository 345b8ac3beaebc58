package world

import (
	"cmp"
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
	w         *World
	keep      time.Duration         // for which the operator wants deleted data to stay
	replaces  map[string]string     // by the disk that a restore in place fills
	data      map[string]*datum     // homes, data volumes and snapshots, by id
	consents  map[string][]*consent // by the id of a datum or a reservation
	keeps     map[series]int        // the least that an owner has asked a schedule to keep
	spoiled   map[string]time.Time  // by volume: when somebody last asked for what ends a copy of it
	keptUntil map[string]time.Time  // by reservation: until when its owner was told that it has its homes
	opened    map[string]bool       // the reservations that were ready once
	// retention and backupRetention say how long scheduled copies must stay. The former is by the id of the copy's disk.
	retention       map[string]time.Duration
	backupRetention map[backupKey]time.Duration
	siteCopies      map[string]*host // the store of each copy that a schedule of the site has begun
}

// datum is a volume that was whole once.
type datum struct {
	name     string
	cluster  string // whose homes it has
	origin   string // whose schedule has made it
	created  time.Time
	seen     time.Time // when it was last known to exist
	deleted  time.Time // since when it can be taken back
	restored bool      // its owner has asked for a restore in place
	expires  time.Time // as its owner was told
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
	if !w.copying && w.seed%8 != 0 && w.seed%8 != 6 {
		return
	}
	m, _ := w.log.view.Meta()
	policy := m.Policy.OrDefault()
	policy.KeepDeleted = pick(w, []time.Duration{0, 90 * time.Minute, api.KeepDeletedDefault})
	w.custody.keep = policy.KeepDeleted
	if w.hasSiteSchedules() {
		policy.Snapshots = model.Schedule{Every: 30 * time.Minute, Keep: 2}
		policy.Backups = model.Schedule{Every: time.Hour, Keep: 2}
	}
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
	given := &consent{since: time.Now(), purge: purge || c.isShownAsSiteSnapshot(id), open: true}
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
	return ok && slices.Contains([]api.Code{api.CodeConflict, api.CodeNotFound, api.CodeForbidden}, p.Code)
}

func (c *custody) allow(id string, purge bool) {
	c.consents[id] = append(c.consents[id], &consent{since: time.Now(), purge: purge || c.isShownAsSiteSnapshot(id)})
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
	c.noteRetention(before, v)
	for r := range v.EachReservation() {
		if r.Modified != v.Index() {
			continue
		}
		if _, told := c.keptUntil[r.ID]; !told { // the answer to its booking says so
			c.keptUntil[r.ID] = homesKeptUntil(r)
		}
		c.opened[r.ID] = c.opened[r.ID] || !r.ReadyAt.IsZero()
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
		old, had := before.DataVolume(d.ID)
		c.noteExpiry(&old, &d)
		if d.Named() && (!had || old.Deleted != nil) { // it is adopted or taken back
			c.consents[d.ID] = slices.DeleteFunc(slices.Clone(c.consents[d.ID]), func(o *consent) bool { return !o.open })
			if known := c.data[d.ID]; known != nil {
				known.deleted = time.Time{}
			}
		} else if d.Named() && old.Replaces != "" {
			c.replaced(old.Replaces, d.ID)
		}
	}
	for _, d := range v.DeletedVolumes("") {
		if old, _ := before.DataVolume(d.ID); old.Deleted == nil && c.matters(d.ID) {
			c.data[d.ID].deleted = time.Now()
			if err := c.wanted(d.ID); err != nil {
				return fmt.Errorf("%s (%s) is deleted: %w", c.data[d.ID].name, d.ID, err)
			}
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
		c.data[d.ID] = &datum{name: v.DataName(d), cluster: cluster, origin: c.first(d.Origin), created: d.Created, expires: d.Expires}
	}
	if known := c.data[d.ID]; known != nil && d.Present() {
		known.seen = time.Now()
	}
}

// noteExpiry notes an expiry of which the owner is told: when a volume gets its name, and when the schedule that
// has made it ends. No other change of the state moves it.
func (c *custody) noteExpiry(old, d *model.DataVolume) {
	named := d.Named() && !old.Named()
	orphaned := d.Origin != "" && old.Expires.IsZero()
	if known := c.data[d.ID]; known != nil && (named || orphaned) {
		known.expires = d.Expires
	}
}

// homesKeptUntil reads from an answer until when a cluster has its homes.
func homesKeptUntil(r *model.Reservation) time.Time {
	switch {
	case r.State == api.StateParked:
		return r.ParkedUntil
	case r.Spec.AtEnd != nil && r.Spec.AtEnd.Action == api.EndPark:
		return r.End.Add(r.Spec.ParkFor())
	}
	return r.End
}

// shortenHomes notes that a cluster's homes need not stay for longer than d from now.
func (c *custody) shortenHomes(cluster string, d time.Duration) {
	c.keptUntil[cluster] = model.Earliest(c.keptUntil[cluster], time.Now().Add(d))
}

// ended lets the homes of a reservation go, if its owner has released it or its time is over.
func (c *custody) ended(before *fsm.View, old, r *model.Reservation) {
	d, ok := before.HomeDisk(old)
	if !ok || r.Spec.KeptHomes() != "" {
		return
	}
	switch {
	case !c.opened[r.ID]: // nobody could log in yet
		c.allow(d.ID, true)
	case r.IsFileAccess(): // its person was told that the home there is temporary
		c.allow(d.ID, false)
	case len(c.consents[r.ID]) > 0:
		c.allow(d.ID, false)
	case c.data[d.ID] != nil:
		c.data[d.ID].expires = c.keptUntil[r.ID]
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
	if !c.matters(id) {
		return nil
	}
	err := c.wanted(id)
	over := func(t time.Time) bool { return !t.IsZero() && w.expired(cmp.Or(d.deleted, t), t.Add(c.keep)) }
	switch {
	case err != nil:
	case c.purges(id) || c.purges(d.cluster) || c.surplus(id):
		return nil
	case !over(d.expires) && !slices.ContainsFunc(c.consents[id], func(o *consent) bool { return over(o.since) }):
		err = fmt.Errorf("it is to stay for %s after its deletion", c.keep)
	case d.backedUp && w.disks.used[id] && !w.backedUp(id, h.machine.Records(id)):
		err = errors.New("its schedule has made no last backup")
	default:
		return nil
	}
	known := diskOf(w.log.view, id)
	return fmt.Errorf("%s removes the last copy of %s (%s, by the state on %q): %w", h.id, d.name, id, known.Location().Server(), err)
}

// matters reports whether a volume has data that somebody could miss.
func (c *custody) matters(id string) bool {
	d := c.data[id]
	if d == nil || c.w.disks.lost[id] {
		return false
	}
	return d.cluster == "" || c.w.disks.used[id]
}

// wanted returns an error unless a datum may be deleted.
func (c *custody) wanted(id string) error {
	if d := c.data[id]; d == nil || len(c.consents[id]) > 0 || c.surplus(id) || c.timeIsOver(id) {
		return nil
	}
	return errors.New("nobody has asked for that, and its time has not ended")
}

func (c *custody) timeIsOver(id string) bool {
	d := c.data[id]
	return d != nil && c.w.expired(d.created, d.expires)
}

// surplus reports whether the schedule that has made a snapshot lets it go: its retention is over, and there are
// enough newer ones or its volume is deleted.
func (c *custody) surplus(id string) bool {
	d := c.data[id]
	if c.yieldsSpace(id) {
		return true
	}
	if retention, promised := c.retention[id]; promised && !c.w.expired(d.created, d.created.Add(retention)) {
		return false
	} else if promised && d.origin != "" && d.expires.IsZero() && !c.w.disks.used[id] {
		if _, deleted := c.deletedAfter(d.origin); deleted {
			return true
		}
	}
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
		if !x.Active() || x.Kind != model.TransferSnapshot && x.Kind != model.TransferBackup {
			continue
		}
		now, there := v.Transfer(x.ID)
		if there && now.Failed == "" || !there && w.host(x.To).holds(x.Into) {
			continue
		}
		if c.siteCopies[x.Into] != nil && (w.host(x.To).wasFilledSince(x.Began) || hasNewCopy(before, v, x.Volume)) {
			continue
		}
		since := x.Began.Add(-early)
		into, _ := before.DataVolume(x.Into)
		if len(c.consents[x.Into]) == 0 && !w.expired(into.Created, into.Expires) && x.Replaces == "" && !w.host(x.To).lacksRoom(x.Try.Disks[0].SizeBytes) && c.spoiled[x.Volume].Before(since) && !w.disks.lost[x.Volume] && w.calmSince(since) {
			return fmt.Errorf("the %s of %s is destroyed while it is under way: %s", x.Kind, x.Volume, now.Failed)
		}
	}
	return nil
}

// calmSince reports whether nothing has been wrong with any host since a time.
func (w *World) calmSince(t time.Time) bool {
	return w.stirred.Before(t) && w.suffering == 0 && !slices.ContainsFunc(w.hosts, func(h *host) bool { return !h.inOrder() })
}
