//go:build rooted

package netlink

import (
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
	"time"

	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

var (
	testPortal   = netip.MustParseAddrPort("192.0.2.2:3260")
	testFrontend = hostops.LeasedNode{Reservation: "r", Node: "frontend", Generation: 1}
)

func withPublicBridge(c *Config) { c.PublicBridge = "pub" }

func listenAtPortal(t *testing.T, host string) (l *net.TCPListener) {
	var err error
	in(t, host, func(*nl.Handle) { l, err = net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(testPortal)) })
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func TestConnectionsConformance(t *testing.T) {
	h, router := publicHost(t, onSwitch)
	d := driverIn(t, VXLAN, h[0], 1, withPublicBridge)
	portal := listenAtPortal(t, h[1])
	card := wiretapOn(t, h[0], "eth1")
	hosttest.TestConnections(t, hosttest.ConnectionsEnv{
		Connections: d, Guards: d, Leases: d, Portal: testPortal, ClosePortal: func() { portal.Close() },
		Start: func(c hostops.PublicCard) (hostops.Tap, func() bool) {
			front := plug(t, h[0], c.Node)
			return hostops.Tap{Name: publicTap(c.Node), Bridge: "pub"}, func() bool {
				word := fmt.Sprintf("<packet %d>", serial.Add(1))
				for range 3 {
					front.send(t, udp(station{c.MAC, c.Address}, gateway, 53)(word))
					if !card.awaits(t, router) {
						t.Error("ordinary frames do not pass")
					}
				}
				return len(router.found(word)) > 0
			}
		},
		DeleteBridge: func() func() {
			batch(t, h[0], "link del pub")
			return func() { batch(t, h[0], "link add pub type bridge", "link set eth1 master pub", "link set pub up") }
		},
	})
}

func TestAPublicBridgeThatLeadsNowhereIsAFault(t *testing.T) {
	h, _ := publicHost(t, onSwitch)
	d := driverIn(t, VXLAN, h[0], 1, withPublicBridge)
	plug(t, h[0], testFrontend)
	tap := hostops.Tap{Name: publicTap(testFrontend), Bridge: "pub"}
	for _, c := range [][2]string{
		{"link set pub down", "the bridge pub is down"},
		{"link set pub up", ""},
		{"link set eth1 down", "the bridge pub has no carrier on eth1"},
		{"link set eth1 nomaster", "the bridge pub has no NIC"},
		{"addr add 198.51.100.1/24 dev pub", ""},
		{"link set " + tap.Name + " down", "its tap on the bridge pub is down"},
	} {
		batch(t, h[0], c[0])
		if faults, err := d.TapFaults(t.Context(), []hostops.Tap{tap}); err != nil || faults[tap].Detail != c[1] {
			t.Errorf("after %q: %+v, %v; want %q", c[0], faults, err, c[1])
		}
	}
}

func TestAPortalIsDialledOnlyWithoutAWorkingConnection(t *testing.T) {
	h := hosts(t, 2, 9000)
	d := driverIn(t, VXLAN, h[0], 1, nil)
	portal := listenAtPortal(t, h[1])
	var initiator net.Conn
	var err error
	in(t, h[0], func(*nl.Handle) { initiator, err = net.DialTimeout("tcp4", testPortal.String(), time.Minute) })
	if err != nil {
		t.Fatal(err)
	}
	defer initiator.Close()
	target, err := portal.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer target.Close()
	portal.Close() // so each further connection fails
	dead := func() bool { return len(d.PortalFaults(t.Context(), []netip.AddrPort{testPortal})) > 0 }
	if dead() {
		t.Error("a portal with a working connection has a fault")
	}
	batch(t, h[1], "addr flush dev eth0")
	if _, err := initiator.Write([]byte("ping")); err != nil {
		t.Fatal(err)
	}
	if !eventually(dead) {
		t.Error("a portal whose connection hangs has no fault")
	}
}

func TestAFirewallOnThePublicBridgeIsNamedWithItsRule(t *testing.T) {
	const remedy = "iptables -I FORWARD -i pub -o pub -j ACCEPT"
	h, router := publicHost(t, onSwitch)
	filters := exec.Command("ip", "netns", "exec", h[0], "sysctl", "-w", "net.bridge.bridge-nf-call-iptables=1").Run() == nil
	d := driverIn(t, VXLAN, h[0], 1, withPublicBridge)
	for _, c := range []struct {
		rule     string
		warnings int
	}{{"iptables -P FORWARD DROP", 2}, {"iptables -I FORWARD -i vcnb+ -j ACCEPT", 1}, {remedy, 0}} {
		run(t, h[0], c.rule)
		if !filters { // without br_netfilter, no firewall sees a bridge's frames
			c.warnings = 0
		}
		got, err := d.RenewWarnings()
		if err != nil || len(got) != c.warnings || strings.Contains(fmt.Sprint(got), remedy) != (c.warnings > 0) {
			t.Errorf("after %q: %q, %v; want %d warnings", c.rule, got, err, c.warnings)
		}
	}
	if !wiretapOn(t, h[0], "pub").awaits(t, router) || len(router.found(string(crossWord))) > 0 {
		t.Error("the bridge is broken, or the trial's frames have left the host")
	}
}
