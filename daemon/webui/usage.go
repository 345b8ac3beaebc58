package webui

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"slices"
	"time"

	"vcn/api"
)

const (
	usageRowsShown = 40 // on one page, which holds the days of a month
	usageDaysDrawn = 93 // a longer time is drawn by month
)

var usageBy = []choice{
	{api.LedgerByProject, "project"}, {api.LedgerByPerson, "person"}, {api.LedgerByOwner, "who booked"}, {api.LedgerByCluster, "cluster"},
	{api.LedgerByDay, "day"}, {api.LedgerByWeek, "week"}, {api.LedgerByMonth, "month"},
}

type usageBody struct {
	Asked      api.LedgerRequest
	Report     api.LedgerReport
	Choices    []choice
	Heads      []string
	Rows       []usageRow
	Total      []usageFigure
	Balances   []api.Balance
	Page       *listTable[api.LedgerRow] // the rows that are shown
	Chart      usageChart
	CSV, FOCUS string // addresses
	Command    string
}

type usageRow struct {
	Labels  []string
	Figures []usageFigure
}

// usageFigure is a cell of the table. A narrow screen shows Label in place of the column's head.
type usageFigure struct{ Label, Text string }

func usageFigures(r api.LedgerReport, t api.LedgerTally) (out []usageFigure) {
	if len(r.Currencies) > 0 {
		out = append(out, usageFigure{"Cost", cmp.Or(money(t.Cost), "0")})
	}
	add := func(of string, booked, ran float64) {
		out = append(out, usageFigure{of + " booked", number(booked)}, usageFigure{of + " ran", number(ran)})
	}
	nodes, cores, memory, disks := t.Booked.Hours()
	ranNodes, ranCores, ranMemory, ranDisks := t.Ran.Hours()
	out = append(out, usageFigure{"Cores charged", hoursOf(t.Charged.CPUSeconds)})
	add("Cores", cores, ranCores)
	out = append(out, usageFigure{"Cores refunded", hoursOf(t.Refunded.CPUSeconds)})
	add("Nodes", nodes, ranNodes)
	add("Memory", memory, ranMemory)
	add("Disks", disks, ranDisks)
	for _, pool := range r.Pools() {
		add(pool, t.Booked.DeviceHours(pool), t.Ran.DeviceHours(pool))
	}
	return out
}

// usageChart has core hours over time. Heights are hundredths of Top.
type usageChart struct {
	Step      string // day or month
	Top, Half float64
	Bars      []usageBar
	Projects  []string // that have a colour of their own
}

type usageBar struct {
	Title                string
	Booked, Charged, Ran float64
	Parts                []usagePart
}

// usagePart is the part of a bar that one of the chart's projects was charged.
type usagePart struct{ Below, Height float64 }

// usageColours is how many projects have a colour in usage.css.
const usageColours = 4

// colourProjects marks the parts of the largest projects, if a report by project has several.
func (c *usageChart) colourProjects(r *http.Request, v *visit, q api.LedgerRequest, rows []api.LedgerRow) error {
	if q.By != api.LedgerByProject || len(rows) < 2 {
		return nil
	}
	rows = slices.SortedStableFunc(slices.Values(rows), func(a, b api.LedgerRow) int { return cmp.Compare(b.Charged.CPUSeconds, a.Charged.CPUSeconds) })
	below := make([]float64, len(c.Bars))
	for _, row := range rows[:min(len(rows), usageColours)] {
		q.Project = row.Project
		own, err := drawUsage(r, v, q, v.Now)
		if err != nil && problemOf(err).Status >= http.StatusInternalServerError {
			return err
		}
		if len(own.Bars) != len(c.Bars) { // it has used nothing, or was removed
			continue
		}
		c.Projects = append(c.Projects, row.Project)
		for i, bar := range own.Bars {
			part := usagePart{below[i], bar.Charged * own.Top / c.Top}
			c.Bars[i].Parts, below[i] = append(c.Bars[i].Parts, part), part.Below+part.Height
		}
	}
	return nil
}

func (s *Server) usageRoutes(pages *http.ServeMux) {
	pages.HandleFunc("GET /usage", s.page(s.showUsage))
	pages.HandleFunc("GET /usage/waste", s.page(s.showWaste))
	pages.HandleFunc("GET /usage/download", s.page(downloadUsage))
	s.priceRoutes(pages)
}

func usageAsked(r *http.Request) api.LedgerRequest {
	q := r.URL.Query()
	return api.LedgerRequest{From: q.Get("from"), Until: q.Get("until"), By: cmp.Or(q.Get("by"), api.LedgerByProject), Project: q.Get("project")}
}

