package webui

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/internal/lazyregexp"
)

// The form of a course asks a teacher's questions, and leaves the rest to blueprint.Course. It is read,
// answered and booked as the general form is.

const coursePath = "/reserve/course"

// courseLabels name the fields that only the form of a course has.
var courseLabels = map[string]string{
	"weekday": "Weekday", "from": "From", "until": "Until", "first": "First date", "weeks": "Weeks", "last": "Last date",
	"daysoff": "Days off", "expected": "People to plan for",
}

func firstCourseForm() reserveForm {
	return reserveForm{url.Values{"kind": {"course"}, "from": {"10:00"}, "until": {"12:00"}, "weeks": {"12"},
		"notebooks": {"yes"}, "keephomes": {"yes"}, "rolls": blueprint.Course{}.Spec().Rolls}}
}

// Course reports whether this is the form of a course.
func (f reserveForm) Course() bool { return f.Get("kind") == "course" }

// Weekdays returns the days to choose from.
func (reserveForm) Weekdays() []string {
	return []string{"Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"}
}

// courseField returns the field of a course's form that stands for one of the general form.
func (f reserveForm) courseField(field string) string {
	if (field == "name" || field == "volumes") && !f.Any("name") {
		return "title"
	}
	return cmp.Or(map[string]string{"start": "first", "for": "until", "repeat": "weeks", "slot.except": "daysoff", "volumes": "name"}[field], field)
}

// overnightMax is the longest class that may end on the next day. A longer one is a mistake of AM and PM.
const overnightMax = 6 * time.Hour

// courseSlot reads the weekly hours. They begin on the first such weekday from the first date on, or from now on.
func (r *formReader) courseSlot(zone *time.Location, now time.Time) api.Slot {
	from, until := r.timeOfDay("from"), r.timeOfDay("until")
	length := (until - from + daily) % daily
	if len(r.errs) == 0 && (length == 0 || until < from && length > overnightMax) {
		r.bad("until", r.text("until"), errors.New("a time after "+r.text("from")))
	}
	// Dates are counted as clocks show them, so that a change to summer time moves nothing.
	wallNow, _ := time.Parse(time.DateTime, now.In(zone).Format(time.DateTime))
	start := wallNow.Truncate(daily).Add(from)
	if first, err := time.Parse(time.DateOnly, r.text("first")); err == nil {
		start = first.Add(from)
	} else if r.Any("first") {
		r.bad("first", r.text("first"), errors.New("a date, such as 2030-10-08"))
	} else if !start.After(wallNow) {
		start = start.Add(daily)
	}
	if slices.Contains(r.Weekdays(), r.text("weekday")) {
		for start.Weekday().String() != r.text("weekday") {
			start = start.Add(daily)
		}
	} else if !r.Any("first") {
		r.bad("weekday", r.text("weekday"), errors.New("a weekday, or the first date"))
	}
	weeks := r.courseWeeks(start.Truncate(daily))
	return api.Slot{Start: start.Format("2006-01-02T15:04"), Zone: zone.String(), For: api.FormatDuration(cmp.Or(length, time.Hour)),
		Repeat: fmt.Sprintf("FREQ=WEEKLY;COUNT=%d", weeks), Except: r.daysOff(start.Truncate(daily), weeks)}
}

// courseWeeks reads for how many weeks a course lasts from its first day, at least 1. A last date takes the place of the number.
func (r *formReader) courseWeeks(first time.Time) int {
	field, want, weeks := "weeks", "the number of weeks, such as 12", 0
	if r.Any("last") {
		field, want = "last", "a day from "+first.Format(time.DateOnly)+" on, or nothing"
		if last, err := time.Parse(time.DateOnly, r.text(field)); err == nil && !last.Before(first) {
			weeks = int(last.Sub(first)/(7*daily)) + 1
		}
	} else {
		weeks = r.number(field)
	}
	if weeks < 1 || weeks > api.SeriesDatesMax {
		r.bad(field, r.text(field), errors.New(want))
		return 1
	}
	return weeks
}

var (
	betweenDaysOff = lazyregexp.New(`[,;\r\n]+`)
	dayOrPeriod    = lazyregexp.New(`^([0-9.-]{8,10})(?:\s*(?:\sto\s|\s-\s|–)\s*([0-9.-]{8,10}))?$`)
)

// daysOff reads days and periods, and returns the days of a weekly course that lie in them. The list may be that of the
// whole term, so a day without a class is no error.
func (r *formReader) daysOff(first time.Time, weeks int) (except []string) {
	for _, text := range betweenDaysOff.Split(r.text("daysoff"), api.ExceptMax) {
		if text = strings.TrimSpace(text); text == "" {
			continue
		}
		from, until, ok := parsePeriod(text)
		if !ok {
			r.bad("daysoff", text, errors.New("days or periods with commas between them, such as 2030-11-01, 2030-12-23 to 2031-01-06"))
		} else if until.Before(first.AddDate(0, -6, 0)) || from.After(first.AddDate(0, 6, 7*weeks)) {
			r.bad("daysoff", text, errors.New("a day of this term. Check the year"))
		}
		for week := range weeks {
			if day := first.AddDate(0, 0, 7*week); ok && !day.Before(from) && !day.After(until) {
				except = append(except, day.Format(time.DateOnly))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(except)))
}

// parsePeriod returns the first and the last day of a period, or one day twice. Days are written as 2030-12-23 or 23.12.2030.
func parsePeriod(text string) (from, until time.Time, ok bool) {
	parseDay := func(day string) (time.Time, error) {
		if strings.Contains(day, ".") {
			return time.Parse("2.1.2006", day)
		}
		return time.Parse("2006-1-2", day)
	}
	m := dayOrPeriod.FindStringSubmatch(text)
	if m == nil {
		return from, until, false
	}
	from, err1 := parseDay(m[1])
	until, err2 := parseDay(cmp.Or(m[2], m[1]))
	return from, until, err1 == nil && err2 == nil && !until.Before(from)
}

// timeOfDay reads a time as the length since midnight.
func (r *formReader) timeOfDay(field string) time.Duration {
	t, err := time.Parse("15:04", r.text(field))
	if err != nil {
		r.bad(field, r.text(field), errors.New("a time of day, such as 14:15"))
	}
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute
}
