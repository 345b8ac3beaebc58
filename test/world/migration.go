package world

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"vcn/daemon/agent"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/caller"
)

// Memory has another host send the memory of a node. That host goes on with it when this one dies.
func (s peer) Memory(ctx context.Context, id, ticket string) (hostops.Incoming, error) {
	h, w := s.p.h, s.p.h.w
	actorOf(ctx).inTurn() // a timer wakes it for each further try
	actorOf(ctx).wait(h.takes(), "ask for memory")
	from := w.host(id)
	if !h.talksWith(from) {
		return hostops.Incoming{}, errors.New("the host does not answer")
	}
	var memory bytes.Buffer
	var err error
	sender, ended := from.proc, false
	w.sched.spawn(sender.ctx, sender.life, 0, "send memory", func(ctx context.Context) {
		err = sender.agent.SendMemory(ctx, ticket, func(context.Context) hostops.Outgoing { return hostops.Outgoing{Memory: &memory} })
		ended = true
		from.poke(0)
	})
	for !ended && !sender.over {
		actorOf(ctx).wait(time.Second, "read memory")
	}
	if errors.Is(err, agent.ErrNoOffer) {
		return hostops.Incoming{}, err
	}
	if !h.talksWith(from) {
		memory.Truncate(memory.Len() / 2)
	}
	_, answers := io.Pipe()
	return hostops.Incoming{Memory: io.NopCloser(&memory), Answers: answers}, nil
}

func (d domains) Send(ctx context.Context, reservation, node string, link hostops.Outgoing) (pausedAt time.Time, err error) {
	d.p.h.disturbMigration()
	err = d.p.do(ctx, "send domain", func() (err error) {
		pausedAt, err = d.Domains.Send(ctx, reservation, node, link)
		return err
	})
	return pausedAt, err
}

func (d domains) Receive(ctx context.Context, s hostops.DomainSpec, link hostops.Incoming) (pausedAt time.Time, err error) {
	err = d.p.do(ctx, "receive domain", func() (err error) {
		if pausedAt, err = d.Domains.Receive(ctx, s, link); errors.Is(err, fake.ErrOtherCPU) {
			d.p.h.checkMisfit(s, err)
		}
		return err
	})
	return pausedAt, err
}

func (d domains) Resume(ctx context.Context, reservation, node string) error {
	return d.p.do(ctx, "resume domain", func() error { return d.Domains.Resume(ctx, reservation, node) })
}

// disturbMigration brings the next fault forward, or has the operator change his mind. A migration is
// over in seconds, so chance alone would seldom hit one.
func (h *host) disturbMigration() {
	w := h.w
	switch n := w.rng.IntN(4); {
	case w.calm:
	case n < 2 && len(w.faults) > 0:
		w.faults = slices.Clone(w.faults)
		w.faults[0].step = w.sched.steps + w.rng.IntN(60)
	case n == 2:
		w.sched.spawn(w.people.life.ctx, w.people.life, w.some(3*time.Second), "end the drain of "+h.id, func(ctx context.Context) {
			if w.leader != nil {
				w.people.hears("end the drain of "+h.id, nil, w.leader.proc.control.EndDrain(ctx, caller.Caller{Token: "op", Name: "operator"}, h.id))
			}
		})
	}
}