// usagePages returns a list that only has pages. The API filters and orders a report.
func usagePages() *listTable[api.LedgerRow] {
	t := &listTable[api.LedgerRow]{Path: "/usage", Anchor: "#report", rowsMax: usageRowsShown}
	for _, name := range []string{"from", "until", "by", "project"} {
		t.Filters = append(t.Filters, tableFilter[api.LedgerRow]{Name: name, open: true})
	}
	return t
}

func (s *Server) showUsage(w http.ResponseWriter, r *http.Request, v *visit) error {
	q := usageAsked(r)
	report, err := v.Ledger(r.Context(), q)
	if err != nil {
		return err
	}
	q.From, q.Until = report.From, report.Until
	b := usageBody{Asked: q, Report: report, Choices: usageBy, Page: usagePages()}
	if err := b.Page.read(r); err != nil {
		return err
	}
	b.Page.takePage(report.Rows)
	b.Heads, _ = report.Labels(api.LedgerRow{})
	for _, row := range b.Page.Rows {
		_, labels := report.Labels(row)
		b.Rows = append(b.Rows, usageRow{labels, usageFigures(report, row.LedgerTally)})
	}
	b.Total = usageFigures(report, report.Total)
	if name := cmp.Or(q.Project, v.Token.Project); name != "" {
		p, err := v.Client.Project(r.Context(), name)
		if err != nil && problemOf(err).Status >= http.StatusInternalServerError { // usage outlives its project
			return err
		}
		b.Balances = p.AllBalances()
	}
	if b.Chart, err = drawUsage(r, v, q, s.cfg.Now()); err != nil {
		return err
	}
	if err := b.Chart.colourProjects(r, v, q, report.Rows); err != nil {
		return err
	}
	download := "/usage/download?" + url.Values{"from": {q.From}, "until": {q.Until}, "by": {q.By}, "project": {q.Project}}.Encode() + "&format="
	b.CSV, b.FOCUS = download+api.LedgerCSV, download+api.LedgerFOCUS
	words := []string{"vcnctl", "usage", "--from", q.From, "--until", q.Until, "--by", q.By}
	if q.Project != "" {
		words = append(words, "--project", q.Project)
	}
	b.Command = command(words...)
	return s.show(w, v, "usage", "Usage", "usage", b)
}

// drawUsage has a bar for each day, or for each month where days are too many or are not kept any more.
func drawUsage(r *http.Request, v *visit, q api.LedgerRequest, now time.Time) (usageChart, error) {
	from, until, _, _ := q.Resolve(now)
	if q.By = api.LedgerByDay; until.Sub(from) > usageDaysDrawn*24*time.Hour {
		q.By = api.LedgerByMonth
	}
	report, err := v.Ledger(r.Context(), q)
	if err != nil {
		return usageChart{}, err
	}
	c, layout, months, days := usageChart{Step: api.LedgerByDay}, time.DateOnly, 0, 1
	if q.By == api.LedgerByMonth || report.Note != "" {
		c.Step, layout, months, days, from = api.LedgerByMonth, "2006-01", 1, 0, from.AddDate(0, 0, 1-from.Day())
	}
	hours := map[string]usageBar{}
	for _, row := range report.Rows {
		at := cmp.Or(row.Day, row.Month)[:len(layout)]
		h := hours[at]
		h.Booked += float64(row.Booked.CPUSeconds) / 3600
		h.Charged += float64(row.Charged.CPUSeconds) / 3600
		h.Ran += float64(row.Ran.CPUSeconds) / 3600
		hours[at], c.Top = h, max(c.Top, h.Booked, h.Ran)
	}
	if c.Top > 0 { // the scale has round numbers
		step := math.Pow(10, math.Floor(math.Log10(c.Top/2)))
		c.Half = max(math.Ceil(c.Top/2/step)*step, 1)
		c.Top = 2 * c.Half
	}
	for at := from; c.Top > 0 && at.Before(until) && len(c.Bars) < 1000; at = at.AddDate(0, months, days) {
		h := hours[at.Format(layout)]
		title := fmt.Sprintf("%s: %s core hours booked, %s of them refunded; %s ran", at.Format(layout), number(h.Booked), number(h.Booked-h.Charged), number(h.Ran))
		c.Bars = append(c.Bars, usageBar{title, 100 * h.Booked / c.Top, 100 * h.Charged / c.Top, 100 * h.Ran / c.Top, nil})
	}
	return c, nil
}

func downloadUsage(w http.ResponseWriter, r *http.Request, v *visit) error {
	format := cmp.Or(r.URL.Query().Get("format"), api.LedgerCSV)
	text, err := v.ExportLedger(r.Context(), usageAsked(r), format)
	if err != nil {
		return err
	}
	name := "usage.csv"
	if format == api.LedgerFOCUS {
		name = "usage-focus.csv"
	}
	sendCSV(w, name, text)
	return nil
}

// sendCSV answers with a file to save.
func sendCSV(w http.ResponseWriter, name, text string) {
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
	_, _ = io.WriteString(w, text) // the browser has left
}
