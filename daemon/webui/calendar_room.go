package webui

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// questionFields say for which cluster the visitor wants room. They are fields of the booking form, which reads them.
var questionFields = []string{"workers", "cpus", "memory", "devices", "for"}

// questionIn returns the fields of the question in an address. It is empty if the visitor has asked none.
func questionIn(address url.Values) url.Values {
	q := url.Values{}
	for _, name := range questionFields {
		if text := address.Get(name); text != "" {
			q.Set(name, text)
		}
	}
	return q
}

// roomBody is the head of the calendar: what is free now, and when the visitor's cluster fits.
type roomBody struct {
	FreeNow  string
	Quota    string // what the project holds of it
	Form     reserveForm
	Devices  []picked
	Projects []picked // for operators
	Answer   *roomAnswer
	Periods  []roomPeriod
}

// roomAnswer is what the hosts say of the question.
type roomAnswer struct {
	Flaws   []flaw
	Problem *api.Problem // why it never fits
	Fit     *roomFit     // the earliest
	Fewer   *roomFit     // with fewer workers, but sooner
	Why     []string     // it does not fit sooner
	Command string
}

// roomFit is an offer, with the address of the form that books it.
type roomFit struct {
	Start, End time.Time
	Now        bool
	Workers    int
	Cost       *api.Cost
	URL        string
}

// roomPeriod is a part of the calendar's time, with its free room or with the first start of the visitor's cluster.
type roomPeriod struct {
	Name, Figure, Note string
	Most               string // the most that is free, if Figure is not all of it
	URL, Title         string
	Full               bool
	from, until        time.Time
}

// isLong reports whether the period has several days. A day on which clocks are put back is still one.
func (p roomPeriod) isLong() bool { return p.until.Sub(p.from) > daily+time.Hour }

// roomOf says what is free of a measure, and answers the view's question.
func roomOf(ctx context.Context, v *visit, c calendarView, d calendarData, m measure) (b roomBody, err error) {
	now := measureNamed(d.now, m.Key)
	free, _ := now.freeWithin(d.now.From, d.now.Until)
	b = roomBody{FreeNow: now.outOfAll(free), Form: c.roomForm(), Periods: c.roomPeriods(m, free, v)}
	if h, ok := limitOf(d.project, m); ok {
		b.Quota = fmt.Sprintf("%s holds %s of its quota of %s.", d.project.Name, m.amount(float64(h.Now)), m.amount(float64(*h.Limit)))
	}
	if !v.Books() {
		return b, nil
	}
	if slices.ContainsFunc(d.classes.Rows, func(r api.OverviewRow) bool { return r.Devices > 0 }) {
		b.Devices = pickFrom(append([]choice{{"", "none"}}, hardwareOf(ctx, v).Devices(true)...), b.Form.Get("devices"))
	}
	project := cmp.Or(d.project.Name, usualProject(d.projects))
	if v.Operator() {
		var all []choice
		for _, p := range d.projects {
			all = append(all, choice{p.Name, p.Name})
		}
		b.Projects = pickFrom(all, project)
	}
	if len(c.question) > 0 {
		b.Answer, err = askRoom(ctx, v, c, project, b.Periods)
	}
	return b, err
}

// roomForm returns the fields of the question. Before the visitor asks, they have an example.
func (c calendarView) roomForm() reserveForm {
	if len(c.question) == 0 {
		return reserveForm{url.Values{"workers": {"2"}, "cpus": {"2"}, "memory": {"4 GiB"}, "for": {"8 hours"}}}
	}
	return reserveForm{c.question}
}

// bookingValues returns the fields that the booking form gets from this view.
func (c calendarView) bookingValues() url.Values {
	values := maps.Clone(c.question)
	if c.Project != "" {
		values.Set("project", c.Project)
	}
	return values
}

// roomPeriods divides the time that is not over, and says what is free in each part.
func (c calendarView) roomPeriods(m measure, freeNow float64, v *visit) (out []roomPeriod) {
	for from := c.from; from.Before(c.until()); from = c.tick(from) {
		p := roomPeriod{Name: from.Format(c.label), from: from, until: c.tick(from), URL: c.open(from, v), Title: c.openTitle(from, v)}
		if p.until.After(c.until()) {
			p.until = c.until()
		}
		if !p.until.After(v.Now) {
			continue
		}
		if last := p.until.Add(-time.Second); p.isLong() && c.ZoomsTo == "" {
			p.Name = strings.TrimSuffix(p.Name, last.Format(" Jan")) + "–" + last.Format(c.label)
		}
		least, most := m.freeWithin(from, p.until)
		if from.Before(v.Now) {
			least, most = m.freeWithin(v.Now, p.until)
			most = max(most, freeNow)
		}
		p.Figure, p.Note, p.Full = m.amount(least), "free", least <= scarceShare*m.total()
		if m.amount(most) != p.Figure {
			p.Most = m.amount(most)
		}
		out = append(out, p)
	}
	return out
}

