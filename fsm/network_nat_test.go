package fsm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func gatewayWithoutBridge(id string, addresses ...string) model.Host {
	h := testHost(id, api.ClassGateway, api.ClassCompute, api.ClassStorage)
	h.NoPublicBridge, h.Underlay, h.Addresses = true, addresses[0], addresses
	return h
}

// newNATWorld has the host a, and an active cluster behind NAT.
func newNATWorld(t *testing.T) (w *world, cluster string) {
	w = newWorld(t)
	init := sampleInit()
	var err error
	if init.Meta.Pools, err = init.Meta.Pools.WithNAT("10.63.252.0/22"); err != nil {
		t.Fatal(err)
	}
	w.must(init)
	w.must(Formed{})
	w.must(HostRegister{gatewayWithoutBridge("a", "10.0.0.1", "192.0.2.11")})
	cluster = w.booked(want{name: "one", front: "a", workers: []string{"a"}, disks: []string{"a"}, so: time.Hour})
	w.work(4, "a")
	return w, cluster
}

func TestGatewayLearnsEachAddressThatIsOffLimits(t *testing.T) {
	w, id := newNATWorld(t)
	before := w.f.View().AssignmentFor("a")
	if c := before.Clusters[id]; !c.BehindNAT || c.PublicGateway != "10.63.252.1" || c.Nodes[0].PublicIP != "10.63.252.2" {
		t.Errorf("the frontend has %s via %s; behind NAT: %t", c.Nodes[0].PublicIP, c.PublicGateway, c.BehindNAT)
	}
	for _, outside := range []string{"192.0.2.12", "192.0.2.99"} {
		w.must(HostRegister{gatewayWithoutBridge("b", "10.0.0.2", outside)})
		now := w.f.View().AssignmentFor("a")
		want := fmt.Sprintf("[{10.0.0.1 10.0.0.1} {192.0.2.11 192.0.2.11} {10.0.0.2 10.0.0.2} {%s %[1]s}]", outside)
		if got := fmt.Sprint(now.OffLimits); got != want || now.Version == before.Version {
			t.Errorf("version %d after %d has %s, want %s", now.Version, before.Version, got, want)
		}
		before = now
	}
}

func TestPublicAddressesAreAddedToASiteBehindNAT(t *testing.T) {
	w, first := newNATWorld(t)
	add := PoolsChange{Ranges: []PoolRange{{LeasePublic, "198.51.100.10-198.51.100.10/24", "198.51.100.1"}}}
	if res := w.do(add); !errors.Is(res.Err, ErrInvalid) || !strings.Contains(res.Err.Error(), "set network.publicBridge on") {
		t.Errorf("beside a gateway without a bridge: %v", res.Err)
	}
	bridged := gatewayWithoutBridge("a", "10.0.0.1")
	bridged.NoPublicBridge = false
	w.must(HostRegister{bridged})
	w.must(add)
	second := w.booked(want{name: "two", front: "a", workers: []string{"a"}, disks: []string{"a"}, so: time.Hour})
	third := w.booked(want{name: "three", front: "a", workers: []string{"a"}, disks: []string{"a"}, so: time.Hour})
	w.work(4, "a")
	as := w.f.View().AssignmentFor("a")
	if got := [...]bool{as.Clusters[first].BehindNAT, as.Clusters[second].BehindNAT, as.Clusters[third].BehindNAT}; got != [...]bool{true, false, true} {
		t.Errorf("behind NAT: %v; want the one public address to be taken first", got)
	}
	if !slices.Contains(as.OffLimits, model.AddressRange{First: "198.51.100.10", Last: "198.51.100.10"}) {
		t.Errorf("the public frontend is not off limits: %v", as.OffLimits)
	}
	w.must(HostRegister{gatewayWithoutBridge("b", "10.0.0.2")})
	if b, _ := w.f.View().Host("b"); slices.Contains(b.Classes, api.ClassGateway) {
		t.Error("a host without a bridge becomes a gateway")
	}
}

func TestNetworkBehindNATKeepsItsRouter(t *testing.T) {
	w, _ := newNATWorld(t)
	w.must(PoolsRetire{Ranges: []PoolRange{{Kind: LeasePublic, Text: "10.63.252.9"}}})
	for _, cmd := range []Command{
		PoolGatewaySet{Gateway: "10.63.252.9"},
		PoolsChange{Ranges: []PoolRange{{LeasePublic, "10.63.0.10-10.63.0.20/16", "10.63.0.1"}}},
	} {
		if res := w.do(cmd); !errors.Is(res.Err, ErrInvalid) {
			t.Errorf("%+v: %v", cmd, res.Err)
		}
	}
}
