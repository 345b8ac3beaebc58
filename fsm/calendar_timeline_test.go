package fsm

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/internal/calendar"
)

// TestLongTimelineIsTheSameInPartsAsWhole books and unbooks enough on one host to
// split and join parts, beside a timeline in one piece.
func TestLongTimelineIsTheSameInPartsAsWhole(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		w := formed(rt)
		x := &tx{reader: reader{w.f.version().next()}, index: 1}
		var whole calendar.Line
		var held []*Booking
		for k := range rapid.IntRange(1, 400).Draw(rt, "n") {
			from := epoch.Add(time.Duration(rapid.IntRange(0, 2000).Draw(rt, "from")) * time.Minute)
			b := &Booking{Host: Identifiers, From: from, Amounts: Amounts{calendar.Units: 1},
				Until: from.Add(time.Duration(rapid.IntRange(1, 600).Draw(rt, "for")) * time.Minute)}
			if len(held) > 0 && rapid.IntRange(0, 2).Draw(rt, "less") == 0 {
				i := rapid.IntRange(0, len(held)-1).Draw(rt, "which")
				x.unbook(held[i])
				whole = whole.Remove(held[i])
				held = slices.Delete(held, i, i+1)
			} else {
				b.Owner = fmt.Sprint(k)
				x.book(b)
				whole = whole.Add(b)
				held = append(held, b)
			}
			parts := all(scan[timelinePart](x.reader, tabTimeline, "id", key(Identifiers)))
			if line := x.line(Identifiers); !slices.Equal(line.Steps(), whole.Steps()) {
				rt.Fatalf("in %d parts %v, whole %v", len(parts), line.Steps(), whole.Steps())
			}
			for _, p := range parts {
				if len(p.steps) == 0 || len(p.steps) > partMax {
					rt.Fatalf("a part of %d steps", len(p.steps))
				}
			}
			lo, hi := from.UnixNano(), from.Add(time.Hour).UnixNano()
			want, part := slices.Collect(whole.Within(lo, hi)), x.lineAround(Identifiers, lo, hi)
			if got := slices.Collect(part.Within(lo, hi)); !slices.Equal(got, want) {
				rt.Fatalf("within an hour %v, want %v", got, want)
			}
		}
	})
}
