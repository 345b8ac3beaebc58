package fsm

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
)

// pools adds a range in a random history, or takes it back.
func (h *history) pools(*rapid.T) {
	r := rapid.SampledFrom([]PoolRange{{Kind: LeaseVLAN, Text: "50-51"}, {Kind: LeaseSubnet, Text: "10.1.0.0/23"},
		{LeasePublic, "198.51.100.10-198.51.100.11/24", "198.51.100.1"}}).Draw(h.rt, "range")
	h.do(PoolsChange{Ranges: []PoolRange{r}, Remove: rapid.Bool().Draw(h.rt, "remove")})
}

func TestClustersGetIdentifiersOfAddedRanges(t *testing.T) {
	w := newWorld(t)
	init := sampleInit()
	p := &init.Meta.Pools
	p.VLANLast, p.Subnets, p.PublicLast = p.VLANFirst, "10.64.0.0/24", p.PublicFirst
	w.must(init)
	w.must(Formed{})
	w.must(HostRegister{testHost("a", api.ClassGateway, api.ClassCompute, api.ClassStorage)})
	q := want{name: "one", front: "a", workers: []string{"a"}, disks: []string{"a"}, so: time.Hour}
	w.booked(q)
	q.name = "two"
	more := []PoolRange{{Kind: LeaseVLAN, Text: "7-7"}, {Kind: LeaseSubnet, Text: "10.9.0.0/24"}, {LeasePublic, "198.51.100.10-198.51.100.10/25", "198.51.100.1"}}
	for i, short := range []string{"VLANs and private subnets and public addresses", "private subnets and public addresses", "public addresses"} {
		m, _ := w.f.View().Meta()
		if res := w.do(w.create(q)); !errors.Is(res.Err, ErrNoCapacity) || m.Pools.Scarcest() != short {
			t.Fatalf("%v, and short are %s; want %s", res.Err, m.Pools.Scarcest(), short)
		}
		w.must(PoolsChange{Ranges: more[:i+1]}) // the earlier ranges are there already
	}
	id := w.booked(q)
	w.work(4, "a")
	r, c := w.state(id, api.StateActive), w.f.View().AssignmentFor("a").Clusters[id]
	if got, want := fmt.Sprint(r.VLAN, " ", r.Subnet, " ", r.Nodes[0].PublicIP, "/", c.PublicBits, " ", c.PublicGateway), "7 10.9.0.0/24 198.51.100.10/25 198.51.100.1"; got != want {
		t.Errorf("the second cluster has %s, want %s", got, want)
	}

	if res := w.do(PoolsChange{Ranges: more[:1], Remove: true}); !errors.Is(res.Err, ErrState) {
		t.Errorf("a leased VLAN is removed: %v", res.Err)
	}
	w.must(ReservationRelease{ID: id})
	w.work(4, "a")
	q.name, q.in = "later", 30*time.Minute
	id = w.booked(q)
	if res := w.do(PoolsChange{Ranges: more[:1], Remove: true}); !errors.Is(res.Err, ErrState) {
		t.Errorf("a promised VLAN is removed: %v", res.Err)
	}
	w.must(ReservationRelease{ID: id})
	w.must(PoolsChange{Ranges: more, Remove: true})
	if m, _ := w.f.View().Meta(); m.Pools.Added != nil {
		t.Errorf("%v are left", m.Pools.Added)
	}
}

func TestRangesThatClashAreRefusedWhole(t *testing.T) {
	w := formed(t)
	host := testHost("z", api.ClassCompute)
	host.API = "192.0.2.200:7443"
	w.must(HostRegister{host})
	w.must(PoolsChange{Ranges: []PoolRange{{Kind: LeasePublic, Text: "192.0.2.50-192.0.2.59/24"}}})
	for _, c := range []struct {
		r           PoolRange
		field, want string
	}{
		{PoolRange{LeaseVLAN, "90-200", ""}, "vlans", "overlap 100-119"},
		{PoolRange{LeaseVLAN, "4000-4095", ""}, "vlans", "within 1-4094"},
		{PoolRange{LeaseSubnet, "10.0.0.0/8", ""}, "subnets", "overlap 10.64.0.0/16"},
		{PoolRange{LeaseSubnet, "192.0.0.0/16", ""}, "subnets", "public addresses, 192.0.2.0/24"},
		{PoolRange{LeaseSubnet, "10.9.0.0/25", ""}, "subnets", "/24 or larger"},
		{PoolRange{LeasePublic, "192.0.2.55-192.0.2.70/24", ""}, "public-pool", "overlap 192.0.2.50-"},
		{PoolRange{LeasePublic, "192.0.2.1-192.0.2.5/24", ""}, "public-pool", "without the gateway"},
		{PoolRange{LeasePublic, "192.0.2.70-192.0.2.79/25", ""}, "public-pool", "/24 at its end"},
		{PoolRange{LeasePublic, "192.0.2.70-192.0.2.79/24", "192.0.2.2"}, "public-gateway", "192.0.2.1"},
		{PoolRange{LeasePublic, "192.0.2.190-192.0.2.210/24", ""}, "public-pool", "host-z"},
		{PoolRange{LeasePublic, "192.0.2.250-192.0.2.255/24", ""}, "public-pool", "broadcast"},
		{PoolRange{LeasePublic, "198.51.100.10-198.51.100.19/24", ""}, "public-gateway", "new network"},
		{PoolRange{LeasePublic, "198.51.100.1-198.51.100.19/24", "198.51.100.1"}, "public-gateway", "outside the pool"},
		{PoolRange{LeasePublic, "10.64.1.1-10.64.1.9/24", "10.64.1.254"}, "public-pool", "private subnets"},
	} {
		res := w.do(PoolsChange{Ranges: []PoolRange{{Kind: LeaseVLAN, Text: "7-8"}, c.r}})
		if f, _ := errors.AsType[api.FieldError](res.Err); f.Field != c.field || !strings.Contains(f.Want, c.want) {
			t.Errorf("%v: %v; want %s and %q", c.r, res.Err, c.field, c.want)
		}
	}
	if m, _ := w.f.View().Meta(); len(m.Pools.Added) != 1 || m.Pools.Added[0].Gateway != "192.0.2.1" {
		t.Errorf("added are %v, want one range with the gateway of its network", m.Pools.Added)
	}
}
