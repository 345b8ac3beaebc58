package placement

import (
	"fmt"
	"testing"
	"time"

	"vcn/internal/calendar"
)

func TestLocalDisksTakeTheRoomOfComputeHosts(t *testing.T) {
	hosts := []Host{{ID: "diskless", Compute: true, Capacity: calendar.Amounts{calendar.Cores: 8}}, {ID: "store", Storage: true, Capacity: calendar.Amounts{calendar.Storage: 9000 * gib}},
		{ID: "c", Compute: true, Capacity: calendar.Amounts{calendar.Cores: 8, calendar.Storage: 100 * gib}}}
	r := Request{From: hour(1), Until: hour(2), KeepStorage: 3 * time.Hour}
	for i := range 2 {
		r.Nodes = append(r.Nodes, NodeRequest{Name: fmt.Sprint("w-", i), Needs: calendar.Amounts{calendar.Cores: 1, calendar.Storage: 40 * gib}, Local: true})
	}
	p, err := New(hosts, nil).Plan(r)
	if err != nil || p.Nodes[0] != (Assigned{"w-0", "c", "c"}) || p.Nodes[1] != (Assigned{"w-1", "c", "c"}) {
		t.Fatalf("%+v, %v", p, err)
	}
	held := p.Bookings(r)
	if len(held) != 2 || held[0].Amounts != (calendar.Amounts{calendar.Cores: 2}) || held[1].Amounts != (calendar.Amounts{calendar.Storage: 80 * gib}) || !held[1].Until.Equal(hour(5)) {
		t.Errorf("it books %+v", held)
	}
	r.KeepStorage = 0
	if start, _, err := New(hosts, held).Earliest(r, hour(20)); err != nil || !start.Equal(hour(5)) {
		t.Errorf("beside these disks the same fits at %v, %v", start, err)
	}
	r.Nodes[0].Storage = "diskless"
	if _, err := New(hosts, nil).Plan(r); err == nil {
		t.Error("a worker has left the host to which its disk is pinned")
	}
}
