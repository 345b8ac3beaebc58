package webui

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
)

// Heights in the chart, in pixels. Widths are in percent, so that names stay readable at any width.
const (
	axisHigh = 24
	rowHigh  = 62 // of a class, with its name above the band
	hostHigh = 34
	barHigh  = 24
	lanesMax = 40
)

// chart is the calendar as shapes. All of it is text that goes into attributes.
type chart struct {
	From, Until int64 // Unix seconds
	Snap        int64 // what a reservation is dragged by, in seconds
	Height      int
	Ticks       []tick
	Now         string // x; empty if now is not in view
	Bands       []band
	Cells       []cell
	BandsHigh   int // until where the bands go
	Bars        []bar
	Left        int // reservations that are not drawn
	Times       []tableTime
	Table       []tableRow
}

type tick struct{ X, Label string }

// band is what is free of a class or a host: a path of what is free all the time, and one of the
// average, from 0 (nothing) to 100.
type band struct {
	Name, Note  string
	Y, Top      int
	High        int
	Least, Mean string
	Steps       int
	Unusable    string
}

// cell is a time that can be clicked.
type cell struct{ X, Width, URL, Title string }

type bar struct {
	X, Width, URL, Name, Title string
	Y                          int
	Moves                      bool // also its start can change
	api.CalendarSlot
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

func draw(c calendarView, o api.Overview, v *visit) chart {
	s := scale{c.from, c.until()}
	out := chart{From: s.from.Unix(), Until: s.until.Unix(), Snap: int64(c.snap / time.Second)}
	if !v.Now.Before(s.from) && v.Now.Before(s.until) {
		out.Now = percent(s.at(v.Now))
	}
	marks := []time.Time{s.from}
	for t := c.tick(s.from); t.Before(s.until); t = c.tick(t) {
		marks = append(marks, t)
		out.Ticks = append(out.Ticks, tick{percent(s.at(t)), t.Format(c.label)})
	}
	y := axisHigh
	for _, r := range o.Rows {
		b := band{Name: r.Name, Note: noteOf(r, v.Now), Y: y, Top: y + 18, High: rowHigh - 22, Unusable: r.Unusable, Steps: len(r.Steps),
			Least: area(r, false), Mean: area(r, true)}
		if c.By == api.OverviewByHost {
			b.High, y = hostHigh-22, y+hostHigh-rowHigh
		}
		out.Bands = append(out.Bands, b)
		y += rowHigh
	}
	out.BandsHigh = y
	out.Cells = cells(c, s, v)
	out.Bars, out.Left = bars(o, s, v, y+6)
	out.Height = y + 6
	for _, b := range out.Bars {
		out.Height = max(out.Height, b.Y+barHigh+4)
	}
	out.Times, out.Table = table(c, o, marks, s.until, v)
	return out
}

// area draws the free shares of a row as an area, in a box that is as wide as there are steps.
func area(r api.OverviewRow, mean bool) string {
	var b strings.Builder
	last := -1
	for i, s := range r.Steps {
		least, average := r.Share(s)
		if mean {
			least = average
		}
		if high := int(100*least + 0.5); high != last {
			if i == 0 {
				b.WriteString("M0 100")
			} else {
				fmt.Fprintf(&b, "H%d", i)
			}
			fmt.Fprintf(&b, "V%d", 100-high)
			last = high
		}
	}
	if last < 0 {
		return ""
	}
	fmt.Fprintf(&b, "H%dV100Z", len(r.Steps))
	return b.String()
}

// noteOf says what a row has free now, and what it has in all.
func noteOf(r api.OverviewRow, now time.Time) string {
	if r.Hosts == 0 {
		return cmp.Or(r.Unusable, "no usable host")
	}
	all := api.OverviewStep{CPUs: r.CPUs, MemoryBytes: r.MemoryBytes, StorageBytes: r.StorageBytes}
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
		add(api.Quantity(s.MemoryBytes).Short(), api.Quantity(r.MemoryBytes).Short(), " memory")
	}
	if r.StorageBytes > 0 {
		add(api.Quantity(s.StorageBytes).Short(), api.Quantity(r.StorageBytes).Short(), " disk space")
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
		out = append(out, cell{percent(s.at(from)), percent(s.at(until) - s.at(from)), c.open(from, v), c.openTitle(from, v)})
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

// bars puts each reservation into the first lane that is free.
func bars(o api.Overview, s scale, v *visit, y int) ([]bar, int) {
	var lanes []time.Time // until when each is taken
	var out []bar
	left := o.SlotsMore
	for _, r := range o.Slots {
		lane := slices.IndexFunc(lanes, func(until time.Time) bool { return !until.After(r.Start) })
		if lane < 0 {
			if len(lanes) == lanesMax {
				left++
				continue
			}
			lanes, lane = append(lanes, time.Time{}), len(lanes)
		}
		lanes[lane] = r.End
		page, acts := "/calendar/", v.Acts(r.Project)
		if !acts {
			page = "/clusters/"
		}
		out = append(out, bar{CalendarSlot: r, Name: r.Name, Y: y + lane*barHigh, URL: page + url.PathEscape(r.ID), Moves: acts && moves(r.State),
			X: percent(s.at(r.Start)), Width: percent(max(s.at(r.End)-s.at(r.Start), 0.2)),
			Title: fmt.Sprintf("%s (%s), %d workers, %s: %s to %s", r.Name, r.Project, r.Workers, stateWord(r.State), clock(r.Start, v.Zone, v.Now), clock(r.End, v.Zone, v.Now))})
	}
	return out, left
}

// table says the same in words: what each row has free between the marks.
func table(c calendarView, o api.Overview, marks []time.Time, until time.Time, v *visit) (times []tableTime, rows []tableRow) {
	for _, r := range o.Rows {
		rows = append(rows, tableRow{Name: r.Name})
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
	least := api.OverviewStep{CPUs: r.CPUs, MemoryBytes: r.MemoryBytes, StorageBytes: r.StorageBytes}
	for i, s := range r.Steps {
		if s.From.Before(until) && (i+1 == len(r.Steps) || r.Steps[i+1].From.After(from)) {
			least.CPUs, least.MemoryBytes, least.StorageBytes = min(least.CPUs, s.CPUs), min(least.MemoryBytes, s.MemoryBytes), min(least.StorageBytes, s.StorageBytes)
		}
	}
	var parts []string
	if r.CPUs > 0 {
		parts = append(parts, fmt.Sprintf("%d cores, %s", least.CPUs, api.Quantity(least.MemoryBytes).Short()))
	}
	if r.StorageBytes > 0 {
		parts = append(parts, api.Quantity(least.StorageBytes).Short()+" disk")
	}
	return strings.Join(parts, ", ")
}
