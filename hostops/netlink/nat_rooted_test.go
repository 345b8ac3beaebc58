//go:build rooted

package netlink

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

// natSite is a gateway with two frontends behind NAT. Its links lead to another host, to a network of storage, and
// to the outside, where that host has a second address.
type natSite struct {
	t                                *testing.T
	d                                *Driver
	gateway, other, storage, outside string
	frontends                        [2]string
	cards                            []hostops.PublicCard
}

func newNATSite(t *testing.T) *natSite {
	h := hosts(t, 2, 9000)
	s := &natSite{t: t, gateway: h[0], other: h[1], storage: newNetns(t), outside: newNetns(t)}
	batch(t, s.gateway, "link add eth1 type veth peer name eth0 netns "+s.outside, "addr add 198.51.100.11/24 dev eth1", "link set eth1 up",
		"link add eth2 type veth peer name eth0 netns "+s.storage, "addr add 203.0.113.11/24 dev eth2", "link set eth2 up", "route add default via 198.51.100.1")
	batch(t, s.outside, "addr add 198.51.100.1/24 dev eth0", "addr add 198.51.100.12/24 dev eth0", "link set eth0 up", "route add default via 198.51.100.11")
	batch(t, s.storage, "addr add 203.0.113.1/24 dev eth0", "link set eth0 up")
	run(t, s.gateway, "sysctl -qw net.ipv4.ip_forward=0") // a new namespace takes the machine's value
	s.d = driverIn(t, VXLAN, s.gateway, 1, func(c *Config) { c.Gateway = true })
	nat := &hostops.NAT{
		Router: netip.MustParsePrefix("10.63.252.1/22"), Resolvers: []netip.Addr{netip.MustParseAddr("192.0.2.2")},
		OffLimits: []hostops.AddressRange{hostops.RangeOf(netip.MustParsePrefix("198.51.100.12/32"))},
	}
	for i := range s.frontends {
		s.cards = append(s.cards, hostops.PublicCard{Node: hostops.LeasedNode{Reservation: fmt.Sprint("r", i), Node: "frontend", Generation: 1},
			MAC: fmt.Sprint("02:76:63:00:01:0", i), Address: fmt.Sprint("10.63.252.1", i), NAT: nat})
	}
	s.bind()
	for i, c := range s.cards {
		s.frontends[i] = newNetns(t)
		batch(t, s.gateway, "link add "+publicTap(c.Node)+" type veth peer name eth0 address "+c.MAC+" netns "+s.frontends[i],
			"link set "+publicTap(c.Node)+" master "+hostops.NATBridge+" up")
		batch(t, s.frontends[i], "addr add "+c.Address+"/22 dev eth0", "link set eth0 up", "route add default via 10.63.252.1")
	}
	if err := s.d.GuardTaps(hostops.NATBridge); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *natSite) bind() {
	s.t.Helper()
	if err := s.d.Bind(s.t.Context(), s.cards); err != nil {
		s.t.Fatal(err)
	}
}

// connect returns the address from which a server sees a client's TCP connection. It is invalid if there is none.
func (s *natSite) connect(client string, from int, server, to string) (seen netip.AddrPort) {
	s.t.Helper()
	var l net.Listener
	var err error
	in(s.t, server, func(*nl.Handle) { l, err = net.Listen("tcp4", to) })
	if err != nil {
		s.t.Fatal(err)
	}
	defer l.Close()
	var conn net.Conn
	in(s.t, client, func(*nl.Handle) {
		ctx, cancel := context.WithTimeout(s.t.Context(), 1500*time.Millisecond)
		defer cancel()
		conn, err = (&net.Dialer{LocalAddr: &net.TCPAddr{Port: from}}).DialContext(ctx, "tcp4", to)
	})
	if err != nil {
		return seen
	}
	defer conn.Close()
	accepted, err := l.Accept()
	if err != nil {
		s.t.Fatal(err)
	}
	defer accepted.Close()
	return accepted.RemoteAddr().(*net.TCPAddr).AddrPort()
}

// reachedInside returns the forbidden addresses at which a datagram of the first frontend arrives.
func (s *natSite) reachedInside(sockets map[string]*net.UDPConn) (reached []string) {
	for address, ns := range map[string]string{
		"10.63.252.1": s.gateway, "192.0.2.1": s.gateway, "198.51.100.11": s.gateway, "192.0.2.2": s.other,
		"198.51.100.12": s.outside, "203.0.113.1": s.storage, "10.63.252.11": s.frontends[1],
	} {
		if hears(s.t, sockets[s.frontends[0]], sockets[ns], address+":7000", 3) {
			reached = append(reached, address)
		}
	}
	slices.Sort(reached)
	return reached
}

