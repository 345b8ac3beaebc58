package world

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"vcn/api"
	"vcn/daemon/control"
)

const (
	// fullCores is four fifths of the cores of three hosts.
	fullCores = 19
	// laterBookings is how many people try to book beside them.
	laterBookings = 40
)

// bookedUp reports whether a world has three hosts of all classes that are booked for a year. Its operators drain and
// reboot them, and they lose power.
func bookedUp(seed uint64) bool { return seed%59 == 14 }

// planPowerLosses plans the losses of hosts on a full site.
func planPowerLosses(seed uint64) (out []fault) {
	if !bookedUp(seed) {
		return nil
	}
	rng := rand.New(rand.NewPCG(seed, 23))
	for range 2 {
		out = append(out, fault{kind: "power", host: rng.IntN(3), step: stepsPlanned/3 + rng.IntN(stepsPlanned), lasts: time.Duration(1+rng.IntN(30)) * time.Minute})
	}
	return out
}

// fillSite has people book clusters for a year, and then short slots all over that year.
func (p *people) fillSite(ctx context.Context) {
	w := p.w
	book := func(slot api.Slot, workers, cores int) (booked int) {
		if w.leader == nil || w.healed {
			return 0
		}
		p.made++
		spec := sizedSpec(fmt.Sprintf("c%d", p.made), slot, workers, cores)
		r, err := w.leader.proc.control.Reserve(ctx, somebody(), spec)
		if p.hears("reserve "+spec.Name, r, err); err != nil {
			return 0
		}
		return spec.Frontend.CPUs + workers*cores
	}
	for used, tries := 0, 0; used < fullCores-2 && tries < 4; tries++ {
		workers := 1 + w.rng.IntN(2)
		used += book(api.Slot{Start: api.StartAsap, For: "365d"}, workers, min(2+w.rng.IntN(3), (fullCores-used-1)/workers))
	}
	for i := range laterBookings {
		start := w.began.Add(time.Duration(2+9*i+w.rng.IntN(10)) * oneDay)
		book(api.Slot{Start: start.UTC().Format(time.RFC3339), For: "4h"}, 1, 1+w.rng.IntN(4))
	}
}

func sizedSpec(name string, slot api.Slot, workers, cores int) api.Spec {
	spec := api.Spec{Name: name, Project: "studio", Slot: slot, Workers: []api.WorkerGroup{{Count: workers}},
		Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	spec.Frontend.CPUs, spec.Workers[0].CPUs = 1, cores
	return spec
}

// beginFullSite fills a full site, and has an operator drain its hosts now and then.
func (w *World) beginFullSite() {
	if !bookedUp(w.seed) {
		return
	}
	w.sched.spawn(w.people.life.ctx, w.people.life, 10*time.Second, "request", w.people.fillSite)
	for range 2 {
		h := w.hosts[w.rng.IntN(len(w.hosts))]
		from := time.Duration(w.rng.Int64N(int64(busyFor - time.Hour)))
		w.sched.after(from, "upkeep", func() {
			w.operator("drain "+h.id, func(ctx context.Context, c *control.Control) error { return h.drain(ctx, c, "upkeep") })
		})
		w.sched.after(from+20*time.Minute, "upkeep is over", func() {
			w.operator("uncordon "+h.id, func(ctx context.Context, c *control.Control) error {
				return c.Uncordon(ctx, operator(), h.id, api.UncordonRequest{})
			})
		})
	}
}
