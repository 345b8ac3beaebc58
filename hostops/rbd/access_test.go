package rbd

import (
	"net/netip"
	"strings"
	"testing"
)

func TestARouteWithAnotherSourceIsAFault(t *testing.T) {
	first := netip.MustParseAddrPort("127.0.0.1:3300")
	a, err := NewAccess(Client{Monitors: []netip.AddrPort{first, netip.MustParseAddrPort("127.0.0.2:3300")}})
	if err != nil {
		t.Fatal(err)
	}
	if err := a.CheckRoutes(); err != nil {
		t.Errorf("two monitors with one source: %v", err)
	}
	a.addr = netip.MustParseAddr("192.0.2.1") // the routes have changed since the start
	if err := a.CheckRoutes(); err == nil || !strings.Contains(err.Error(), "source 127.0.0.1, and a fence would bar only 192.0.2.1") {
		t.Errorf("after a change of the routes: %v", err)
	}
}
