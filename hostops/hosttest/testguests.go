package hosttest

import (
	"context"
	"testing"

	"vcn/hostops"
)

// TestGuestsEnv is what one case needs.
type TestGuestsEnv struct {
	TestGuests hostops.TestGuests
	// Machines counts all that the hypervisor knows, with or without a process.
	Machines func(t *testing.T) int
	// Break keeps guests from starting until the case ends.
	Break func(t *testing.T)
}

// TestTestGuests checks the contract of hostops.TestGuests.
func TestTestGuests(t *testing.T, factory func(t *testing.T) TestGuestsEnv) {
	runCases(t, Patience, factory, []testCase[TestGuestsEnv]{
		{"a sound host passes again and again, and nothing is left", testGuestPasses},
		{"a host whose guests do not start fails, and nothing is left", testGuestFails},
	})
}

func testGuestPasses(t *testing.T, ctx context.Context, e TestGuestsEnv) {
	before := e.Machines(t)
	for range 2 {
		if err := e.TestGuests.RunTestGuest(ctx); err != nil {
			t.Fatalf("RunTestGuest: %v", err)
		}
		if now := e.Machines(t); now != before {
			t.Fatalf("there are %d machines, and were %d", now, before)
		}
	}
}

func testGuestFails(t *testing.T, ctx context.Context, e TestGuestsEnv) {
	before := e.Machines(t)
	e.Break(t)
	err := e.TestGuests.RunTestGuest(ctx)
	if err == nil || ctx.Err() != nil {
		t.Fatalf("RunTestGuest: %v", err)
	}
	t.Log(err)
	if now := e.Machines(t); now != before {
		t.Errorf("there are %d machines, and were %d", now, before)
	}
}
