package hostops

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestMergeRangesJoinsOnlyWhatTouches(t *testing.T) {
	var ranges []AddressRange
	for _, network := range []string{"10.0.1.0/24", "0.0.0.0/8", "10.0.0.7/24", "10.0.0.9/32", "10.0.2.1/32", "0.0.0.0/32", "255.255.255.255/32"} {
		ranges = append(ranges, RangeOf(netip.MustParsePrefix(network)))
	}
	const want = "[{0.0.0.0 0.255.255.255} {10.0.0.0 10.0.1.255} {10.0.2.1 10.0.2.1} {255.255.255.255 255.255.255.255}]"
	if got := fmt.Sprint(MergeRanges(ranges)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
