package webui

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"vcn/api"
	"vcn/api/wording"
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
	cell    func(time.Time) time.Time          // the start of the next part that can be clicked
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
	{Name: "hour", add: later(time.Hour), begin: 10 * time.Minute, steps: 60, cell: next(5 * time.Minute), snap: 5 * time.Minute, tick: next(10 * time.Minute), label: "15:04"},
	{Name: "day", add: dates(0, 0, 1), begin: time.Hour, steps: 96, cell: next(time.Hour), snap: 15 * time.Minute, tick: next(4 * time.Hour), label: "15:04"},
	{Name: "week", add: dates(0, 0, 7), begin: daily, steps: 168, cell: next(3 * time.Hour), snap: time.Hour, tick: nextDay, label: "Mon 2"},
	{Name: "timetable", add: dates(0, 0, 7), begin: daily, steps: 168, cell: next(3 * time.Hour), snap: time.Hour, tick: nextDay, label: "Mon 2", columns: true},
	{Name: "month", add: dates(0, 1, 0), begin: daily, steps: 248, cell: nextDay, snap: daily, tick: nextMonday, label: "2 Jan"},
	{Name: "year", add: dates(1, 0, 0), begin: daily, steps: 365, cell: nextMonday, snap: daily, tick: nextMonth, label: "Jan", ZoomsTo: "month"},
}

const (
	// hostSteps is how finely a row of a single host is drawn. There are many of them on a page.
	hostSteps = 56
	// calendarSlots bounds the reservations that the page names. Shorter ones are drawn as those of other projects are.
	calendarSlots = 500
)

// calendarView is what the address of the page says.
type calendarView struct {
	zoom
	from     time.Time
	By       string
	Project  string
	measure  string     // its key; empty for the first
	question url.Values // see questionFields
	skip     int
}

