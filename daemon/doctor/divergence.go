package doctor

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/internal/vitals"
)

// resyncCommands start vcnd again also if the resync is refused.
var resyncCommands = api.Verbatim("systemctl stop vcnd; vcnd resync; systemctl start vcnd")

// findDivergence reports the Raft peers whose states differed at the leader's last comparison.
//
// Findings of the kind diverged:
//   - "its control state differs from that of the majority": The copy on this host is different from the copies of most
//     voters, and must be replaced with `vcnd resync`.
func (e *exam) findDivergence() {
	d := e.vitals(e.Leader).Divergence
	if d == nil {
		return
	}
	majority := d.Majority()
	if majority == nil {
		e.warn(e.findingWithoutMajority(d))
		return
	}
	minority := slices.DeleteFunc(slices.Concat(d.Groups...), func(id string) bool { return slices.Contains(majority, id) })
	for _, id := range minority {
		remedy := "while all voters are up, run on it: "
		if id != e.Leader && slices.Contains(minority, e.Leader) {
			remedy = "repair the leader " + e.name(e.Leader) + " first; then, " + remedy
		}
		e.warn(api.Finding{
			Kind:    api.FindingDiverged,
			Host:    e.name(id),
			Problem: fmt.Sprintf("its control state differs from that of the majority (%s) %s", e.joinNames(majority), indexAndTables(d)),
		}.WithRemedy("%s%s", remedy, resyncCommands))
	}
}

// findingWithoutMajority proposes to keep the leader's state, because users got their answers from it.
//
// Findings of the kind diverged:
//   - "the control states differ, and no majority agrees": vcn cannot tell which copy is right. The remedy keeps the
//     copy of the leader, because users got their answers from it.
func (e *exam) findingWithoutMajority(d *vitals.Divergence) api.Finding {
	var groups, others []string
	for _, group := range d.Groups {
		groups = append(groups, e.joinNames(group))
		if !slices.Contains(group, e.Leader) {
			others = append(others, group...)
		}
	}
	return api.Finding{
		Kind:    api.FindingDiverged,
		Problem: fmt.Sprintf("the control states differ, and no majority agrees (%s) %s", strings.Join(groups, " against "), indexAndTables(d)),
	}.WithRemedy("bring back any voter that is away; then, to keep the state of the leader %s, run on %s, one host at a time: %s",
		e.name(e.Leader), e.joinNames(others), resyncCommands)
}

func indexAndTables(d *vitals.Divergence) string {
	return fmt.Sprintf("at Raft index %d, in these tables: %s", d.Index, strings.Join(d.Tables, ", "))
}

// joinNames returns the sorted names of hosts, with commas between them.
func (e *exam) joinNames(ids []string) string {
	var names []string
	for _, id := range ids {
		names = append(names, e.name(id))
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}
