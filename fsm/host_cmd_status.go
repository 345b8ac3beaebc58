package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HostStatusSet is the leader's word on hosts: alive, dead or left.
type HostStatusSet struct {
	Host   string
	Status string
	// Away is Host.Away of a host that is alive. Others keep theirs.
	Away time.Time `json:",omitzero"`
}

var _ = register[HostStatusSet](TypeHostStatusSet)

func (c HostStatusSet) apply(t *tx) error {
	old, err := t.host(c.Host)
	if err != nil {
		return err
	}
	switch c.Status {
	case model.HostAlive, model.HostDead, model.HostLeft:
	default:
		return invalid("host status %q: want alive, dead or left", c.Status)
	}
	h := *old
	if c.Status == model.HostAlive && t.has(hostAbsence) {
		h.Away = c.Away.UTC()
	}
	switch {
	case old.Status == model.HostForgotten:
		return nil
	case h.Away.After(t.now.Add(model.AwayMax)):
		return invalid("host %s is to be away until %s: want at most %s from now", h.Name, h.Away, model.AwayMax)
	case h.Away.After(old.Away) && old.Status != model.HostAlive:
		return fmt.Errorf("host %s is %s: %w", h.Name, old.Status, ErrState) // its nodes may run elsewhere
	case old.Status == c.Status && h.Away.Equal(old.Away):
		return nil
	case old.Status == c.Status:
		t.put(tabHosts, &h)
		return nil
	}
	many := len(t.LostTogether()) > 0 || t.inShutdown() // then it is no news
	h.SetStatus(c.Status, t.now)
	t.put(tabHosts, &h)
	t.emitHostStatus(&h)
	t.extendOldDisks(old)
	t.keepImports()
	t.hostMoved(h.ID)
	if lost := t.LostTogether(); len(lost) > 0 && !many && t.has(manyLostEvent) {
		names := make([]string, len(lost))
		for i := range lost {
			names[i] = lost[i].Name
		}
		t.emit("", h.ID, event.HostsLostTogether{Hosts: event.Few(names)})
	}
	return nil
}

// emitHostStatus records the event for a host whose status has changed.
func (t *tx) emitHostStatus(h *model.Host) {
	e := model.Event{Host: h.ID}.With(t.hostStatusEvent(h))
	if !t.has(hostOffEvents) {
		e.Kind = "host." + h.Status
	}
	t.storeEvent(e)
}

func (t *tx) hostStatusEvent(h *model.Host) event.Event {
	if h.Status == model.HostAlive {
		return event.HostAlive{Host: h.Name}
	}
	e := event.HostDown{Host: h.Name, Left: h.Status == model.HostLeft}
	switch h.PlannedAbsence() {
	case model.AbsentForReboot:
		e.For = event.HostAbsenceReboot
	case model.AbsentForMaintenance:
		e.For = event.HostAbsenceMaintenance
	}
	if t.inShutdown() && t.state.Shutdown.Stage != api.ShutdownStopping {
		e.For = event.HostAbsenceShutdown
	}
	return e
}

// hostMoved settles whatever has to do with a host that came or went. Its
// images count as sources only while it lives.
func (t *tx) hostMoved(host string) {
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "id", key(host, model.KindImage))) {
		t.touchFetchers(o.ID, host)
		if t.alive(host) && t.findImage(host, o.ID) {
			t.imageChanged(o.ID)
		}
	}
	t.settleOn(host, "")
}

// settleOn calls settleAfter for each reservation that has a part on the host.
func (t *tx) settleOn(host, reporter string) {
	for _, b := range all(scan[Booking](t.reader, tabBookings, "host", key(host))) {
		for _, id := range t.concerned(b.Owner) {
			t.settleAfter(id, reporter)
		}
	}
}

// touchFetchers touches the hosts that are told where an image is, because its sources have changed. A host that has
// all of it is not told. The source that has changed is touched too.
func (t *tx) touchFetchers(recipe, source string) {
	img, ok := first[model.Image](t.reader, tabImages, "id", key(recipe))
	if !t.has(sourcesOnlyForFetchers) || !ok || img.Digest == "" {
		t.touchUsers(recipe)
		return
	}
	hosts := slices.DeleteFunc(slices.Clone(img.Keepers), t.forgotten)
	if img.Imported != nil {
		hosts = append(hosts, img.Imported.Keepers...)
	}
	for _, r := range t.ImageUsers(recipe) {
		hosts = append(hosts, t.involved(r)...)
	}
	seen := map[string]bool{} // each host is in the list once for each of its clusters
	for _, h := range hosts {
		if seen[h] {
			continue
		}
		seen[h] = true
		if h == source || !t.hasWhole(h, img) {
			t.touch(h)
		}
	}
}

// touchUsers touches every host that has to have the image.
func (t *tx) touchUsers(recipe string) {
	t.touchImageKeepers(recipe)
	for _, r := range t.ImageUsers(recipe) {
		t.touchAll(r)
	}
	if img, ok := first[model.Image](t.reader, tabImages, "id", key(recipe)); ok && img.Builder != "" {
		t.touch(img.Builder)
	} else if ok && img.Imported != nil {
		for _, id := range img.Imported.Keepers {
			t.touch(id)
		}
	}
}
