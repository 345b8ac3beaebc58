package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

const (
	// CalendarMax bounds the time that one calendar shows.
	CalendarMax     = 366 * 24 * time.Hour
	calendarDefault = 7 * 24 * time.Hour
)

// Calendar returns what is held of each host in [from, until), and what is free. Zero times mean
// now and a week from then. Of projects that the caller may not see, it tells only amounts.
// project, if not empty, chooses whose slots are listed.
func (p *Planner) Calendar(from, until time.Time, project string, sees func(string) bool, now time.Time) (api.Calendar, error) {
	from, until, err := calendarTimes(from, until, now)
	if err != nil {
		return api.Calendar{}, err
	}
	v, inv := p.snapshot()
	out := api.Calendar{From: from.UTC(), Until: until.UTC(), Hosts: []api.CalendarHost{}, Free: []api.CalendarFree{},
		Slots: calendarSlots(v, from, until, project, sees)}
	k := &calendarOwners{v: v, sees: sees, known: map[string]api.CalendarSpan{}}
	common := commonNetwork(v)
	closed := closuresWithin(closures(v), from, until)
	for _, h := range v.Hosts() {
		row, bookings := calendarHost(&h, common), v.BookingsOn(h.ID, from, until)
		row.Spans = slices.Grow(row.Spans, len(bookings)+len(closed))
		for _, b := range bookings {
			s := k.of(b.Owner)
			if fsm.IsMaintenance(&b) {
				s = api.CalendarSpan{Kind: "hold", Maintenance: true, Name: maintenanceAt(h, b.From)}
				b.Amounts[calendar.Memory] = min(b.Amounts[calendar.Memory], h.OfferedMemory()) // the row has no reserve either
			}
			s.From, s.Until, s.Devices = b.From, b.Until, devicesOfSpan(v, &h, &b)
			fillSpan(&s, b.Amounts)
			row.Spans = append(row.Spans, s)
		}
		for _, m := range closed {
			s := api.CalendarSpan{Kind: "hold", Maintenance: true, Name: m.Reason, From: m.Start, Until: m.End}
			fillSpan(&s, h.Offered().Only(calendar.ByNode))
			row.Spans = append(row.Spans, s)
		}
		slices.SortFunc(row.Spans, func(a, b api.CalendarSpan) int {
			return cmp.Or(a.From.Compare(b.From), a.Until.Compare(b.Until), cmp.Compare(a.Reservation, b.Reservation))
		})
		out.Hosts = append(out.Hosts, row)
	}
	slices.SortFunc(out.Hosts, byHostName)
	for _, f := range inv.FreeOver(from, until) {
		free := api.CalendarFree{From: f.From.UTC()}
		fillFree(&free, f.Amounts)
		out.Free = append(out.Free, free)
	}
	return out, nil
}

// BriefCalendar returns a Calendar that has only the hosts, without what is held of them.
func (p *Planner) BriefCalendar(from, until, now time.Time) (api.Calendar, error) {
	from, until, err := calendarTimes(from, until, now)
	if err != nil {
		return api.Calendar{}, err
	}
	v := p.state.View()
	out := api.Calendar{From: from.UTC(), Until: until.UTC(), Hosts: []api.CalendarHost{}, Free: []api.CalendarFree{}, Slots: []api.CalendarSlot{}}
	common := commonNetwork(v)
	for h := range v.EachHost() {
		out.Hosts = append(out.Hosts, calendarHost(h, common))
	}
	slices.SortFunc(out.Hosts, byHostName)
	return out, nil
}

// calendarHost returns a host's row without spans. common is the result of commonNetwork.
func calendarHost(h *model.Host, common string) api.CalendarHost {
	row := api.CalendarHost{Name: h.Name, Classes: h.Classes, Unusable: cmp.Or(unusable(*h), oddNetwork(*h, common)), Spans: []api.CalendarSpan{}, Devices: h.Pools()}
	fillHost(&row, h.Offered())
	for _, d := range h.Devices {
		if d.Card && !slices.Contains(row.NICPools, d.Pool) {
			row.NICPools = append(row.NICPools, d.Pool)
		}
	}
	return row
}

