package progress

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/internal/hostlist"
)

// NodeRowsMax is the most nodes that get a row each. A larger cluster gets a row for each kind of node.
const NodeRowsMax = 16

// ExpandNodes returns the names that arguments stand for: each is a name, or a range such as compute-[0-7].
func ExpandNodes(field string, args []string) (names []string, err error) {
	for _, arg := range args {
		if !strings.ContainsAny(arg, "[,") { // the request's own check says what is wrong with a name
			names = append(names, arg)
			continue
		}
		some, err := hostlist.Expand(arg, api.WorkersMax+1)
		if err != nil {
			return nil, app.Usage("invalid nodes", "Nothing was changed.", api.FieldError{Field: field, Value: arg, Want: err.Error()})
		}
		names = append(names, some...)
	}
	return names, nil
}

// SomeNodes names a few nodes one by one, and more of them in ranges.
func SomeNodes(names []string) string {
	if len(names) <= 4 {
		return strings.Join(names, " ")
	}
	return app.Cut(hostlist.Fold(names), 200)
}

// alike groups the nodes for which key is the same, in the order of their first ones.
func alike[K comparable](nodes []api.Node, key func(api.Node) K) (groups [][]api.Node) {
	at := map[K]int{}
	for _, n := range nodes {
		i, ok := at[key(n)]
		if !ok {
			i, groups = len(groups), append(groups, nil)
			at[key(n)] = i
		}
		groups[i] = append(groups[i], n)
	}
	return groups
}

// foldNames returns the names of nodes in ranges.
func foldNames(nodes []api.Node) string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = n.Name
	}
	return app.Cut(hostlist.Fold(names), 60)
}

// foldHosts names the host that some nodes share, or counts their hosts.
func foldHosts(nodes []api.Node, of func(api.Node) string) string {
	if hosts := alike(nodes, of); len(hosts) > 1 {
		return fmt.Sprintf("%d hosts", len(hosts))
	}
	return of(nodes[0])
}

// NodeSummary is nodeTable for a large cluster. Nodes of one shape, state and message share a row.
func NodeSummary(a *app.App, nodes []api.Node) string {
	var rows [][]string
	for _, same := range alike(nodes, func(n api.Node) [6]string {
		return [...]string{string(n.Role), wording.NodeState(n), strconv.Itoa(n.CPUs), n.Memory.Short(), n.Disk.Short(), NodeNotes(n)}
	}) {
		n := same[0]
		rows = append(rows, []string{foldNames(same), strconv.Itoa(len(same)), wording.NodeState(n), foldHosts(same, func(n api.Node) string { return n.Host }),
			foldHosts(same, func(n api.Node) string { return n.Storage }), strconv.Itoa(n.CPUs), n.Memory.Short(), n.Disk.Short(), a.InReaderZone(NodeNotes(n))})
	}
	return app.RenderTable([]string{"NODES", "COUNT", "STATE", "HOST", "STORAGE", "CPUS", "MEMORY", "DISK", "MESSAGE"}, rows)
}

// stateLines returns a line for the nodes of each state and message, at most so many. Ready nodes come last, and
// of the others the rarest first.
func stateLines(nodes []api.Node, most int) (lines []string) {
	groups := alike(nodes, func(n api.Node) [2]string { return [...]string{wording.NodeState(n), n.Message} })
	slices.SortStableFunc(groups, func(a, b []api.Node) int {
		return cmp.Or(boolInt(a[0].State == "ready")-boolInt(b[0].State == "ready"), len(a)-len(b))
	})
	for _, same := range groups[:max(min(len(groups), most), 0)] {
		n := same[0]
		lines = append(lines, fmt.Sprintf("  %s %s  %s%s", cmp.Or(stateMarks[wording.NodeState(n)], "…"), foldNames(same), wording.NodeState(n), app.Dash(n.Message)))
	}
	return lines
}

func NodesIn(r api.Reservation, config string) []api.Node {
	return slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return n.Config != config })
}

// NodesWith names a few of the nodes of which something is true.
func NodesWith(r api.Reservation, is func(api.Node) bool) string {
	var names []string
	for _, n := range r.Nodes {
		if is(n) {
			names = append(names, n.Name)
		}
	}
	return SomeNodes(names)
}

// ByReason returns a line for each reason, with the nodes that have it. It returns few lines, however many
// nodes there are.
func ByReason(nodes []api.Node, reason func(api.Node) string) (lines []string) {
	var order []string
	names := map[string][]string{}
	for _, n := range nodes {
		why := reason(n)
		if names[why] = append(names[why], n.Name); len(names[why]) == 1 {
			order = append(order, why)
		}
	}
	for _, why := range order[:min(len(order), nodeLinesMax)] {
		lines = append(lines, app.OneLine(SomeNodes(names[why])+app.Dash(why)))
	}
	if more := len(order) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more reasons", more))
	}
	return lines
}

// JoinTexts joins the texts that are not empty.
func JoinTexts(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(s string) bool { return s == "" }), "; ")
}

// NodeNotes returns all that a node has to say: its message, why it takes no jobs or lacks a change, and which disks are full.
func NodeNotes(n api.Node) string {
	if n.TakesNoJobs != "" {
		n.DiskWarning = JoinTexts("takes no jobs: "+n.TakesNoJobs, n.DiskWarning)
	}
	if !n.Until.IsZero() {
		n.DiskWarning = JoinTexts(n.DiskWarning, "extra, until "+n.Until.UTC().Format(time.RFC3339))
	}
	if n.NotRenewed != "" {
		n.DiskWarning = JoinTexts(n.DiskWarning, "not renewed: "+n.NotRenewed)
	} else if n.Outdated {
		n.DiskWarning = JoinTexts(n.DiskWarning, "outdated software")
	}
	if !n.Behind() {
		return JoinTexts(n.Message, n.DiskWarning)
	}
	if strings.HasSuffix(n.ConfigMessage, n.Message) {
		n.Message = ""
	}
	return JoinTexts(n.Message, "lacks the latest change"+app.Dash(n.ConfigMessage), n.DiskWarning)
}
