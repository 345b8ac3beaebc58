package api

import (
	"regexp"
	"strconv"
	"time"
)

// DailyHours is a part of each day, such as "22:00-06:00" or "22-6". The empty value is the whole day.
type DailyHours string

const wantDailyHours = "two different times of day, such as 22:00-06:00"

var dailyHoursText = regexp.MustCompile(`^\s*(\d\d?)(?:[:.](\d\d))?\s*(?:-|–|to)\s*(\d\d?)(?:[:.](\d\d))?\s*$`)

// minutes returns when the hours begin and end, in minutes after one midnight.
func (d DailyHours) minutes() (from, to int, ok bool) {
	const day = 24 * 60
	parts := dailyHoursText.FindStringSubmatch(string(d))
	if parts == nil {
		return 0, 0, false
	}
	var times [2]int
	for i := range times {
		hour, _ := strconv.Atoi(parts[1+2*i])
		minute, _ := strconv.Atoi(parts[2+2*i]) // 0 if it is left out
		if times[i] = 60*hour + minute; minute >= 60 || times[i] > day {
			return 0, 0, false
		}
	}
	from, to = times[0]%day, times[1]
	if to < from {
		to += day
	}
	return from, to, from != to
}

// Valid reports whether the hours can be read.
func (d DailyHours) Valid() bool {
	_, _, ok := d.minutes()
	return ok || d == ""
}

// Next returns the first time from a time on at which work of some length lies within the hours of a zone. Work that is too
// long for them begins in their first quarter of an hour.
func (d DailyHours) Next(from time.Time, length time.Duration, zone *time.Location) time.Time {
	const opening = 15 * time.Minute
	first, last, ok := d.minutes()
	if !ok {
		return from
	}
	year, month, day := from.In(zone).Date()
	for day--; ; day++ {
		opens, closes := time.Date(year, month, day, 0, first, 0, 0, zone), time.Date(year, month, day, 0, last, 0, 0, zone)
		if from.Before(opens) {
			return opens.In(from.Location())
		}
		if !from.Add(length).After(closes) || from.Sub(opens) < min(opening, closes.Sub(opens)) {
			return from
		}
	}
}
