package placement

import (
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/internal/calendar"
)

func TestRoomIsWhatEachHostHasFreeAllTheTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const minutes = 30 // all times of the drawn calendar are multiples
		hosts, bookings, r := drawCalendar(t, 1)
		parts := rapid.IntRange(1, 5).Draw(t, "parts")
		length := time.Duration(rapid.IntRange(1, 6).Draw(t, "steps of a part")) * minutes * time.Minute
		pick := func(h Host) bool { return h.Compute }
		got := New(hosts, bookings).RoomOver(r.From, r.From.Add(time.Duration(parts)*length), parts, pick)
		for i, room := range got {
			var least, sum int64
			instants := int(length / (minutes * time.Minute))
			for _, h := range hosts {
				if !pick(h) || h.Unusable != "" {
					continue
				}
				lowest := h.Capacity[calendar.Cores]
				for n := range instants {
					held, _, _ := heldAt(bookings, h.ID, r.From.Add(time.Duration(i)*length+time.Duration(n)*minutes*time.Minute))
					free := max(h.Capacity[calendar.Cores]-held, 0)
					lowest, sum = min(lowest, free), sum+free
				}
				least += lowest
			}
			mean := float64(sum) / float64(instants)
			if room.Least[calendar.Cores] != least || math.Abs(room.Mean[calendar.Cores]-mean) > 1e-6 {
				t.Fatalf("part %d has %+v, want %d cores at least, and %f on average", i, room, least, mean)
			}
		}
	})
}
