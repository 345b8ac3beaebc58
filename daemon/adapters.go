package daemon

import (
	"context"
	"errors"
	"slices"
	"time"

	"vcn/cluster"
	"vcn/daemon/advert"
	"vcn/daemon/control"
	"vcn/daemon/doctor"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/agentclient"
	"vcn/daemon/snapshots"
	"vcn/daemon/transfer"
	"vcn/daemon/webcert"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

// clusterView is the cluster node as the API and the agents' client see it.
type clusterView struct {
	*cluster.Node
	state *fsm.FSM
}

// IsLeader is true only once the state has caught up: a leader that answers
// before would miss what was promised in the term before.
func (v clusterView) IsLeader() bool { return v.Leading() && v.begun() }

// begun is false until the state knows that it goes on in a new Raft group. Hosts that got
// their assignment before would remove what the state has forgotten.
func (v clusterView) begun() bool { return v.state.View().Era() >= v.Era() }

// Barrier is the node's, of a state that has begun.
func (v clusterView) Barrier(ctx context.Context) error {
	if err := v.Node.Barrier(ctx); err != nil || v.begun() {
		return err
	}
	return errors.New("the control state is being restored")
}

// LastContact is the node's, of a state that has begun.
func (v clusterView) LastContact() (ago time.Duration, ok bool) {
	ago, ok = v.Node.LastContact()
	return ago, ok && v.begun()
}

// Members lists hosts in the API's words.
func (v clusterView) Members() []httpapi.Member {
	leader, _, _ := v.Leader()
	peer := v.IsPeer()
	var out []httpapi.Member
	for _, m := range v.Node.Members() {
		e := advert.Read(m)
		seen := httpapi.Member{HostID: m.HostID, Status: string(m.Status), Raft: raftWord(m, leader, peer), Vitals: m.Vitals, Reads: e.Reads, Blind: e.Blind, Installs: e.Installs}
		if m.Status == cluster.StatusAlive {
			seen.Warnings = e.Warnings
			if !e.Started.IsZero() {
				seen.Program = httpapi.Program{Version: m.Version, Started: e.Started, Newer: e.Newer, NewerTarget: e.NewerTarget}
			}
		}
		if wall := m.Wall(); !wall.IsZero() {
			seen.ClockAhead = time.Until(wall)
		}
		out = append(out, seen)
	}
	return out
}

// raftWord returns a host's role. A Raft peer goes by its configuration: a dead host cannot say that it was
// replaced.
func raftWord(m cluster.Member, leader string, peer bool) string {
	role := m.Configured
	if !peer {
		role = m.RaftRole
	}
	switch {
	case m.HostID == leader:
		return "leader"
	case role == cluster.RoleVoter || role == cluster.RoleLeader:
		return "voter"
	case role == cluster.RoleNonvoter:
		return "spare"
	}
	return "follower"
}

// raftPeers are the hosts that have state and are alive.
func (v clusterView) raftPeers() []string {
	var out []string
	for _, m := range v.Node.Members() {
		if m.Status == cluster.StatusAlive && (m.RaftRole == cluster.RoleVoter || m.RaftRole == cluster.RoleLeader || m.RaftRole == cluster.RoleNonvoter) {
			out = append(out, m.HostID)
		}
	}
	return out
}

// snapshotPeers returns the living hosts, which may keep snapshots.
func (v clusterView) snapshotPeers() []snapshots.Peer {
	var out []snapshots.Peer
	for _, m := range v.Node.Members() {
		if m.Status == cluster.StatusAlive {
			out = append(out, snapshots.Peer{HostID: m.HostID, NeverPeer: m.NeverPeer, InGroup: m.Configured != cluster.RoleNone,
				Votes: m.Configured == cluster.RoleVoter || m.Configured == cluster.RoleLeader})
		}
	}
	return out
}

// acmePeers returns the other living hosts that get the pages' certificate by ACME.
func (d *Daemon) acmePeers() []webcert.Peer {
	var out []webcert.Peer
	for _, m := range d.node.Members() {
		if wish := advert.Read(m).ACME; wish != "" && m.Status == cluster.StatusAlive && m.HostID != d.id.HostID {
			out = append(out, webcert.Peer{HostID: m.HostID, Wish: wish})
		}
	}
	return out
}

// controlMembers is the cluster node as the leader's tasks see it.
type controlMembers struct{ *cluster.Node }

// Members lists hosts in control's words.
func (v controlMembers) Members() []control.Member {
	var out []control.Member
	lagging := v.LocalAdvert().Vitals.Lagging // only the leader knows them
	for _, m := range v.Node.Members() {
		status, e := string(m.Status), advert.Read(m)
		if m.Status == cluster.StatusAlive && e.Blind {
			status = control.StatusBlind
		}
		votes := m.Configured == cluster.RoleVoter || m.Configured == cluster.RoleLeader
		out = append(out, control.Member{HostID: m.HostID, Status: status, Votes: votes, Gossip: m.Gossip, Wall: m.Wall(), Reads: e.Reads, Version: m.Version,
			Copies: m.Vitals.Copies, Shutdown: m.Vitals.Shutdown,
			DamagedImages: m.Vitals.DamagedImages, BehindLog: m.Vitals.Unwritable != "" || slices.Contains(lagging, m.HostID)})
	}
	return out
}

// hostFault says what keeps a host from its work, by the vitals that it and the leader gossip.
func (v controlMembers) hostFault(id string) string {
	members := map[string]doctor.Member{}
	for _, m := range v.Node.Members() {
		members[m.HostID] = doctor.Member{Vitals: m.Vitals}
	}
	leader, _, _ := v.Leader()
	if faults, _ := doctor.Health(id, leader, members); len(faults) > 0 {
		return faults[0]
	}
	return ""
}

// Voters counts who votes, as the Raft configuration says.
func (v controlMembers) Voters() int {
	n := 0
	for _, m := range v.Node.Members() {
		if m.Configured == cluster.RoleVoter || m.Configured == cluster.RoleLeader {
			n++
		}
	}
	return n
}

// agentSource is the agent's way to peers.
type agentSource struct {
	*agentclient.Client
	transfer.Fetcher
	node    *cluster.Node
	reports *advert.ReportWatch
}

// Report hands the host's account to the leader, and gossips a failure that lasts.
func (s agentSource) Report(ctx context.Context, r model.HostReport) error {
	err := s.Client.Report(ctx, r)
	_, _, led := s.node.Leader()
	why := s.reports.Note(err, led, time.Now())
	s.node.SetVitals(func(v *vitals.Vitals) { v.Unreported = why })
	return err
}
