package webui

import (
	"cmp"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// chart is what the calendar shows beside the free room: the bookings in rows or as a timetable, each host, and both
// as tables.
type chart struct {
	timeAxis
	From, Until int64     // Unix seconds
	Snap        int64     // what a booking is dragged by, in seconds
	Bookings    []booking // all, for the table
	Unnamed     int       // bookings beyond calendarSlots
	Lanes       []lane
	Left        int // bookings that have no row
	Timetable   *timetable
	Bands       []band
	Times       []tableTime
	Table       []tableRow
}

// band is the use of a host, as paths in a box of Steps by stackHigh.
type band struct {
	Name, Note string
	Peak, Mean string
	Steps      int
	Unusable   bool
}

// rowTitle returns the name of a class or a pool for people.
func rowTitle(r api.OverviewRow) string {
	if pool, ok := strings.CutPrefix(r.Name, api.DeviceResource("")); ok {
		return "Devices of " + pool
	}
	return wording.Capital(r.Name) + " hosts"
}

// tableTime is a column of the table: the time until the next mark.
type tableTime struct{ Text, URL, Title string }

// tableRow is what a class or a host has free, at least, in each column.
type tableRow struct {
	Name string
	Free []string
}

func draw(c calendarView, d calendarData, v *visit) chart {
	s := scale{c.from, c.until()}
	out := chart{timeAxis: s.axis(c.tick, c.label, v.Now), From: s.from.Unix(), Until: s.until.Unix(), Snap: int64(c.snap / time.Second),
		Bookings: bookingsOf(d, s, v), Unnamed: d.classes.SlotsMore}
	out.Cells = cells(c, s, v)
	inRows := out.Bookings
	if c.columns {
		out.Timetable, inRows = timetableOf(c, inRows, v)
	}
	out.Lanes, out.Left = lanesOf(inRows, s, v)
	for _, r := range d.hosts.Rows {
		out.Bands = append(out.Bands, bandOf(r, v.Now))
	}
	if c.By == api.OverviewByHost {
		out.Times, out.Table = table(c, d.hosts, func(r api.OverviewRow) string { return r.Name }, v)
	} else {
		out.Times, out.Table = table(c, d.classes, rowTitle, v)
	}
	return out
}

// capacityOf draws the free room of a view. A year is too long for single bookings.
func capacityOf(c calendarView, d calendarData, m measure, rest chart) *capacityChart {
	out := newCapacityChart(d.classes, m, rest.timeAxis, d.projects, func(project string) string { return c.address("project", project) })
	if c.ZoomsTo == "" {
		out.stackBookings(rest.Bookings, d.project.Name)
	} else {
		out.stackProjects(d.project.Name)
	}
	out.showQuota(d.project)
	return out
}

// bandOf draws the share of a host that is in use, of its scarcest resource.
func bandOf(r api.OverviewRow, now time.Time) band {
	peaks, means := make([]float64, len(r.Steps)), make([]float64, len(r.Steps))
	for i, s := range r.Steps {
		least, mean := r.Share(s)
		peaks[i], means[i] = 1-least, 1-mean
	}
	return band{Name: r.Name, Note: noteOf(r, now), Unusable: r.Hosts == 0 || r.Unusable != "", Steps: len(r.Steps),
		Peak: area(peaks, 1), Mean: area(means, 1)}
}

// noteOf says what a row has free now, and what it has in all.
func noteOf(r api.OverviewRow, now time.Time) string {
	if r.Hosts == 0 {
		return cmp.Or(r.Unusable, "no usable host")
	}
	all := api.OverviewStep{CPUs: r.CPUs, MemoryBytes: r.MemoryBytes, StorageBytes: r.StorageBytes, Devices: r.Devices}
	for i, s := range r.Steps {
		if !s.From.After(now) && i+1 < len(r.Steps) && r.Steps[i+1].From.After(now) {
			return amounts(r, s) + " free now"
		}
	}
	return amounts(r, all)
}

// amounts says what is free in a step, and of how much. It leaves out what a row is not for.
func amounts(r api.OverviewRow, s api.OverviewStep) string {
	var parts []string
	add := func(free, all, unit string) {
		if free != all {
			free += " of " + all
		}
		parts = append(parts, free+unit)
	}
	if r.CPUs > 0 {
		add(number(s.CPUs), number(r.CPUs), " cores")
		add(wording.Size(api.Quantity(s.MemoryBytes)), wording.Size(api.Quantity(r.MemoryBytes)), " memory")
	}
	if r.StorageBytes > 0 {
		add(wording.Size(api.Quantity(s.StorageBytes)), wording.Size(api.Quantity(r.StorageBytes)), " disk space")
	}
	if r.Devices > 0 {
		add(number(s.Devices), number(r.Devices), " devices")
	}
	return strings.Join(parts, ", ")
}

// cells returns the parts of the calendar that can be clicked. Each begins at a round time, and opens the booking form with
// that start, or a closer view.
func cells(c calendarView, s scale, v *visit) []cell {
	var out []cell
	for from := s.from; from.Before(s.until); from = c.cell(from) {
		until := c.cell(from)
		if until.After(s.until) {
			until = s.until
		}
		if !until.After(v.Now) || c.open(from, v) == "" {
			continue
		}
		out = append(out, cell{percent(s.at(from)), "0", percent(s.at(until) - s.at(from)), "100%", c.open(from, v), c.openTitle(from, v)})
	}
	return out
}

// open returns where a click on a time leads. It is empty if the visitor may do nothing with the time.
func (c calendarView) open(t time.Time, v *visit) string {
	switch {
	case c.ZoomsTo != "":
		return c.address("span", c.ZoomsTo, "from", t.Format(typedTime))
	case !v.Books():
		return ""
	}
	values := c.bookingValues()
	if t.After(v.Now) {
		values.Set("start", t.Format(typedTime))
	}
	return strings.TrimSuffix("/reserve?"+values.Encode(), "?")
}

func (c calendarView) openTitle(t time.Time, v *visit) string {
	switch {
	case c.ZoomsTo != "":
		return "Show the " + c.ZoomsTo + " from " + wording.Clock(t, v.Zone, v.Now)
	case !t.After(v.Now):
		return "Reserve from now on"
	}
	return "Reserve from " + wording.Clock(t, v.Zone, v.Now)
}

// table says the same in words: what each row has free between the marks.
func table(c calendarView, o api.Overview, name func(api.OverviewRow) string, v *visit) (times []tableTime, rows []tableRow) {
	for _, r := range o.Rows {
		rows = append(rows, tableRow{Name: name(r)})
	}
	for from := c.from; from.Before(c.until()); from = c.tick(from) {
		end := c.tick(from)
		if !end.After(v.Now) {
			continue
		}
		text := wording.Clock(from, v.Zone, v.Now)
		if !from.After(v.Now) && c.ZoomsTo == "" {
			text = "now"
		}
		times = append(times, tableTime{text, c.open(from, v), c.openTitle(from, v)})
		for k, r := range o.Rows {
			rows[k].Free = append(rows[k].Free, leastWithin(r, from, end))
		}
	}
	return times, rows
}

// leastWithin returns the least that a row has free between two times.
func leastWithin(r api.OverviewRow, from, until time.Time) string {
	if r.Hosts == 0 {
		return "none"
	}
	least := api.OverviewStep{CPUs: r.CPUs, MemoryBytes: r.MemoryBytes, StorageBytes: r.StorageBytes, Devices: r.Devices}
	for _, s := range stepsWithin(r, from, until) {
		least.CPUs, least.MemoryBytes, least.StorageBytes = min(least.CPUs, s.CPUs), min(least.MemoryBytes, s.MemoryBytes), min(least.StorageBytes, s.StorageBytes)
		least.Devices = min(least.Devices, s.Devices)
	}
	var parts []string
	if r.CPUs > 0 {
		parts = append(parts, count(least.CPUs, "core")+", "+wording.Size(api.Quantity(least.MemoryBytes)))
	}
	if r.StorageBytes > 0 {
		parts = append(parts, wording.Size(api.Quantity(least.StorageBytes))+" disk")
	}
	if r.Devices > 0 {
		parts = append(parts, count(least.Devices, "device"))
	}
	return strings.Join(parts, ", ")
}
