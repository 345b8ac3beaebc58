package webui

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

const (
	// projectColours is how many colours capacity.css has for projects. It has one more for all further projects.
	projectColours = 10
	// bookingColumns is how finely single bookings are drawn: a week has a column for every ten minutes.
	bookingColumns = 1008
)

// capacityChart shows a measure over time. What the visitor may see is stacked from the bottom, over the grey areas of
// all that is in use. So other projects show as grey, and the free room is what remains above.
type capacityChart struct {
	timeAxis
	Top, Half      string // of the vertical axis
	Steps, Columns int    // the widths of the boxes of Peak and Mean, and of Layers
	Peak, Mean     string // paths
	Step           string // the time of which Peak has the peaks
	Layers         []chartLayer
	Legend         []legendEntry
	Quota          *quotaLine

	measure  measure
	scale    scale
	projects map[string]string // of each reservation, by id
	largest  []string          // the projects, first those that cover most
	colours  map[string]int    // by project
}

// chartLayer is a booking, or all bookings of a project.
type chartLayer struct {
	stacked
	Colour  int
	Title   string
	Booking *booking // nil for a project
}

type legendEntry struct {
	Colour    int
	Name, URL string
}

type quotaLine struct{ Y, Text string }

// newCapacityChart draws what is in use, and gives each project a colour. all has the projects that the visitor sees.
// link returns where the name of a project leads.
func newCapacityChart(o api.Overview, m measure, axis timeAxis, all []api.Project, link func(project string) string) *capacityChart {
	c := &capacityChart{timeAxis: axis, measure: m, scale: scale{o.From, o.Until}, Steps: len(m.row.Steps),
		Top: m.amount(m.total()), Half: m.amount(m.total() / 2), projects: map[string]string{}}
	peaks, means := make([]float64, c.Steps), make([]float64, c.Steps)
	for i, s := range m.row.Steps {
		peaks[i], means[i] = m.total()-m.free(s), m.total()-m.freeOnAverage(s)
	}
	c.Peak, c.Mean = area(peaks, m.total()), area(means, m.total())
	c.Step = wording.Span(o.Until.Sub(o.From) / time.Duration(max(c.Steps, 1)))
	for _, slot := range o.Slots {
		c.projects[slot.ID] = slot.Project
	}
	c.largest = c.largestProjects()
	c.colours = coloursOf(c.largest, all)
	for _, name := range slices.Sorted(maps.Keys(c.colours)) {
		if c.colours[name] < projectColours {
			c.Legend = append(c.Legend, legendEntry{c.colours[name], name, link(name)})
		}
	}
	if further := len(c.colours) - len(c.Legend); further > 0 {
		c.Legend = append(c.Legend, legendEntry{Colour: projectColours, Name: count(further, "smaller project")})
	}
	return c
}

// largestProjects returns the projects in the chart, first those that cover most of it.
func (c *capacityChart) largestProjects() []string {
	areas := map[string]float64{}
	for _, h := range c.measure.row.Held {
		if covered := c.measure.held(h) * (c.scale.at(h.Until) - c.scale.at(h.From)); covered > 0 {
			areas[c.projects[h.Reservation]] += covered
		}
	}
	return slices.SortedFunc(maps.Keys(areas), func(a, b string) int { return cmp.Or(cmp.Compare(areas[b], areas[a]), cmp.Compare(a, b)) })
}

// coloursOf gives the largest projects a colour each. A project prefers the colour of its place among all, so that it
// has the same one in every view of a site with few projects.
func coloursOf(largest []string, all []api.Project) map[string]int {
	colours, taken := map[string]int{}, [projectColours]bool{}
	for i, name := range largest {
		if i >= projectColours {
			colours[name] = projectColours
			continue
		}
		place := 0
		for _, p := range all {
			if p.Name < name {
				place++
			}
		}
		for taken[place%projectColours] {
			place++
		}
		colours[name], taken[place%projectColours] = place%projectColours, true
	}
	return colours
}