// roomSearch asks the hosts for offers, and holds none. So the answer counts all that a booking does: hosts, addresses,
// the waitlist, and the project's quota and budgets.
type roomSearch struct {
	view calendarView
	spec api.Spec
	v    *visit
}

// askRoom answers the question of a view for a project, and writes the first start within each period into it.
func askRoom(ctx context.Context, v *visit, c calendarView, project string, periods []roomPeriod) (*roomAnswer, error) {
	f := firstForm()
	maps.Copy(f.Values, c.question)
	f.Set("name", "free-room")
	f.Set("project", project)
	want := f.read(ctx, v)
	if flaws := want.flaws(webReader(v.Zone, v.Now), f); len(flaws) > 0 {
		return &roomAnswer{Flaws: flaws}, nil
	}
	s := roomSearch{c, want.asked(), v}
	a, err := s.from(ctx, c.from, min(s.spec.Workers[0].Count, 1))
	if err != nil {
		return nil, err
	}
	a.Command = s.command(f)
	if c.ZoomsTo != "" {
		return a, nil // the months of a year lead to a closer view
	}
	fit := a.Fit
	for i := range periods {
		p := &periods[i]
		if fit != nil && fit.Start.Before(p.from) && i > 0 {
			next, err := s.from(ctx, p.from, 0)
			if err != nil {
				return nil, err
			}
			fit = next.Fit
		}
		p.showFit(fit, v)
	}
	return a, nil
}

// from returns the answer for starts from a time on. With workersMin, it also asks for fewer workers.
func (s roomSearch) from(ctx context.Context, start time.Time, workersMin int) (*roomAnswer, error) {
	req := api.OfferRequest{Spec: s.spec, WorkersMin: workersMin, Hold: "0s"}
	if start.After(s.v.Now) {
		req.Spec.Slot.Start, req.Spec.Slot.Zone = start.Format(time.RFC3339), s.v.Zone.String()
	}
	list, err := s.v.Offers(ctx, req)
	if err != nil {
		if p := problemOf(err); p.Status < http.StatusInternalServerError {
			return &roomAnswer{Problem: p}, nil
		}
		return nil, err
	}
	a := &roomAnswer{}
	for _, o := range slices.Concat(list.Items, list.Nearest) {
		isAsap := req.Spec.Slot.Start == api.StartAsap && o.Kind != api.OfferLater
		if o.Kind == api.OfferFewer {
			a.Fewer = s.fitOf(o, isAsap)
		} else {
			a.Fit = s.fitOf(o, isAsap)
		}
	}
	refusal := &api.Problem{Detail: "There is no room for this cluster.", Reasons: list.Reasons, Causes: list.Causes, Next: list.Next, Remedies: list.Remedies}
	if a.Fit == nil {
		a.Problem = refusal
	} else {
		a.Why = wordsOf(webReader(s.v.Zone, s.v.Now), refusal).Lines
	}
	return a, nil
}

func (s roomSearch) fitOf(o api.Offer, isAsap bool) *roomFit {
	values := s.view.bookingValues()
	values.Set("workers", strconv.Itoa(o.Workers))
	slot := o.Parts[0]
	if !isAsap {
		values.Set("start", slot.Start.In(s.v.Zone).Format(time.RFC3339))
	}
	return &roomFit{slot.Start, slot.End, isAsap, o.Workers, o.Cost, "/reserve?" + values.Encode()}
}

// command returns the command that asks the same.
func (s roomSearch) command(f reserveForm) string {
	words := []string{"vcnctl", "when", "--hold", "0s"}
	if s.view.from.After(s.v.Now) {
		words = append(words, "--start", s.view.from.Format(time.RFC3339))
	}
	want := wanted{Spec: s.spec}
	for _, field := range formFields {
		if field.flags != nil && f.Any(field.name) {
			words = append(words, field.flags(want)...)
		}
	}
	return command(words...)
}

// showFit replaces the free room of a period with the first start of the visitor's cluster. fit may be nil, or later.
func (p *roomPeriod) showFit(fit *roomFit, v *visit) {
	p.Most = ""
	if p.Full = fit == nil || !fit.Start.Before(p.until); p.Full {
		p.Figure, p.Note, p.URL = "–", "no room", ""
		return
	}
	start := fit.Start.In(v.Zone)
	p.Figure, p.Note, p.URL, p.Title = start.Format("15:04"), "fits", fit.URL, "Reserve from "+wording.Clock(start, v.Zone, v.Now)
	if p.isLong() {
		p.Figure, p.Note = start.Format("2 Jan"), "at "+start.Format("15:04")
	}
	if fit.Now {
		p.Figure, p.Note, p.Title = "now", "fits", "Reserve from now on"
	}
}
