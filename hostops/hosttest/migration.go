package hosttest

import (
	"context"
	"errors"
	"io"
	"math"
	"sync"
	"testing"

	"vcn/hostops"
)

// migrate joins Send and Receive by a connection that breaks after so many bytes. It returns how many
// have passed.
func migrate(ctx context.Context, from, to hostops.Domains, s hostops.DomainSpec, limit int64) (passed int64, sent, received error) {
	memory, out := io.Pipe()
	back, answers := io.Pipe()
	var wg sync.WaitGroup
	wg.Go(func() {
		sent = from.Send(ctx, s.Reservation, s.Node, out, back)
		out.Close()
	})
	in := &io.LimitedReader{R: memory, N: limit}
	received = to.Receive(ctx, s, in, answers)
	memory.Close()
	back.Close()
	wg.Wait()
	return limit - in.N, sent, received
}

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
		bytes, sent, received := migrate(ctx, old.Domains, next.Domains, there, math.MaxInt64)
		is("Receive", errors.Join(sent, received), next, hostops.DomainPaused, false)
		is("Send", nil, old, hostops.DomainPaused, true)
		return bytes
	}
	if _, sent, _ := migrate(ctx, old.Domains, next.Domains, there, math.MaxInt64); !errors.Is(sent, hostops.ErrNotFound) {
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

	_, sent, received := migrate(ctx, old.Domains, next.Domains, there, bytes/2)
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
