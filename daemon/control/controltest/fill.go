package controltest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// Fill books clusters like sample for four hours each, somewhere in the hours from day on, on hosts
// chosen by chance, where there is room. It goes past the planner: state is what counts then.
// The clusters are of some projects in turn, or else of the sample's.
func (r *Rig) Fill(sample *model.Reservation, rng *rand.Rand, day time.Time, hours, reservations int, projects ...string) {
	r.tb.Helper()
	hosts := len(r.FSM.View().Hosts())
	next := func(i int) []byte {
		one := *sample
		one.ID, one.Name, one.Nodes = fmt.Sprintf("r%d", i), fmt.Sprintf("r%d", i), slices.Clone(sample.Nodes)
		if len(projects) > 0 {
			one.Project, one.Spec.Project = projects[i%len(projects)], projects[i%len(projects)]
		}
		one.Start = day.Add(time.Duration(rng.IntN(hours)) * time.Hour)
		one.End, one.Provision = one.Start.Add(4*time.Hour), one.Start.Add(-one.Lead)
		for k := range one.Nodes {
			n := &one.Nodes[k]
			n.CPUs = 4
			n.Host = HostID(rng.IntN(hosts))
			if k == 0 {
				n.Host = HostID(rng.IntN((hosts+2)/3) * 3)
			}
			for s := rng.IntN(hosts); ; s = (s + 1) % hosts {
				if s%3 != 0 {
					n.Sit(model.Seat{Host: n.Host, Storage: HostID(s)})
					break
				}
			}
		}
		entry, err := fsm.Encode(fsm.ReservationBook{Reservations: []model.Reservation{one}}, time.Now())
		r.must(err)
		return entry
	}
	made := 0
	for booked := 0; booked < reservations; {
		batch := make([][]byte, min(reservations-booked, 256))
		for k := range batch {
			batch[k] = next(made)
			made++
		}
		for _, answer := range r.Applier.ApplyBatch(batch) {
			if err := answer.(fsm.Result).Err; err == nil {
				booked++
			} else if made > 100*reservations { // a few find no room
				r.tb.Fatalf("only %d of %d bookings are made: %v", booked, made, err)
			}
		}
	}
}
