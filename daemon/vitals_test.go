package daemon

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"vcn/cluster"
)

func TestOnlyReportsThatLongFailUnderALeaderAreTold(t *testing.T) {
	var w reportWatch
	now, failed := time.Now(), context.DeadlineExceeded
	for i, c := range []struct {
		err       error
		led, told bool
	}{{failed, true, false}, {failed, false, false}, {failed, true, false}, {failed, true, false}, {failed, true, true}, {nil, true, false}} {
		now = now.Add(20 * time.Second)
		if got := w.note(c.err, c.led, now); (got != "") != c.told {
			t.Errorf("report %d: it tells %q", i, got)
		}
	}
}

func TestTheMTUIsThatOfTheLinkWithTheAddress(t *testing.T) {
	at := func(addr string) int { return linkMTU(cluster.Config{GossipBind: netip.MustParseAddrPort(addr)})() }
	if own, none := at("127.0.0.1:1"), at("192.0.2.77:1"); own < 1500 || none != 0 {
		t.Errorf("the loopback link has %d, and no link has %d", own, none)
	}
}
