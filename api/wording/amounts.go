package wording

import (
	"cmp"
	"fmt"
	"time"

	"github.com/dustin/go-humanize/english"

	"vcn/api"
	"vcn/internal/bytesize"
)

// Count formats a number of things, such as "1 day" or "2 days".
func Count(n int, thing string) string {
	return fmt.Sprintf("%d %s", n, english.PluralWord(n, thing, ""))
}

// Span is a length of time in its one or two largest units.
func Span(d time.Duration) string {
	const day = 24 * time.Hour
	switch d = d.Round(time.Minute); {
	case d < time.Minute:
		return "less than a minute"
	case d < time.Hour:
		return fmt.Sprintf("%d min", d/time.Minute)
	case d < day && d%time.Hour == 0:
		return fmt.Sprintf("%d h", d/time.Hour)
	case d < day:
		return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
	case d/time.Hour%24 == 0 || d >= 14*day:
		return Count(int(d/day), "day")
	}
	return fmt.Sprintf("%d d %d h", d/day, d%day/time.Hour)
}

// Size formats a size in its largest unit with at most one decimal, such as "5.5 GiB".
func Size(q api.Quantity) string { return bytesize.Text(int64(q)) }

// Shape describes the size of a node. size writes its memory and its disk, exactly or rounded.
func Shape(s api.NodeShape, size func(api.Quantity) string) string {
	return fmt.Sprintf("%s, %s, %s disk", Count(s.CPUs, "core"), size(s.Memory), size(s.Disk))
}

// ExactShape is Shape with typed sizes, which the plain text does not round.
func ExactShape(s api.NodeShape) api.Text {
	return api.Textf("%s, %s, %s disk", Count(s.CPUs, "core"), api.ExactSize(s.Memory), api.ExactSize(s.Disk))
}

// Guest describes a shape without its disk.
func Guest(s api.NodeShape) string { return Count(s.CPUs, "core") + " and " + s.Memory.Short() }

// NextSize says which size the frontend of a cluster gets at its next restart. It is empty if it keeps its size.
func NextSize(r api.Reservation) string {
	if len(r.Nodes) == 0 || r.Nodes[0].NextCPUs == 0 {
		return ""
	}
	n := r.Nodes[0]
	return fmt.Sprintf("the frontend gets %s at its next restart, and has %s until then",
		Guest(api.NodeShape{CPUs: n.NextCPUs, Memory: n.NextMemory}), Guest(api.NodeShape{CPUs: n.CPUs, Memory: n.Memory}))
}

// RestartFrontend returns the command that restarts the frontend of a cluster.
func RestartFrontend(cluster string) string {
	return "vcnctl node restart " + cluster + " " + api.FrontendName
}

// NodeState returns a node's state as one word.
func NodeState(n api.Node) string {
	if n.Stopped {
		return "stopped"
	}
	return n.State
}

// NodeStateInWords is NodeState for people who do not know a node's life. A node that is gone may keep its disk.
func NodeStateInWords(n api.Node) string {
	return cmp.Or(map[string]string{"volume": "getting a disk", "gone": "off"}[NodeState(n)], NodeState(n))
}

// Elapsed is Span for the command, which shows seconds too.
func Elapsed(d time.Duration) string {
	switch {
	case d < 0:
		return "0s"
	case d < 10*time.Second:
		return fmt.Sprintf("%.1fs", d.Seconds())
	}
	return api.FormatDuration(d)
}
