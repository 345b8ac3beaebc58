package control

import (
	"fmt"

	"vcn/fsm/model"
)

// votersToSpareOne is the smallest Raft group that keeps its majority without one voter.
const votersToSpareOne = 3

// WhyVoterMustStay says why the Raft group cannot do without a host now, or returns "". Reboots and restarts ask it.
//
// A healthy voter may go down only if a majority of healthy voters is left. A voter with a fault may need the restart,
// and others may have the same fault, so it is enough that a majority still writes the log. A voter that writes no log
// may always go. So may each of one or two voters: such a site goes without a leader for a while.
func (c *Control) WhyVoterMustStay(host string) string {
	members, voters := c.membersByID(), c.cfg.Members.Voters()
	leaving := members[host]
	if !leaving.Votes || leaving.BehindLog || voters < votersToSpareOne {
		return ""
	}
	counts := Member.writesLog
	if c.isHealthy(leaving) {
		counts = c.isHealthy
	}
	left := 0
	for id, m := range members {
		if id != host && m.Votes && counts(m) {
			left++
		}
	}
	if left > voters/2 {
		return ""
	}
	return fmt.Sprintf("only %d of %d voters would be left in working order, which is no majority", left, voters)
}

// writesLog reports whether a Raft peer takes part in commits, and is not shutting down.
func (m Member) writesLog() bool {
	answers := m.Status == model.HostAlive || m.Status == StatusBlind
	return answers && m.Shutdown == "" && !m.BehindLog
}

// isHealthy reports whether a Raft peer is up, and has no fault of any kind.
func (c *Control) isHealthy(m Member) bool {
	return m.staysUp() && !m.BehindLog && c.hostFault(m.HostID) == ""
}
