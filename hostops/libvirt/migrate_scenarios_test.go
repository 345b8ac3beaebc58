//go:build rooted && scenarios

package libvirt

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/internal/precopy"
)

// traveller is a restless guest that goes back and forth between two hosts.
type traveller struct {
	t        *testing.T
	spec     hostops.DomainSpec
	hosts    [2]*host // its own first
	from, to *Driver
}

// next returns its specification on the other host.
func (g *traveller) next() hostops.DomainSpec {
	s := g.spec
	s.Generation++
	s.Disk.Path, s.ConsolePath = g.hosts[1].file(g.t, 1<<20), filepath.Join(g.hosts[1].dir, "console", s.Node+".log")
	return s
}

// move migrates it, and checks its memory on the other host.
func (g *traveller) move(how string, link *hosttest.Link, wantChannels int64) {
	t, ctx, s, began := g.t, g.t.Context(), g.next(), time.Now()
	succeeds(t, errors.Join(link.Migrate(ctx, g.from, g.to, s)))
	succeeds(t, g.to.Resume(ctx, s.Reservation, s.Node))
	t.Logf("%s: it has moved in %v, with one pause of %v", how, time.Since(began).Round(time.Millisecond), time.Since(link.ReceiverPausedAt).Round(time.Millisecond))
	if got := link.Channels.Load(); got != wantChannels {
		t.Errorf("%s: %d channels, want %d", how, got, wantChannels)
	}
	succeeds(t, g.from.Remove(ctx, s.Reservation, s.Node))
	g.spec, g.from, g.to, g.hosts = s, g.to, g.from, [2]*host{g.hosts[1], g.hosts[0]}
	awaitGoodRounds(t, s)
}

// stay has a migration fail. The guest must go on by itself, and no copy may be left.
func (g *traveller) stay(how string, link *hosttest.Link, from, to hostops.Domains) (sent error) {
	t := g.t
	sent, received := link.Migrate(t.Context(), from, to, g.next())
	if t.Logf("%s: the new host says: %v", how, received); sent == nil || received == nil {
		t.Fatalf("%s: Send: %v; Receive: %v", how, sent, received)
	}
	if state := stateOn(t, g.from); state == hostops.DomainCrashed {
		t.Fatalf("%s: the guest has crashed", how)
	}
	awaitGoodRounds(t, g.spec)
	for began := time.Now(); stateOn(t, g.to) == hostops.DomainPaused || stateOn(t, g.to) == hostops.DomainRunning; time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatalf("%s: the other host still has a process", how)
		}
	}
	return sent
}

func stateOn(t *testing.T, d *Driver) hostops.DomainState {
	all, err := d.List(t.Context())
	if errors.Is(err, context.DeadlineExceeded) { // the machine is overloaded
		all, err = d.List(t.Context())
	}
	if err != nil {
		t.Error(err)
	}
	if len(all) == 0 {
		return hostops.DomainOff
	}
	return all[0].State
}

// mortal is a driver whose call ends with life, and with it its connection to libvirtd.
type mortal struct {
	*Driver
	life context.Context
}

func (m mortal) Send(_ context.Context, reservation, node string, link hostops.Outgoing) (time.Time, error) {
	return m.Driver.Send(m.life, reservation, node, link)
}

func (m mortal) Receive(_ context.Context, s hostops.DomainSpec, link hostops.Incoming) (time.Time, error) {
	return m.Driver.Receive(m.life, s, link)
}

// TestGuestThatOutrunsItsLinkMovesWithAllItsPages has the guest change 16 MiB all the time, behind a link of 4 MiB/s.
func TestGuestThatOutrunsItsLinkMovesWithAllItsPages(t *testing.T) {
	const rate, streams = hosttest.RestlessBytes / 4, 3
	g := &traveller{t: t, hosts: [2]*host{newTestHost(t), newTestHost(t)}}
	g.from, g.to = g.hosts[0].driver(t), g.hosts[1].driver(t)
	g.spec, g.to.liveFrom = g.hosts[0].specs(t, g.from)("restless", 1), 0
	g.spec.Disk.Path = g.hosts[0].file(t, 1<<20)
	startRestless(t, g.from, &g.spec)

	g.move("on one channel", &hosttest.Link{BytesPerSecond: rate}, 1)
	g.failInEachWay(rate)

	g.from.streams = func(int64) int { return streams }
	g.to.streams = g.from.streams
	t.Log("with multifd")
	g.failInEachWay(rate)
	g.move("on several channels", &hosttest.Link{BytesPerSecond: rate}, 1+streams)
	g.from.liveFrom, g.from.streams = math.MaxUint64, func(int64) int { return 1 }
	g.move("paused for the whole copy", &hosttest.Link{BytesPerSecond: rate}, 1)
}

// failInEachWay has migrations fail, most of them during the pause.
func (g *traveller) failInEachWay(rate int64) {
	t := g.t
	link := &hosttest.Link{BytesPerSecond: rate, PauseMax: 4 * time.Second}
	if err := g.stay("with too short a bound", link, g.from, g.to); !errors.Is(err, precopy.ErrTooSlow) || !link.SenderPausedAt.IsZero() {
		t.Errorf("Send: %v, paused at %v; want it given up without a pause", err, link.SenderPausedAt)
	}
	// inThePause returns a link on which something happens once the guest is paused, and which may break then.
	inThePause := func(happens func(), breaks bool) *hosttest.Link {
		return &hosttest.Link{BytesPerSecond: rate, Breaks: func(int64) bool {
			paused := stateOn(t, g.from) == hostops.DomainPaused
			if paused {
				happens()
			}
			return paused && breaks
		}}
	}
	life, end := context.WithCancel(t.Context())
	g.stay("the old vcnd ends in the pause", inThePause(end, true), mortal{g.from, life}, g.to)
	life, end = context.WithCancel(t.Context())
	g.stay("the new vcnd ends in the pause", inThePause(end, true), g.from, mortal{g.to, life})
	link = inThePause(func() {
		for began := time.Now(); stateOn(t, g.from) == hostops.DomainPaused && time.Since(began) < time.Minute; {
			time.Sleep(100 * time.Millisecond)
		}
	}, false)
	link.PauseMax = 30 * time.Second
	if err := g.stay("the link falls silent in the pause", link, g.from, g.to); !errors.Is(err, precopy.ErrTooSlow) || link.SenderPausedAt.IsZero() {
		t.Errorf("Send: %v, paused at %v; want it given up in the pause", err, link.SenderPausedAt)
	}
}
