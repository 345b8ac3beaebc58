package hosttest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/internal/pause"
)

func domainBlocked(t *testing.T, ctx context.Context, e DomainsEnv) {
	s := e.Spec("frontend", 1)
	s.Disk, s.Data = e.Disk(t), []hostops.DataDisk{{Serial: "homes", Disk: e.Disk(t)}}
	after := func(what string, err error, done func() bool) {
		t.Helper()
		for err != nil || !done() {
			if err != nil || !pause.For(ctx, 10*time.Millisecond) {
				t.Fatalf("%s: %v", what, errors.Join(err, ctx.Err()))
			}
		}
	}
	blocked := func() bool {
		d := domain(t, ctx, e, s)
		return d.State == hostops.DomainPaused && d.Blocked && slices.Equal(d.FailedDisks, []string{""})
	}
	e.Block(t, &s)
	after("a write", nil, blocked)
	to := []hostops.DataDisk{{Disk: e.Disk(t)}}
	after("Mirror", e.Mirrors.Mirror(ctx, s.Reservation, s.Node, 1, to, 0), func() bool {
		state, err := e.Mirrors.Mirrored(ctx, s.Reservation, s.Node)
		return err == nil && state.Ready
	})
	after("Hold", e.Mirrors.Hold(ctx, s.Reservation, s.Node, 1), blocked)
	if err := e.Domains.Ensure(ctx, s); err != nil || !domain(t, ctx, e, s).Blocked {
		t.Fatalf("Ensure lets a machine go on that is held: %v", err)
	}
	after("Pivot", e.Mirrors.Pivot(ctx, s.Reservation, s.Node, to), func() bool { return domain(t, ctx, e, s).Blocked })
	err := e.Domains.Resume(ctx, s.Reservation, s.Node)
	if d := domain(t, ctx, e, s); err != nil || d.State != hostops.DomainRunning || d.Blocked || len(d.FailedDisks) > 0 {
		t.Errorf("after the switch it is %+v: %v", d, err)
	}
}
