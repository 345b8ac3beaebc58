package webui

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/blueprint"
)

// The form of a course asks a teacher's questions, and leaves the rest to blueprint.Course. It is read,
// answered and booked as the general form is.

const coursePath = "/reserve/course"

// courseLabels name the fields that only the form of a course has.
var courseLabels = map[string]string{
	"weekday": "Weekday", "from": "From", "until": "Until", "first": "First date", "weeks": "Weeks", "expected": "People to plan for",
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
	return cmp.Or(map[string]string{"start": "first", "for": "until", "repeat": "weeks", "volumes": "name"}[field], field)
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
	weeks := r.number("weeks")
	if weeks < 1 || weeks > api.SeriesDatesMax {
		r.bad("weeks", r.text("weeks"), errors.New("the number of weeks, such as 12"))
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
	return api.Slot{Start: start.Format("2006-01-02T15:04"), Zone: zone.String(), For: api.FormatDuration(cmp.Or(length, time.Hour)),
		Repeat: fmt.Sprintf("FREQ=WEEKLY;COUNT=%d", max(weeks, 1))}
}

// timeOfDay reads a time as the length since midnight.
func (r *formReader) timeOfDay(field string) time.Duration {
	t, err := time.Parse("15:04", r.text(field))
	if err != nil {
		r.bad(field, r.text(field), errors.New("a time of day, such as 14:15"))
	}
	return time.Duration(t.Hour())*time.Hour + time.Duration(t.Minute())*time.Minute
}
