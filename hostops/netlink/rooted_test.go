//go:build rooted

package netlink

import (
	"errors"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

func TestConformance(t *testing.T) { conform(t, VXLAN) }

func TestFramesCrossHostsAndNeverClusters(t *testing.T) { framesCrossHostsAndNeverClusters(t, VXLAN) }

func TestLinksOfAnotherClusterAreForeign(t *testing.T) { linksOfAnotherClusterAreForeign(t, VXLAN) }

func TestHalfMadeAndLeftOver(t *testing.T) { halfMadeAndLeftOver(t, VXLAN) }

func TestTaggedFramesGoNowhere(t *testing.T) { taggedFramesGoNowhere(t, VXLAN) }

func TestGuardsConformance(t *testing.T) { guardsConform(t, VXLAN) }

func TestClosedTaps(t *testing.T) { closedTaps(t, VXLAN) }

func TestPublicTapsCarryOnlyTheirOwn(t *testing.T) {
	for _, l := range []publicLayout{onBridge, onPort, onSwitch} {
		t.Run(l.name, func(t *testing.T) { publicTapsCarryOnlyTheirOwn(t, VXLAN, l) })
	}
}

func TestGuestsSurviveRepair(t *testing.T) { guestsSurviveRepair(t, VXLAN) }

func TestARivalIsNamed(t *testing.T) { aRivalIsNamed(t, VXLAN) }

func TestListIsNeverPartial(t *testing.T) { listIsNeverPartial(t, VXLAN) }

func TestNeighboursConformance(t *testing.T) {
	names := hosts(t, 3, 1500)
	next := 1
	hosttest.TestNeighbours(t, hosttest.NeighboursEnv{
		Neighbours: driverIn(t, VXLAN, names[0], 1, nil), Link: "eth0",
		Join: func(t *testing.T, addr netip.Addr) string {
			batch(t, names[next], "addr add "+addr.String()+"/24 dev eth0")
			next++
			return strings.TrimSpace(ip(t, "netns", "exec", names[next-1], "cat", "/sys/class/net/eth0/address"))
		},
	})
}

func TestLeasesConformance(t *testing.T) { leasesConform(t, VXLAN) }

func BenchmarkEnsure(b *testing.B) { benchmarkEnsure(b, VXLAN) }

func BenchmarkList(b *testing.B) { benchmarkList(b, VXLAN) }

// TestAutoSaysWhatTheKernelCan compares with what the ip command can do.
func TestAutoSaysWhatTheKernelCan(t *testing.T) {
	h := hosts(t, 1, 9000)[0]
	want := VXLAN
	if exec.Command("ip", "-n", h, "link", "add", "link", "eth0", "name", "try", "type", "vlan", "id", "5").Run() == nil {
		want = VLAN
	}
	name, why := driverIn(t, VXLAN, h, 1, func(c *Config) { c.Driver = "auto"; c.Underlay = "eth0" }).Driver()
	t.Logf("auto chose %s: %s", name, why)
	if name != want || !strings.Contains(why, "802.1Q") || !strings.Contains(why, "eth0") {
		t.Errorf("%s because %q, want %s", name, why, want)
	}
	if out := ip(t, "-n", h, "-br", "link"); strings.Contains(out, probeName) {
		t.Errorf("the probe is still there:\n%s", out)
	}
	if _, err := New(Config{Driver: VXLAN, Underlay: "eth0", Netns: "/run/netns/" + h}); err == nil {
		t.Error("vxlan without an address was taken")
	}
	if _, err := New(Config{Driver: VXLAN, Local: netip.MustParseAddr("192.0.2.77"), Netns: "/run/netns/" + h}); !errors.Is(err, hostops.ErrNotFound) {
		t.Errorf("an address that no link has: %v", err)
	}
}

func TestRepair(t *testing.T) {
	h := hosts(t, 1, 9000)[0]
	d := driverIn(t, VXLAN, h, 1, nil)
	s := hostops.NetworkSpec{Reservation: "r", VLAN: 20, Peers: []netip.Addr{netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("192.0.2.3")}}
	ensure := func() {
		t.Helper()
		if _, err := d.Ensure(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	ensure()
	before := ip(t, "-n", h, "-br", "link", "show", "vcnv20")
	ensure()
	if after := ip(t, "-n", h, "-br", "link", "show", "vcnv20"); after != before {
		t.Errorf("a second Ensure made the port anew: %s then %s", before, after)
	}
	ip(t, "-n", h, "link", "set", "vcnb20", "mtu", "1400", "arp", "on", "type", "bridge", "mcast_snooping", "1")
	ip(t, "-n", h, "addr", "add", "10.0.0.1/24", "dev", "vcnb20")
	ip(t, "-n", h, "link", "set", "vcnv20", "mtu", "1300")
	ensure()
	in(t, h, func(h *nl.Handle) {
		b, _ := h.LinkByName("vcnb20")
		p, _ := h.LinkByName("vcnv20")
		if b.Attrs().MTU != 1500 || p.Attrs().MTU != 1500 || b.Attrs().RawFlags&unix.IFF_NOARP == 0 || *b.(*nl.Bridge).MulticastSnooping {
			t.Errorf("not repaired: %+v, %+v", b, p)
		}
		if addrs, err := h.AddrList(b, nl.FAMILY_ALL); err != nil || len(addrs) != 0 {
			t.Errorf("addresses: %v, %v", addrs, err)
		}
	})
	// Another port number cannot be set on a living link.
	ip(t, "-n", h, "link", "del", "vcnv20")
	ip(t, "-n", h, "link", "add", "vcnv20", "type", "vxlan", "id", "99", "dstport", "8472", "dev", "eth0")
	ip(t, "-n", h, "link", "set", "vcnv20", "alias", "vcn:c-1:r")
	s.Peers = s.Peers[1:]
	ensure()
	in(t, h, func(h *nl.Handle) {
		p, _ := h.LinkByName("vcnv20")
		if x := p.(*nl.Vxlan); x.VxlanId != 0x760000+20 || x.Port != 4789 {
			t.Errorf("not made anew: %+v", x)
		}
		have, err := h.NeighList(p.Attrs().Index, unix.AF_BRIDGE)
		if add, remove := fdbDiff(have, s.Peers, d.cfg.Local); err != nil || len(add)+len(remove) != 0 {
			t.Errorf("forwarding entries: %v, add %v, remove %v, %v", have, add, remove, err)
		}
	})
}

func TestSmallUnderlay(t *testing.T) {
	h := hosts(t, 1, 1500)[0]
	s := hostops.NetworkSpec{Reservation: "r", VLAN: 20}
	if _, err := driverIn(t, VXLAN, h, 1, nil).Ensure(t.Context(), s); !errors.Is(err, hostops.ErrInvalid) || !strings.Contains(err.Error(), "1450") {
		t.Errorf("Ensure: %v", err)
	}
	if err := driverIn(t, VXLAN, h, 1, nil).CheckMTU(); err == nil || !strings.Contains(err.Error(), "1450") {
		t.Errorf("CheckMTU: %v", err)
	}
	if out := ip(t, "-n", h, "-br", "link"); strings.Contains(out, "vcn") {
		t.Errorf("made in spite of it:\n%s", out)
	}
	if _, err := driverIn(t, VXLAN, h, 1, func(c *Config) { c.MTU = 1450 }).Ensure(t.Context(), s); err != nil {
		t.Errorf("with a fitting MTU: %v", err)
	}
}

func TestUnderlayIsDescribedForNewHosts(t *testing.T) {
	h := hosts(t, 1, 9000)[0]
	ip(t, "-n", h, "link", "add", "eth1", "type", "veth", "peer", "name", "eth2")
	for link, want := range map[string]bool{"": false, "eth0": false, "eth1": true} {
		d := driverIn(t, VXLAN, h, 1, func(c *Config) { c.Underlay = link })
		if apart, err := d.UnderlayApart(); err != nil || apart != want || d.UnderlayMTU() != 1550 {
			t.Errorf("underlay %q: apart %v, MTU %d, %v", link, apart, d.UnderlayMTU(), err)
		}
	}
}

// TestFirewallOfTheHost: with br_netfilter, a forward chain that drops, as Docker
// makes it, keeps nodes from each other. Both remedies that the text names help.
func TestFirewallOfTheHost(t *testing.T) {
	for _, remedy := range []string{"iptables -I FORWARD -i vcnb+ -j ACCEPT", "sysctl -w net.bridge.bridge-nf-call-iptables=0"} {
		t.Run(remedy, func(t *testing.T) {
			h := hosts(t, 1, 9000)[0]
			between := exec.Command("ip", "netns", "exec", h, "sysctl", "-w", "net.bridge.bridge-nf-call-iptables=1").Run() == nil
			d := driverIn(t, VXLAN, h, 1, nil)
			s := hostops.NetworkSpec{Reservation: "r", VLAN: 20}
			if _, err := d.Ensure(t.Context(), s); err != nil || d.Hinders() != "" {
				t.Fatalf("with a firewall that lets pass: %v; %s", err, d.Hinders())
			}
			one, two := listen(t, guest(t, h, 20, "10.0.0.1/24")), listen(t, guest(t, h, 20, "10.0.0.2/24"))
			if !hears(t, one, two, "10.0.0.2:7000", 20) {
				t.Fatal("guests do not hear each other to begin with")
			}
			run(t, h, "iptables -P FORWARD DROP")
			d = driverIn(t, VXLAN, h, 1, nil) // the answer of before would count for minutes
			if !between {                     // no br_netfilter is loaded: the firewall is not asked
				if d.Hinders() != "" || !hears(t, one, two, "10.0.0.2:7000", 20) {
					t.Errorf("guests do not hear each other, or this is said: %s", d.Hinders())
				}
				return
			}
			for _, said := range []string{d.Hinders(), detailOf(t, d)} {
				if !strings.Contains(said, "drops IPv4 between nodes") || !strings.Contains(said, remedy) {
					t.Errorf("said %q, want what is dropped and %q", said, remedy)
				}
			}
			if _, err := d.Ensure(t.Context(), s); err == nil || !strings.Contains(err.Error(), remedy) {
				t.Errorf("Ensure: %v", err)
			}
			run(t, h, remedy)
			if _, err := d.Ensure(t.Context(), s); err != nil || d.Hinders() != "" || detailOf(t, d) != "" {
				t.Errorf("after %q: %v; %s; %s", remedy, err, d.Hinders(), detailOf(t, d))
			}
			if !hears(t, one, two, "10.0.0.2:7000", 20) {
				t.Errorf("guests do not hear each other after %q", remedy)
			}
			if out := ip(t, "-n", h, "-br", "link"); strings.Contains(out, probeName) || strings.Contains(out, hostops.BridgeName(0)) {
				t.Errorf("what was tried with is still there:\n%s", out)
			}
		})
	}
}

// detailOf is what List says of the one network.
func detailOf(t *testing.T, d *Driver) string {
	t.Helper()
	l, err := d.List(t.Context())
	if err != nil || len(l) != 1 || l[0].Healthy != (l[0].Detail == "") {
		t.Fatalf("%+v, %v", l, err)
	}
	return l[0].Detail
}
