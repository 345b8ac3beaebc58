package api

import (
	"testing"
	"time"
)

func TestWorkBeginsWhereItFitsTheDailyHours(t *testing.T) {
	berlin, err := LoadZone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		hours      DailyHours
		length     time.Duration
		from, want string
	}{
		{"", time.Hour, "2027-01-04T12:00Z", "2027-01-04T12:00Z"},
		{"22:00-06:00", time.Hour, "2027-01-04T12:00Z", "2027-01-04T21:00Z"},
		{"22-6", time.Hour, "2027-01-05T03:30Z", "2027-01-05T03:30Z"},
		{"22-6", time.Hour, "2027-01-05T04:30Z", "2027-01-05T21:00Z"},
		{"9.30 to 24", time.Hour, "2027-01-04T22:30Z", "2027-01-05T08:30Z"},
		{"2-3", 5 * time.Hour, "2027-01-04T01:10Z", "2027-01-04T01:10Z"},
		{"2-3", 5 * time.Hour, "2027-01-04T01:20Z", "2027-01-05T01:00Z"},
		{"22-6", time.Hour, "2027-03-28T03:30Z", "2027-03-28T20:00Z"}, // summer time has begun
	} {
		from, _ := ParseTime(c.from)
		want, _ := ParseTime(c.want)
		if got := c.hours.Next(from, c.length, berlin); !c.hours.Valid() || !got.Equal(want) {
			t.Errorf("%s within %q from %s begins at %s, want %s", c.length, c.hours, c.from, got, c.want)
		}
	}
	for _, bad := range []DailyHours{"night", "22", "22-22", "25-3", "1:60-2"} {
		if bad.Valid() {
			t.Errorf("%q is taken", bad)
		}
	}
}
