package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/internal/hostlist"
)

// nodeRowsMax is the most nodes that get a row each. A larger cluster gets a row for each kind of node.
const nodeRowsMax = 16

// expandNodes returns the names that arguments stand for: each is a name, or a range such as compute-[0-7].
func expandNodes(field string, args []string) (names []string, err error) {
	for _, arg := range args {
		if !strings.ContainsAny(arg, "[,") { // the request's own check says what is wrong with a name
			names = append(names, arg)
			continue
		}
		some, err := hostlist.Expand(arg, api.WorkersMax+1)
		if err != nil {
			return nil, usage("the nodes are not right", "Nothing was changed.", api.FieldError{Field: field, Value: arg, Want: err.Error()})
		}
		names = append(names, some...)
	}
	return names, nil
}

// someOf names at most a few.
func someOf(names []string) string {
	const few = 8
	if len(names) <= few {
		return strings.Join(names, " ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:few], " "), len(names)-few)
}

// someNodes names a few nodes one by one, and more of them in ranges.
func someNodes(names []string) string {
	if len(names) <= 4 {
		return strings.Join(names, " ")
	}
	return cut(hostlist.Fold(names), 200)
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
	return cut(hostlist.Fold(names), 60)
}

// foldHosts names the host that some nodes share, or counts their hosts.
func foldHosts(nodes []api.Node, of func(api.Node) string) string {
	if hosts := alike(nodes, of); len(hosts) > 1 {
		return fmt.Sprintf("%d hosts", len(hosts))
	}
	return of(nodes[0])
}

// nodeSummary is nodeTable for a large cluster. Nodes of one shape, state and message share a row.
func (a *app) nodeSummary(nodes []api.Node) string {
	var rows [][]string
	for _, same := range alike(nodes, func(n api.Node) [6]string {
		return [...]string{string(n.Role), nodeState(n), strconv.Itoa(n.CPUs), n.Memory.Short(), n.Disk.Short(), nodeNotes(n)}
	}) {
		n := same[0]
		rows = append(rows, []string{foldNames(same), strconv.Itoa(len(same)), nodeState(n), foldHosts(same, func(n api.Node) string { return n.Host }),
			foldHosts(same, func(n api.Node) string { return n.Storage }), strconv.Itoa(n.CPUs), n.Memory.Short(), n.Disk.Short(), a.inReaderZone(nodeNotes(n))})
	}
	return renderTable([]string{"NODES", "COUNT", "STATE", "HOST", "STORAGE", "CPUS", "MEMORY", "DISK", "MESSAGE"}, rows)
}

// stateLines returns a line for the nodes of each state and message, at most so many. Ready nodes come last, and
// of the others the rarest first.
func stateLines(nodes []api.Node, most int) (lines []string) {
	groups := alike(nodes, func(n api.Node) [2]string { return [...]string{nodeState(n), n.Message} })
	slices.SortStableFunc(groups, func(a, b []api.Node) int {
		return cmp.Or(boolInt(a[0].State == "ready")-boolInt(b[0].State == "ready"), len(a)-len(b))
	})
	for _, same := range groups[:max(min(len(groups), most), 0)] {
		n := same[0]
		lines = append(lines, fmt.Sprintf("  %s %s  %s%s", cmp.Or(stateMarks[nodeState(n)], "…"), foldNames(same), nodeState(n), dash(n.Message)))
	}
	return lines
}
