package limit

import (
	"strconv"
	"testing"
	"time"
)

func TestABusyKeyStaysLimitedWhileOthersComeAndGo(t *testing.T) {
	b, now := NewBuckets(time.Second, 1), time.Unix(1e9, 0)
	b.Take("busy", now)
	for i := range 3 * keysMax {
		if !b.Take(strconv.Itoa(i), now) {
			t.Fatalf("the new key %d is refused", i)
		}
		if i%1000 == 0 && b.Take("busy", now) {
			t.Fatalf("after %d other keys the empty bucket is full again", i)
		}
	}
	if n := len(b.byKey.young) + len(b.byKey.old); n > 2*keysMax {
		t.Errorf("%d keys are kept, want at most %d", n, 2*keysMax)
	}
	if later := now.Add(time.Second); !b.Take("busy", later) || b.Take("busy", later) {
		t.Error("a second later the bucket has not exactly one token")
	}
}

func TestAddressesOfOneIPv6NetworkShareAKey(t *testing.T) {
	if Network("2001:db8::1") != Network("2001:db8::ffff:2") || Network("2001:db8::1") == Network("2001:db8:0:1::1") || Network("192.0.2.1") == Network("192.0.2.2") {
		t.Error("want one key for each /64, and one for each IPv4 address")
	}
}
