package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/calendar"
)

// resizes has the clusters whose owners have asked for another size of the frontend. The value is the size that a
// restart has promised since, or zero.
type resizes map[string]api.NodeShape

// resizeFrontend has an owner change the size of a frontend, and mostly restart it soon.
func (p *people) resizeFrontend(ctx context.Context, c *control.Control, r *model.Reservation) (*model.Reservation, error) {
	w := p.w
	w.resizes[r.ID] = api.NodeShape{}
	size := api.NodeShape{CPUs: 1 + w.rng.IntN(3), Memory: pick(w, []api.Quantity{256 * api.MiB, api.GiB})}
	got, err := c.Change(ctx, somebody(), r.ID, api.Change{Frontend: &size}, "")
	if err == nil && w.rng.IntN(4) > 0 {
		w.sched.spawn(p.life.ctx, p.life, w.some(10*time.Minute), "restart for a size", func(ctx context.Context) { p.restartForSize(ctx, r.ID) })
	}
	return got, err
}

func (p *people) restartForSize(ctx context.Context, id string) {
	w := p.w
	if w.leader == nil || w.healed {
		return
	}
	w.forgetGuests(id)
	got, err := w.leader.proc.control.Power(ctx, somebody(), id, api.PowerRequest{Action: api.PowerRestart, Nodes: []string{api.FrontendName}})
	if p.hears("restart the frontend", got, err); err == nil {
		w.resizes[id] = got.Spec.Frontend
	}
}

// frontendGuest returns the machine of a frontend's present generation on its host, or nil.
func (w *World) frontendGuest(r *model.Reservation) *hostops.DomainSpec {
	front := &r.Nodes[0]
	if h := w.host(front.Host); h != nil {
		for d, spec := range h.machine.Active {
			if leasedNode(d) == (hostops.LeasedNode{Reservation: r.ID, Node: front.Name, Generation: front.Generation}) {
				return spec
			}
		}
	}
	return nil
}

// checkGuestSizes returns an error if the guest of a resized frontend takes more of its host than the calendar has for it.
func (w *World) checkGuestSizes() (err error) {
	v := w.log.view
	for id := range w.resizes {
		r, ok := v.Reservation(id)
		if !ok || !r.Running() || v.InRecovery() {
			continue
		}
		guest := w.frontendGuest(&r)
		if guest == nil {
			continue
		}
		runs := calendar.Amounts{calendar.Cores: int64(guest.CPUs), calendar.Memory: guest.MemoryBytes}
		if booked := bookedForFrontend(v, &r); !calendar.Fits(runs, booked) {
			err = least(err, fmt.Errorf("the frontend of %s runs with %v, and the calendar has %v for it", r.Name, runs, booked))
		}
	}
	return err
}

// bookedForFrontend returns what a cluster has booked of its frontend's host until its end, beside its workers there.
func bookedForFrontend(v *fsm.View, r *model.Reservation) (booked calendar.Amounts) {
	host := r.Nodes[0].Host
	for _, b := range v.BookingsOf(r.ID) {
		if b.Host == host && !b.Until.Before(r.End) {
			booked = booked.Plus(b.Amounts)
		}
	}
	for _, n := range model.Fixed(r.Nodes)[1:] {
		if n.Host == host && n.Loan == "" && !n.HasCededHost() {
			booked = booked.Minus(n.Needs())
		}
	}
	return booked
}

// lacksSize says that a frontend which is ready does not have the size that a restart has promised, or returns "".
func (w *World) lacksSize(r *model.Reservation) string {
	want, guest := w.resizes[r.ID], w.frontendGuest(r)
	if want != r.Spec.Frontend || guest == nil {
		return ""
	}
	if guest.CPUs != want.CPUs || guest.MemoryBytes != int64(want.Memory) {
		return fmt.Sprintf("its frontend was restarted for %+v, and runs with %d cores and %d bytes", want, guest.CPUs, guest.MemoryBytes)
	}
	return ""
}

// heldNodes returns the nodes of a reservation as its project holds and pays them: a frontend with the most of what
// its owner has ordered, what it runs with, and what it is being restarted from.
func heldNodes(r *model.Reservation) []model.Node {
	front, ordered := r.Nodes[0], r.Spec.Frontend
	cpus := max(front.CPUs, ordered.CPUs, front.FormerSize.CPUs)
	memory := max(front.MemoryBytes, int64(ordered.Memory), front.FormerSize.MemoryBytes)
	if cpus == front.CPUs && memory == front.MemoryBytes {
		return r.Nodes
	}
	nodes := slices.Clone(r.Nodes)
	nodes[0].CPUs, nodes[0].MemoryBytes = cpus, memory
	return nodes
}