func byHostName(a, b api.CalendarHost) int { return cmp.Compare(a.Name, b.Name) }

// maintenanceAt returns why a host is under maintenance from a time on.
func maintenanceAt(h model.Host, from time.Time) string {
	for _, m := range h.Maintenance {
		if m.Start.Equal(from) {
			return m.Reason
		}
	}
	return ""
}

// calendarTimes fills in what is zero, and checks the rest.
func calendarTimes(from, until, now time.Time) (time.Time, time.Time, error) {
	if from.IsZero() {
		from = now
	}
	if until.IsZero() {
		until = from.Add(calendarDefault)
	}
	if !until.After(from) || until.Sub(from) > CalendarMax {
		return from, until, api.Invalid("one field is wrong", []api.FieldError{{
			Field: "until", Value: until.Format(time.RFC3339), Want: "a time after from, at most a year"}})
	}
	return from, until, nil
}

// calendarOwners remembers what the caller may know about the owner of each booking.
type calendarOwners struct {
	v     *fsm.View
	sees  func(string) bool
	known map[string]api.CalendarSpan
}

func (k *calendarOwners) of(owner string) api.CalendarSpan {
	if s, ok := k.known[owner]; ok {
		return s
	}
	s := api.CalendarSpan{Kind: "hold"}
	if r, ok := k.v.Reservation(owner); ok {
		s.Kind = "reservation"
		if r.State == api.StateParked {
			s.Kind = "parked"
		}
		if k.sees(r.Project) {
			s.Reservation, s.Name, s.Project = r.ID, r.Name, r.Project
		}
	}
	if d, ok := k.v.DataVolume(owner); ok {
		s.Kind = "parked"
		if k.sees(d.Project) {
			s.Name, s.Project = d.Name, d.Project
		}
	}
	if _, ok := k.v.Transfer(owner); ok {
		s.Kind = "parked"
	}
	k.known[owner] = s
	return s
}

// CalendarSlots lists the slots of the reservations that the caller may see, by start.
func (p *Planner) CalendarSlots(from, until time.Time, project string, sees func(string) bool) []api.CalendarSlot {
	return calendarSlots(p.state.View(), from, until, project, sees)
}

func calendarSlots(v *fsm.View, from, until time.Time, project string, sees func(string) bool) []api.CalendarSlot {
	return showSlots(v, slotsWithin(v, from, until, project, sees))
}

// slotsWithin returns the reservations that are in a calendar. They must not be changed.
func slotsWithin(v *fsm.View, from, until time.Time, project string, sees func(string) bool) []*model.Reservation {
	var out []*model.Reservation
	for r := range v.EachReservation() {
		if project != "" && r.Project != project || !sees(r.Project) || !r.Start.Before(until) || !r.End.After(from) && r.State != api.StateParked {
			continue
		}
		if !r.OnDemand() && (r.Live() || r.State == api.StateEnded) {
			out = append(out, r)
		}
	}
	return out
}

// showSlots returns reservations as a calendar has them, by start.
func showSlots(v *fsm.View, list []*model.Reservation) []api.CalendarSlot {
	slices.SortFunc(list, func(a, b *model.Reservation) int { return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(a.ID, b.ID)) })
	out := make([]api.CalendarSlot, len(list))
	for i, r := range list {
		n := 0
		for _, node := range r.Nodes {
			if node.Role == api.RoleWorker {
				n++
			}
		}
		out[i] = api.CalendarSlot{ID: r.ID, Name: r.Name, Project: r.Project, State: r.State, Start: r.Start, End: r.End,
			Provision: r.Provision, Zone: r.Zone, Workers: n, Series: r.Series, Title: r.Spec.Title}
		if r.Series != "" && r.Spec.Title == "" {
			s, _ := v.Series(r.Series)
			out[i].Title = s.Name
		}
	}
	return out
}
