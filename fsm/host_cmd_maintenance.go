package fsm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// MaintenanceSet plans a maintenance of a host. Promises that are in its way move afterwards, as far
// as there is room. Owners of clusters that stay are told.
type MaintenanceSet struct {
	Host        string
	Maintenance model.Maintenance // without what is booked
}

// MaintenanceEnd takes a maintenance back, or ends it early.
type MaintenanceEnd struct{ Host, ID, By string }

var (
	_ = register[MaintenanceSet](TypeMaintenanceSet)
	_ = register[MaintenanceEnd](TypeMaintenanceEnd)
)

func (c MaintenanceSet) apply(t *tx) error {
	old, err := t.member(c.Host)
	if err != nil {
		return err
	}
	m := c.Maintenance
	m.Start, m.End, m.By = m.Start.UTC(), m.End.UTC(), clip(m.By)
	m.Cover(old)
	if err := checkReason(m.Reason, false); err != nil {
		return err
	}
	switch {
	case !validID(m.ID) || !m.End.After(m.Start) || !m.End.After(t.now) || m.End.After(t.now.Add(model.HorizonMax)):
		return invalid("maintenance %q from %s to %s: want an id, and times ahead in order", m.ID, m.Start, m.End)
	case len(old.Maintenance) >= model.MaintenancesMax:
		return invalid("host %s has %d maintenances planned: want at most %d", old.Name, len(old.Maintenance), model.MaintenancesMax)
	}
	for _, o := range old.Maintenance {
		if o.ID == m.ID {
			return nil // repeated
		}
		if !o.Reboot && m.Start.Before(o.End) && o.Start.Before(m.End) { // a reboot gives way
			return fmt.Errorf("host %s is under maintenance from %s to %s already: %w", old.Name, o.Start.Format(time.RFC3339), o.End.Format(time.RFC3339), ErrState)
		}
	}
	h := *old
	h.Maintenance = append(slices.Clone(old.Maintenance), m)
	t.put(tabHosts, &h)
	t.book(m.Booking(h.ID))
	t.touchSchedulersOn(h.ID)
	t.emit("", h.ID, event.HostMaintenancePlanned{Host: h.Name, Start: m.Start, End: m.End, By: event.Actor(m.By), Reason: m.Reason})
	t.tellMaintenance(&h, &m, "which is under maintenance "+m.Span()+": "+m.Reason, func(cluster string) event.Event {
		return event.HostMaintenanceAnnounced{Cluster: cluster, Host: h.Name, Start: m.Start, End: m.End, Reason: m.Reason}
	})
	t.hostMoved(h.ID)
	return nil
}

func (c MaintenanceEnd) apply(t *tx) error {
	old, err := t.host(c.Host)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(old.Maintenance, func(m model.Maintenance) bool { return m.ID == c.ID })
	if i < 0 {
		return nil
	}
	m, h := old.Maintenance[i], *old
	if m.Reboot {
		return t.cancelReboot(h, c.By)
	}
	h.Maintenance = slices.Delete(slices.Clone(old.Maintenance), i, i+1)
	t.put(tabHosts, &h)
	t.unbookAll(m.Owner())
	t.touchSchedulersOn(h.ID)
	t.emit("", h.ID, event.HostMaintenanceCancelled{Host: h.Name, Start: m.Start, End: m.End, By: actorOf(c.By)})
	t.tellMaintenance(&h, &m, "and its maintenance "+m.Span()+" is cancelled", func(cluster string) event.Event {
		return event.HostMaintenanceWithdrawn{Cluster: cluster, Host: h.Name, Start: m.Start, End: m.End}
	})
	t.hostMoved(h.ID)
	return nil
}

// IsMaintenance reports whether a booking is for the maintenance of a host.
func IsMaintenance(b *Booking) bool { return strings.HasPrefix(b.Owner, model.MaintenanceOwner) }

// tellMaintenance notifies the running clusters that will use a host during a maintenance. news ends the sentence of the
// notice for their users, and about returns the event for a cluster.
func (t *tx) tellMaintenance(h *model.Host, m *model.Maintenance, news string, about func(cluster string) event.Event) {
	for _, id := range t.ownersOn(h.ID) {
		old, err := t.reservation(id)
		if err != nil || !old.Running() || !m.Meets(old) {
			continue
		}
		r := clone(old)
		text := fmt.Sprintf("%s has nodes or disks on host %s, %s", r.Name, h.Name, news)
		if !t.has(plainReasons) { // these entries use the operator's reason as a format
			text = fmt.Sprintf("%s runs on host %s, "+news, r.Name, h.Name)
		}
		t.emit(r.ID, h.ID, about(r.Name))
		t.notice(r, text)
		t.save(r)
	}
}

// pastMaintenance removes what is over from a copy of a host.
func (t *tx) pastMaintenance(h *model.Host) {
	h.Maintenance = slices.DeleteFunc(slices.Clone(h.Maintenance), func(m model.Maintenance) bool {
		over := !m.End.After(t.now) && !m.Reboot
		if over {
			t.unbookAll(m.Owner())
			t.touchSchedulersOn(h.ID)
		}
		return over
	})
	if len(h.Maintenance) == 0 {
		h.Maintenance = nil
	}
}

// usedLine returns the line of a host without its maintenances.
func (r reader) usedLine(h *model.Host) calendar.Line {
	line := r.line(h.ID)
	for i := range h.Maintenance {
		line = line.Remove(h.Maintenance[i].Booking(h.ID))
	}
	return line
}

// maintenanceBookings returns what the times of maintenance hold of a host.
func maintenanceBookings(h *model.Host) (out []*Booking) {
	for i := range h.Maintenance {
		out = append(out, h.Maintenance[i].Booking(h.ID))
	}
	return out
}

// splitReason splits the reason of one of a host's cordons for an event. It returns what an operator has typed, and the
// time of the maintenance if one owns the cordon.
func splitReason(h *model.Host, reason string) (typed string, during event.MaintenanceTime) {
	for _, c := range h.AllCordons() {
		if end, typed, ok := c.MaintenanceReason(); ok && c.Reason == reason {
			during.End = end
			if i := slices.IndexFunc(h.Maintenance, func(m model.Maintenance) bool { return m.ID == c.ID }); i >= 0 {
				during = event.MaintenanceTime{Start: h.Maintenance[i].Start, End: h.Maintenance[i].End}
			}
			return typed, during
		}
	}
	return reason, during
}
