package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HostForget removes a host for good: one that is dead or has left. Nobody waits for its word any
// more, what was on its disks is lost, and it can never register again.
//
// Its record stays, as HostForgotten, while something is still booked on it: nodes that are on their
// way to other hosts, promises without room elsewhere, data volumes that nobody has deleted yet.
type HostForget struct {
	Host   string
	Reason string
	By     string
	Notice string // signed by the CA, for hosts without the replicated state
	// KeepsClusters says that no reservation ends with its disks; see disk_loss.go. Restore has the leader restore what
	// has a backup. Backups has the latest ones that the leader has found.
	KeepsClusters, Restore bool           `json:",omitempty"`
	Backups                []LatestBackup `json:",omitempty"`
}

const tabForgotten table[model.Forgotten] = "forgotten"

var _ = registerTable(tabForgotten, schema[model.Forgotten]{
	place: 19, since: 5,
	id:     func(h *model.Forgotten) string { return key(h.ID) },
	checks: []func(*View) error{(*View).checkForgotten},
})

// ErrForgotten says that a host was forgotten.
var ErrForgotten = fmt.Errorf("host was forgotten: %w", ErrUnknownHost)

var _ = register[HostForget](TypeHostForget)

func (c HostForget) apply(t *tx) error {
	old, err := t.host(c.Host)
	if err != nil {
		return err
	}
	if err := checkReason(c.Reason, true); err != nil {
		return err
	}
	switch {
	case old.Status == model.HostForgotten:
		return nil
	case old.Status == model.HostAlive:
		return fmt.Errorf("host %s is alive: %w", old.Name, ErrState)
	case c.Notice == "" || len(c.Notice) > model.NoticeBytesMax:
		return invalid("notice of %d bytes: want 1-%d", len(c.Notice), model.NoticeBytesMax)
	}
	old = t.dropReboot(old)
	h := *old
	for _, m := range old.Maintenance {
		t.unbookAll(m.Owner())
	}
	h.Status, h.StatusSince, h.Maintenance = model.HostForgotten, t.now, nil
	t.put(tabHosts, &h)
	t.put(tabForgotten, &model.Forgotten{ID: h.ID, Name: h.Name, Time: t.now, Reason: c.Reason, By: clip(c.By), Notice: c.Notice})
	t.emit("", h.ID, event.HostForgotten{Host: h.Name, By: actorOf(c.By), Reason: c.Reason})
	if c.KeepsClusters {
		c.markLosses(t, &h, old.StatusSince)
	} else if t.has(lossReports) {
		t.tellLosses(&h)
	}
	t.liftPeerBar(h.ID)
	reported := t.reservationsReportedBy(h.ID)
	t.silence(h.ID)
	t.loseImages()
	t.keepImports()
	t.loseDeleted(&h)
	t.dataGone(h.ID)
	for _, o := range all(scan[model.Host](t.reader, tabHosts, "id", "")) {
		t.touch(o.ID) // its images, disks and networks may be in any assignment
	}
	for _, id := range t.ownersOn(h.ID) {
		if r, err := t.reservation(id); err == nil {
			c.loseDisks(t, clone(r), &h)
		}
		for _, r := range t.concerned(id) {
			t.settle(r)
		}
	}
	for _, id := range t.networksHeldFor(h.ID) {
		t.settle(id)
	}
	if t.has(forgetSettlesReported) {
		for _, id := range reported { // a cluster that ends also waits for a disk that it has given up and no longer books
			t.settle(id)
		}
	}
	t.eased = append(t.eased, h.ID)
	return nil
}

// loseImages has images built again that no host has any more.
func (t *tx) loseImages() {
	for _, old := range all(scan[model.Image](t.reader, tabImages, "id", "")) {
		if old.Digest == "" || old.Retired || old.Imported != nil || len(t.ImageHosts(old.Recipe)) > 0 {
			continue
		}
		img := *old
		img.Digest, img.SizeBytes, img.State, img.Message, img.Builder, img.Wanted = "", 0, model.ImageWanted, "", "", t.now
		img.Ahead = img.Ahead && !t.imageInDemand(img.Recipe)
		t.put(tabImages, &img)
		t.imageChanged(img.Recipe)
	}
}

