package identity

import (
	"errors"
	"log/slog"
	"net/netip"
	"time"

	"vcn/cluster"
	"vcn/daemon/config"
	"vcn/fsm"
)

// ClusterConfig returns what the cluster engine needs to know of this host.
func (id Identity) ClusterConfig(c config.Config, state *fsm.FSM, log *slog.Logger) (cluster.Config, error) {
	internal, err1 := netip.ParseAddrPort(c.Internal.Listen)
	gossip, err2 := netip.ParseAddrPort(c.Gossip.Listen)
	dead, err3 := time.ParseDuration(c.Raft.DeadAfter)
	return cluster.Config{
		ClusterID: id.ClusterID, HostID: id.HostID, Incarnation: id.Place.Incarnation, Name: c.Name, DataDir: c.DataDir, KeyFile: c.Raft.KeyFile,
		CA: id.CA, Cert: id.Cert, Key: id.Key, GossipKey: id.GossipKey, Trust: id.Trust,
		Bind: internal, GossipBind: gossip, FSM: state, FailureDomain: c.FailureDomain,
		VotersMax: c.Raft.Voters, NeverPeer: c.Raft.NeverPeer,
		Timing: cluster.Timing{DeadAfter: dead},
		Log:    log,
	}, errors.Join(err1, err2, err3)
}

// InquiryConfig is ClusterConfig with an empty state, for a caller that only asks other hosts.
func (id Identity) InquiryConfig(c config.Config, log *slog.Logger) (cluster.Config, error) {
	return id.ClusterConfig(c, fsm.New(slog.New(slog.DiscardHandler)), log)
}
