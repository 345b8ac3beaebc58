package doctor

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// replacedWithin is how long the group may take to replace a barred voter.
const replacedWithin = time.Minute

// findPeerBars finds barred hosts that still vote, and those whose configuration no longer asks for their bar.
//
// Findings of the kind peer:
//   - "it is barred from the Raft group, and still votes": The host is excluded from the Raft group, but vcn cannot
//     remove it, because the other voters have no majority without it.
//   - "its vcnd.yaml no longer has": The host was excluded by `raft.neverPeer`, and that setting has been removed. The
//     host stays excluded until an operator decides. If no operator has removed the setting, somebody may have broken
//     into the host.
func (e *exam) findPeerBars() {
	for _, h := range e.hosts {
		bar, barred := e.View.PeerBar(h.ID)
		if !barred {
			continue
		}
		if e.Members[h.ID].Votes && e.Now.Sub(bar.Since) > replacedWithin {
			e.warn(api.Finding{Kind: api.FindingPeer, Host: h.Name, Problem: "it is barred from the Raft group, and still votes because the others have no majority without it"}.
				WithRemedy("start the voters that are down, or let another host take over: %s", api.Verbatim("vcnctl host peer allow HOST")))
		}
		if bar.Cause == model.BarredByConfig && !h.NeverPeer {
			e.find(api.Finding{Kind: api.FindingPeer, Host: h.Name}.
				WithProblem("its vcnd.yaml no longer has %s, and it stays barred from the Raft group until an operator decides", api.Verbatim("raft.neverPeer")).
				WithRemedy("if you have removed the line: %s. Otherwise find out who has, and confirm the bar: %s",
					api.Verbatim("vcnctl host peer allow %s", h.Name), api.Verbatim("vcnctl host peer bar %s", h.Name)))
		}
	}
}

// findMissingVoters finds a Raft group that has fewer voters than the site was set up with. A voter that is merely
// down keeps its seat, and has its own finding.
//
// Findings of the kind peer:
//   - "the site has … of its … voters": A voter was forgotten, and no other host can replace it. A site that has never
//     had more than two hosts has one voter, and does not get this finding.
func (e *exam) findMissingVoters() {
	meta, _ := e.View.Meta()
	if !meta.Formed || e.Trouble == troubleChanges {
		return
	}
	voters := 0
	for _, h := range e.hosts {
		if e.Members[h.ID].Votes {
			voters++
		}
	}
	want := meta.Expect
	if voters == 2 { // two hosts have one voter, so this site has had three, whatever it began with
		want = max(want, 3)
	}
	if voters == 0 || voters >= want {
		return
	}
	risk := "nothing can be changed while one more is down"
	if spare := (voters - 1) / 2; spare > 0 {
		risk = "only " + wording.Count(spare, "more voter") + " may fail"
	} else if voters == 1 {
		risk = "nothing can be changed while that one is down"
	}
	e.find(api.Finding{Kind: api.FindingPeer, Problem: fmt.Sprintf("the site has %d of its %d voters, so %s", voters, want, risk)}.
		WithRemedy("let another host join: %s. A host that has just joined or was resynced votes within a minute, unless it is barred", api.Verbatim("vcnctl token create --kind join")))
}

// findUnformedSite finds a new site that still waits for its voters.
//
// Findings of the kind peer:
//   - "the site is still forming": A new site accepts no bookings until it has the number of voters that it expects.
func (e *exam) findUnformedSite() {
	if m, ok := e.View.Meta(); ok && !m.Formed {
		e.find(api.Finding{Kind: api.FindingPeer, Problem: fmt.Sprintf("the site is still forming, and books nothing until it has %d voters", m.Expect)}.
			WithRemedy("let the other hosts join it: %s", api.Verbatim("vcnd join")))
	}
}