// reservationsReportedBy returns the reservations that a host's last report names, in order.
func (r reader) reservationsReportedBy(host string) (ids []string) {
	for o := range scan[objectRow](r, tabObjects, "id", key(host)) {
		if o.Reservation != "" {
			ids = append(ids, o.Reservation)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// silence removes what a host has said.
func (t *tx) silence(host string) {
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "id", key(host))) {
		t.del(tabObjects, o)
	}
	if rep, ok := first[reportRow](t.reader, tabReports, "id", key(host)); ok {
		t.del(tabReports, rep)
	}
}

// ownersOn returns who has something booked on a host, in order.
func (r reader) ownersOn(host string) []string {
	var out []string
	for b := range scan[Booking](r, tabBookings, "host", key(host)) {
		out = append(out, b.Owner)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// loseDisks tells a reservation that its disks on a forgotten host are lost. A worker of a parked
// cluster gets a new disk when that comes back.
func (c HostForget) loseDisks(t *tx, r *model.Reservation, h *model.Host) {
	if !r.Placed() || len(r.Nodes) == 0 {
		return
	}
	if r.Nodes[0].Location().On(h.ID) && !c.KeepsClusters {
		why := fmt.Sprintf("the disk of its frontend was on host %s, which is gone for good", h.Name)
		if r.State != api.StateEnding {
			t.end(r, api.StateFailed, why)
		} else if r.Outcome == api.StateParked {
			t.hurry(r, api.StateFailed, why)
		}
		return
	}
	if r.Kept && t.dropLostDisks(r) {
		t.touchAll(r.ID)
		t.rehold(r)
		t.save(r)
	}
}

// dropLostDisks makes the workers of a cluster whose disks are kept forget those on forgotten hosts.
func (t *tx) dropLostDisks(r *model.Reservation) (any bool) {
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if i == 0 || n.Volume == "" || !t.locationGone(n.Location()) {
			continue
		}
		t.deleteDisk(n.Volume, api.CauseLost)
		if !t.has(lossReports) { // tellLosses has said so otherwise
			t.emit(r.ID, n.Location().Server(), event.ClusterDiskLost{Disk: event.Disk{Cluster: r.Name, Node: n.Name}, Host: t.locationName(n.Location()), Replaced: true})
		}
		n.Volume = ""
		n.Sit(model.Seat{Host: n.Host})
		any = true
	}
	return any
}

// forgotten reports whether a host was forgotten, also after its record is gone.
func (r reader) forgotten(host string) bool {
	_, ok := first[model.Forgotten](r, tabForgotten, "id", key(host))
	return ok
}

// bury removes the record of a forgotten host once nothing is booked on it.
func (t *tx) bury(h *model.Host) {
	for range scan[Booking](t.reader, tabBookings, "host", key(h.ID)) {
		return
	}
	t.del(tabHosts, h)
	t.state.HostsIndex, t.hosts = t.index, nil
	if row, ok := first[touchedRow](t.reader, tabTouched, "id", key(h.ID)); ok {
		t.del(tabTouched, row)
	}
}

// member returns a host that was not forgotten.
func (r reader) member(id string) (*model.Host, error) {
	h, err := r.host(id)
	if err == nil && h.Status == model.HostForgotten {
		return nil, fmt.Errorf("host %s: %w", h.Name, ErrForgotten)
	}
	return h, err
}

// Forgotten returns the hosts that are no members any more, by id.
func (v *View) Forgotten() []model.Forgotten {
	return list(scan[model.Forgotten](v.reader, tabForgotten, "id", ""))
}

// ForgottenHost returns one of them.
func (v *View) ForgottenHost(id string) (model.Forgotten, bool) {
	return get[model.Forgotten](v.reader, tabForgotten, key(id))
}

// checkForgotten checks that a forgotten host holds nothing back: it has no reports, and its record is
// there only while something is booked on it.
func (v *View) checkForgotten() error {
	for _, h := range v.Forgotten() {
		row, there := v.Host(h.ID)
		_, reported := v.HostStatus(h.ID)
		if booked := len(v.OwnersOn(h.ID)) > 0; there != booked || there && row.Status != model.HostForgotten || reported {
			return fmt.Errorf("host %s was forgotten: its record is %+v, there is %v, booked %v, reported %v", h.ID, row, there, booked, reported)
		}
	}
	return nil
}
