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

// renumber retires a range in a random history, adds it again, or changes a gateway.
func (h *history) renumber(*rapid.T) {
	ranges := []PoolRange{rapid.SampledFrom([]PoolRange{{Kind: LeaseVLAN, Text: "100-110"}, {Kind: LeaseSubnet, Text: "10.64.0.0/23"},
		{Kind: LeasePublic, Text: "192.0.2.10-192.0.2.12/24"}}).Draw(h.rt, "range")}
	h.do(rapid.SampledFrom([]Command{PoolsRetire{Ranges: ranges}, PoolsChange{Ranges: ranges}, PoolGatewaySet{Gateway: "192.0.2.254"}}).Draw(h.rt, "change"))
}

func retirement(kind, text string) PoolsRetire {
	return PoolsRetire{Ranges: []PoolRange{{Kind: kind, Text: text}}}
}

// wantRanges checks the ranges of a pool. Retiring ones are followed by their holders.
func wantRanges(t *testing.T, v *View, kind, want string) {
	t.Helper()
	var texts []string
	for _, use := range v.PoolUses() {
		if use.Kind != kind {
			continue
		}
		for _, r := range use.Ranges {
			texts = append(texts, r.Text)
		}
		for _, r := range use.Retiring {
			texts = append(texts, fmt.Sprint(r.Text, r.Holders))
		}
	}
	if got := strings.Join(texts, " "); got != want {
		t.Errorf("the pool has %s, want %s", got, want)
	}
}

// oneHost returns a site of one host, and a function that starts a cluster there.
func oneHost(t *testing.T) (w *world, start func(name string) (id string)) {
	w = newWorld(t)
	w.must(sampleInit())
	w.must(Formed{})
	w.must(HostRegister{testHost("a", api.ClassGateway, api.ClassCompute, api.ClassStorage)})
	return w, func(name string) string {
		id := w.booked(want{name: name, front: "a", workers: []string{"a"}, disks: []string{"a"}, so: time.Hour})
		w.work(4, "a")
		return id
	}
}

func wantNetworks(t *testing.T, w *world, id, want string) {
	t.Helper()
	r, c := w.state(id, api.StateActive), w.f.View().AssignmentFor("a").Clusters[id]
	if got := fmt.Sprintf("%d %s %s/%d %s", r.VLAN, r.Subnet, r.Nodes[0].PublicIP, c.PublicBits, c.PublicGateway); got != want {
		t.Errorf("%s has %s, want %s", r.Name, got, want)
	}
}

func TestAnyPartOfARangeCanBeRetired(t *testing.T) {
	for _, c := range []struct{ kind, text, left string }{
		{LeaseVLAN, "105", "100-104 106-119"},
		{LeaseVLAN, "1-109", "110-119"},
		{LeaseVLAN, "200-300", "100-119"},
		{LeaseSubnet, "10.64.32.0/19", "10.64.0.0/19 10.64.64.0/18 10.64.128.0/17"},
		{LeasePublic, "192.0.2.40", "192.0.2.10-192.0.2.39/24"},
		{LeasePublic, "192.0.2.10-192.0.2.19/24", "192.0.2.20-192.0.2.40/24"},
		{LeasePublic, "192.0.2.16/28", "192.0.2.10-192.0.2.15/24 192.0.2.32-192.0.2.40/24"},
	} {
		w := formed(t)
		for range 2 {
			w.must(retirement(c.kind, c.text))
			wantRanges(t, w.f.View(), c.kind, c.left)
		}
	}
}

func TestRetiredRangesStayWithTheirHoldersAndGoWithTheLast(t *testing.T) {
	w, start := oneHost(t)
	old := start("old")
	w.must(PoolsChange{Ranges: []PoolRange{{LeasePublic, "198.51.100.10-198.51.100.19/25", "198.51.100.1"}}})
	w.must(PoolsRetire{Ranges: []PoolRange{{Kind: LeaseVLAN, Text: "100-109"}, {Kind: LeaseSubnet, Text: "10.64.0.0/17"}, {Kind: LeasePublic, Text: "192.0.2.0/24"}}})
	wantNetworks(t, w, start("new"), "110 10.64.128.0/24 198.51.100.10/25 198.51.100.1")
	wantNetworks(t, w, old, "100 10.64.0.0/24 192.0.2.10/24 192.0.2.1")
	wantRanges(t, w.f.View(), LeaseVLAN, "110-119 100-109[studio/old]")
	if free := w.f.View().PoolUses()[0].Free; free != 9 {
		t.Errorf("%d VLANs are free, want 9", free)
	}
	if res := w.do(PoolsChange{Ranges: []PoolRange{{LeasePublic, "192.0.2.10-192.0.2.19/25", "192.0.2.1"}}}); !errors.Is(res.Err, ErrInvalid) {
		t.Errorf("an address in use comes back in another network: %v", res.Err)
	}
	w.must(PoolsChange{Ranges: []PoolRange{{Kind: LeaseVLAN, Text: "100-101"}}})
	wantRanges(t, w.f.View(), LeaseVLAN, "110-119 100-101")

	w.must(ReservationRelease{ID: old})
	w.work(4, "a")
	wantRanges(t, w.f.View(), LeasePublic, "198.51.100.10-198.51.100.19/25")
	wantRanges(t, w.f.View(), LeaseSubnet, "10.64.128.0/17")
}

func TestRetiringBreaksNoBookingAndRefusesBadRanges(t *testing.T) {
	w, start := oneHost(t)
	start("now")
	w.booked(want{name: "later", front: "a", workers: []string{"a"}, disks: []string{"a"}, in: 30 * time.Minute, so: time.Hour})
	for _, c := range []struct{ kind, text, says string }{
		{LeaseVLAN, "101-119", "2 clusters are booked for one time, and 1 VLANs"},
		{LeaseSubnet, "10.0.0.0/8", "no private subnets would be left"},
		{LeaseVLAN, "9-3", "one VLAN or FIRST-LAST"},
		{LeaseSubnet, "10.64.0.0/25", "/24 or larger"},
		{LeasePublic, "192.0.2.17/24", "one address"},
		{LeasePublic, "2001:db8::/32", "one address"},
	} {
		res := w.do(PoolsRetire{Ranges: []PoolRange{{Kind: LeaseVLAN, Text: "119"}, {Kind: c.kind, Text: c.text}}})
		if res.Err == nil || !strings.Contains(res.Err.Error(), c.says) {
			t.Errorf("%s: %v, want %q", c.text, res.Err, c.says)
		}
	}
	wantRanges(t, w.f.View(), LeaseVLAN, "100-119")
}

func TestANewGatewayReachesAllRangesOfItsNetwork(t *testing.T) {
	w, start := oneHost(t)
	old := start("old")
	w.must(retirement(LeasePublic, "192.0.2.10"))
	w.must(retirement(LeasePublic, "192.0.2.12"))
	for _, wrong := range []string{"", "192.0.2.10", "192.0.2.20", "192.0.2.255", "198.51.100.1"} {
		if res := w.do(PoolGatewaySet{Gateway: wrong}); !errors.Is(res.Err, ErrInvalid) {
			t.Errorf("gateway %q: %v", wrong, res.Err)
		}
	}
	w.must(PoolGatewaySet{Gateway: "192.0.2.12"})
	wantNetworks(t, w, old, "100 10.64.0.0/24 192.0.2.10/24 192.0.2.12")
	for _, r := range w.f.View().PoolUses()[2].Ranges {
		if r.Gateway != "192.0.2.12" {
			t.Errorf("%s has the gateway %s", r.Text, r.Gateway)
		}
	}
}
