package recur

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
)

var dayNames = []string{"SU", "MO", "TU", "WE", "TH", "FR", "SA"}

// byDay is one part of BYDAY; n is 0 without a number.
type byDay struct {
	n   int
	day time.Weekday
}

func (b byDay) String() string {
	if b.n == 0 {
		return dayNames[b.day]
	}
	return fmt.Sprint(b.n, dayNames[b.day])
}

// has tells whether a date in a month is meant.
func (b byDay) has(t time.Time) bool {
	last := time.Date(t.Year(), t.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day()
	return t.Weekday() == b.day && (b.n == 0 || b.n == (t.Day()+6)/7 || b.n == -(last-t.Day()+7)/7)
}

// places chooses by BYSETPOS of a set of dates; all, if there is none.
func places(set []time.Time, pos int) []time.Time {
	switch {
	case pos == 0:
		return set
	case pos > 0 && pos <= len(set):
		return set[pos-1 : pos]
	case pos < 0 && -pos <= len(set):
		return set[len(set)+pos : len(set)+pos+1]
	}
	return nil
}

// The rules that are rewritten for the library give what RFC 5545 says, counted day
// by day over whole weeks and months.
func TestRewrittenRulesGiveWhatWalkingOverTheDaysGives(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		weekly := rapid.Bool().Draw(t, "weekly")
		pos := rapid.IntRange(-3, 3).Draw(t, "pos")
		interval := rapid.IntRange(1, 3).Draw(t, "interval")
		wkst := time.Weekday(rapid.IntRange(0, 6).Draw(t, "wkst"))
		days := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) byDay {
			b := byDay{day: time.Weekday(rapid.IntRange(0, 6).Draw(t, "day"))}
			if !weekly {
				b.n = rapid.IntRange(-2, 5).Draw(t, "n")
			}
			return b
		}), 1, 4).Draw(t, "days")

		// Whole intervals from the one that holds a day of 2030 on.
		at := time.Date(2030, 1, 1+rapid.IntRange(0, 364).Draw(t, "from"), 0, 0, 0, 0, time.UTC)
		next := func(t time.Time) time.Time { return t.AddDate(0, interval, 0) }
		end := func(t time.Time) time.Time { return t.AddDate(0, 1, 0) }
		if at = at.AddDate(0, 0, 1-at.Day()); weekly {
			at = at.AddDate(0, 0, -int(at.Weekday()-wkst+7)%7)
			next = func(t time.Time) time.Time { return t.AddDate(0, 0, 7*interval) }
			end = func(t time.Time) time.Time { return t.AddDate(0, 0, 7) }
		}
		var want []time.Time
		for i := 0; i < 12; i, at = i+1, next(at) {
			var set []time.Time
			for d := at; d.Before(end(at)); d = d.AddDate(0, 0, 1) {
				if slices.ContainsFunc(days, func(b byDay) bool { return b.has(d) }) {
					set = append(set, d)
				}
			}
			want = append(want, places(set, pos)...)
		}
		if len(want) < 2 {
			return
		}
		want = want[rapid.IntRange(0, len(want)-2).Draw(t, "first"):] // a start in the middle of an interval, too
		rule := map[bool]string{true: "FREQ=WEEKLY", false: "FREQ=MONTHLY"}[weekly]
		rule += fmt.Sprintf(";INTERVAL=%d;WKST=%s;COUNT=%d;BYDAY=%s", interval, dayNames[wkst], len(want), strings.Trim(strings.ReplaceAll(fmt.Sprint(days), " ", ","), "[]"))
		if pos != 0 {
			rule += fmt.Sprintf(";BYSETPOS=%d", pos)
		}
		slot := api.Slot{Start: want[0].Format("2006-01-02T09:00"), For: "1h", Zone: "UTC", Repeat: rule}
		got, err := Expand(slot, now, api.SeriesDatesMax)
		if err != nil {
			t.Fatalf("%s from %s: %v", rule, slot.Start, err)
		}
		for i := range want {
			if got.Dates[i].Start.Format(time.DateOnly) != want[i].Format(time.DateOnly) {
				t.Fatalf("%s from %s: date %d is %s, want %s", rule, slot.Start, i, got.Dates[i].Start, want[i])
			}
		}
	})
}
