package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// The calendar forgets a booking when it ends. So the past is computed from the periods in which reservations ran,
// which the state keeps for model.ClosedLife, and from the data volumes that still exist.

// useChange says that from an instant on more is used, or less.
type useChange struct {
	at time.Time
	by calendar.Amounts
}

// pastUse collects what was used of some hosts.
type pastUse struct {
	hosts   map[string]bool // also stocks of devices
	now     time.Time
	changes []useChange
}

func (u *pastUse) add(from, until time.Time, used calendar.Amounts) {
	if until.IsZero() {
		until = u.now
	}
	u.changes = append(u.changes, useChange{from, used}, useChange{until, calendar.Amounts{}.Minus(used)})
}

// addReservation counts the nodes as they were last. Workers that had left before count with their average, if
// runsWorkers says that the hosts are all that could have run them.
func (u *pastUse) addReservation(r *model.Reservation, runsWorkers bool) {
	var here, guests calendar.Amounts
	for i := range r.Nodes {
		n := &r.Nodes[i]
		guests = guests.Plus(n.Guest())
		here = here.Plus(needsOn(n, u.hosts))
	}
	for _, p := range r.Periods {
		u.add(p.Start, p.End, here)
		if ran := p.RanUntil(u.now); runsWorkers && ran.Seconds > 0 {
			mean := calendar.Amounts{calendar.Cores: ran.CPUSeconds / ran.Seconds, calendar.Memory: ran.MemoryMiBSeconds / ran.Seconds << 20}
			u.add(p.Start, p.End, mean.Minus(guests).Max(calendar.Amounts{}))
		}
	}
}

// roomOver returns what a row's hosts have free in each step. They offer capacity together.
func (o overview) roomOver(row string, hosts map[string]bool, capacity calendar.Amounts) []placement.Room {
	if o.past == nil {
		return o.inv.RoomOver(o.from, o.until, o.steps, func(h placement.Host) bool { return hosts[h.ID] })
	}
	u := pastUse{hosts: hosts, now: o.past.now}
	for _, r := range o.past.reservations {
		u.addReservation(r, row == string(api.ClassCompute))
	}
	for _, d := range o.past.volumes {
		if hosts[d.Location().Server()] {
			u.add(d.Created, time.Time{}, model.DiskNeeds(d.SizeBytes))
		}
	}
	slices.SortFunc(u.changes, func(a, b useChange) int { return a.at.Compare(b.at) })
	rooms, free, changes := make([]placement.Room, o.steps), capacity, u.changes
	for i := range rooms {
		room, begin, end := &rooms[i], o.stepAt(i), o.stepAt(i+1)
		room.Least = capacity
		for at := begin; at.Before(end); {
			for ; len(changes) > 0 && !changes[0].at.After(at); changes = changes[1:] {
				free = free.Minus(changes[0].by)
			}
			next := end
			if len(changes) > 0 {
				next = model.Earliest(end, changes[0].at)
			}
			for r := range calendar.Resources {
				room.Least[r] = min(room.Least[r], max(free[r], 0))
				room.Mean[r] += float64(max(free[r], 0)) * next.Sub(at).Seconds() / end.Sub(begin).Seconds()
			}
			at = next
		}
	}
	return rooms
}

// past is what an overview of the past is computed from.
type past struct {
	now          time.Time
	reservations []*model.Reservation // those that have run
	volumes      []model.DataVolume
}

func pastOf(v *fsm.View, now time.Time) *past {
	p := &past{now: now, volumes: v.DataVolumes("")}
	for r := range v.EachReservation() {
		if len(r.Periods) > 0 {
			p.reservations = append(p.reservations, r)
		}
	}
	return p
}
