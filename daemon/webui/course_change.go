package webui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
)

func (s *Server) courseChangeRoutes(mux *http.ServeMux) {
	for _, method := range []string{"GET ", "POST "} {
		mux.HandleFunc(method+"/courses/{id}/change", s.coursePage(s.changeCourse))
		mux.HandleFunc(method+"/courses/{id}/cancel", s.coursePage(s.cancelCourse))
	}
}

// courseChangeBody is the form for the day, the hours and the workers of dates.
type courseChangeBody struct {
	courseAt
	Zone    *time.Location // of the series, in which its time of day holds
	Was     url.Values     // the fields that this date can change, as they are now
	Typed   url.Values
	Problem *api.Problem
}

func (s *Server) changeCourse(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	b, date := courseChangeBody{courseAt: c, Zone: v.Zone, Was: url.Values{}}, c.Cluster
	if zone, err := api.LoadZone(date.Zone); err == nil && date.Zone != "" {
		b.Zone = zone
	}
	if date.State == api.StateBooked {
		b.Was.Set("day", date.Start.In(b.Zone).Format(time.DateOnly))
		b.Was.Set("from", date.Start.In(b.Zone).Format(timeOfDay))
	}
	if date.End.Sub(date.Start) < daily && date.State != api.StateParked {
		b.Was.Set("until", date.End.In(b.Zone).Format(timeOfDay))
	}
	for _, g := range date.Spec.Workers {
		b.Was.Set("count-"+g.Name, strconv.Itoa(g.Count))
	}
	b.Typed = b.Was
	if r.Method == http.MethodPost {
		b.Which.Following = r.PostFormValue(datesField) == datesFollowing
		b.Typed = r.PostForm
		ch, err := b.change()
		if err == nil {
			err = changeDates(r.Context(), v, date, b.Typed, ch)
		}
		if err == nil {
			leadBack(w, r, "changed", "/courses/"+c.ID)
			return nil
		}
		if s.showPreview(w, r, v, err, "/courses/"+c.ID) {
			return nil
		}
		b.Problem = problemOf(err)
	}
	return s.showCourseForm(w, v, "course-change", "Change "+c.Label(), b.Problem, b)
}

// change returns what the form asks for. A field that was left alone changes no date.
func (b courseChangeBody) change() (ch api.Change, err error) {
	if err := keepUntouched(b.Typed, b.Was); err != nil {
		return ch, err
	}
	differs := func(field string) bool { return b.Was.Has(field) && b.Typed.Get(field) != b.Was.Get(field) }
	for _, g := range b.Cluster.Spec.Workers {
		if field := "count-" + g.Name; differs(field) {
			n, err := strconv.Atoi(strings.TrimSpace(b.Typed.Get(field)))
			if err != nil {
				return ch, api.Invalid("The number of workers must be a whole number.", nil)
			}
			if ch.Workers == nil {
				ch.Workers = map[string]int{}
			}
			ch.Workers[g.Name] = n
		}
	}
	movesStart := differs("from") || b.Typed.Has("day") && differs("day")
	if !movesStart && !differs("until") {
		if ch.Workers == nil {
			err = api.Invalid("These are the hours and the workers that this date has already.", nil)
		}
		return ch, err
	}
	start := b.Cluster.Start.In(b.Zone)
	on := func(day time.Time, field string) (time.Time, error) {
		t, err := api.ParseTimeIn(day.Format(time.DateOnly)+"T"+b.Typed.Get(field), b.Zone)
		if err != nil {
			advice := "Write it as in 09:30."
			if _, wrong := time.Parse("15:04", b.Typed.Get(field)); wrong == nil {
				advice = "The clocks change then, so choose another time."
			}
			err = api.Invalid(fmt.Sprintf("%q is not a time of that day. %s", b.Typed.Get(field), advice), nil)
		}
		return t.In(b.Zone), err
	}
	if movesStart {
		day, err := time.Parse(time.DateOnly, cmp.Or(b.Typed.Get("day"), b.Was.Get("day")))
		if err != nil {
			return ch, api.Invalid(fmt.Sprintf("%q is not a day. Write it as in 2030-10-08.", b.Typed.Get("day")), nil)
		}
		if start, err = on(day, "from"); err != nil {
			return ch, err
		}
		ch.Start = new(start.Format(time.RFC3339))
	}
	if b.Was.Has("until") {
		end, err := on(start, "until")
		if overnight := b.Cluster.End.In(b.Zone).Day() != b.Cluster.Start.In(b.Zone).Day(); err == nil && !end.After(start) && overnight {
			end, err = on(start.AddDate(0, 0, 1), "until")
		}
		if err == nil && !end.After(start) {
			err = api.Invalid("The end must be after the start.", nil)
		}
		ch.End = new(end.Format(time.RFC3339))
		return ch, err
	}
	return ch, nil
}

// begunChoice asks whether the dates that have begun end, too. Keep is empty if there is nothing else to cancel.
type begunChoice struct{ Keep, End, Loses string }

