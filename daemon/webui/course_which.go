package webui

import (
	"time"

	"vcn/api"
)

// A form that changes a date of a series asks "this date, or all that follow?". A page asks so:
//
//	course, err := v.Course(ctx, c.ID)                      // once for the page
//	body.Which = whichDatesOf(course, c.ID, v)
//	{{template "which-dates" .Which}}                       // in each form, before its button
//	err := changeDates(ctx, v, c, r.PostForm, change)       // instead of v.Change

// The field of that question, and its answers.
const (
	datesField     = "dates"
	datesThis      = "this"
	datesFollowing = "following"
)

// whichDates is the question. The template shows nothing unless other dates follow.
type whichDates struct {
	This, All string // the two answers; empty if no date follows
	Following bool   // the second answer is chosen at first
}

// whichDatesOf returns the question for one date of a course.
func whichDatesOf(c api.Course, id string, v *visit) whichDates {
	this, others := dateIn(c, id), 0
	for _, d := range c.Dates {
		if d.Left() && d.ID != id && !d.Start.Before(this.Start) {
			others++
		}
	}
	switch {
	case others == 0:
		return whichDates{}
	case c.Each:
		return whichDates{This: "Only " + this.Name, All: "All " + count(others+1, "cluster") + " of the course"}
	}
	day := courseDay(this.Start, v.Zone, v.Now)
	return whichDates{This: "Only " + day, All: day + " and all that follow (" + count(others+1, "date") + ")"}
}

// dateIn returns a date of a course by its id. It is zero if the course has no such date.
func dateIn(c api.Course, id string) api.CourseDate {
	for _, d := range c.Dates {
		if d.ID == id {
			return d
		}
	}
	return api.CourseDate{}
}

// timeOfDay is how people read a time, and how browsers send one.
const timeOfDay = "15:04"

// courseDay is a day with its weekday. It has the year unless it is within half a year of now.
func courseDay(t time.Time, zone *time.Location, now time.Time) string {
	if t.Sub(now).Abs() > 180*daily {
		return t.In(zone).Format("Mon 2 Jan 2006")
	}
	return t.In(zone).Format("Mon 2 Jan")
}
