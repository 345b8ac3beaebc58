package wording

import (
	"fmt"
	"strings"
	"time"

	"vcn/api"
	"vcn/internal/hostlist"
)

// Bounds of a summary.
const (
	summaryLinesMax = 4
	summaryNamesMax = 3
)

// ImageAge says how old the image is that nodes run, and what they lack. It says "up to date" of no node: vcn knows
// only the updates up to its last look at the package sources.
func ImageAge(g api.UpdateGroup, now time.Time) string {
	u := g.Updates
	parts := []string{"image built " + Span(now.Sub(u.Built)) + " ago"}
	if u.Count() > 0 {
		parts = append(parts, fmt.Sprintf("%s missing (%s), the oldest for %s", Count(u.Count(), "update"), updateNames(u), Span(now.Sub(u.Since))))
	}
	switch {
	case u.Checked.IsZero():
		parts = append(parts, "updates are not known, because its builder could not read the package sources")
	case u.Count() > 0 && now.Sub(u.Checked) < 24*time.Hour:
	case u.Count() > 0:
		parts = append(parts, "vcn last looked for more "+Span(now.Sub(u.Checked))+" ago")
	case u.Checked.Equal(u.Built):
		parts = append(parts, "vcn has not looked for updates since")
	default:
		parts = append(parts, "no update was missing "+Span(now.Sub(u.Checked))+" ago")
	}
	if u.Uncompared {
		parts = append(parts, "a later edition is not compared yet")
	}
	if g.BuildFailure != "" {
		parts = append(parts, "the last build has failed")
	}
	if g.Netboot && u.Count() > 0 {
		parts = append(parts, "new disks get the image that the frontend serves")
	}
	return strings.Join(parts, "; ")
}

func updateNames(u api.NodeUpdates) string {
	var names []string
	rest := u.Count()
	if u.Kernel {
		names = []string{"the kernel"}
	}
	for _, p := range u.Packages {
		switch {
		case p.Kernel:
			rest--
		case len(names) < summaryNamesMax:
			names, rest = append(names, p.Name), rest-1
		}
	}
	if rest > 0 {
		names = append(names, fmt.Sprintf("%d more", rest))
	}
	return strings.Join(names, ", ")
}

// UpdateLines says in a few lines what the nodes of a cluster run.
func UpdateLines(c api.ClusterUpdates, now time.Time) []string {
	if c.Imported != "" {
		return []string{"vcn does not know the packages of the imported image " + c.Imported + "; update them in the nodes"}
	}
	lines := linesByNodes(c, summaryLinesMax, func(g api.UpdateGroup) string { return ImageAge(g, now) })
	if c.State == api.StateParked && len(lines) > 0 {
		lines = append(lines, "a parked cluster gets no updates, and resumes with these disks")
	}
	return lines
}

// AdditionLines names in a few lines some of the additions that are known.
func AdditionLines(c api.ClusterUpdates) []string {
	return linesByNodes(c, summaryLinesMax, func(g api.UpdateGroup) string { return additionNames(g.Additions, summaryNamesMax) })
}

// additionNames names or counts additions. It is empty if there are none.
func additionNames(a api.NodeAdditions, limit int) string {
	if len(a.Items) == 0 && a.More > 0 {
		return Count(a.More, "addition")
	}
	return a.Summary(limit)
}

// AdditionsState counts the additions of nodes, and says what a list of them leaves out.
func AdditionsState(a api.NodeAdditions) string {
	var parts []string
	switch {
	case a.Count() == 0 && a.Known:
		parts = []string{"none"}
	case a.Count() == 0:
	case len(a.Items) == 0:
		parts = []string{fmt.Sprint(a.More, "; only those who may open its console see the names")}
	case a.More > 0:
		parts = []string{fmt.Sprint(a.Count(), `, too many to list; in the node, "sudo /usr/lib/vcn/inventory list" prints all`)}
	default:
		parts = []string{fmt.Sprint(a.Count())}
	}
	if doubt := additionsDoubt(a); doubt != "" {
		parts = append(parts, doubt)
	}
	return strings.Join(parts, "; ")
}

// additionsDoubt says why a list of additions may be incomplete, or is empty.
func additionsDoubt(a api.NodeAdditions) string {
	switch {
	case a.Failure != "":
		return "not known: " + a.Failure
	case a.Pending:
		return "no fresh answer has come yet"
	case !a.Known:
		return "not known; nodes tell them soon after their start, from the roll base 1.6 on"
	}
	return ""
}

// DroppedLines names all that new disks would drop, and the nodes of which that is not known.
func DroppedLines(c api.ClusterUpdates) []string {
	lost := linesByNodes(c, len(c.Groups), func(g api.UpdateGroup) string { return additionNames(g.Additions, len(g.Additions.Items)) })
	for i := range lost {
		lost[i] = "Lost from " + lost[i] + "."
	}
	for _, doubt := range linesByNodes(c, summaryLinesMax, func(g api.UpdateGroup) string { return additionsDoubt(g.Additions) }) {
		lost = append(lost, "Additions of "+doubt+".")
	}
	return lost
}

// linesByNodes returns "NODES: TEXT" for the nodes of each text that is not empty. From limit on it only names the nodes.
func linesByNodes(c api.ClusterUpdates, limit int, text func(api.UpdateGroup) string) (lines []string) {
	var texts, others []string
	nodes := map[string][]string{}
	for _, g := range c.Groups {
		said := text(g)
		if said != "" && nodes[said] == nil {
			texts = append(texts, said)
		}
		nodes[said] = append(nodes[said], g.Nodes...)
	}
	for i, said := range texts {
		if i < limit {
			lines = append(lines, hostlist.Fold(nodes[said])+": "+said)
		} else {
			others = append(others, nodes[said]...)
		}
	}
	if len(others) > 0 {
		lines = append(lines, Count(len(others), "other node")+": not listed here")
	}
	return lines
}