// cancelCourse cancels one date, or all.
func (s *Server) cancelCourse(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	homes, err := homesVolume(r.Context(), v, c.Cluster)
	if err != nil {
		return err
	}
	var ahead, begun []api.CourseDate
	for _, d := range c.Dates {
		switch {
		case !d.Left() || c.Chosen && d.ID != c.Cluster.ID:
		case d.State == api.StateBooked || d.State == api.StateWaitlisted:
			ahead = append(ahead, d)
		default:
			begun = append(begun, d)
		}
	}
	if len(ahead)+len(begun) == 0 { // also when the form is sent twice
		leadBack(w, r, "cancelled", "/courses/"+c.ID)
		return nil
	}
	keep, err := homesStay(r.Context(), v, c.Cluster)
	if err != nil {
		return err
	}
	q := cancelQuestion(c, ahead, begun, homes, v)
	if c.Chosen && c.Repeat != "" && len(begun) == 0 {
		q.Follows = append(q.Follows, "The course's page can restore this date, if its time is still free then.")
	} else {
		q.Follows = append(q.Follows, lastWord(keep))
	}
	endsBegun := r.PostFormValue("begun") == "end"
	if r.Method != http.MethodPost { // the form begins with "keep", if it has that choice
		endsBegun = len(ahead) == 0
	}
	return s.askOrDo(w, r, v, q, "cancelled", func(ctx context.Context) error {
		if !endsBegun {
			if len(ahead) == 0 {
				return api.Invalid("It has begun meanwhile. Read again what happens.", nil)
			}
			begun = nil
		}
		if c.Several() && !c.Chosen {
			if _, err := v.CancelSeries(ctx, c.ID); err != nil && !errors.Is(err, client.ErrWouldChange) {
				return err
			}
			ahead = nil
		}
		for _, d := range slices.Concat(ahead, begun) {
			if _, err := v.Release(context.WithoutCancel(ctx), d.ID); err != nil {
				return err
			}
		}
		return nil
	})
}

// cancelQuestion says what becomes of the dates, the links and the homes.
func cancelQuestion(c courseAt, ahead, begun []api.CourseDate, homes *api.Volume, v *visit) courseQuestion {
	thing, one := "date", c.Day
	if c.Each || !c.Several() {
		thing, one = "cluster", c.Cluster.Name
	}
	q := courseQuestion{Title: "Cancel all of " + c.Label() + "?", Button: "Cancel all", Back: "/courses/" + c.ID, Command: command("vcnctl", "series", "cancel", c.Name)}
	if c.Chosen || !c.Several() {
		q.Title, q.Button, q.Command = "Cancel "+one+"?", "Cancel this "+thing, command("vcnctl", "release", c.Cluster.Name)
	}
	switch n := len(ahead); {
	case n == 1:
		q.Follows = []string{fmt.Sprintf("The %s on %s, %s, is cancelled. Others may book that time.", thing, courseDay(ahead[0].Start, v.Zone, v.Now), courseHours(ahead[0], v.Zone))}
	case n > 1:
		q.Follows = []string{fmt.Sprintf("The %s that have not begun are cancelled. Others may book these times.", count(n, thing))}
	}
	if len(begun) > 0 {
		which := "the " + count(len(begun), thing) + " that run or are parked"
		if len(begun) == 1 {
			which = "the " + thing + " that " + map[bool]string{true: "is parked", false: "runs"}[begun[0].State == api.StateParked]
		}
		q.Begun = &begunChoice{End: "End " + which, Loses: "Terminals, notebooks and jobs end now, and the disks of the nodes are deleted."}
		if len(ahead) > 0 {
			q.Begun.Keep = "Keep " + which
		}
	}
	switch {
	case c.Each && c.Chosen && dateIn(c.Course, c.Cluster.ID).Account != "":
		q.Follows = append(q.Follows, "The link of "+dateIn(c.Course, c.Cluster.ID).Account+" opens nothing any more. The other clusters stay.")
	case len(ahead)+len(begun) < c.Left:
		q.Follows = append(q.Follows, "The other "+thing+"s stay, and the personal links go on working for them.")
	case c.Access.AfterSeconds > 0:
		q.Follows = append(q.Follows, "If the homes were ever used, the personal links last for "+wording.Span(time.Duration(c.Access.AfterSeconds)*time.Second)+" more.")
	default:
		q.Follows = append(q.Follows, "When no "+thing+" is left, the personal links open nothing any more. A new booking has new links.")
	}
	switch {
	case homes != nil && homes.Expires != nil:
		q.Follows = append(q.Follows, fmt.Sprintf("The homes stay on the volume %s, at least until %s.", homes.Name, courseDay(*homes.Expires, v.Zone, v.Now)))
	case homes != nil:
		q.Follows = append(q.Follows, "The homes stay on the volume "+homes.Name+" until somebody deletes it.")
	case len(begun) > 0 || c.Cluster.ParkedUntil != nil:
		q.Follows = append(q.Follows, "The homes are on no volume. They are deleted with the disks of their "+thing+".")
	}
	return q
}
