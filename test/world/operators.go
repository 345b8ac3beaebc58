package world

import (
	"context"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/internal/caller"
)

// operate is what an operator does now and then: he takes a host out of service or puts it back, or has
// images built anew.
func (p *people) operate(ctx context.Context, c *control.Control) {
	w := p.w
	who := caller.Caller{Token: "op", Name: "operator"}
	host := w.hosts[w.rng.IntN(len(w.hosts))].id
	what, err := "", error(nil)
	switch w.rng.IntN(6) {
	case 0:
		what, err = "cordon "+host, c.Cordon(ctx, who, host, api.CordonRequest{Reason: "why"})
	case 1:
		what, err = "drain "+host, c.Drain(ctx, who, host, api.DrainRequest{Reason: "why"})
	case 2:
		what, err = "end the drain of "+host, c.EndDrain(ctx, who, host)
	case 3:
		what, err = "uncordon "+host, c.Uncordon(ctx, who, host, api.UncordonRequest{})
	default:
		what = "build images anew"
		_, err = c.WantImages(ctx, api.ImageRequest{Rolls: []string{"base"}, Fresh: true})
	}
	p.hears(what, nil, err)
}

// upkeep takes one host after the other out of service for a while.
func (w *World) upkeep(during time.Duration) {
	host := w.hosts[w.rng.IntN(len(w.hosts))].id
	who := caller.Caller{Token: "op", Name: "operator"}
	ask := func(what string, do func(context.Context, *control.Control) error) {
		if w.leader == nil {
			return
		}
		w.sched.begin(w.people.life.ctx, w.people.life, what, func(ctx context.Context) {
			w.people.hears(what, nil, do(ctx, w.leader.proc.control))
		})
	}
	ask("drain "+host, func(ctx context.Context, c *control.Control) error {
		return c.Drain(ctx, who, host, api.DrainRequest{Reason: "upkeep"})
	})
	w.sched.after(w.some(10*time.Minute), "upkeep is over", func() {
		ask("end the drain of "+host, func(ctx context.Context, c *control.Control) error { return c.EndDrain(ctx, who, host) })
		ask("uncordon "+host, func(ctx context.Context, c *control.Control) error {
			return c.Uncordon(ctx, who, host, api.UncordonRequest{})
		})
		if time.Since(w.began) < during {
			w.sched.after(w.some(20*time.Minute), "upkeep", func() { w.upkeep(during) })
		}
	})
}

// openAll puts all hosts back into service.
func (w *World) openAll(ctx context.Context) {
	if w.leader == nil {
		return
	}
	who := caller.Caller{Token: "op", Name: "operator"}
	for _, h := range w.log.view.Hosts() {
		if h.Cordoned != "" {
			_ = w.leader.proc.control.Uncordon(ctx, who, h.ID, api.UncordonRequest{})
		}
	}
}
