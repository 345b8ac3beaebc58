package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Overview returns what hosts have free in steps, and the reservations that take most of the time.
// Its size does not depend on the number of hosts and bookings.
func (p *Planner) Overview(q api.OverviewRequest, sees func(string) bool, now time.Time) (api.Overview, error) {
	from, until, err := calendarTimes(q.From, q.Until, now)
	if err != nil {
		return api.Overview{}, err
	}
	v, inv := p.snapshot()
	if q.Load {
		inv = loadInventory(v)
	}
	out := api.Overview{From: from.UTC(), Until: until.UTC(), Rows: []api.OverviewRow{}}
	slots := slotsWithin(v, from, until, q.Project, sees)
	kept := longest(slots, from, until, q.Slots)
	out.Slots, out.SlotsMore = showSlots(v, kept), len(slots)-len(kept)
	o := overview{inv: inv, from: from, until: until, now: now, steps: q.Steps}
	if q.Past {
		o.past = pastOf(v, now)
	}
	hosts := v.Hosts()
	if q.By == api.OverviewByHost {
		slices.SortFunc(hosts, func(a, b model.Host) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
		hosts = hosts[min(q.Skip, len(hosts)):]
		out.RowsMore = max(len(hosts)-api.OverviewRowsMax, 0)
		common := commonNetwork(v)
		for _, h := range hosts[:len(hosts)-out.RowsMore] {
			row := o.row(h.Name, []model.Host{h}, h.Classes)
			row.Unusable = cmp.Or(unusable(h), oddNetwork(h, common))
			out.Rows = append(out.Rows, row)
		}
	} else {
		o.listed = kept
		for _, class := range []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage} {
			var has []model.Host
			for _, h := range hosts {
				if slices.Contains(h.Classes, class) && inv.Usable(h.ID) {
					has = append(has, h)
				}
			}
			out.Rows = append(out.Rows, o.row(string(class), has, []api.Class{class}))
		}
		out.Rows = append(out.Rows, o.poolRows(v, hosts)...)
	}
	for _, h := range hosts {
		for _, m := range h.Maintenance {
			if m.Start.Before(until) && from.Before(m.End) {
				out.Maintenance = append(out.Maintenance, api.Maintenance{ID: m.ID, Host: h.Name, Start: m.Start, End: m.End, Reason: m.Reason, By: m.By, Reboot: m.Reboot})
			}
		}
	}
	for _, m := range closuresWithin(closures(v), from, until) {
		out.Maintenance = append(out.Maintenance, api.Maintenance{ID: m.ID, Host: "all hosts", Start: m.Start, End: m.End, Reason: m.Reason, By: m.By})
	}
	slices.SortFunc(out.Maintenance, func(a, b api.Maintenance) int { return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(a.Host, b.Host)) })
	return out, nil
}

// loadInventory returns an inventory for measuring the load. All hosts of the site are usable in it, and no maintenance
// holds anything.
func loadInventory(v *fsm.View) *placement.Inventory {
	hosts := placeHosts(v)
	var maintenances []calendar.Booking
	for i := range hosts {
		h, _ := v.Host(hosts[i].ID)
		if h.Status != model.HostForgotten {
			hosts[i].Unusable = ""
		}
		for _, m := range h.Maintenance {
			maintenances = append(maintenances, *m.Booking(h.ID))
		}
	}
	inv := placement.New(hosts, nil)
	for _, id := range holders(hosts) {
		inv.SetSteps(id, v.Steps(id))
	}
	inv.Remove(maintenances...)
	return inv
}

type overview struct {
	inv         *placement.Inventory
	from, until time.Time
	now         time.Time
	steps       int
	past        *past                // nil if the rows count bookings
	listed      []*model.Reservation // rows say what these hold
}

// row returns what hosts have of what their classes are for.
func (o overview) row(name string, hosts []model.Host, classes []api.Class) api.OverviewRow {
	row := api.OverviewRow{Name: name, Steps: make([]api.OverviewStep, o.steps)}
	var use calendar.Use
	if slices.Contains(classes, api.ClassGateway) || slices.Contains(classes, api.ClassCompute) {
		use |= calendar.ByNode
	}
	if slices.Contains(classes, api.ClassStorage) {
		use |= calendar.ByDisk
	}
	ids := make(map[string]bool, len(hosts))
	var all calendar.Amounts
	for _, h := range hosts {
		ids[h.ID] = true
		all = all.Plus(h.Offered())
		if o.inv.Usable(h.ID) {
			row.Hosts++
		}
	}
	fillRow(&row, all.Only(use))
	row.Held = o.held(ids, use)
	for i, room := range o.roomOver(name, ids, all) {
		step := api.OverviewStep{From: o.stepAt(i)}
		fillStep(&step, room, use)
		row.Steps[i] = step
	}
	return row
}

// longest returns those reservations that take most of [from, until), in the order that they had.
func longest(list []*model.Reservation, from, until time.Time, most int) []*model.Reservation {
	if len(list) <= most {
		return list
	}
	if most == 0 {
		return nil
	}
	takes := make([]time.Duration, len(list))
	for i, r := range list {
		takes[i] = min(r.End.Sub(from), until.Sub(from)) - max(r.Start.Sub(from), 0)
	}
	sorted := slices.Clone(takes)
	slices.Sort(sorted)
	kept := sorted[len(sorted)-most:]
	alike := 0 // how many of those are as long as the shortest; there may be others of that length
	for alike < most && kept[alike] == kept[0] {
		alike++
	}
	var out []*model.Reservation
	for i, r := range list {
		if takes[i] > kept[0] {
			out = append(out, r)
		} else if takes[i] == kept[0] && alike > 0 {
			out, alike = append(out, r), alike-1
		}
	}
	return out
}
