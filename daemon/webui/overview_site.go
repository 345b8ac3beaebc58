package webui

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"vcn/api"
)

const (
	// The chart reaches siteChartDays back and ahead, in steps of siteChartStep.
	siteChartDays = 14
	siteChartStep = 3 * time.Hour

	liveSite = "/live/site"

	siteRowsMax = 8
	// projectDetailsMax bounds the requests for the list of projects.
	projectDetailsMax = 100
)

// siteBody is an operator's overview. It says how full the site is, was and will be, what is to do, and who uses it.
type siteBody struct {
	Health   hostsBody
	Load     siteLoad
	Month    api.LedgerTally // so far
	Chart    *capacityChart
	Title    string   // of the chart
	Was      siteLoad // the peak of the chart's past
	Measures []calendarLink
	Tasks    []siteTask
	Notices  []api.Event  // the visitor's own
	Projects []projectUse // the largest
	Live     string       // the URL of the stream that updates the page
	peaks    []rowPeak    // of the load
}

// siteLoad is how much of a measure is in use.
type siteLoad struct {
	Percent float64
	Words   string
}

func loadWithin(m measure, from, until time.Time) siteLoad {
	free, _ := m.freeWithin(from, until)
	return siteLoad{m.usedPercent(free), m.outOfAll(m.total() - free)}
}

// PeakAhead returns the peak of the compute hosts. It is nil if there are none.
func (b siteBody) PeakAhead() *rowPeak {
	if i := slices.IndexFunc(b.peaks, func(p rowPeak) bool { return p.row.Name == string(api.ClassCompute) }); i >= 0 {
		return &b.peaks[i]
	}
	return nil
}

// projectUse is a project with what it was charged in this month.
type projectUse struct {
	api.ProjectDetail
	Running        int
	ChargedSeconds int64 // of cores
	Cost           api.Money
	Brief          bool // its limits were not asked for
}

// OwnBalances returns the balances of the project, without those of its members.
func (p projectUse) OwnBalances() (own []budgetLeft) {
	for _, b := range p.Balances {
		if b.Person == "" {
			own = append(own, budgetLeft{b})
		}
	}
	return own
}

// Managers returns their names.
func (p projectUse) Managers() (names []string) {
	for _, m := range p.Members {
		if m.Role == api.RoleManager {
			names = append(names, cmp.Or(m.Name, m.Mail, m.Subject))
		}
	}
	return names
}

// siteData loads the operator's overview. Its figures count all hosts, also those that take nothing new.
func siteData(r *http.Request, v *visit) (siteBody, error) {
	key := r.URL.Query().Get(measureField)
	b := siteBody{Live: liveSite + "?" + url.Values{measureField: {key}}.Encode()}
	var plans sitePlans
	var weeks api.Overview
	ask, ctx := errgroup.WithContext(r.Context())
	ask.Go(func() (err error) { b.Health, err = loadHosts(r, v); return err })
	ask.Go(func() error {
		month, err := thisMonth(ctx, v)
		if err == nil {
			b.Month = month.Total
			b.Projects, err = projectsByCharge(ctx, v, month, siteRowsMax)
		}
		return err
	})
	ask.Go(func() (err error) { b.peaks, err = peaksAhead(ctx, v, wholeSite); return err })
	ask.Go(func() error { return plans.load(ctx, v) })
	ask.Go(func() (err error) { b.Notices, err = readNotices(ctx, v); return err })
	ask.Go(func() (err error) { weeks, err = weeksAround(ctx, v); return err })
	ask.Go(func() error {
		now, err := overviewNow(ctx, v, wholeSite)
		b.Load = loadWithin(measuresOf(now)[0], now.From, now.Until)
		return err
	})
	if err := ask.Wait(); err != nil {
		return b, err
	}
	b.drawChart(weeks, key, v)
	plans.maintenance = slices.DeleteFunc(weeks.Maintenance, func(m api.Maintenance) bool { return m.Reboot || m.End.Before(v.Now) })
	b.Projects = b.Projects[:min(len(b.Projects), siteRowsMax)]
	b.Tasks = siteTasks(v, b.Health, plans, b.Projects)
	return b, nil
}

