package webui

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
)

func (s *Server) calendarRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /calendar", s.page(s.calendar))
	mux.HandleFunc("GET /calendar/{id}", s.page(s.showMove))
	mux.HandleFunc("POST /calendar/{id}", s.page(s.move))
}

// zoom is one length of time that the calendar can show.
type zoom struct {
	Name    string
	add     func(t time.Time, n int) time.Time // n such lengths later
	begin   time.Duration                      // the page begins at a multiple of this; of days and longer: at midnight
	steps   int                                // of a row of a class
	cells   int                                // that can be clicked
	snap    time.Duration                      // by which reservations are dragged
	tick    func(time.Time) time.Time          // the next mark
	label   string                             // of a mark
	columns bool                               // days are columns, and hours go down
	ZoomsTo string                             // where a click shows more, instead of opening the form
}

func later(d time.Duration) func(time.Time, int) time.Time {
	return func(t time.Time, n int) time.Time { return t.Add(time.Duration(n) * d) }
}

func dates(years, months, days int) func(time.Time, int) time.Time {
	return func(t time.Time, n int) time.Time { return t.AddDate(n*years, n*months, n*days) }
}

// next returns the first multiple of d on local clocks after a time.
func next(d time.Duration) func(time.Time) time.Time {
	return func(t time.Time) time.Time {
		midnight := midnightOf(t)
		return t.Add(d - t.Sub(midnight)%d)
	}
}

func nextDay(t time.Time) time.Time { return midnightOf(t).AddDate(0, 0, 1) }

func nextMonday(t time.Time) time.Time {
	return midnightOf(t).AddDate(0, 0, (7-int(t.Weekday()))%7+1)
}

func nextMonth(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month()+1, 1, 0, 0, 0, 0, t.Location())
}

func midnightOf(t time.Time) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, t.Location())
}

const daily = 24 * time.Hour

var zooms = []zoom{
	{Name: "hour", add: later(time.Hour), begin: 10 * time.Minute, steps: 60, cells: 12, snap: 5 * time.Minute, tick: next(10 * time.Minute), label: "15:04"},
	{Name: "day", add: dates(0, 0, 1), begin: time.Hour, steps: 96, cells: 24, snap: 15 * time.Minute, tick: next(4 * time.Hour), label: "15:04"},
	{Name: "week", add: dates(0, 0, 7), begin: daily, steps: 168, cells: 56, snap: time.Hour, tick: nextDay, label: "Mon 2"},
	{Name: "timetable", add: dates(0, 0, 7), begin: daily, steps: 168, cells: 56, snap: time.Hour, tick: nextDay, label: "Mon 2", columns: true},
	{Name: "month", add: dates(0, 1, 0), begin: daily, steps: 248, cells: 31, snap: daily, tick: nextMonday, label: "2 Jan"},
	{Name: "year", add: dates(1, 0, 0), begin: daily, steps: 365, cells: 52, snap: daily, tick: nextMonth, label: "Jan", ZoomsTo: "month"},
}

// hostSteps is how finely a row of a single host is drawn. There are many of them on a page.
const hostSteps = 56

// calendarView is what the address of the page says.
type calendarView struct {
	zoom
	from    time.Time
	By      string
	Project string
	skip    int
}

// calendarViewOf reads the address. What makes no sense in it has the default.
func calendarViewOf(q url.Values, v *visit) calendarView {
	c := calendarView{zoom: zooms[2], By: api.OverviewByClass, Project: q.Get("project")}
	if !v.Operator() {
		c.zoom = zooms[3] // a timetable has no room for the bookings of a whole site
	}
	for _, z := range zooms {
		if z.Name == q.Get("span") {
			c.zoom = z
		}
	}
	if q.Get("by") == api.OverviewByHost {
		c.By = api.OverviewByHost
	}
	c.skip, _ = strconv.Atoi(q.Get("skip"))
	c.skip = max(c.skip, 0)
	var err error
	if c.from, err = api.ParseTimeIn(q.Get("from"), v.Zone); err != nil {
		c.from = v.Now
	}
	c.from = c.from.In(v.Zone)
	midnight := midnightOf(c.from)
	c.from = midnight.Add(c.from.Sub(midnight).Truncate(c.begin))
	if c.begin == daily {
		c.from = midnight
	}
	return c
}

func (c calendarView) until() time.Time { return c.add(c.from, 1) }

