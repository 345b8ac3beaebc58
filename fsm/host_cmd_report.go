package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HostReport stores the report of a host.
type HostReport model.HostReport

var _ = register[HostReport](TypeHostReport)

func (c HostReport) apply(t *tx) error {
	if err := c.check(t); err != nil {
		return err
	}
	if c.Applied >= t.state.Founded && !t.inRecovery() { // else it answers an assignment of an earlier Raft group
		t.takeReport(c)
	}
	return nil
}

func (c HostReport) check(t *tx) error {
	if _, err := t.host(c.Host); err != nil {
		return err
	}
	if t.forgotten(c.Host) {
		return fmt.Errorf("report of host %s: %w", c.Host, ErrForgotten)
	}
	if c.Applied > t.index {
		return invalid("report of host %s has seen index %d, which is ahead of %d", c.Host, c.Applied, t.index)
	}
	if len(c.Objects) > model.ObjectsMax {
		return invalid("report of %d objects: at most %d", len(c.Objects), model.ObjectsMax)
	}
	for _, o := range c.Objects {
		if o.Kind == "" || o.ID == "" || o.State == "" {
			return invalid("report of host %s has an object of kind %q, id %q, state %q", c.Host, o.Kind, o.ID, o.State)
		}
	}
	return nil
}

// takeReport stores what differs from the last report, then settles every
// reservation that it may concern.
func (t *tx) takeReport(c HostReport) {
	t.countLate(c.Host)
	t.put(tabReports, &reportRow{Host: c.Host, Applied: c.Applied, Time: t.now})
	s := &survey{t: t, host: c.Host, concerned: map[string]bool{}}
	s.merge(c.Objects)
	s.rest()
	t.dataGone(c.Host)
	t.unbar(c)
	reporter := c.Host
	if s.images || s.learned || !t.has(partialSettling) {
		reporter = "" // the nodes of all hosts may wait for an image
	}
	for _, id := range slices.Sorted(maps.Keys(s.concerned)) {
		t.settleAfter(id, reporter)
	}
}

// survey is one report being taken in.
type survey struct {
	t         *tx
	host      string
	concerned map[string]bool // reservations to settle
	images    bool            // an image object changed
	learned   bool            // an image that is wanted was found
}

// merge replaces the host's objects; the last of two with one name counts.
func (s *survey) merge(objects []model.Object) {
	t := s.t
	fresh := map[string]*objectRow{}
	for _, o := range objects {
		o.Message, o.Full = clip(o.Message), clip(o.Full)
		o.Label.Project, o.Label.Name = clip(o.Label.Project), clip(o.Label.Name)
		o.ShareTrouble = clip(o.ShareTrouble)
		o.Repair, o.CutOff, o.Pause = clip(o.Repair), clip(o.CutOff), clip(o.Pause)
		o.Output, o.Inventory = clipOutput(o.Output), boundInventory(o.Inventory)
		o.Run.Message, o.Run.Log = clip(o.Run.Message), clipOutput(o.Run.Log)
		if len(o.Queue) > queueBytesMax {
			o.Queue = ""
		}
		if len(o.Workers) > queueBytesMax {
			o.Workers = ""
		}
		switch data, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID)); {
		case ok && o.Kind == model.KindVolume:
			o.Reservation = data.AwaitedBy() // a project's outlives each
		case o.Reservation == "":
			o.Reservation = t.ownerOf(&o)
		}
		k := string(key(o.Kind, o.ID))
		if old := fresh[k]; old != nil && o.Kind == model.KindImage && t.prefers(&old.Object) {
			continue // two builds of one recipe: the one that clusters use counts
		}
		fresh[k] = &objectRow{Host: s.host, Object: o}
	}
	for _, o := range objects {
		row := fresh[string(key(o.Kind, o.ID))]
		s.made(row)
		s.grown(row)
		s.takeCensus(row)
	}
	for _, old := range all(scan[objectRow](t.reader, tabObjects, "id", key(s.host))) {
		k := string(key(old.Kind, old.ID))
		now, kept := fresh[k]
		delete(fresh, k)
		switch {
		case !kept:
			t.del(tabObjects, old)
			s.changed(old, nil)
		case now.Object != old.Object:
			if now.State == model.ObjKept {
				now.Discard, now.Disputed = old.Discard, old.Disputed
			}
			t.put(tabObjects, now)
			s.changed(old, now)
		}
	}
	rest := slices.SortedFunc(maps.Values(fresh), func(a, b *objectRow) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.ID, b.ID))
	})
	for _, now := range rest {
		t.put(tabObjects, now)
		s.changed(nil, now)
	}
	for _, o := range objects {
		s.found(o)
	}
}

