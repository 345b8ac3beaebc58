//go:build rooted || lab

package netlink

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

// publicLayout is a way in which the public bridge shares a card with the underlay.
type publicLayout struct {
	name, underlay string
	// links are commands for a host that has the card eth0 and the bridge pub.
	links []string
}

var (
	onBridge = publicLayout{"the underlay is the public bridge", "pub", []string{"link set eth0 master pub"}}
	onPort   = publicLayout{"the underlay is a port of the public bridge", "eth0", []string{"link set eth0 master pub"}}
	onSwitch = publicLayout{"a switch joins the two", "eth0", []string{"link set eth1 master pub"}}
)

// publicHost lays out two hosts. The first has a public bridge, and a router is on the wire between them.
func publicHost(t *testing.T, l publicLayout) (h []string, router *wiretap) {
	wire, h := wired(t, 2, 9000)
	batch(t, wire, "link add p9 mtu 9000 type veth peer name eth1 mtu 9000 netns "+h[0], "link set p9 master sw up",
		"link add p8 type veth peer name router", "link set p8 master sw up", "link set router up")
	batch(t, h[0], slices.Concat(
		[]string{"addr flush dev eth0", "link set eth1 up", "link add pub type bridge", "link set pub up"}, l.links,
		[]string{"addr add 192.0.2.1/24 dev " + l.underlay})...)
	return h, wiretapOn(t, wire, "router")
}

func publicTap(n hostops.LeasedNode) string {
	return hostops.TapName(n.Reservation, n.Node, n.Generation, hostops.PublicNIC, 1)
}

// plug plugs a frontend into the public bridge of a host.
func plug(t *testing.T, host string, n hostops.LeasedNode) *wiretap {
	frontend := newNetns(t)
	batch(t, host, "link add "+publicTap(n)+" mtu 9000 type veth peer name eth0 netns "+frontend, "link set "+publicTap(n)+" master pub up")
	batch(t, frontend, "link set eth0 up")
	return wiretapOn(t, frontend, "eth0")
}

// passing sends frames and returns the names of those that arrive, sorted. The frame "last" must arrive, and shows
// that the others have had their time.
func passing(t *testing.T, from, to *wiretap, last frame, frames map[string]frame) (names []string) {
	t.Helper()
	word := fmt.Sprintf("<round %d>", serial.Add(1))
	for name, f := range frames {
		from.send(t, f(word+"<"+name+">"))
	}
	if !eventually(func() bool { from.send(t, last(word+"<>")); return len(to.found(word+"<>")) > 0 }) {
		t.Fatal("ordinary frames do not pass")
	}
	for name := range frames {
		if len(to.found(word+"<"+name+">")) > 0 {
			names = append(names, name)
		}
	}
	return slices.Sorted(slices.Values(names))
}

// publicTapsCarryOnlyTheirOwn: a frontend runs before vcnd starts, as after an upgrade.
func publicTapsCarryOnlyTheirOwn(t *testing.T, driver string, l publicLayout) {
	h, router := publicHost(t, l)
	card := hostops.PublicCard{Node: hostops.LeasedNode{Reservation: "r", Node: "frontend", Generation: 1}, MAC: own.mac, Address: own.ip}
	front := plug(t, h[0], card.Node)
	d := driverIn(t, driver, h[0], 1, func(c *Config) { c.PublicBridge = "pub" })
	if why := d.NoFrontends(); (why != "") != (l.underlay == "pub") || why != "" && !slices.Contains(d.Warnings(), why) {
		t.Errorf("with the host's address on %s it says %q, and warns of %q", l.underlay, why, d.Warnings())
	}
	for _, d := range []*Driver{d, driverIn(t, driver, h[1], 2, nil)} {
		if _, err := d.Ensure(t.Context(), specOf(21)); err != nil {
			t.Fatal(err)
		}
	}
	near, far := wiretapOn(t, guest(t, h[0], 21, "10.0.0.1/24"), "eth0"), wiretapOn(t, guest(t, h[1], 21, "10.0.0.2/24"), "eth0")
	out, in := udp(own, gateway, 53), udp(gateway, own, 53)
	guarded := func(when string) {
		if err := d.Bind(t.Context(), []hostops.PublicCard{card}); err != nil {
			t.Fatal(err)
		}
		if got := passing(t, front, router, out, forbiddenOut(driver)); len(got) > 0 {
			t.Errorf("%s: the frontend sends %q", when, got)
		}
		if got := passing(t, router, front, in, forbiddenIn(driver)); len(got) > 0 {
			t.Errorf("%s: the frontend hears %q", when, got)
		}
	}
	guarded("at the start")
	if driver == VLAN || l.name != onPort.name { // a port of a bridge gets no IP packets
		if !near.awaits(t, far) || !far.awaits(t, near) {
			t.Error("guests of one cluster do not hear each other")
		}
	}
	far.send(t, testFrame(broadcast, nil, "<private>"))
	if got := passing(t, front, router, out, allowedOut); len(got) != len(allowedOut) {
		t.Errorf("of ordinary frames only %q go out", got)
	}
	if got := passing(t, router, front, in, allowedIn); len(got) != len(allowedIn) {
		t.Errorf("of ordinary frames only %q come in", got)
	}
	if got := front.found("<private>"); len(got) > 0 {
		t.Errorf("the frontend hears another cluster: %x", got[0].data)
	}

	run(t, h[0], "tc qdisc del dev "+publicTap(card.Node)+" clsact")
	before := len(far.found("<round"))
	if got := passing(t, router, front, in, forbiddenIn(driver)); len(got) < len(forbiddenIn(driver))-2 {
		t.Errorf("without the guard only %q come in: the test shows nothing", got)
	}
	if got := passing(t, front, router, out, forbiddenOut(driver)); len(got) < len(forbiddenOut(driver))-2 {
		t.Errorf("without the guard only %q go out: the test shows nothing", got)
	}
	if !eventually(func() bool { return len(far.found("<round")) > before }) {
		t.Error("without the guard no frame reaches the other cluster: the test shows nothing")
	}
	guarded("after repair")
}

func guardsConform(t *testing.T, driver string) {
	h, router := publicHost(t, onSwitch)
	d := driverIn(t, driver, h[0], 1, func(c *Config) { c.PublicBridge = "pub" })
	hosttest.TestGuards(t, hosttest.GuardsEnv{
		Guards: d,
		Start: func(t *testing.T, n hostops.LeasedNode) func(mac, address string) bool {
			front := plug(t, h[0], n)
			if err := d.GuardTaps("pub"); err != nil {
				t.Fatal(err)
			}
			// The host's own frames are not guarded, and take the same way to the router.
			host := wiretapOn(t, h[0], "pub")
			return func(mac, address string) bool {
				word := fmt.Sprintf("<packet %d>", serial.Add(1))
				for range 3 {
					front.send(t, udp(station{mac, address}, gateway, 53)(word))
					if !host.awaits(t, router) {
						t.Fatal("ordinary frames do not pass")
					}
				}
				return len(router.found(word)) > 0
			}
		},
	})
}

func eventually(holds func() bool) bool {
	for range framesTries {
		if holds() {
			return true
		}
		time.Sleep(framePoll)
	}
	return false
}
