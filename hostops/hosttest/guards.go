package hosttest

import (
	"errors"
	"fmt"
	"net/netip"
	"testing"

	"vcn/hostops"
)

// GuardsEnv is what one case needs.
type GuardsEnv struct {
	Guards hostops.Guards
	// Start starts a frontend. The result sends UDP from a MAC and an address to 192.0.2.254:53, and reports whether it arrives.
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

	var before int64
	for _, rule := range []struct {
		reach   string
		ports   hostops.Ports
		arrives bool
	}{
		{"192.0.2.254/32", hostops.Ports{First: 53, Last: 53, Protocol: "udp"}, true},
		{"192.0.2.254/32", hostops.Ports{First: 53, Last: 53, Protocol: "tcp"}, false},
		{"192.0.2.128/25", hostops.Ports{}, true},
		{"192.0.2.0/25", hostops.Ports{}, false},
	} {
		b.Closed = &hostops.Perimeter{Reach: []hostops.Rule{{Net: netip.MustParsePrefix(rule.reach), Ports: rule.ports}}}
		bind(b)
		want(fmt.Sprint("with the reach ", rule.reach, rule.ports), b, b.MAC, b.Address, rule.arrives)
		dropped, err := env.Guards.Dropped(t.Context(), b.Node)
		if err != nil || dropped < before || (dropped == before) != rule.arrives {
			t.Errorf("with the reach %s the count goes from %d to %d: %v", rule.reach, before, dropped, err)
		}
		before = dropped
	}
	bind()
	want("closed and left out", b, b.MAC, b.Address, false)
	b.Closed = nil
	bind(b)
	want("open again", b, b.MAC, b.Address, true)
	b.Closed = &hostops.Perimeter{Reach: []hostops.Rule{{Net: netip.MustParsePrefix("0.0.0.0/0")}, {}}}
	if err := env.Guards.Bind(t.Context(), []hostops.PublicCard{b}); !errors.Is(err, hostops.ErrInvalid) {
		t.Errorf("Bind with an invalid rule: %v, want ErrInvalid", err)
	}
	want("with an invalid rule", b, b.MAC, b.Address, false)
}
