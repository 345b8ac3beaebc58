package world

import (
	"context"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/internal/caller"
)

func operator() caller.Caller { return caller.Caller{Token: "op", Name: "operator"} }

// operator has an operator ask the leader for something, if there is a leader.
func (w *World) operator(what string, do func(context.Context, *control.Control) error) {
	w.sched.spawn(w.people.life.ctx, w.people.life, 0, what, func(ctx context.Context) {
		if w.leader != nil {
			w.people.hears(what, nil, do(ctx, w.leader.proc.control))
		}
	})
}

// operate is what an operator does now and then: he takes a host out of service or puts it back, or has
// images built anew. In the same moments a project tries an image.
func (p *people) operate(ctx context.Context, c *control.Control) {
	w := p.w
	who := operator()
	host := w.hosts[w.rng.IntN(len(w.hosts))].id
	what, err := "", error(nil)
	switch w.rng.IntN(7) {
	case 0:
		what, err = "cordon "+host, w.host(host).cordon(ctx, c, "why")
	case 1:
		what, err = "drain "+host, w.host(host).drain(ctx, c, "why")
	case 2:
		what, err = "end the drain of "+host, c.EndDrain(ctx, who, host)
	case 3:
		what, err = "uncordon "+host, c.Uncordon(ctx, who, host, api.UncordonRequest{})
	case 4:
		what = "try an image"
		_, err = c.TryImages(ctx, "studio", api.ImageRequest{Rolls: []string{"base"}, Packages: []string{"make"}[:w.rng.IntN(2)]})
	default:
		what = "build images anew"
		_, err = c.WantImages(ctx, api.ImageRequest{Rolls: []string{"base"}, Fresh: true})
	}
	p.hears(what, nil, err)
}

// upkeep takes one host after the other out of service for a while.
func (w *World) upkeep(during time.Duration) {
	host := w.hosts[w.rng.IntN(len(w.hosts))].id
	who := operator()
	w.operator("drain "+host, func(ctx context.Context, c *control.Control) error {
		return w.host(host).drain(ctx, c, "upkeep")
	})
	w.sched.after(w.some(10*time.Minute), "upkeep is over", func() {
		w.operator("end the drain of "+host, func(ctx context.Context, c *control.Control) error { return c.EndDrain(ctx, who, host) })
		w.operator("uncordon "+host, func(ctx context.Context, c *control.Control) error {
			return c.Uncordon(ctx, who, host, api.UncordonRequest{})
		})
		if time.Since(w.began) < during {
			w.sched.after(w.some(20*time.Minute), "upkeep", func() { w.upkeep(during) })
		}
	})
}

// openAll puts all hosts back into service. The end of the faults may have restarted the leader, so it tries until
// one leader has heard all requests.
func (w *World) openAll(ctx context.Context) {
	asked := w.leader
	if asked != nil {
		w.endMaintenances(ctx)
		w.uncordonAll(ctx)
	}
	if asked == nil || w.leader != asked {
		w.sched.spawn(w.people.life.ctx, w.people.life, 10*time.Second, "open all hosts", w.openAll)
	}
}

func (w *World) uncordonAll(ctx context.Context) {
	for _, h := range w.log.view.Hosts() {
		for _, c := range h.AllCordons() {
			if w.leader != nil && c.Owner != api.CordonByMaintenance {
				_ = w.leader.proc.control.Uncordon(ctx, operator(), h.ID, api.UncordonRequest{})
			}
		}
	}
}
