package webui

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// weeklyAtFirst is what the form proposes as the hours of a course's people.
const weeklyAtFirst = 20 * time.Hour

func (s *Server) courseOpenRoutes(mux *http.ServeMux) {
	mux.HandleFunc("POST /courses/{id}/open", s.coursePage(openCourse))
	mux.HandleFunc("POST /courses/{id}/access", s.coursePage(setAccess))
	mux.HandleFunc("GET /courses/{id}/add", s.coursePage(s.addDate))
	mux.HandleFunc("POST /courses/{id}/add", s.coursePage(s.addDate))
	mux.HandleFunc("GET /courses/{id}/restore", s.coursePage(s.restoreDate))
	mux.HandleFunc("POST /courses/{id}/restore", s.coursePage(s.restoreDate))
}

func openCourse(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	runs, err := v.OpenCourse(r.Context(), c.ID)
	if err != nil {
		return err
	}
	to := "/clusters/" + runs.ID
	if c.Account != "" && runs.Files == nil && runs.Course() == c.ID {
		to = pathWorkspace + api.WorkspaceID(c.ID, c.Account)
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
	return nil
}

// HasPeople reports whether the course still has accounts and links.
func (c courseCard) HasPeople() bool {
	willLinger := c.Current.State == api.StateEnding && c.Access.AfterSeconds > 0
	return c.Left > 0 || c.Access.Lingers || willLinger
}

// AccessFields returns what the form of the access is filled with.
func (c courseCard) AccessFields() url.Values {
	in := func(seconds int64, unit time.Duration) []string {
		return []string{strconv.FormatFloat(float64(seconds)/unit.Seconds(), 'g', 3, 64)}
	}
	a := c.Access
	if a.WeeklySeconds+a.AfterSeconds == 0 {
		a.AfterSeconds = int64(api.DefaultAccessAfter.Seconds())
	}
	return url.Values{"hours": in(cmp.Or(a.WeeklySeconds, int64(weeklyAtFirst.Seconds())), time.Hour), "weeks": in(a.AfterSeconds, 7*daily), "used": in(a.UsedSeconds/360*360, time.Hour)}
}

func setAccess(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	var errs []api.FieldError
	length := func(field string, unit, most time.Duration) string {
		n, err := strconv.ParseFloat(r.PostFormValue(field), 64)
		if err != nil || !(n >= 0 && n <= float64(most/unit)) {
			errs = append(errs, api.FieldError{Field: field, Value: r.PostFormValue(field), Want: fmt.Sprintf("a number from 0 to %d", most/unit)})
			return ""
		}
		return api.FormatDuration(time.Duration(n * float64(unit)).Round(time.Minute))
	}
	ch := api.AccessChange{Weekly: "0s"}
	if r.PostFormValue("do") != "off" {
		ch = api.AccessChange{Weekly: length("hours", time.Hour, api.AccessWeeklyMax), After: length("weeks", 7*daily, api.AccessAfterMax)}
	}
	if len(errs) > 0 {
		return api.Invalid("", errs)
	}
	_, err := v.SetCourseAccess(r.Context(), c.ID, ch)
	if err == nil {
		leadBack(w, r, "changed", "/courses/"+c.ID)
	}
	return err
}

// addDate books one more date. The form proposes the week after the last one.
func (s *Server) addDate(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	last := c.Dates[len(c.Dates)-1]
	start := last.Start.In(v.Zone).AddDate(0, 0, 7)
	for start.Before(v.Now) {
		start = start.AddDate(0, 0, 7)
	}
	b := courseChangeBody{courseAt: c, Zone: v.Zone, Typed: url.Values{"id": {client.NewKey()}, "start": {start.Format("2006-01-02T15:04")},
		"for": {api.FormatDuration(last.End.Sub(last.Start).Round(time.Minute))}}}
	if r.Method == http.MethodPost {
		when := api.DateRequest{Start: cmp.Or(r.PostFormValue("now"), r.PostFormValue("start")), For: api.NormalLength(r.PostFormValue("for"))}
		if at, err := api.ParseTimeIn(when.Start, v.Zone); err == nil { // else the API says what is wrong
			when.Start = at.Format(time.RFC3339)
		}
		var err error
		if r.PostForm.Has(previewField) {
			err = previewDate(r.Context(), v, c, when)
		}
		if err == nil {
			_, err = v.AddDate(r.Context(), c.ID, when, formKey(reserveForm{r.PostForm}, fmt.Append(nil, when)))
		}
		if s.showPreview(w, r, v, err, "/courses/"+c.ID) {
			return nil
		}
		if err == nil {
			leadBack(w, r, "date", "/courses/"+c.ID)
			return nil
		}
		b.Typed, b.Problem = r.PostForm, problemOf(err)
	}
	return s.showCourseForm(w, v, "course-date", "Add a date to "+c.Label(), b.Problem, b)
}

// previewDate returns the changePreview of one more date, or the reason why it cannot be booked.
func previewDate(ctx context.Context, v *visit, c courseAt, when api.DateRequest) error {
	plan, err := v.PlanDate(ctx, c.ID, when)
	if err != nil {
		return err
	}
	fields := []api.FieldChange{{Field: "new date", To: slotText(plan.Start, plan.End, v)}}
	if accounts := plan.Inherited.String(); accounts != "" {
		fields = append(fields, api.FieldChange{Field: "its accounts", To: accounts})
	}
	return &changePreview{ChangePlan: api.ChangePlan{Name: c.Label(), Fields: fields, Cost: plan.Cost}}
}

// restoreDate asks, and then books a cancelled date again.
func (s *Server) restoreDate(w http.ResponseWriter, r *http.Request, v *visit, c courseAt) error {
	when := api.DateRequest{Restore: c.Cluster.ID}
	q := courseQuestion{Title: "Restore " + c.Day + "?", Button: "Restore this date", Back: "/courses/" + c.ID, Harmless: true,
		Command: command("vcnctl", "series", "restore", c.Name, c.Cluster.Name)}
	if r.Method == http.MethodPost {
		_, err := v.AddDate(r.Context(), c.ID, when, client.NewKey())
		if err == nil {
			leadBack(w, r, "date", q.Back)
			return nil
		}
		q.Problem = problemOf(err)
	} else if plan, err := v.PlanDate(r.Context(), c.ID, when); err != nil {
		q.Problem = problemOf(err)
	} else {
		q.Cost, q.Follows = plan.Cost, []string{"It is booked again for " + slotText(plan.Start, plan.End, v) + ", with the cluster that it had.",
			"It has the people who stay until the last date, but no guest of a single date. If the site sends mail, those who know of the course are told."}
		if !c.HasPeople() {
			q.Follows = append(q.Follows, "The links have ended, so hand out new ones.")
		}
	}
	q.Refused = q.Problem != nil
	return s.showCourseForm(w, v, "course-sure", q.Title, q.Problem, q)
}
