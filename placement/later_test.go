package placement

import (
	"testing"
	"time"

	"vcn/internal/calendar"
)

func TestHostThatReturnsTakesOnlyLaterSlots(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	back := now.Add(2 * time.Hour)
	needs := calendar.Amounts{calendar.Cores: 1}
	inv := New([]Host{{ID: "h", Gateway: true, Storage: true, Capacity: needs, Unusable: "it reboots", Returns: true}}, nil)
	inv.SetReturn(back)
	slot := func(from time.Time) Request {
		return Request{From: from, Until: from.Add(time.Hour), Nodes: []NodeRequest{{Name: "frontend", Frontend: true, Needs: needs}}}
	}
	if _, err := inv.Plan(slot(back.Add(-time.Minute))); err == nil {
		t.Error("a slot begins before the host is back")
	}
	if _, err := inv.Plan(slot(back)); err != nil {
		t.Errorf("a slot after its return: %v", err)
	}
	if start, _, err := inv.Earliest(slot(now), now.AddDate(1, 0, 0)); err != nil || !start.Equal(back) {
		t.Errorf("the earliest start is %s (%v), want %s", start, err, back)
	}
	if _, err := inv.Without([]string{"h"}).Plan(slot(back)); err == nil {
		t.Error("an excluded host returns")
	}
}