// weeksAround returns the overview from which the chart is drawn.
func weeksAround(ctx context.Context, v *visit) (api.Overview, error) {
	const length = 2 * siteChartDays * daily
	from := midnightOf(v.Now.In(v.Zone)).AddDate(0, 0, -siteChartDays+1)
	return overviewWithPast(ctx, v, api.OverviewRequest{From: from, Until: from.Add(length), Steps: int(length / siteChartStep), Slots: api.OverviewSlotsMax, Load: true})
}

// drawChart draws the measure with a key. It needs all projects in b.Projects.
func (b *siteBody) drawChart(o api.Overview, key string, v *visit) {
	from := o.From.In(v.Zone)
	s := scale{from, o.Until}
	var projects []api.Project
	for _, p := range b.Projects {
		projects = append(projects, api.Project{Name: p.Name})
	}
	shown := measureNamed(o, key)
	for _, m := range measuresOf(o) {
		b.Measures = append(b.Measures, calendarLink{m.Name, firstPage + "?" + url.Values{measureField: {m.Key}}.Encode(), m.Key == shown.Key})
	}
	everyOtherDay := func(t time.Time) time.Time {
		if t.Before(from) {
			return from
		}
		return midnightOf(t).AddDate(0, 0, 2)
	}
	b.Chart = newCapacityChart(o, shown, s.axis(everyOtherDay, "2 Jan", v.Now), projects, func(name string) string { return "/projects/" + url.PathEscape(name) })
	b.Chart.stackProjects("")
	b.Title, b.Was = titleOf(s.from, s.from.AddDate(0, 0, 2*siteChartDays)), loadWithin(shown, s.from, v.Now)
}

// thisMonth returns what each project was charged in this month.
func thisMonth(ctx context.Context, v *visit) (api.LedgerReport, error) {
	return v.Ledger(ctx, api.LedgerRequest{From: v.Now.UTC().Format("2006-01") + "-01", By: api.LedgerByProject})
}

// projectsByUse returns the projects, first those that were charged most in this month. Only so many get their details.
func projectsByUse(ctx context.Context, v *visit, detailed int) ([]projectUse, error) {
	month, err := thisMonth(ctx, v)
	if err != nil {
		return nil, err
	}
	return projectsByCharge(ctx, v, month, detailed)
}

// projectsByCharge is projectsByUse with the month's report.
func projectsByCharge(ctx context.Context, v *visit, month api.LedgerReport, detailed int) ([]projectUse, error) {
	projects, err := v.ListProjects(ctx)
	if err != nil {
		return nil, err
	}
	charged, cost := map[string]int64{}, map[string]api.Money{}
	for _, row := range month.Rows {
		charged[row.Project] += row.Charged.CPUSeconds
		cost[row.Project] = row.Cost
	}
	slices.SortStableFunc(projects, func(a, b api.Project) int {
		return cmp.Or(cmp.Compare(charged[b.Name], charged[a.Name]), b.Running-a.Running)
	})
	var all []projectUse
	for i, p := range projects {
		if i >= detailed {
			all = append(all, projectUse{api.ProjectDetail{Name: p.Name, Description: p.Description, Suspended: p.Suspended}, p.Running, charged[p.Name], cost[p.Name], true})
			continue
		}
		detail, err := v.Project(ctx, p.Name)
		if err != nil && problemOf(err).Status >= http.StatusInternalServerError { // usage outlives its project
			return nil, err
		}
		detail.Name = p.Name
		all = append(all, projectUse{detail, p.Running, charged[p.Name], cost[p.Name], false})
	}
	return all, nil
}
