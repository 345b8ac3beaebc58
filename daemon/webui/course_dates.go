package webui

import (
	"context"
	"net/url"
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

// changeDates makes a change of one cluster, and of the dates that follow it if the form says so. For a
// form with previewField it returns a *changePreview instead.
func changeDates(ctx context.Context, v *visit, c api.Reservation, form url.Values, ch api.Change) error {
	following := c.Series != "" && form.Get(datesField) == datesFollowing
	if form.Has(previewField) {
		preview, err := planDates(ctx, v, c, following, ch)
		if err != nil {
			return err
		}
		return preview
	}
	if !following {
		_, err := v.Change(ctx, c.ID, ch, form.Get(dataLossField))
		return err
	}
	ch, err := changeOfDates(c, ch, v.Zone)
	if err == nil {
		_, err = v.ChangeSeries(ctx, c.Series, c.ID, ch, false)
	}
	return err
}

// changeOfDates turns the change of one date into that of several: they get its time of day, and its length.
func changeOfDates(c api.Reservation, ch api.Change, typedIn *time.Location) (api.Change, error) {
	start := c.Start
	if ch.Start != nil {
		zone, err := api.LoadZone(c.Zone)
		if err == nil {
			start, err = api.ParseTimeIn(*ch.Start, zone)
		}
		if err != nil || start.In(zone).Format(time.DateOnly) != c.Start.In(zone).Format(time.DateOnly) {
			return ch, api.Invalid("Several dates can get another time of day, but only a single date can move to another day.", nil)
		}
		ch.Start = new(start.In(zone).Format(timeOfDay))
	}
	if ch.End != nil {
		end, err := api.ParseTimeIn(*ch.End, typedIn)
		if err != nil || !end.After(start) {
			return ch, api.Invalid("The end must be after the start.", nil)
		}
		ch.End, ch.For = nil, new(api.FormatDuration(end.Sub(start)))
	}
	return ch, nil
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
