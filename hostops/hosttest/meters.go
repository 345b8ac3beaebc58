package hosttest

import (
	"context"
	"errors"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/internal/pause"
)

// MetersEnv is what one case needs: DomainsEnv, with the same host's meters.
type MetersEnv struct {
	DomainsEnv
	Meters hostops.Meters
}

// TestMeters checks the contract of hostops.Meters.
func TestMeters(t *testing.T, factory func(t *testing.T) MetersEnv) {
	runCases(t, 2*Patience, factory, []testCase[MetersEnv]{
		{"counters rise, and say what a node was given", meterRises},
		{"a new machine counts from zero", meterAnew},
		{"only our machines that run are listed", meterOurs},
		{"an ended context ends the call", meterContext},
	})
}

// meter returns a node's meter, or nil.
func meter(t *testing.T, ctx context.Context, e MetersEnv, s hostops.DomainSpec) *hostops.Meter {
	t.Helper()
	return findListed(t, ctx, e.Meters.Meters, func(m hostops.Meter) bool { return m.Reservation == s.Reservation && m.Node == s.Node })
}

// computed waits until a node has computed for longer than before.
func computed(t *testing.T, ctx context.Context, e MetersEnv, s hostops.DomainSpec, before time.Duration) hostops.Meter {
	t.Helper()
	for {
		if m := meter(t, ctx, e, s); m != nil && m.CPUTime > before {
			return *m
		}
		if !pause.For(ctx, 50*time.Millisecond) {
			t.Fatalf("%s never computed for more than %v", s.Node, before)
		}
	}
}

func meterRises(t *testing.T, ctx context.Context, e MetersEnv) {
	s := e.Spec("compute-0", 3)
	seen := ensureDomain(t, ctx, e.DomainsEnv, s)
	m := computed(t, ctx, e, s, 0)
	if m.Generation != 3 || !m.Started.Equal(seen.Started) || m.CPUs != s.CPUs || m.MemoryBytes != s.MemoryBytes {
		t.Errorf("%+v, want those of generation 3, started at %v, with %d CPUs and %d bytes", m, seen.Started, s.CPUs, s.MemoryBytes)
	}
	if m.Read.Before(m.Started) || time.Since(m.Read) > time.Minute {
		t.Errorf("read at %v", m.Read)
	}
	later := computed(t, ctx, e, s, m.CPUTime)
	if most := later.Read.Sub(m.Started) * time.Duration(s.CPUs); later.CPUTime > most+most/4+time.Second {
		t.Errorf("%d CPUs computed for %v within %v", s.CPUs, later.CPUTime, later.Read.Sub(m.Started))
	}
	if m.MemoryUsedBytes > s.MemoryBytes || m.ResidentBytes < 0 || m.Disk.ReadBytes < 0 || m.Network.SentBytes < 0 {
		t.Errorf("these cannot be: %+v", m)
	}
}

func meterAnew(t *testing.T, ctx context.Context, e MetersEnv) {
	s := e.Spec("compute-0", 1)
	ensureDomain(t, ctx, e.DomainsEnv, s)
	first := computed(t, ctx, e, s, 0)
	s = e.Spec("compute-0", 2)
	ensureDomain(t, ctx, e.DomainsEnv, s)
	if second := computed(t, ctx, e, s, 0); second.Generation != 2 || !second.Started.After(first.Started) {
		t.Errorf("generation 2 has the meter of the first: %+v, then %+v", first, second)
	}
}

func meterOurs(t *testing.T, ctx context.Context, e MetersEnv) {
	foreign, off, on := e.Spec("compute-0", 1), e.Spec("compute-1", 1), e.Spec("compute-2", 1)
	e.Foreign(t, foreign)
	ensureDomain(t, ctx, e.DomainsEnv, off)
	ensureDomain(t, ctx, e.DomainsEnv, on)
	if err := e.Domains.Stop(ctx, off.Reservation, off.Node); err != nil {
		t.Fatal(err)
	}
	computed(t, ctx, e, on, 0)
	for what, s := range map[string]hostops.DomainSpec{"somebody else's": foreign, "one that is off": off} {
		if m := meter(t, ctx, e, s); m != nil {
			t.Errorf("%s is listed: %+v", what, *m)
		}
	}
}

func meterContext(t *testing.T, ctx context.Context, e MetersEnv) {
	ended, cancel := context.WithCancel(ctx)
	cancel()
	if _, err := e.Meters.Meters(ended); !errors.Is(err, context.Canceled) {
		t.Errorf("%v, want the context's end", err)
	}
}
