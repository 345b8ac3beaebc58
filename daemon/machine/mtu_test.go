package machine

import (
	"net/netip"
	"testing"
)

func TestTheMTUIsThatOfTheLinkWithTheAddress(t *testing.T) {
	at := func(addr string) int { return LinkMTU(netip.MustParseAddr(addr))() }
	if own, none := at("127.0.0.1"), at("192.0.2.77"); own < 1500 || none != 0 {
		t.Errorf("the loopback link has %d, and no link has %d", own, none)
	}
}
