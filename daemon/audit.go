package daemon

import (
	"net/http"
	"path/filepath"
	"slices"

	"vcn/cluster"
	"vcn/daemon/audit"
	"vcn/fsm"
)

// openTrail makes the audit trail the state's witness. It comes before Raft, which replays its log at once.
func (d *Daemon) openTrail() {
	d.trail = audit.New(audit.Config{
		Path: filepath.Join(d.cfg.DataDir, "audit.db"), State: d.state.View, Peers: auditPeers{d},
		Keep: d.cfg.Audit.KeepFor(), BytesMax: int64(d.cfg.Audit.Size), Log: d.log.With("component", "audit"),
	})
	d.state.SetWitness(d.witnessCommand)
}

// witnessCommand passes an applied command to the audit trail, and a revocation also to the keeper of snapshots.
func (d *Daemon) witnessCommand(a fsm.Applied) {
	d.trail.Witness(a)
	if a.RevokesAccess() {
		d.keeper.NoteRevocation(a.Index)
	}
}

func (d *Daemon) closeTrail() {
	if err := d.trail.Close(); err != nil {
		d.log.Error("cannot close the audit trail", "err", err)
	}
}

// auditPeers is the Raft group as the audit trail sees it. It goes by Raft's configuration, and not by
// what hosts say of themselves.
type auditPeers struct{ d *Daemon }

// Others returns the other living members.
func (p auditPeers) Others() (ids []string) {
	if !p.d.node.IsPeer() {
		return nil
	}
	for _, m := range p.d.node.Members() {
		member := m.Configured == cluster.RoleLeader || m.Configured == cluster.RoleVoter || m.Configured == cluster.RoleNonvoter
		if member && m.Status == cluster.StatusAlive && m.HostID != p.d.id.HostID {
			ids = append(ids, m.HostID)
		}
	}
	slices.Sort(ids)
	return ids
}

// HTTPClient is the node's.
func (p auditPeers) HTTPClient(host string) *http.Client { return p.d.node.HTTPClient(host) }