// made remembers that a volume has been made. It looks at what is there, not at
// what changed, so that no order of commands can leave it out.
func (s *survey) made(o *objectRow) {
	if o.Kind != model.KindVolume || o.State != model.ObjReady && !s.t.copiedInGap(o) {
		return
	}
	if d, ok := first[model.DataVolume](s.t.reader, tabDataVolumes, "id", key(o.ID)); ok && d.Location().On(s.host) && !d.Made && !d.Filling {
		now := *d
		now.Made, now.From = true, ""
		s.t.dataEvent(s.t.putData(now), event.VolumeReady{Volume: d.Name, Host: s.t.hostName(s.host)})
		s.t.touch(s.host)
		if d.From != "" {
			s.t.copied(d)
		}
	}
	v, ok := first[model.Volume](s.t.reader, tabVolumes, "id", key(o.ID))
	if !ok || !v.Location().On(s.host) || v.Made {
		return
	}
	s.ranWithout(v)
	now, _ := get[model.Volume](s.t.reader, tabVolumes, key(o.ID))
	now.Made = true
	if img, ok := first[model.Image](s.t.reader, tabImages, "id", key(v.Recipe)); ok {
		now.ImageDigest = img.Digest
	}
	s.t.put(tabVolumes, &now)
	s.t.touch(s.host)
}

// prefers says whether the object is the very image that the record names.
func (t *tx) prefers(o *model.Object) bool {
	img, ok := first[model.Image](t.reader, tabImages, "id", key(o.ID))
	return ok && img.Digest != "" && img.Digest == o.Digest
}

// found learns of an image that is wanted and is here already. Like made it
// looks at what is there: the host may have said the same before it was asked.
func (s *survey) found(o model.Object) {
	if o.Kind == model.KindImage && s.t.findImage(s.host, o.ID) {
		for _, r := range append(s.t.ImageUsers(o.ID), s.t.awaiting(o.ID)...) {
			s.concerned[r] = true
		}
		s.learned = true
	}
}

// ownerOf finds whose an object is that does not say so.
func (t *tx) ownerOf(o *model.Object) string {
	switch o.Kind {
	case model.KindNode, model.KindDrain:
		id, _, _ := strings.Cut(o.ID, "/")
		return id
	case model.KindVolume:
		if v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(o.ID)); ok {
			return v.Reservation
		}
	case model.KindNetwork:
		if l, ok := first[model.Lease](t.reader, tabLeases, "id", key(LeaseVLAN, o.ID)); ok {
			return l.Reservation
		}
	}
	return ""
}

