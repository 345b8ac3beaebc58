package placement

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/internal/calendar"
)

var beyondStart = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func hoursOn(n int) time.Time { return beyondStart.Add(time.Duration(n) * time.Hour) }

func storageOf(bytes int64) calendar.Amounts { return calendar.Amounts{calendar.Storage: bytes} }

// twoStores returns a gateway and the stores a and b, which have 100 bytes each.
func twoStores(bookings ...Booking) *Inventory {
	return New([]Host{
		{ID: "g", Gateway: true, Capacity: calendar.Amounts{calendar.Cores: 8}},
		{ID: "a", Storage: true, Capacity: storageOf(100)},
		{ID: "b", Storage: true, Capacity: storageOf(100)},
	}, bookings)
}

// withHomes asks for ten hours of a frontend with 50 bytes, of which 40 are retained for another 20 hours.
func withHomes() Request {
	return Request{From: beyondStart, Until: hoursOn(10), Retention: 20 * time.Hour,
		Nodes: []NodeRequest{{Name: "frontend", Frontend: true, Needs: calendar.Amounts{calendar.Cores: 1}, Disk: storageOf(50), RetainedBytes: 40}}}
}

func nearlyAll(store string, from, until int) Booking {
	return Booking{Host: store, From: hoursOn(from), Until: hoursOn(until), Amounts: storageOf(61)}
}

func TestRetainedBytesGoToAStoreThatHasThemAfterTheSlot(t *testing.T) {
	for taken, want := range map[string]string{"a": "b", "b": "a"} {
		plan, err := twoStores(nearlyAll(taken, 29, 40)).Plan(withHomes())
		if err != nil || plan.Nodes[0].Storage != want {
			t.Fatalf("with %s taken: %+v, %v", taken, plan, err)
		}
		booked := plan.Bookings(withHomes())
		for _, b := range []Booking{
			{Host: want, From: beyondStart, Until: hoursOn(10), Amounts: storageOf(10)},
			{Host: want, From: beyondStart, Until: hoursOn(30), Amounts: storageOf(40)},
		} {
			if !slices.Contains(booked, b) {
				t.Errorf("%+v lacks %+v", booked, b)
			}
		}
	}
}

func TestRetentionBoundsStartAndEnd(t *testing.T) {
	inv := twoStores(nearlyAll("a", 25, 40), nearlyAll("b", 27, 50))
	_, err := inv.Plan(withHomes())
	no, _ := err.(*NoFit)
	if no == nil || no.Shortages[0].Short != 1 || !no.Shortages[0].At.Equal(hoursOn(25)) || !strings.Contains(no.Reasons[0], "taken back") {
		t.Fatalf("got %+v", no)
	}
	if start, _, err := inv.Earliest(withHomes(), hoursOn(100)); err != nil || !start.Equal(hoursOn(40)) {
		t.Errorf("the first start is %s (%v), want %s", start, err, hoursOn(40))
	}
	if end, _, err := inv.Longest(withHomes(), time.Hour); err != nil || !end.Equal(hoursOn(7)) {
		t.Errorf("the last end is %s (%v), want %s", end, err, hoursOn(7))
	}
}

func TestVolumesLeaveTheCopySpace(t *testing.T) {
	for name, c := range map[string]struct {
		space  map[string]int64
		copied int64
		want   string // the store; empty if it is refused
	}{
		"of another volume":             {map[string]int64{"a": 41, "b": 40}, 0, "b"},
		"of their own":                  {map[string]int64{"a": 0, "b": 0}, 41, ""},
		"only where a store needs some": {map[string]int64{"a": 0}, 41, "b"},
	} {
		r := withHomes()
		r.CopySpace, r.Nodes[0].Disk, r.Nodes[0].CopiedBytes = c.space, storageOf(60), c.copied
		plan, err := twoStores().Plan(r)
		if c.want == "" && (err == nil || !strings.Contains(err.Error(), "for the copy that a backup reads")) {
			t.Errorf("%s: got %+v, %v", name, plan, err)
		} else if c.want != "" && (err != nil || plan.Nodes[0].Storage != c.want) {
			t.Errorf("%s: got %+v, %v", name, plan, err)
		}
	}
}
