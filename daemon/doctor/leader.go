package doctor

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
)

// remedyNoLeader is for a host that cannot tell whether the others are down, or whether it is cut off from them.
const remedyNoLeader = "check this host's network, and ask another host first: the others may work without this one. " +
	"If none of them reaches a leader, bring a majority of the voters back to work; if they are lost for good, see docs/howto/recover.md"

// leader finds what keeps every change from being made.
//
// Findings of the kind leader:
//   - "this host reaches no leader": Either the site has no leader, or the host that you asked is cut off from the
//     other hosts. Run the doctor on another host to find out which.
//   - "changes do not commit: no majority": Too few voters can write the Raft log, so nothing can be booked or changed.
//     Running clusters continue to work.
//   - "leads and serves no requests": A leader is elected, but the host that you asked has got no answer from it.
//   - "the wall clock of this host says": The clock of the leader is more than ten minutes off. vcn uses the time on
//     which most hosts agree. If they do not agree, time stands still for reservations.
func (e *exam) leader() {
	f := api.Finding{Kind: api.FindingLeader}.
		WithRemedy("bring a majority of the voters back to work; if they are lost for good, run %s on one that is left", api.Verbatim("vcnd recover"))
	switch {
	case e.Leader == "":
		f = f.WithProblem("this host reaches no leader%s", e.unfitVoters()).WithRemedy(remedyNoLeader)
	case e.Stalled || e.vitals(e.Leader).Stalled:
		f.Problem = "changes do not commit: no majority of the voters writes the log of " + e.name(e.Leader) + e.unfitVoters()
	case !e.Leads:
		f.Problem = e.name(e.Leader) + " leads and serves no requests" + e.unfitVoters()
		f = f.WithRemedy("look at the network between the hosts, and at %s on the host that leads", journal)
	case e.ClockFault != nil:
		e.alarm(api.Finding{Kind: api.FindingLeader, Host: e.name(e.Leader), Problem: e.ClockFault.Error(), Remedy: "give all hosts the same time servers"})
		return
	default:
		return
	}
	e.Trouble = troubleChanges
	e.warn(f)
}

// unfitVoters returns the end of a sentence, which names the voters that cannot vote.
func (e *exam) unfitVoters() string {
	var unfit []string
	voters := 0
	for _, h := range e.hosts {
		m := e.Members[h.ID]
		if !m.Votes {
			continue
		}
		voters++
		switch {
		case m.Away && e.Leader == "":
			unfit = append(unfit, h.Name+" cannot be reached")
		case m.Away:
			unfit = append(unfit, h.Name+" does not answer")
		case m.Vitals.Unwritable != "":
			unfit = append(unfit, h.Name+" cannot write")
		case slices.Contains(e.vitals(e.Leader).Lagging, h.ID):
			unfit = append(unfit, h.Name+" does not follow the log")
		}
	}
	if len(unfit) == 0 {
		return ""
	}
	return fmt.Sprintf(" (of %d voters, %s)", voters, strings.Join(unfit, ", "))
}
