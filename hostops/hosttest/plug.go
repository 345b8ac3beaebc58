package hosttest

import (
	"context"
	"errors"
	"slices"
	"testing"

	"vcn/hostops"
)

func domainPlug(t *testing.T, ctx context.Context, e DomainsEnv) {
	s := e.Spec("frontend", 2)
	s.Disk = e.Disk(t)
	s.Data = []hostops.DataDisk{{Serial: "first", Disk: e.Disk(t), ReadOnly: true}, {Serial: hostops.ImageSerialPrefix + "1", Disk: e.Disk(t), ReadOnly: true}}
	late := hostops.DataDisk{Serial: "late", Disk: e.Disk(t)}
	ends := func(what string, err, want error, data ...string) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Fatalf("%s: %v, want %v", what, err, want)
		}
		if got := domain(t, ctx, e, s).Data; !slices.Equal(got, data) {
			t.Fatalf("after %s it has the disks %q, want %q", what, got, data)
		}
	}
	ensureDomain(t, ctx, e, s)
	ends("Plug into another generation", e.Domains.Plug(ctx, s.Reservation, s.Node, 1, late), hostops.ErrNotFound, "first")
	ends("Plug of a disk without a place", e.Domains.Plug(ctx, s.Reservation, s.Node, 2, hostops.DataDisk{Serial: "late"}), hostops.ErrInvalid, "first")
	ends("Grow of an absent disk", e.Domains.Grow(ctx, s.Reservation, s.Node, 2, "late", 2<<20), hostops.ErrNotFound, "first")
	ends("Unplug of an absent disk", e.Domains.Unplug(ctx, s.Reservation, s.Node, 2, "late"), nil, "first")
	for range 2 {
		ends("Plug", e.Domains.Plug(ctx, s.Reservation, s.Node, 2, late), nil, "first", "late")
		ends("Grow", e.Domains.Grow(ctx, s.Reservation, s.Node, 2, "late", 2<<20), nil, "first", "late")
	}
	if e.Readies {
		for w := e.Domains.Watch(ctx); !domain(t, ctx, e, s).Ready; {
			told(t, ctx, w, "readiness")
		}
	}
	if e.Readies || e.Paravirtual {
		ends("Unplug", e.Domains.Unplug(ctx, s.Reservation, s.Node, 2, "first"), nil, "late")
	} else { // these guests stay in their firmware, which releases nothing
		ends("Unplug", e.Domains.Unplug(ctx, s.Reservation, s.Node, 2, "first"), hostops.ErrBusy, "first", "late")
	}
	ends("Stop", e.Domains.Stop(ctx, s.Reservation, s.Node), nil)
	ends("Plug into a machine that is off", e.Domains.Plug(ctx, s.Reservation, s.Node, 2, late), hostops.ErrNotFound)
	ends("a start, which gives it the disks of its specification", e.Domains.Ensure(ctx, s), nil, "first")
}

func domainLimit(t *testing.T, ctx context.Context, e DomainsEnv) {
	s := e.Spec("frontend", 2)
	s.Disk, s.Limits = e.Disk(t), hostops.DiskLimits{IOPS: 100}
	has := func(what string, err error, want hostops.DiskLimits) {
		t.Helper()
		if got := domain(t, ctx, e, s).Limits; err != nil || got != want {
			t.Fatalf("after %s it has the limits %+v (%v), want %+v", what, got, err, want)
		}
	}
	has("the start", e.Domains.Ensure(ctx, s), s.Limits)
	has("Plug", e.Domains.Plug(ctx, s.Reservation, s.Node, 2, hostops.DataDisk{Serial: "late", Disk: e.Disk(t)}), s.Limits)
	for _, l := range []hostops.DiskLimits{{BytesPerSecond: 1 << 20}, {}, {IOPS: 50, BytesPerSecond: 2 << 20}} {
		has("Limit", e.Domains.Limit(ctx, s.Reservation, s.Node, 2, l), l)
	}
	if err := e.Domains.Limit(ctx, s.Reservation, s.Node, 1, s.Limits); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("Limit of another generation: %v", err)
	}
}
