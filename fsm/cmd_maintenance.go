package fsm

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/internal/calendar"
)

// Maintenance is a time in which a host is not to be used. It is booked like a reservation: with all
// cores and memory that the host had when it was planned. It may overlap what was booked before.
type Maintenance struct {
	ID          string
	Start, End  time.Time
	Reason, By  string
	CPUs        int
	MemoryBytes int64
}

// MaintenanceSet plans a maintenance of a host. Promises that are in its way move afterwards, as far
// as there is room. Owners of clusters that stay are told.
type MaintenanceSet struct {
	Host        string
	Maintenance Maintenance // without what is booked
}

// MaintenanceEnd takes a maintenance back, or ends it early.
type MaintenanceEnd struct{ Host, ID, By string }

var (
	_ = register[MaintenanceSet](TypeMaintenanceSet, "MaintenanceSet")
	_ = register[MaintenanceEnd](TypeMaintenanceEnd, "MaintenanceEnd")
)

// Type is the command's number.
func (MaintenanceSet) Type() Type { return TypeMaintenanceSet }

// Type is the command's number.
func (MaintenanceEnd) Type() Type { return TypeMaintenanceEnd }

func (c MaintenanceSet) apply(t *tx) error {
	old, err := t.member(c.Host)
	if err != nil {
		return err
	}
	m := c.Maintenance
	m.Start, m.End, m.By = m.Start.UTC(), m.End.UTC(), clip(m.By)
	m.cover(old)
	if err := checkReason(m.Reason, false); err != nil {
		return err
	}
	switch {
	case !validID(m.ID) || !m.End.After(m.Start) || !m.End.After(t.now) || m.End.After(t.now.Add(HorizonMax)):
		return invalid("maintenance %q from %s to %s: want an id, and times ahead in order", m.ID, m.Start, m.End)
	case len(old.Maintenance) >= MaintenancesMax:
		return invalid("host %s has %d maintenances planned: want at most %d", old.Name, len(old.Maintenance), MaintenancesMax)
	}
	for _, o := range old.Maintenance {
		if o.ID == m.ID {
			return nil // repeated
		}
		if m.Start.Before(o.End) && o.Start.Before(m.End) {
			return fmt.Errorf("host %s is under maintenance from %s to %s already: %w", old.Name, o.Start.Format(time.RFC3339), o.End.Format(time.RFC3339), ErrState)
		}
	}
	h := *old
	h.Maintenance = append(slices.Clone(old.Maintenance), m)
	t.put(tabHosts, &h)
	t.book(m.booking(h.ID))
	t.event("", h.ID, "host.maintenance", "host %s: %s: %s", h.Name, by("maintenance "+m.span()+" planned", m.By), m.Reason)
	t.tellMaintenance(&h, &m, "%s runs on host %s, which is under maintenance "+m.span()+": "+m.Reason)
	t.hostMoved(h.ID)
	return nil
}

func (c MaintenanceEnd) apply(t *tx) error {
	old, err := t.host(c.Host)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(old.Maintenance, func(m Maintenance) bool { return m.ID == c.ID })
	if i < 0 {
		return nil
	}
	m, h := old.Maintenance[i], *old
	h.Maintenance = slices.Delete(slices.Clone(old.Maintenance), i, i+1)
	t.put(tabHosts, &h)
	t.unbookAll(m.owner())
	t.event("", h.ID, "host.maintenance.cancelled", "host %s: %s", h.Name, by("maintenance "+m.span()+" cancelled", c.By))
	t.tellMaintenance(&h, &m, "%s runs on host %s, and its maintenance "+m.span()+" is cancelled")
	t.hostMoved(h.ID)
	return nil
}

// span is the time of a maintenance, for messages.
func (m *Maintenance) span() string {
	return "from " + m.Start.Format(time.RFC3339) + " to " + m.End.Format(time.RFC3339)
}

// maintenanceOwner begins the owner of each booking for a maintenance.
const maintenanceOwner = "maintenance-"

func (m *Maintenance) owner() string { return maintenanceOwner + m.ID }

func (m *Maintenance) booking(host string) *Booking {
	return &Booking{Host: host, Owner: m.owner(), From: m.Start, Until: m.End, Amounts: m.needs()}
}

// IsMaintenance reports whether a booking is for the maintenance of a host.
func IsMaintenance(b *Booking) bool { return strings.HasPrefix(b.Owner, maintenanceOwner) }

// Meets reports whether a reservation uses its hosts at some time of a maintenance.
func (m *Maintenance) Meets(r *Reservation) bool {
	return r.Provision.Before(m.End) && m.Start.Before(r.End.Add(r.Grace))
}

// Meeting returns the maintenance of a host that a reservation meets first, or nil.
func (h *Host) Meeting(r *Reservation) *Maintenance {
	for i := range h.Maintenance {
		if h.Maintenance[i].Meets(r) {
			return &h.Maintenance[i]
		}
	}
	return nil
}

// tellMaintenance tells the owners of the clusters that run on a host, and will at the time of a
// maintenance.
func (t *tx) tellMaintenance(h *Host, m *Maintenance, format string) {
	for _, id := range t.ownersOn(h.ID) {
		old, err := t.reservation(id)
		if err != nil || !old.Running() || !m.Meets(old) {
			continue
		}
		r := clone(old)
		text := fmt.Sprintf(format, r.Name, h.Name)
		t.event(r.ID, h.ID, "reservation.maintenance", "%s", text)
		t.notice(r, text)
		t.save(r)
	}
}

// pastMaintenance removes what is over from a copy of a host.
func (t *tx) pastMaintenance(h *Host) {
	h.Maintenance = slices.DeleteFunc(slices.Clone(h.Maintenance), func(m Maintenance) bool {
		over := !m.End.After(t.now)
		if over {
			t.unbookAll(m.owner())
		}
		return over
	})
	if len(h.Maintenance) == 0 {
		h.Maintenance = nil
	}
}

// usedLine returns the line of a host without its maintenances.
func (r reader) usedLine(h *Host) calendar.Line {
	line := r.line(h.ID)
	for i := range h.Maintenance {
		line = line.Remove(h.Maintenance[i].booking(h.ID))
	}
	return line
}

// maintenanceBookings returns what the times of maintenance hold of a host.
func maintenanceBookings(h *Host) (out []*Booking) {
	for i := range h.Maintenance {
		out = append(out, h.Maintenance[i].booking(h.ID))
	}
	return out
}
