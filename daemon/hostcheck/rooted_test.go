//go:build rooted

package hostcheck_test

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops/netlink"
	"vcn/hostops/volume"
)

func sh(t *testing.T, format string, a ...any) {
	t.Helper()
	out, err := exec.Command("sh", "-ec", fmt.Sprintf(format, a...)).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", fmt.Sprintf(format, a...), err, out)
	}
}

// wire gives each host real drivers, in a namespace on port pN of a bridge. It returns the directories of the stores.
func (s *site) wire(ns, driver, network string) (stores []string) {
	t := s.t
	sh(t, "ip netns add %[1]s; ip -n %[1]s link add sw up mtu 1600 type bridge", ns)
	t.Cleanup(func() { sh(t, "ip netns del %s", ns) })
	for i := range len(s.Hosts) {
		h, address, dir := s.Hosts[fmt.Sprint("h", i)], fmt.Sprint(network, i+1), t.TempDir()
		sh(t, `ip netns add %[1]s%[2]d; mount -t tmpfs store %[4]s
			ip -n %[1]s link add p%[2]d up mtu 1600 master sw type veth peer name eth0 mtu 1600 netns %[1]s%[2]d
			ip -n %[1]s%[2]d link set eth0 up; ip -n %[1]s%[2]d addr add %[3]s/24 dev eth0 nodad`, ns, i, address, dir)
		t.Cleanup(func() { sh(t, "ip netns del %s%d; umount %s", ns, i, dir) })
		var err error
		if h.Probes, err = netlink.New(netlink.Config{Driver: driver, Local: netip.MustParseAddr(address), Netns: fmt.Sprint("/run/netns/", ns, i)}); err == nil {
			h.Dir = dir
			_, err = volume.NewFile(volume.FileConfig{Dir: dir, Owner: "test"})
		}
		if err != nil {
			t.Fatal(err)
		}
		s.edit(i, func(h *model.Host) { h.Network = driver })
		stores = append(stores, dir)
	}
	return stores
}

func TestABlockedVLANASmallMTUAndAReadOnlyStoreAreFoundAndNothingElse(t *testing.T) {
	const (
		inSwitch = `ip netns exec %s nft 'add table bridge t; add chain bridge t c { type filter hook forward priority 0; }; add rule bridge t c oifname p1 vlan id 137 %s'`
		inHost   = `ip netns exec %s1 nft 'add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c udp dport 4789 @th,96,24 137 %s'`
	)
	var cases sync.WaitGroup // they mostly wait, so more run at once than t.Parallel allows
	defer cases.Wait()
	for name, c := range map[string]struct{ driver, network, block, how, lost, narrow string }{
		"vlan":     {"vlan", "192.0.2.", inSwitch, "drop", "VLAN 137 does not pass between h1 and h0 or h2 or h4: look at the switch port of h1", "VLANs 100-1099: .* h3 to 1500"},
		"retagged": {"vlan", "192.0.2.", inSwitch, "vlan id set 5", "VLAN 137 does not pass between h1 and h0 or h2 or h4", "VLANs 100-1099"},
		"vxlan":    {"vxlan", "192.0.2.", inHost, "drop", "VXLAN 137 does not pass between h1 and h0 or h2 or h4: let UDP 4789", "VXLANs 100-1099: .* h3 to 1550"},
		"vxlan6":   {"vxlan", "2001:db8::", inHost, "drop", "VXLAN 137 does not pass between h1 and h0 or h2 or h4", "VXLANs 100-1099: .* h3 to 1570"},
	} {
		test := func(t *testing.T) {
			s, ns := newSite(t, controltest.Options{Hosts: 5, Pools: fsm.Pools{VLANFirst: 100, VLANLast: 1099, Subnets: "10.64.0.0/12", SubnetBits: 24,
				PublicFirst: "192.0.2.10", PublicLast: "192.0.2.250", PublicBits: 24, PublicGateway: "192.0.2.1", MACPrefix: "02:76:63"}}), fmt.Sprintf("vcnck-%d-%s-", os.Getpid(), name)
			stores := s.wire(ns, c.driver, c.network)
			sh(t, c.block, ns, c.how)
			sh(t, "ip -n %s link set p3 mtu 1400; mount -o remount,ro %s", ns, stores[4])
			for s.start(api.HostCheckRequest{Quick: true}); slices.ContainsFunc(s.Checks(), isRunning); {
				time.Sleep(20 * time.Millisecond)
			}
			wantSaid(t, s.Checks(), "h1 failed: "+c.lost, "h3 failed: the MTU between h3 and h0 or h2 or h4 is only 1400, in "+c.narrow,
				"h4 failed: the store of h4 cannot be written: .*read-only file system")
			sh(t, "ip -n %s0 -d link show eth0 | grep 'promiscuity 0'", ns)
		}
		cases.Go(func() { t.Run(name, test) })
	}
}
