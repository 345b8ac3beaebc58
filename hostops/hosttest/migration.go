package hosttest

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/internal/precopy"
)

func domainMigrate(t *testing.T, ctx context.Context, old DomainsEnv) {
	s := old.Spec("compute-0", 1)
	s.Disk = old.Disk(t)
	s.Data = []hostops.DataDisk{{Serial: "first", Disk: old.Disk(t)}}
	late := hostops.DataDisk{Serial: "late", Disk: old.Disk(t)}
	next, there := DomainsEnv{Domains: old.Other(t)}, s
	// Two hosts never open one file. If they did here, the lock of one paused copy would stop the other.
	there.Generation, there.Disk = 2, old.Disk(t)
	there.Data = []hostops.DataDisk{{Serial: "late", Disk: old.Disk(t)}, {Serial: "first", Disk: old.Disk(t)}} // not in the order in which they came
	is := func(after string, err error, e DomainsEnv, state hostops.DomainState, sent bool) {
		t.Helper()
		if d := domain(t, ctx, e, s); err != nil || d == nil || d.State != state || d.Sent != sent {
			t.Fatalf("after %s: %+v, %v", after, d, err)
		}
	}
	whole := func() int64 {
		t.Helper()
		link := &Link{}
		sent, received := link.Migrate(ctx, old.Domains, next.Domains, there)
		is("Receive", errors.Join(sent, received), next, hostops.DomainPaused, false)
		is("Send", nil, old, hostops.DomainPaused, true)
		return link.passed.Load()
	}
	if sent, _ := new(Link).Migrate(ctx, old.Domains, next.Domains, there); !errors.Is(sent, hostops.ErrNotFound) {
		t.Errorf("Send of a machine that does not run: %v, want ErrNotFound", sent)
	}
	ensureDomain(t, ctx, old, s)
	if err := old.Domains.Plug(ctx, s.Reservation, s.Node, s.Generation, late); err != nil {
		t.Fatal(err)
	}
	bytes := whole()
	is("Ensure of the original", old.Domains.Ensure(ctx, s), old, hostops.DomainPaused, true)
	is("Ensure of the copy", next.Domains.Ensure(ctx, there), next, hostops.DomainPaused, false)
	is("Resume of the original", old.Domains.Resume(ctx, s.Reservation, s.Node), old, hostops.DomainRunning, false)
	if err := next.Domains.Remove(ctx, s.Reservation, s.Node); err != nil {
		t.Fatal(err)
	}

	breaking := &Link{Breaks: func(passed int64) bool { return passed > bytes/2 }}
	sent, received := breaking.Migrate(ctx, old.Domains, next.Domains, there)
	if d := domain(t, ctx, next, s); sent == nil || received == nil || d != nil && d.State == hostops.DomainPaused {
		t.Fatalf("after a connection that broke: %+v; Send: %v; Receive: %v", d, sent, received)
	}
	is("a Send that failed", old.Domains.Resume(ctx, s.Reservation, s.Node), old, hostops.DomainRunning, false)

	whole()
	for range 2 {
		is("Resume of the copy", next.Domains.Resume(ctx, s.Reservation, s.Node), next, hostops.DomainRunning, false)
	}
	if d := domain(t, ctx, next, s); d.Generation != 2 || len(d.Data) != 2 {
		t.Errorf("the copy is %+v", d)
	}
}

// RestlessBytes is how much of its memory a guest of DomainsEnv.Restless rewrites.
const RestlessBytes = 16 << 20

// domainRestless sends a guest over a link that needs two seconds for what the guest changes all the time.
func domainRestless(t *testing.T, ctx context.Context, old DomainsEnv) {
	const rate, needed = RestlessBytes / 2, 2 * time.Second
	s := old.Spec("compute-0", 1)
	s.Disk = old.Disk(t)
	old.Restless(t, &s)
	next, there := DomainsEnv{Domains: old.Other(t)}, s
	there.Generation, there.Disk = 2, old.Disk(t)
	staysHere := func(after string) {
		t.Helper()
		if d := domain(t, ctx, old, s); d.State != hostops.DomainRunning {
			t.Fatalf("after %s the original is %+v", after, d)
		}
		if d := domain(t, ctx, next, s); d != nil && d.State == hostops.DomainPaused {
			t.Fatalf("after %s there is a copy: %+v", after, d)
		}
	}

	link := &Link{BytesPerSecond: rate, PauseMax: needed / 2}
	sent, received := link.Migrate(ctx, old.Domains, next.Domains, there)
	if !errors.Is(sent, precopy.ErrTooSlow) || received == nil || !strings.Contains(received.Error(), precopy.ErrTooSlow.Error()) {
		t.Fatalf("with too short a bound, Send: %v; Receive: %v", sent, received)
	}
	staysHere("a copy that was given up")

	link = &Link{BytesPerSecond: rate, Breaks: func(int64) bool {
		all, err := old.Domains.List(ctx)
		return err == nil && all[0].Sent
	}}
	if sent, received = link.Migrate(ctx, old.Domains, next.Domains, there); sent == nil || received == nil || link.SenderPausedAt.IsZero() {
		t.Fatalf("with a link that breaks in the pause, Send: %v, paused at %v; Receive: %v", sent, link.SenderPausedAt, received)
	}
	staysHere("a link that broke in the pause")

	link = &Link{BytesPerSecond: rate}
	if err := errors.Join(link.Migrate(ctx, old.Domains, next.Domains, there)); err != nil {
		t.Fatal(err)
	}
	if link.passed.Load() < 2*RestlessBytes || link.passed.Load() > 5*RestlessBytes {
		t.Errorf("%d MiB were sent, want a few times %d: the guest is paused once a pass has gained nothing", link.passed.Load()>>20, RestlessBytes>>20)
	}
	if link.ReceiverPausedAt.Before(link.SenderPausedAt) || time.Since(link.ReceiverPausedAt) < needed/2 {
		t.Errorf("the pause began at %v, and the new host says %v", link.SenderPausedAt, link.ReceiverPausedAt)
	}
	if err := next.Domains.Resume(ctx, s.Reservation, s.Node); err != nil || !domain(t, ctx, old, s).Sent {
		t.Errorf("Resume of the copy: %v; the original is %+v", err, domain(t, ctx, old, s))
	}
}