func TestFrontendBehindNATReachesOnlyTheOutside(t *testing.T) {
	s := newNATSite(t)
	front, sockets := s.frontends[0], map[string]*net.UDPConn{}
	for _, ns := range []string{s.gateway, s.other, s.storage, s.outside, front, s.frontends[1]} {
		sockets[ns] = listen(t, ns)
	}
	if seen := s.connect(front, 700, s.outside, "198.51.100.1:2049"); seen.Addr().String() != "198.51.100.11" || seen.Port() < 1024 {
		t.Errorf("a server outside sees the frontend's port 700 as %s", seen)
	}
	if !s.connect(s.gateway, 0, front, "10.63.252.10:22").IsValid() {
		t.Error("the gateway does not reach sshd")
	}
	if s.connect(front, 22, s.gateway, "10.63.252.1:7443").IsValid() {
		t.Error("the frontend reaches its gateway from port 22")
	}
	if !s.connect(front, 0, s.other, "192.0.2.2:53").IsValid() {
		t.Error("the frontend does not reach its name server")
	}
	if got := s.reachedInside(sockets); len(got) > 0 {
		t.Errorf("the frontend reaches %s", got)
	}
	checkOutsider := func(when string) {
		t.Helper()
		for address, ns := range map[string]string{"192.0.2.2:7000": s.other, "10.63.252.10:7000": front} {
			if hears(t, sockets[s.outside], sockets[ns], address, 3) {
				t.Errorf("%s, a machine outside reaches %s", when, address)
			}
		}
	}
	checkOutsider("at first")

	tableHandle := func() string { // on the first line
		first, _, _ := strings.Cut(ip(t, "netns", "exec", s.gateway, "nft", "--handle", "list", "table", "ip", "vcn-c-1-nat"), "\n")
		return first
	}
	before := tableHandle()
	if s.bind(); tableHandle() != before {
		t.Error("a look has written the rules anew, and so has lost the counts of connections")
	}
	run(t, s.gateway, "nft flush ruleset")
	if got := s.reachedInside(sockets); len(got) > 0 {
		t.Errorf("after a flush of the firewall, the frontend reaches %s", got)
	}
	cards := s.cards
	s.cards = nil
	s.bind()
	checkOutsider("after a flush and a look without frontends")
	s.cards = cards
	s.bind()
	if !s.connect(front, 0, s.outside, "198.51.100.1:80").IsValid() {
		t.Error("the repair does not bring the outside back")
	}

	for _, c := range s.cards {
		run(t, s.gateway, "tc qdisc del dev "+publicTap(c.Node)+" clsact")
	}
	if got := s.reachedInside(sockets); len(got) < 6 { // with br_netfilter, nftables still parts the frontends
		t.Errorf("without its guard the frontend reaches only %s: the test shows nothing", got)
	}
}

func TestClosedFrontendBehindNAT(t *testing.T) {
	s := newNATSite(t)
	s.cards[0].Closed = &hostops.Perimeter{Reach: []hostops.Rule{
		{Net: netip.MustParsePrefix("198.51.100.0/24"), Ports: hostops.Ports{First: 80, Last: 80, Protocol: "tcp"}}}}
	s.bind()
	for to, want := range map[string]bool{"198.51.100.1:80": true, "198.51.100.1:81": false, "198.51.100.12:80": false} {
		if got := s.connect(s.frontends[0], 0, s.outside, to).IsValid(); got != want {
			t.Errorf("it reaches %s: %t", to, got)
		}
	}
	if !s.connect(s.gateway, 0, s.frontends[0], "10.63.252.10:22").IsValid() {
		t.Error("the gateway does not reach sshd")
	}
}

func TestVXLANFromOutsideIsDropped(t *testing.T) {
	s := newNATSite(t)
	if _, err := s.d.Ensure(t.Context(), specOf(21)); err != nil {
		t.Fatal(err)
	}
	node := wiretapOn(t, guest(t, s.gateway, 21, "10.0.0.1/24"), "eth0")
	outside, other := listen(t, s.outside), listen(t, s.other)
	arrives := func(from *net.UDPConn, to string) bool {
		word := fmt.Sprintf("<packet %d>", serial.Add(1))
		packet := slices.Concat([]byte{8, 0, 0, 0, 0x76, 0, 21, 0}, testFrame(broadcast, nil, word))
		for range 5 {
			if _, err := from.WriteToUDPAddrPort(packet, netip.MustParseAddrPort(to+":4789")); err != nil {
				t.Fatal(err)
			}
			time.Sleep(50 * time.Millisecond)
		}
		return len(node.found(word)) > 0
	}
	check := func(when string) {
		t.Helper()
		if !arrives(other, "192.0.2.1") || arrives(outside, "198.51.100.11") || arrives(outside, "192.0.2.1") {
			t.Errorf("%s: want VXLAN to arrive from the other host, and not from outside", when)
		}
	}
	check("at first")
	if run(t, s.gateway, "nft flush ruleset"); !arrives(outside, "198.51.100.11") {
		t.Error("it does not arrive without the filter either: the test shows nothing")
	}
	if _, err := s.d.List(t.Context()); err != nil {
		t.Fatal(err)
	}
	check("after a flush and a look")
	if err := s.d.Remove(t.Context(), 21); err != nil || strings.Contains(ip(t, "netns", "exec", s.gateway, "nft", "list", "tables"), "vxlan") {
		t.Errorf("the filter outlasts the last network: %v", err)
	}
}