// address returns the address of the same view with some values changed. Pairs are name and value.
func (c calendarView) address(pairs ...string) string {
	q := url.Values{"span": {c.Name}, "from": {c.from.Format(typedTime)}}
	if c.By != api.OverviewByClass {
		q.Set("by", c.By)
	}
	if c.Project != "" {
		q.Set("project", c.Project)
	}
	for i := 0; i+1 < len(pairs); i += 2 {
		q.Set(pairs[i], pairs[i+1])
	}
	return "/calendar?" + q.Encode()
}

// calendarLink leads to another view.
type calendarLink struct {
	Text, URL string
	Here      bool
}

// calendarBody is the page.
type calendarBody struct {
	View                 calendarView
	Zooms, Rows          []calendarLink
	Earlier, Later, Now  string
	Title, Here, Done    string
	Chart                chart
	FirstHosts, MoreHost string
	Command              string
	Maintenance          []api.Maintenance
}

func (s *Server) calendar(w http.ResponseWriter, r *http.Request, v *visit) error {
	c := calendarViewOf(r.URL.Query(), v)
	q := api.OverviewRequest{From: c.from, Until: c.until(), Project: c.Project, By: c.By, Steps: c.steps, Skip: c.skip}
	if c.By == api.OverviewByHost {
		q.Steps = hostSteps
	}
	o, err := v.Overview(r.Context(), q)
	if err != nil {
		return err
	}
	offers, err := v.HeldOffers(r.Context())
	if err != nil {
		return err
	}
	offers = slices.DeleteFunc(offers, func(o api.Offer) bool { return c.Project != "" && o.Project != c.Project })
	body := calendarBody{View: c, Chart: draw(c, o, offers, v), Here: c.address(), Done: takeDone(w, r), Earlier: c.address("from", c.add(c.from, -1).Format(typedTime)),
		Later: c.address("from", c.until().Format(typedTime)), Now: "/calendar?" + url.Values{"span": {c.Name}, "by": {c.By}, "project": {c.Project}}.Encode(),
		Title: titleOf(c.from, c.until()), Command: c.command(), Maintenance: o.Maintenance}
	for _, z := range zooms {
		from := c.from
		if !v.Now.Before(from) && v.Now.Before(c.until()) {
			from = v.Now // who looks closer at today does not want midnight
		}
		body.Zooms = append(body.Zooms, calendarLink{strings.ToUpper(z.Name[:1]) + z.Name[1:], c.address("span", z.Name, "from", from.In(v.Zone).Format(typedTime)), z.Name == c.Name})
	}
	for _, by := range []string{api.OverviewByClass, api.OverviewByHost} {
		body.Rows = append(body.Rows, calendarLink{map[string]string{api.OverviewByClass: "All together", api.OverviewByHost: "Each host"}[by], c.address("by", by), by == c.By})
	}
	if c.skip > 0 {
		body.FirstHosts = c.address("skip", strconv.Itoa(max(c.skip-api.OverviewRowsMax, 0)))
	}
	if o.RowsMore > 0 {
		body.MoreHost = c.address("skip", strconv.Itoa(c.skip+api.OverviewRowsMax))
	}
	return s.show(w, v, "calendar", "Calendar", "calendar", body)
}

// command returns the command that shows the same.
func (c calendarView) command() string {
	words := []string{"vcnctl", "calendar", "--from", c.from.Format(typedTime), "--until", c.until().Format(typedTime)}
	if c.By == api.OverviewByClass {
		words = append(words, "--classes")
	}
	if c.Project != "" {
		words = append(words, "--project", c.Project)
	}
	return command(words...)
}

// titleOf says from when until when, without saying anything twice.
func titleOf(from, until time.Time) string {
	last := until.Add(-time.Second)
	switch {
	case until.Sub(from) <= 25*time.Hour && !from.Equal(midnightOf(from)):
		return fmt.Sprintf("%s to %s", from.Format("Mon 2 Jan 2006 15:04"), until.Format("Mon 15:04"))
	case from.YearDay() == last.YearDay() && from.Year() == last.Year():
		return from.Format("Monday 2 January 2006")
	case from.Year() == last.Year():
		return fmt.Sprintf("%s to %s", from.Format("2 January"), last.Format("2 January 2006"))
	}
	return fmt.Sprintf("%s to %s", from.Format("2 January 2006"), last.Format("2 January 2006"))
}