// stackProjects draws the average of each project in each step. The project first is at the bottom, and then the
// largest ones.
func (c *capacityChart) stackProjects(first string) {
	c.Columns = c.Steps
	held := map[int][]api.OverviewHeld{}
	for _, h := range c.measure.row.Held {
		if colour, ok := c.colours[c.projects[h.Reservation]]; ok {
			held[colour] = append(held[colour], h)
		}
	}
	place := func(e legendEntry) int {
		if e.Colour == projectColours {
			return projectColours
		}
		return slices.Index(c.largest, e.Name)
	}
	entries := slices.SortedFunc(slices.Values(c.Legend), func(a, b legendEntry) int {
		return cmp.Or(trueFirst(a.Name == first, b.Name == first), cmp.Compare(place(a), place(b)))
	})
	st := newStack(c.Columns, c.measure.total())
	for _, e := range entries {
		c.Layers = append(c.Layers, chartLayer{stacked: st.add(c.columnsOf(held[e.Colour], false)), Colour: e.Colour, Title: e.Name})
	}
}

// stackBookings draws each booking. Those of the project first are at the bottom. Long ones are below short ones,
// which keeps most of them rectangles.
func (c *capacityChart) stackBookings(list []booking, first string) {
	c.Columns = bookingColumns
	held := map[string][]api.OverviewHeld{}
	for _, h := range c.measure.row.Held {
		held[h.Reservation] = append(held[h.Reservation], h)
	}
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b booking) int {
		return cmp.Or(trueFirst(a.Project == first, b.Project == first), cmp.Compare(b.End.Sub(b.Start), a.End.Sub(a.Start)))
	})
	st := newStack(c.Columns, c.measure.total())
	for i := range list {
		b := &list[i]
		var all []api.OverviewHeld
		for _, id := range b.reservations {
			all = append(all, held[id]...)
		}
		column, amounts := c.columnsOf(all, true)
		if len(amounts) == 0 {
			continue
		}
		title := b.Title + " (" + b.Project + "): " + c.measure.amount(slices.Max(amounts)) + " " + c.measure.Things + ", " + b.When + ", " + b.State
		c.Layers = append(c.Layers, chartLayer{st.add(column, amounts), c.colours[b.Project], title, b})
	}
}

// columnsOf returns the average that is held in each column, from the first in which something is. With whole, a time
// is rounded to columns and covers at least one.
func (c *capacityChart) columnsOf(held []api.OverviewHeld, whole bool) (first int, amounts []float64) {
	var spans []columnSpan
	for _, h := range held {
		s := columnSpan{c.scale.at(h.From) / 100 * float64(c.Columns), c.scale.at(h.Until) / 100 * float64(c.Columns), c.measure.held(h)}
		if s.from == s.until || s.amount == 0 {
			continue
		}
		if whole {
			s = s.rounded(c.Columns)
		}
		spans = append(spans, s)
	}
	return sumSpans(spans)
}

// showQuota draws the line up to which a project may stack its bookings, unless that is beyond the site. A quota with
// periods has no single such line.
func (c *capacityChart) showQuota(p api.ProjectDetail) {
	if h, ok := limitOf(p, c.measure); ok && len(p.Quota.Periods) == 0 {
		limit := float64(*h.Limit)
		c.Quota = &quotaLine{percent(100 - 100*limit/c.measure.total()), "Quota of " + p.Name + ": " + c.measure.amount(limit)}
	}
}

// limitOf returns what a project holds of a measure. It reports whether the quota allows less than the site has.
func limitOf(p api.ProjectDetail, m measure) (api.Held, bool) {
	for _, h := range p.Held {
		if h.Resource == m.quota && h.Limit != nil {
			return h, float64(*h.Limit) < m.total()
		}
	}
	return api.Held{}, false
}

// trueFirst compares for a sort.
func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
