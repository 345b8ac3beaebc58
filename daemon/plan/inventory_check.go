package plan

import (
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Check compares the inventory that follows the state with one that is made anew. Tests call it
// after each step.
func (p *Planner) Check() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	v := p.state.View()
	have := p.inv.sync(v)
	m, _ := v.Meta()
	hosts := append(placeHosts(v), poolHost(m.Pools))
	want := placement.New(hosts, nil)
	instants := []int64{v.Clock().UnixNano()}
	for _, id := range holders(hosts) {
		steps := v.Steps(id)
		want.SetSteps(id, steps)
		for _, s := range steps {
			instants = append(instants, s.At)
		}
	}
	for _, b := range v.Overruns() {
		want.Add(calendar.Booking{Host: b.Host, From: v.Clock(), Until: v.Clock().Add(model.Turnaround), Amounts: b.Amounts})
	}
	instants = append(instants, v.Clock().Add(model.Turnaround).UnixNano())
	for _, b := range closureBookings(v, closures(v)) {
		want.Add(b)
		instants = append(instants, b.From.UnixNano(), b.Until.UnixNano())
	}
	for f := range p.inv.pending {
		want.Add(f.bookings...)
		for _, b := range f.bookings {
			instants = append(instants, b.From.UnixNano(), b.Until.UnixNano())
		}
	}
	slices.Sort(instants)
	for _, at := range slices.Compact(instants) {
		for _, id := range holders(hosts) {
			from := time.Unix(0, at)
			synced, _ := have.Free(id, from, from.Add(1))
			if anew, _ := want.Free(id, from, from.Add(1)); synced != anew {
				return fmt.Errorf("host %s at %s: the inventory followed has %+v free; made anew %+v", id, from.UTC(), synced, anew)
			}
		}
	}
	return nil
}

// Pending counts the plans that are not in the state yet.
func (p *Planner) Pending() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inv.sync(p.state.View())
	return len(p.inv.pending)
}
