package placement

import (
	"testing"
	"time"

	"vcn/internal/calendar"
)

var pauseDay = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func pauseHour(n int) time.Time { return pauseDay.Add(time.Duration(n) * time.Hour) }

func wholeHost(from, until int) Booking {
	return Booking{Host: "h", From: pauseHour(from), Until: pauseHour(until), Amounts: calendar.Amounts{calendar.Cores: 4}}
}

// pausedHost has one host, which is off from hour 10 to hour 12.
func pausedHost(others ...Booking) *Inventory {
	off := wholeHost(10, 12)
	inv := New([]Host{{ID: "h", Compute: true, Storage: true, Capacity: off.Amounts}}, append(others, off))
	inv.SetPauses([]Pause{{From: off.From, Until: off.Until, Bookings: []Booking{off}}})
	return inv
}

// slotOfHours is provisioned for an hour.
func slotOfHours(from, until int) Request {
	return Request{From: pauseHour(from), Until: pauseHour(until), Lead: time.Hour, Nodes: []NodeRequest{{Name: "n", Needs: calendar.Amounts{calendar.Cores: 1}}}}
}

func TestOnlyALongSlotThatStartsBeforeAPauseGoesOnAcrossIt(t *testing.T) {
	for _, c := range []struct {
		from, until int
		fits        bool
	}{{0, 20, true}, {8, 100, true}, {0, 19, false}, {9, 100, false}, {11, 100, false}, {12, 13, true}} {
		if _, err := pausedHost().Plan(slotOfHours(c.from, c.until)); (err == nil) != c.fits {
			t.Errorf("from hour %d to %d: %v", c.from, c.until, err)
		}
	}
	if _, err := pausedHost(wholeHost(11, 12)).Plan(slotOfHours(0, 100)); err == nil {
		t.Error("a slot has the room of another one that meets the pause")
	}
}

func TestEarliestStartIsNotInAPause(t *testing.T) {
	for free, want := range map[int]int{5: 5, 9: 12, 11: 12, 13: 13} {
		if got, _, err := pausedHost(wholeHost(0, free)).Earliest(slotOfHours(0, 100), pauseHour(50)); err != nil || !got.Equal(pauseHour(want)) {
			t.Errorf("with room from hour %d it starts at %s, want hour %d: %v", free, got, want, err)
		}
	}
	if got, _, err := pausedHost(wholeHost(0, 9)).Earliest(slotOfHours(0, 100), pauseHour(11)); err == nil {
		t.Errorf("it starts at %s, after its last start", got)
	}
}

func TestLongestSlotEndsAtAPauseThatIsTooLongForIt(t *testing.T) {
	for taken, want := range map[int]int{50: 50, 15: 10} {
		if got, _, err := pausedHost(wholeHost(taken, 200)).Longest(slotOfHours(0, 100), time.Hour); err != nil || !got.Equal(pauseHour(want)) {
			t.Errorf("with room until hour %d it ends at %s, want hour %d: %v", taken, got, want, err)
		}
	}
}
