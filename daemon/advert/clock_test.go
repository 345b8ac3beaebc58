package advert

import (
	"testing"
	"time"
)

func TestTheWallClockIsToldSeldomAndWhenItWasSet(t *testing.T) {
	var c Clock
	now := time.Now()
	readings := map[time.Time]bool{}
	for range 20 {
		readings[c.Reading(now, now)] = true
		now = now.Add(5 * time.Second)
	}
	if len(readings) != 4 {
		t.Errorf("%d readings in 100 s, want 4", len(readings))
	}
	for name, wall := range map[string]time.Time{"back": now.Add(-time.Hour), "forth": now.Add(2 * time.Hour)} {
		if got := c.Reading(wall, now); !got.Equal(wall) {
			t.Errorf("set %s, the host still tells %s, want %s", name, got, wall)
		}
	}
}