// changed notes what the change of one object concerns; old or now may be nil.
func (s *survey) changed(old, now *objectRow) {
	t, o := s.t, now
	if o == nil {
		o = old
	}
	for _, x := range []*objectRow{old, now} {
		if x != nil && x.Reservation != "" {
			s.concerned[x.Reservation] = true
		}
	}
	if (old != nil && old.State == model.ObjKept) != (now != nil && now.State == model.ObjKept) {
		t.touch(s.host) // which is told whether it runs elsewhere
	}
	moved := old == nil || now == nil || old.State != now.State || old.Generation != now.Generation || old.Migration != now.Migration
	data, isData := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	isData = isData && o.Kind == model.KindVolume && data.Location().On(s.host)
	if isData && moved && data.Reservation != "" {
		t.touchAll(data.Reservation)
		s.concerned[data.Reservation] = true
	}
	if !isData || data.Of != "" {
		data = nil // homes are reported like the other disks of their cluster
	}
	switch o.Kind {
	case model.KindVolume:
		if v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(o.ID)); ok && moved && v.Location().On(s.host) {
			if r, err := t.reservation(v.Reservation); err == nil {
				if n, ok := nodeNamed(r, v.Node); ok {
					t.touch(n.Host)
					if to := n.Destination(); to != "" {
						t.touch(to)
					}
				}
			}
		}
	case model.KindNode:
		t.tellRepair(old, now)
		t.tellCutOff(old, now)
		t.tellPause(old, now)
	case model.KindImage:
		s.images = true
		learned := t.learnImage(s.host, o.ID)
		if learned || old.whole("") != now.whole("") || old.whole("") && old.Digest != now.Digest {
			if learned {
				t.touchUsers(o.ID)
			} else {
				t.touchFetchers(o.ID, s.host)
			}
			for _, r := range append(t.ImageUsers(o.ID), t.awaiting(o.ID)...) {
				s.concerned[r] = true
			}
		}
	}
	if now != nil && now.Kind == model.KindVolume && now.State == model.ObjReady && now.Message != "" && (old == nil || old.Message != now.Message) {
		s.tellFault(now, data, event.DiskDamaged{Disk: s.reportedDisk(now, data), Report: api.Stored(now.Message)})
	}
	if now != nil && now.Missing() && t.keepsBack() {
		return // another host may have it; RemovalsAllow tells of those that none has
	}
	wasMissing := old != nil && old.Missing()
	isMissing := now != nil && now.Missing()
	if isMissing && !wasMissing && t.has(lossReports) {
		t.tellGone(s.host, o.ID)
	}
	if now != nil && now.State == model.ObjFailed && moved {
		switch now.Kind {
		case model.KindVolume:
			s.tellFault(now, data, event.DiskFailed{Disk: s.reportedDisk(now, data), Report: api.Stored(now.Message)})
		case model.KindNetwork:
			t.emit(now.Reservation, s.host, event.NetworkFailedOnHost{ID: now.ID, Host: t.hostName(s.host), Report: api.Stored(now.Message)})
		}
	}
}

// reportedDisk names a disk of the report for an event. data is its data volume, or nil.
func (s *survey) reportedDisk(o *objectRow, data *model.DataVolume) event.ReportedDisk {
	disk := event.ReportedDisk{ID: o.ID, Host: s.t.hostName(s.host)}
	if data != nil {
		disk.Volume = data.Name
	}
	return disk
}

// tellFault records an event about a disk of the report. data is its data volume, or nil.
func (s *survey) tellFault(o *objectRow, data *model.DataVolume, e event.Event) {
	if data != nil {
		s.t.dataEvent(data, e)
	} else {
		s.t.emit(o.Reservation, s.host, e)
	}
}

// rest adds the reservations that the report as such concerns: those that wait
// for this host's word.
func (s *survey) rest() {
	for _, id := range s.t.networksHeldFor(s.host) {
		s.concerned[id] = true
	}
	for b := range scan[Booking](s.t.reader, tabBookings, "host", key(s.host)) {
		r, err := s.t.reservation(b.Owner)
		if err != nil || !r.Placed() && len(r.Vacated) == 0 {
			continue
		}
		waits := r.State == api.StateEnding || r.State == api.StateProvisioning && s.images ||
			slices.ContainsFunc(r.Vacated, func(v model.Vacated) bool { return v.Host == s.host })
		for i := 0; i < len(r.Nodes) && !waits; i++ {
			n := &r.Nodes[i]
			waits = n.State == model.NodeLost && n.Host == s.host || n.LeftIndex != 0 && (n.Host == s.host || n.Location().On(s.host)) ||
				n.Drains() && n.LeftIndex == 0 && r.Nodes[0].Host == s.host || (n.Power.Index != 0 || n.Lag.Index != 0) && n.Host == s.host ||
				n.Destination() == s.host
		}
		if waits {
			s.concerned[r.ID] = true
		}
	}
}
