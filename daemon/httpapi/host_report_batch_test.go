package httpapi

import (
	"strconv"
	"testing"
	"time"
)

func TestReportsWaitForEachOtherOnlyWhileManyHostsSendThem(t *testing.T) {
	var b reportBatches
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range 100 {
		if d := b.delay(strconv.Itoa(i%(batchHosts-1)), now); d != 0 {
			t.Fatalf("report %d of a few hosts waits %v", i, d)
		}
	}
	for i := range 100 {
		after := time.Duration(i) * time.Millisecond
		if d := b.delay(strconv.Itoa(batchHosts+i), now.Add(after)); after+d != batchEvery {
			t.Fatalf("report %d of many hosts goes on after %v, want all after %v", i, after+d, batchEvery)
		}
	}
	if d := b.delay("late", now.Add(2*batchWindow)); d != 0 {
		t.Errorf("a lone report waits %v", d)
	}
}
