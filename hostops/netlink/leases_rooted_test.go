//go:build rooted

package netlink

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables"
	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

func manyNodes(reservation string, n int) []hostops.LeasedNode {
	nodes := make([]hostops.LeasedNode, n)
	for i := range nodes {
		nodes[i] = hostops.LeasedNode{Reservation: reservation, Node: fmt.Sprint("w", i), Generation: 1}
	}
	return nodes
}

func TestAThousandNodesKeepTheirLeases(t *testing.T) {
	h := hosts(t, 1, 9000)[0]
	d := driverIn(t, VXLAN, h, 1, nil)
	if _, err := d.Ensure(t.Context(), hostops.NetworkSpec{Reservation: "r", VLAN: 20}); err != nil {
		t.Fatal(err)
	}
	for _, n := range []struct{ leased, silent int }{{205, 0}, {293, 0}, {1000, 1000}, {1000, 1}} {
		if err := d.Renew(t.Context(), time.Hour, manyNodes("r", n.leased), manyNodes("gone", n.silent)); err != nil {
			t.Fatalf("%+v: %v", n, err)
		}
		for set, nodes := range map[string]int{"limited": n.leased + n.silent, "leased": n.leased} {
			// The program nft reads the sets, not the driver's library.
			names := map[string]bool{}
			for word := range strings.SplitSeq(ip(t, "netns", "exec", h, "nft", "list", "set", "bridge", "vcn-c-1", set), `"`) {
				if strings.HasPrefix(word, tapPrefix) {
					names[word] = true
				}
			}
			if want := nodes * nodeNICsMax * hostops.TapAttempts; len(names) != want {
				t.Errorf("%+v: set %s has %d taps, want %d", n, set, len(names), want)
			}
		}
	}
	other := listen(t, guest(t, h, 20, "10.0.0.1/24"))
	last := listen(t, guestOn(t, h, hostops.TapName("r", "w999", 1, 0, 0), 20, "10.0.0.2/24"))
	gone := listen(t, guestOn(t, h, hostops.TapName("gone", "w0", 1, 0, 0), 20, "10.0.0.3/24"))
	if !hears(t, last, other, "10.0.0.1:7000", 60) {
		t.Error("the last leased node is cut off")
	}
	if hears(t, gone, other, "10.0.0.1:7000", 3) {
		t.Error("a silent node is heard")
	}
}

func TestASetThatDiffersIsAnError(t *testing.T) {
	h := hosts(t, 1, 9000)[0]
	nodes := manyNodes("r", 3)
	if err := driverIn(t, VXLAN, h, 1, nil).Renew(t.Context(), time.Hour, nodes[:2], nil); err != nil {
		t.Fatal(err)
	}
	set := &nftables.Set{Table: &nftables.Table{Family: nftables.TableFamilyBridge, Name: "vcn-c-1"}, Name: "leased"}
	in(t, h, func(*nl.Handle) {
		for n, want := range map[int]string{1: "which was not sent", 3: "lacks 8 of 24 taps"} {
			if err := checkSet(&nftables.Conn{}, set, taps(nodes[:n])); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%d nodes: %v, want %q", n, err, want)
			}
		}
	})
}
