package doctor

import (
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// replacedWithin is how long the group may take to replace a barred voter.
const replacedWithin = time.Minute

// findPeerBars finds barred hosts that still vote, and those whose configuration no longer asks for their bar.
func (e *exam) findPeerBars() {
	for _, h := range e.hosts {
		bar, barred := e.View.PeerBar(h.ID)
		if !barred {
			continue
		}
		if e.Members[h.ID].Votes && e.Now.Sub(bar.Since) > replacedWithin {
			e.warn(api.Finding{Kind: api.FindingPeer, Host: h.Name, Problem: "it is barred from the Raft group, and still votes because the others have no majority without it",
				Remedy: "start the voters that are down, or let another host take over: vcnctl host peer allow HOST"})
		}
		if bar.Cause == model.BarredByConfig && !h.NeverPeer {
			e.find(api.Finding{Kind: api.FindingPeer, Host: h.Name, Problem: "its vcnd.yaml no longer has raft.neverPeer, and it stays barred from the Raft group until an operator decides",
				Remedy: "if you have removed the line: vcnctl host peer allow " + h.Name + ". Otherwise find out who has, and confirm the bar: vcnctl host peer bar " + h.Name})
		}
	}
}