// calendarViewOf reads the address. What makes no sense in it has the default.
func calendarViewOf(q url.Values, v *visit) calendarView {
	c := calendarView{zoom: zooms[2], By: api.OverviewByClass, Project: q.Get("project"), measure: q.Get(measureField), question: url.Values{}}
	if v.Books() {
		c.question = questionIn(q)
	}
	if !v.SeesSite() {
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

// values returns the fields of the view's address.
func (c calendarView) values() url.Values {
	q := c.bookingValues()
	q.Set("span", c.Name)
	q.Set("from", c.from.Format(typedTime))
	if c.By != api.OverviewByClass {
		q.Set("by", c.By)
	}
	if c.measure != "" {
		q.Set(measureField, c.measure)
	}
	return q
}

// address returns the address of the same view with some values changed. Pairs are name and value; an empty value
// removes the field.
func (c calendarView) address(pairs ...string) string {
	q := c.values()
	for i := 0; i+1 < len(pairs); i += 2 {
		q.Set(pairs[i], pairs[i+1])
		if pairs[i+1] == "" {
			q.Del(pairs[i])
		}
	}
	return "/calendar?" + q.Encode()
}

// calendarFrom returns the address of the week that begins on the day of a time, with one more field.
func calendarFrom(t time.Time, zone *time.Location, field, value string) string {
	return "/calendar?" + url.Values{"span": {"week"}, "from": {midnightOf(t.In(zone)).Format(typedTime)}, field: {value}}.Encode()
}

// Hidden returns the fields of the address that the form of the question carries along.
func (c calendarView) Hidden(asksProject bool) url.Values {
	q := c.values()
	for _, name := range questionFields {
		q.Del(name)
	}
	if asksProject {
		q.Del("project")
	}
	return q
}

// calendarLink leads to another view.
type calendarLink struct {
	Text, URL string
	Here      bool
}

// calendarBody is the page.
type calendarBody struct {
	View                 calendarView
	Zooms, Measures      []calendarLink
	Earlier, Later, Now  string
	AllProjects          string // leads away from a view of one project
	Title, Here, Done    string
	Room                 roomBody
	Capacity             *capacityChart // nil in the view of each host
	Chart                chart
	FirstHosts, MoreHost string
	Command              string
	Maintenance          []api.Maintenance
}

// calendarData is what the API says about a view.
type calendarData struct {
	classes, hosts api.Overview // hosts only in the view of each host
	now            api.Overview
	offers         []api.Offer
	projects       []api.Project
	project        api.ProjectDetail // whose quota counts; zero if the view is of all projects
}

func loadCalendar(ctx context.Context, v *visit, c calendarView) (d calendarData, err error) {
	ask, ctx := errgroup.WithContext(ctx)
	ask.Go(func() (err error) {
		d.classes, err = overviewWithPast(ctx, v, api.OverviewRequest{From: c.from, Until: c.until(), Project: c.Project, Steps: c.steps, Slots: calendarSlots,
			Changeable: v.Books() && !v.Operator()})
		return err
	})
	if c.By == api.OverviewByHost {
		ask.Go(func() (err error) {
			d.hosts, err = v.Overview(ctx, api.OverviewRequest{From: c.from, Until: c.until(), By: c.By, Steps: hostSteps, Skip: c.skip, Slots: 1})
			return err
		})
	}
	ask.Go(func() (err error) { d.now, err = overviewNow(ctx, v, bookable); return err })
	ask.Go(func() (err error) { d.projects, err = v.ListProjects(ctx); return err })
	ask.Go(func() (err error) {
		d.offers, err = v.HeldOffers(ctx)
		d.offers = slices.DeleteFunc(d.offers, func(o api.Offer) bool { return c.Project != "" && o.Project != c.Project })
		return err
	})
	if name := cmp.Or(c.Project, v.Token.Project); name != "" {
		ask.Go(func() error {
			d.project, _ = v.Project(ctx, name) // a project that was never made has no quota to show
			d.project.Name = name
			return nil
		})
	}
	err = ask.Wait()
	return d, err
}

func (s *Server) calendar(w http.ResponseWriter, r *http.Request, v *visit) error {
	c := calendarViewOf(r.URL.Query(), v)
	d, err := loadCalendar(r.Context(), v, c)
	if err != nil {
		return err
	}
	m := measureNamed(d.classes, c.measure)
	body := calendarBody{View: c, Chart: draw(c, d, v), Done: takeDone(w, r), Title: titleOf(c.from, c.until()), Command: c.command(), Maintenance: d.classes.Maintenance}
	if body.Room, err = roomOf(r.Context(), v, c, d, m); err != nil {
		return err
	}
	if c.By == api.OverviewByClass {
		body.Capacity = capacityOf(c, d, m, body.Chart)
	}
	body.link(d, m, v)
	return s.show(w, v, "calendar", "Calendar", "calendar", body)
}

// link sets the addresses of the neighbouring views.
func (b *calendarBody) link(d calendarData, shown measure, v *visit) {
	c := b.View
	b.Here, b.Now = c.address(), c.address("from", "")
	b.Earlier, b.Later = c.address("from", c.add(c.from, -1).Format(typedTime)), c.address("from", c.until().Format(typedTime))
	from := c.from
	if (scale{c.from, c.until()}).has(v.Now) {
		from = v.Now.In(v.Zone) // who looks closer at today does not want midnight
	}
	for _, z := range zooms {
		b.Zooms = append(b.Zooms, calendarLink{wording.Capital(z.Name), c.address("span", z.Name, "from", from.Format(typedTime)), z.Name == c.Name})
	}
	byHost := c.By == api.OverviewByHost
	for _, m := range measuresOf(d.classes) {
		b.Measures = append(b.Measures, calendarLink{m.Name, c.address(measureField, m.Key, "by", ""), m.Key == shown.Key && !byHost})
	}
	b.Measures = append(b.Measures, calendarLink{"Each host", c.address("by", api.OverviewByHost), byHost})
	if c.Project != "" && len(d.projects) > 1 {
		b.AllProjects = c.address("project", "")
	}
	if c.skip > 0 {
		b.FirstHosts = c.address("skip", strconv.Itoa(max(c.skip-api.OverviewRowsMax, 0)))
	}
	if d.hosts.RowsMore > 0 {
		b.MoreHost = c.address("skip", strconv.Itoa(c.skip+api.OverviewRowsMax))
	}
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
