//go:build rooted || lab

package netlink

import (
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"vcn/hostops"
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

// publicHost lays out the first of two hosts that carry cluster 21, and plugs a frontend into its public bridge.
func publicHost(t *testing.T, driver string, l publicLayout) (wire string, h []string, frontend string) {
	wire, h = wired(t, 2, 9000)
	frontend = newNetns(t)
	batch(t, wire, "link add p9 mtu 9000 type veth peer name eth1 mtu 9000 netns "+h[0], "link set p9 master sw up")
	batch(t, h[0], slices.Concat(
		[]string{"addr flush dev eth0", "link set eth1 up", "link add pub type bridge", "link set pub up"}, l.links,
		[]string{"addr add 192.0.2.1/24 dev " + l.underlay, "link add vcntpublic mtu 9000 type veth peer name eth0 netns " + frontend, "link set vcntpublic master pub up"})...)
	batch(t, frontend, "link set eth0 up")
	return wire, h, frontend
}

// vxlanPacket is a frame for everybody that holds a UDP packet to a port, and in it VXLAN of cluster 21.
// The packet is IPv6 with these extension headers, or IPv4 with that many bytes of options if there are none.
func vxlanPacket(port uint16, options int, extensions []byte, word string) []byte {
	inner := slices.Concat([]byte{8, 0, 0, 0, 0x76, 0, 21, 0}, testFrame(broadcast, nil, word))
	udp := slices.Concat([]byte{0x9c, 0x40}, be16(int(port)), be16(8+len(inner)), []byte{0, 0}, inner)
	ether := testFrame(broadcast, nil, "")[:12]
	if extensions != nil {
		next := byte(unix.IPPROTO_UDP)
		for _, kind := range slices.Backward(extensions) {
			header := []byte{next, 1, 1, 12, 15: 0}
			if kind == unix.IPPROTO_FRAGMENT {
				header = []byte{next, 0, 0, 1, 7: 1}
			}
			udp, next = append(header, udp...), kind
		}
		return slices.Concat(ether, be16(unix.ETH_P_IPV6), []byte{0x60, 0, 0, 0}, be16(len(udp)), []byte{next, 64},
			net.ParseIP("2001:db8::9"), net.ParseIP("2001:db8::1"), udp)
	}
	header := slices.Concat([]byte{byte(0x45 + options/4), 0}, be16(20+options+len(udp)),
		[]byte{0, 0, 0, 0, 64, unix.IPPROTO_UDP, 0, 0, 192, 0, 2, 9, 192, 0, 2, 255}, make([]byte, options))
	sum := 0
	for pair := range slices.Chunk(header, 2) {
		sum += int(binary.BigEndian.Uint16(pair))
	}
	copy(header[10:], be16(^(sum + sum>>16)))
	return slices.Concat(ether, be16(unix.ETH_P_IP), header, udp)
}

func be16(v int) []byte { return binary.BigEndian.AppendUint16(nil, uint16(v)) }

// privateFrames returns frames that belong into private networks, each with its name and a word in it.
func privateFrames(driver, word string) map[string][]byte {
	out := map[string][]byte{}
	for _, a := range attacks {
		if a.tags != nil || a.to[1] == 0 { // a bridge keeps some frames for switches to itself
			out[a.name] = testFrame(a.to, a.tags, word+"<"+a.name+">")
		}
	}
	if driver != VXLAN {
		return out
	}
	add := func(name string, options int, extensions []byte) {
		out[name] = vxlanPacket(defaultPort, options, extensions, word+"<"+name+">")
	}
	add("VXLAN", 0, nil)
	add("VXLAN after options", 8, nil)
	add("VXLAN over IPv6", 0, []byte{})
	add("VXLAN after extension headers", 0, []byte{unix.IPPROTO_HOPOPTS, unix.IPPROTO_ROUTING, unix.IPPROTO_FRAGMENT, unix.IPPROTO_DSTOPTS})
	add("VXLAN after very many headers", 0, slices.Repeat([]byte{unix.IPPROTO_DSTOPTS}, 2*extensionsMax))
	const short = "a fragment that ends before its port"
	out[short] = vxlanPacket(9, 0, []byte{unix.IPPROTO_FRAGMENT, unix.IPPROTO_DSTOPTS}, word+"<"+short+">")
	copy(out[short][etherBytes+4:], be16(8+16))
	return out
}

// passing sends frames and returns the names of those that arrive.
func passing(t *testing.T, from, to *wiretap, frames func(word string) map[string][]byte) (names []string) {
	t.Helper()
	word := fmt.Sprintf("<round %d>", serial.Add(1))
	sent := frames(word)
	for _, f := range sent {
		from.send(t, f)
	}
	if !from.awaits(t, to) {
		t.Fatal("plain frames do not pass")
	}
	for name := range sent {
		if len(to.found(word+"<"+name+">")) > 0 {
			names = append(names, name)
		}
	}
	return names
}

// publicTapsCarryNothingPrivate: a frontend runs before vcnd starts, as after an upgrade.
func publicTapsCarryNothingPrivate(t *testing.T, driver string, l publicLayout) {
	wire, h, frontend := publicHost(t, driver, l)
	d := driverIn(t, driver, h[0], 1, func(c *Config) { c.PublicBridge = "pub" })
	for _, d := range []*Driver{d, driverIn(t, driver, h[1], 2, nil)} {
		if _, err := d.Ensure(t.Context(), specOf(21)); err != nil {
			t.Fatal(err)
		}
	}
	batch(t, wire, "link add p8 type veth peer name router", "link set p8 master sw up", "link set router up")
	front, router := wiretapOn(t, frontend, "eth0"), wiretapOn(t, wire, "router")
	near, far := wiretapOn(t, guest(t, h[0], 21, "10.0.0.1/24"), "eth0"), wiretapOn(t, guest(t, h[1], 21, "10.0.0.2/24"), "eth0")
	private := func(word string) map[string][]byte { return privateFrames(driver, word) }
	closed := func(when string) {
		if got := passing(t, front, router, private); len(got) > 0 {
			t.Errorf("%s: the frontend sends %q", when, got)
		}
		if got := passing(t, router, front, private); !slices.Equal(got, []string{"a priority"}) {
			t.Errorf("%s: the frontend hears %q, want only a priority", when, got)
		}
	}
	closed("at the start")
	if driver == VLAN || l.name != onPort.name { // a port of a bridge gets no IP packets
		if !near.awaits(t, far) || !far.awaits(t, near) {
			t.Error("guests of one cluster do not hear each other")
		}
	}
	far.send(t, testFrame(broadcast, nil, "<private>"))
	ordinary := func(word string) map[string][]byte {
		return map[string][]byte{
			"4": vxlanPacket(53, 4, nil, word+"<4>"),
			"6": vxlanPacket(53, 0, []byte{unix.IPPROTO_HOPOPTS, unix.IPPROTO_FRAGMENT}, word+"<6>"),
		}
	}
	if out, in := passing(t, front, router, ordinary), passing(t, router, front, ordinary); len(out) != 2 || len(in) != 2 {
		t.Errorf("of ordinary UDP over IPv4 and IPv6, %q go out and %q come in", out, in)
	}
	if got := front.found("<private>"); len(got) > 0 {
		t.Errorf("the frontend hears another cluster: %x", got[0].data)
	}

	run(t, h[0], "tc qdisc del dev vcntpublic clsact")
	before := len(far.found("<round"))
	if got := passing(t, front, router, private); len(got) < len(private(""))-2 {
		t.Errorf("without the guard only %q pass: the test shows nothing", got)
	}
	if !eventually(func() bool { return len(far.found("<round")) > before }) {
		t.Error("without the guard no frame reaches the other cluster: the test shows nothing")
	}
	if err := d.GuardTaps(hostops.BridgeName(21)); err != nil {
		t.Fatal(err)
	}
	if err := d.GuardTaps("pub"); err != nil {
		t.Fatal(err)
	}
	closed("after repair")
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
