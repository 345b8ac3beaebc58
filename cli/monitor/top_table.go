package monitor

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/progress"
)

// topColumn is one column of vcnctl top.
type topColumn struct {
	sort   string // its name for --sort
	header string
	width  int // at least, so that columns stand still while numbers change
	spare  int // a narrow terminal loses the columns with the highest number first
	text   func(topNode) string
	value  func(topNode) float64 // to sort by, the highest first; nil: by text, then in the cluster's order
}

var topColumns = []topColumn{
	{sort: "name", header: "NODE", text: func(n topNode) string { return n.Name }},
	{sort: "host", header: "HOST", spare: 4, text: func(n topNode) string { return n.Host }},
	topRate("cpu", "CPU%", 5, 0, func(v float64) string { return fmt.Sprintf("%.1f", v) }, func(r *api.Rates) float64 { return r.CPUPercent }),
	topRate("wait", "WAIT%", 5, 3, func(v float64) string { return fmt.Sprintf("%.1f", v) }, func(r *api.Rates) float64 { return r.CPUWaitPercent }),
	{sort: "memory", header: "MEMORY(USED/ALL)", text: memoryText, value: memoryUsed},
	{sort: "full", header: "FULL%", text: fullText, value: fullPercent},
	topRate("read", "READ/s", 7, 1, api.BytesText, func(r *api.Rates) float64 { return r.DiskReadBytes }),
	topRate("write", "WRITE/s", 7, 1, api.BytesText, func(r *api.Rates) float64 { return r.DiskWrittenBytes }),
	topRate("reads", "READS/s", 7, 5, countText, func(r *api.Rates) float64 { return r.DiskReads }),
	topRate("writes", "WRITES/s", 7, 5, countText, func(r *api.Rates) float64 { return r.DiskWrites }),
	topRate("in", "IN/s", 7, 2, api.BytesText, func(r *api.Rates) float64 { return r.ReceivedBytes }),
	topRate("out", "OUT/s", 7, 2, api.BytesText, func(r *api.Rates) float64 { return r.SentBytes }),
}

func topRate(sort, header string, width, spare int, text func(float64) string, of func(*api.Rates) float64) topColumn {
	return topColumn{sort: sort, header: header, width: width, spare: spare,
		text: func(n topNode) string {
			if n.Rates == nil {
				return "-"
			}
			return text(of(n.Rates))
		},
		value: func(n topNode) float64 {
			if n.Rates == nil {
				return -1
			}
			return of(n.Rates)
		}}
}

func memoryText(n topNode) string {
	used := "-"
	if n.MemoryUsedBytes != nil {
		used = api.BytesText(float64(*n.MemoryUsedBytes))
	}
	return used + "/" + api.Quantity(n.MemoryBytes).Short()
}

func memoryUsed(n topNode) float64 {
	if n.MemoryUsedBytes == nil {
		return -1
	}
	return float64(*n.MemoryUsedBytes)
}

func fullText(n topNode) string {
	if n.Fullest == nil {
		return "-"
	}
	return fmt.Sprintf("%.0f", math.Ceil(n.Fullest.Percent())) // as df rounds
}

func fullPercent(n topNode) float64 {
	if n.Fullest == nil {
		return -1
	}
	return n.Fullest.Percent()
}

// warnings names the disks that are nearly full.
func (v *topView) warnings() []string {
	var nodes []api.Node
	for _, n := range v.Nodes {
		if n.DiskWarning != "" {
			nodes = append(nodes, api.Node{Name: n.Name, DiskWarning: n.DiskWarning})
		}
	}
	return progress.ByReason(nodes, func(n api.Node) string { return n.DiskWarning })
}

func countText(v float64) string {
	if v == 0 || v >= 99.95 {
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.1f", v)
}

// topSorts are the names of the columns.
func topSorts() []string {
	names := make([]string, len(topColumns))
	for i, c := range topColumns {
		names[i] = c.sort
	}
	return names
}

func topColumnOf(name string) int { return slices.Index(topSorts(), name) }

// sort orders the nodes by a column.
func (v *topView) sort(by string) {
	c := topColumns[topColumnOf(by)]
	slices.SortFunc(v.Nodes, func(a, b topNode) int {
		switch {
		case c.value != nil:
			return cmp.Or(cmp.Compare(c.value(b), c.value(a)), cmp.Compare(a.place, b.place))
		case by == "host":
			return cmp.Or(cmp.Compare(a.Host, b.Host), cmp.Compare(a.place, b.place))
		}
		return cmp.Compare(a.place, b.place)
	})
}

// lines is the table: its header, the sum, and the nodes. It is at most width wide; 0 is
// without bound.
func (v *topView) lines(width int) []string {
	total := v.Total
	total.Name = "total"
	rows := append([]topNode{total}, v.Nodes...)
	cells := make([][]string, len(topColumns))
	widths := make([]int, len(topColumns))
	for i, c := range topColumns {
		widths[i] = max(c.width, len(c.header))
		for _, n := range rows {
			text := app.OneLine(c.text(n))
			cells[i] = append(cells[i], text)
			widths[i] = max(widths[i], utf8.RuneCountInString(text))
		}
	}
	shown := fitting(widths, width)
	out := make([]string, len(rows)+1)
	for _, i := range shown {
		out[0] = addCell(out[0], topColumns[i].header, widths[i], i > 1)
	}
	for r, n := range rows {
		line := ""
		for _, i := range shown {
			if i > 1 && n.Message != "" {
				line += "  " + app.OneLine(n.Message)
				break
			}
			line = addCell(line, cells[i][r], widths[i], i > 1)
		}
		out[r+1] = line
	}
	for i := range out {
		if out[i] = strings.TrimRight(out[i], " "); width > 0 {
			out[i] = app.Cut(out[i], width)
		}
	}
	return out
}

// addCell adds a cell to a line: words to the left, numbers to the right.
func addCell(line, text string, width int, right bool) string {
	if line != "" {
		line += "  "
	}
	pad := strings.Repeat(" ", max(width-utf8.RuneCountInString(text), 0))
	if right {
		return line + pad + text
	}
	return line + text + pad
}

// fitting returns the columns that fit into width, by their numbers.
func fitting(widths []int, width int) []int {
	shown := make([]int, len(widths))
	for i := range shown {
		shown[i] = i
	}
	for {
		sum, most := -2, 0
		for _, i := range shown {
			sum += widths[i] + 2
			most = max(most, topColumns[i].spare)
		}
		if width == 0 || sum <= width || most == 0 {
			return shown
		}
		shown = slices.DeleteFunc(shown, func(i int) bool { return topColumns[i].spare == most })
	}
}
