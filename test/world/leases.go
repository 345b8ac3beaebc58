package world

import (
	"context"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

const (
	// leaseLasts is what a leader grants.
	leaseLasts = 10 * time.Second
	// calmAfter is how long after a fault hosts renew their leases for real.
	calmAfter = 30 * time.Second
	// keptFor is longer than any world lasts.
	keptFor = 1000 * time.Hour
)

// kernel limits how long nodes may use their networks. Hosts renew that every three seconds, which would be
// most of what happens in a world. So while a host and its leader are well, the kernel keeps the leases by
// itself, as if they were renewed. Before something goes wrong, they become real.
type kernel struct {
	w              *World
	h              *host
	leased, silent []hostops.LeasedNode // by the last call
	granted        bool                 // the leased ones may use their networks
	kept           bool
	until          time.Time // when the last lease runs out
	starved        bool      // the host has long asked in vain
}

// Renew is hostops.Leases. The call may be late by less than what clocks are allowed to differ by.
func (k *kernel) Renew(ctx context.Context, d time.Duration, leased, silent []hostops.LeasedNode) error {
	a := actorOf(ctx)
	a.inTurn()
	a.wait(min(k.w.some(50*time.Millisecond), time.Second), "renew leases")
	if k.h.troubled && k.w.rng.IntN(4) == 0 {
		return errDriver
	}
	if l := k.w.tamper.lease; l > 0 && d > 0 {
		d = l
	}
	k.leased, k.silent, k.granted, k.kept = slices.Clone(leased), slices.Clone(silent), d > 0, false
	err := k.set(d)
	k.w.must("renew leases", k.w.checkAddresses())
	return err
}

func (k *kernel) set(d time.Duration) error {
	if d > 0 {
		k.until = time.Now().Add(d)
	}
	return k.h.machine.Leases().Renew(context.Background(), d, k.leased, k.silent)
}

// lookAtLeases is one look of the agent, and returns after how long the next is due.
func (p *process) lookAtLeases(ctx context.Context) time.Duration {
	k := &p.h.kernel
	k.granted = false // the kernel may keep only what the agent renews in this look
	next := p.agent.LookAtLeases(ctx)
	// A host that is cut off asks twice a second. Once its leases have run out, that changes nothing until it is back.
	if k.starved = next > 0 && !p.h.reaches() && time.Since(k.until) > calmAfter && time.Since(p.h.w.stirred) > calmAfter; k.starved {
		return calmAfter
	}
	if w := p.h.w; next == 0 || !k.granted || !p.leased || !p.h.reaches() || p.h.gossip != model.HostAlive ||
		p.h.slow > 0 || p.h.troubled || time.Since(w.stirred) < calmAfter || k.awaited() {
		return next
	}
	if known, _ := p.h.w.log.view.Host(p.h.id); !known.Away.IsZero() { // only real renewals end a long lease
		return next
	}
	k.kept = k.set(keptFor) == nil
	// A node whose disk has a new portal restarts only under a lease, and the agent knows only of real renewals.
	if slices.ContainsFunc(p.latest.Objects, func(o model.Object) bool { return o.Blocked }) {
		p.looks.plan(0)
	}
	return 0
}

// awaited reports whether a node waits for its lease, or is about to.
func (k *kernel) awaited() bool {
	return slices.ContainsFunc(k.leased, func(n hostops.LeasedNode) bool {
		for d := range k.h.machine.Active {
			if d.State == hostops.DomainRunning && n == leasedNode(d) {
				return false
			}
		}
		// A node that may not run needs no lease before the next assignment.
		return !slices.ContainsFunc(k.h.proc.nodes, func(o model.NodeWork) bool {
			return (o.Off || !o.Run) && o.Reservation == n.Reservation && o.Node == n.Node
		})
	})
}

func leasedNode(d *hostops.Domain) hostops.LeasedNode {
	return hostops.LeasedNode{Reservation: d.Reservation, Node: d.Node, Generation: d.Generation}
}

// stir is called before something goes wrong. Each lease that was kept is as new as it can be then.
func (w *World) stir() {
	w.stirred = time.Now()
	for _, h := range w.hosts {
		k := &h.kernel
		if k.starved && h.proc != nil {
			h.proc.leases.soon(w.some(time.Second))
		}
		if !k.kept || h.proc == nil {
			continue
		}
		k.kept = false
		if known, _ := w.log.view.Host(h.id); h.reaches() && known.Away.IsZero() { // or the leader waits for a commit
			_, _, _ = w.leader.proc.control.Lease(context.Background(), h.id, model.LeaseRequest{})
		}
		_ = k.set(leaseLasts)
		h.proc.leases.soon(w.some(3 * time.Second))
	}
}
