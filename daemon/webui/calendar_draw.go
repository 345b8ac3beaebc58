package webui

import (
	"cmp"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// labelLast is where, in percent of the width, a label of the axis would be cut off.
const labelLast = 93

// chart is the calendar as shapes. Widths are in percent, so that it fits any screen without a script.
type chart struct {
	From, Until int64 // Unix seconds
	Snap        int64 // what a booking is dragged by, in seconds
	Ticks       []tick
	Past        string // the width of what is over
	Now         bool   // it is in view
	Cells       []cell
	Bookings    []booking // all, for the table
	Lanes       []lane
	Timetable   *timetable
	Bands       []band
	Left        int // bookings that are not drawn
	Times       []tableTime
	Table       []tableRow
}

type tick struct{ X, Label string }

// band is the use of a class or a host, as paths in a box of Steps by 100.
type band struct {
	Name, Note string
	Peak, Mean string
	Steps      int
	Unusable   bool
}

// cell is a time that can be clicked.
type cell struct{ X, Y, Width, Height, URL, Title string }

// classNames say what the hosts of a class carry.
var classNames = map[api.Class]string{api.ClassGateway: "Frontends", api.ClassCompute: "Workers", api.ClassStorage: "Disks"}

func (c calendarView) rowName(r api.OverviewRow) string {
	if c.By == api.OverviewByHost {
		return r.Name
	}
	return cmp.Or(classNames[api.Class(r.Name)], strings.TrimPrefix(r.Name, api.DeviceResource("")))
}

// tableTime is a column of the table: the time until the next mark.
type tableTime struct{ Text, URL, Title string }

// tableRow is what a class or a host has free, at least, in each column.
type tableRow struct {
	Name string
	Free []string
}

// scale turns times into percent of the width.
type scale struct{ from, until time.Time }

func (s scale) at(t time.Time) float64 {
	return min(max(100*float64(t.Sub(s.from))/float64(s.until.Sub(s.from)), 0), 100)
}

func percent(x float64) string { return strconv.FormatFloat(x, 'f', 2, 64) + "%" }

func draw(c calendarView, o api.Overview, offers []api.Offer, v *visit) chart {
	s := scale{c.from, c.until()}
	out := chart{From: s.from.Unix(), Until: s.until.Unix(), Snap: int64(c.snap / time.Second),
		Past: percent(s.at(v.Now)), Now: !v.Now.Before(s.from) && v.Now.Before(s.until), Cells: cells(c, s, v)}
	marks := []time.Time{s.from}
	if c.tick(s.from.Add(-time.Minute)).Equal(s.from) {
		out.Ticks = []tick{{percent(0), s.from.Format(c.label)}}
	}
	for t := c.tick(s.from); t.Before(s.until); t = c.tick(t) {
		marks = append(marks, t)
		mark := tick{X: percent(s.at(t))}
		if s.at(t) < labelLast {
			mark.Label = t.Format(c.label)
		}
		out.Ticks = append(out.Ticks, mark)
	}
	out.Bookings = bookingsOf(o.Slots, offers, s, v)
	inRows := out.Bookings
	if c.columns {
		out.Timetable, inRows = timetableOf(c, inRows, v)
	}
	out.Lanes, out.Left = lanesOf(inRows, s, v)
	out.Left += o.SlotsMore
	for _, r := range o.Rows {
		out.Bands = append(out.Bands, band{Name: c.rowName(r), Note: noteOf(r, v.Now), Unusable: r.Hosts == 0 || r.Unusable != "",
			Steps: len(r.Steps), Peak: area(r, false), Mean: area(r, true)})
	}
	out.Times, out.Table = table(c, o, marks, s.until, v)
	return out
}

// area draws the shares of a row that are in use, in a box that is as wide as there are steps.
func area(r api.OverviewRow, mean bool) string {
	var b strings.Builder
	b.WriteString("M0 100")
	last := 100
	for i, s := range r.Steps {
		free, average := r.Share(s)
		if mean {
			free = average
		}
		if y := int(100 * free); y != last {
			fmt.Fprintf(&b, "H%dV%d", i, y)
			last = y
		}
	}
	fmt.Fprintf(&b, "H%dV100Z", len(r.Steps))
	return b.String()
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
		add(strconv.Itoa(s.CPUs), strconv.Itoa(r.CPUs), " cores")
		add(wording.Size(api.Quantity(s.MemoryBytes)), wording.Size(api.Quantity(r.MemoryBytes)), " memory")
	}
	if r.StorageBytes > 0 {
		add(wording.Size(api.Quantity(s.StorageBytes)), wording.Size(api.Quantity(r.StorageBytes)), " disk space")
	}
	if r.Devices > 0 {
		add(strconv.Itoa(s.Devices), strconv.Itoa(r.Devices), " devices")
	}
	return strings.Join(parts, ", ")
}

// cells are the times to click on: each opens the form with its start, or a closer view.
func cells(c calendarView, s scale, v *visit) []cell {
	var out []cell
	part := s.until.Sub(s.from) / time.Duration(c.cells)
	for i := range c.cells {
		from := s.from.Add(time.Duration(i) * part).Truncate(time.Minute)
		until := from.Add(part)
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
	case !t.After(v.Now):
		return "/reserve"
	}
	return "/reserve?" + url.Values{"start": {t.Format(typedTime)}}.Encode()
}

func (c calendarView) openTitle(t time.Time, v *visit) string {
	switch {
	case c.ZoomsTo != "":
		return "Show the " + c.ZoomsTo + " from " + clock(t, v.Zone, v.Now)
	case !t.After(v.Now):
		return "Reserve from now on"
	}
	return "Reserve from " + clock(t, v.Zone, v.Now)
}

// table says the same in words: what each row has free between the marks.
func table(c calendarView, o api.Overview, marks []time.Time, until time.Time, v *visit) (times []tableTime, rows []tableRow) {
	for _, r := range o.Rows {
		rows = append(rows, tableRow{Name: c.rowName(r)})
	}
	for i, from := range marks {
		end := until
		if i+1 < len(marks) {
			end = marks[i+1]
		}
		if !end.After(v.Now) {
			continue
		}
		text := clock(from, v.Zone, v.Now)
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
	for i, s := range r.Steps {
		if s.From.Before(until) && (i+1 == len(r.Steps) || r.Steps[i+1].From.After(from)) {
			least.CPUs, least.MemoryBytes, least.StorageBytes = min(least.CPUs, s.CPUs), min(least.MemoryBytes, s.MemoryBytes), min(least.StorageBytes, s.StorageBytes)
			least.Devices = min(least.Devices, s.Devices)
		}
	}
	var parts []string
	if r.CPUs > 0 {
		parts = append(parts, fmt.Sprintf("%d cores, %s", least.CPUs, wording.Size(api.Quantity(least.MemoryBytes))))
	}
	if r.StorageBytes > 0 {
		parts = append(parts, wording.Size(api.Quantity(least.StorageBytes))+" disk")
	}
	if r.Devices > 0 {
		parts = append(parts, wording.Count(least.Devices, "device"))
	}
	return strings.Join(parts, ", ")
}
