package hosttest

import (
	"errors"
	"testing"

	"vcn/hostops"
)

// GuardsEnv is what one case needs.
type GuardsEnv struct {
	Guards hostops.Guards
	// Start starts a frontend. The result sends a packet from a MAC and an address, and reports whether it arrives.
	Start func(t *testing.T, n hostops.LeasedNode) (sends func(mac, address string) bool)
}

// TestGuards checks the contract of hostops.Guards.
func TestGuards(t *testing.T, env GuardsEnv) {
	card := func(reservation, mac, address string) hostops.PublicCard {
		return hostops.PublicCard{Node: hostops.LeasedNode{Reservation: reservation, Node: "frontend", Generation: 1}, MAC: mac, Address: address}
	}
	a, b := card("r-a", "02:76:63:00:01:0a", "192.0.2.10"), card("r-b", "02:76:63:00:01:0b", "192.0.2.11")
	unbound := card("r-c", "02:76:63:00:01:0c", "192.0.2.12")
	bind := func(cards ...hostops.PublicCard) {
		t.Helper()
		if err := env.Guards.Bind(t.Context(), cards); err != nil {
			t.Fatalf("Bind: %v", err)
		}
	}
	bind(a)
	sends := map[hostops.LeasedNode]func(mac, address string) bool{}
	for _, c := range []hostops.PublicCard{a, b, unbound} {
		sends[c.Node] = env.Start(t, c.Node)
	}
	want := func(what string, from hostops.PublicCard, mac, address string, yes bool) {
		t.Helper()
		if sends[from.Node](mac, address) != yes {
			t.Errorf("%s: a packet of %s from %s and %s arrives: %v", what, from.Node.Reservation, mac, address, !yes)
		}
	}
	want("its own addresses", a, a.MAC, a.Address, true)
	want("another's address", a, a.MAC, b.Address, false)
	want("another's MAC", a, b.MAC, a.Address, false)
	want("both of another", a, b.MAC, b.Address, false)
	want("never bound", unbound, unbound.MAC, unbound.Address, false)

	if err := env.Guards.Bind(t.Context(), []hostops.PublicCard{card("r-c", unbound.MAC, "2001:db8::1"), b}); !errors.Is(err, hostops.ErrInvalid) {
		t.Errorf("Bind with an IPv6 address: %v, want ErrInvalid", err)
	}
	want("bound while it runs, beside an invalid card", b, b.MAC, b.Address, true)
	want("left out", a, a.MAC, a.Address, true)
	want("left out", a, b.MAC, b.Address, false)

	bind(card("r-a", a.MAC, "192.0.2.20"))
	want("its new address", a, a.MAC, "192.0.2.20", true)
	want("its old address", a, a.MAC, a.Address, false)
}
