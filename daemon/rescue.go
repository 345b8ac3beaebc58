package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"time"

	"vcn/cluster"
	"vcn/fsm"
)

// Rescue is a new Raft group that this stopped host could found, after the old one was
// lost or spoiled. PlanRecovery and PlanRestore make one and change nothing; Do founds the
// group.
type Rescue struct {
	from     string    // whose state it is, as the beginning of a sentence
	identity *Identity // to be saved first; nil: the host has one
	conf     cluster.Config
	state    *fsm.FSM
	era      uint64
	voters   []string // what the command says of each
	others   []string // likewise, of hosts that do not vote
}

// ErrNotLost: there is nothing to rescue.
var ErrNotLost = errors.New("the control state is not lost")

var errStopFirst = errors.New("vcnd runs on this host: stop it first: systemctl stop vcnd")

// clusterConfig is what the cluster engine needs to know of this host.
func clusterConfig(c Config, id Identity, state *fsm.FSM, log *slog.Logger) (cluster.Config, error) {
	internal, err1 := netip.ParseAddrPort(c.Internal.Listen)
	gossip, err2 := netip.ParseAddrPort(c.Gossip.Listen)
	dead, err3 := time.ParseDuration(c.Raft.DeadAfter)
	return cluster.Config{
		ClusterID: id.ClusterID, HostID: id.HostID, Incarnation: id.Place.Incarnation, Name: c.Name, DataDir: c.DataDir,
		CA: id.CA, Cert: id.Cert, Key: id.Key, GossipKey: id.GossipKey,
		Bind: internal, GossipBind: gossip, FSM: state, FailureDomain: c.FailureDomain,
		VotersMax: c.Raft.Voters, NeverPeer: c.Raft.NeverPeer,
		Timing: cluster.Timing{DeadAfter: dead},
		Log:    log,
	}, errors.Join(err1, err2, err3)
}

func quiet() *slog.Logger  { return slog.New(slog.DiscardHandler) }
func quietState() *fsm.FSM { return fsm.New(quiet()) }

// hostsToAsk returns the servers of the Raft group and all hosts that the state knows,
// without this one.
func (r *Rescue) hostsToAsk(servers []cluster.Server) []cluster.Server {
	out := slices.Clone(servers)
	for _, h := range r.state.View().Hosts() {
		if !slices.ContainsFunc(out, func(s cluster.Server) bool { return s.HostID == h.ID }) {
			out = append(out, cluster.Server{HostID: h.ID, Addr: h.Internal})
		}
	}
	return slices.DeleteFunc(out, func(s cluster.Server) bool { return s.HostID == r.conf.HostID || s.Addr == "" })
}

func (r *Rescue) hostName(id string) string {
	h, _ := r.state.View().Host(id)
	return cmp.Or(h.Name, id)
}

// Describe says what Do will do.
func (r *Rescue) Describe(w io.Writer) {
	v := r.state.View()
	m, _ := v.Meta()
	clock := v.Clock()
	fmt.Fprintf(w, "Cluster %s: %s the control state of %s, %s ago, with %d hosts and %d reservations.\n",
		m.Name, r.from, clock.Local().Format("2006-01-02 15:04:05"), time.Since(clock).Round(time.Second), len(v.Hosts()), v.ReservationCount())
	if len(r.voters) > 0 {
		fmt.Fprintf(w, "Other voters: %s.\n", strings.Join(r.voters, "; "))
	}
	if len(r.others) > 0 {
		fmt.Fprintf(w, "Other hosts: %s.\n", strings.Join(r.others, "; "))
	}
	fmt.Fprint(w, `
A new group begins here with this state. Changes that were made later, if any, are lost.
All other hosts follow it as soon as they reach this one, also those that come back later.
Clusters go on. No host removes anything that it has now before you allow it.
`)
}

// Do founds the group. vcnd leads it once it is started here.
func (r *Rescue) Do() error {
	if r.identity != nil {
		if err := saveIdentity(r.conf.DataDir, *r.identity, true); err != nil {
			return err
		}
	}
	_, err := cluster.Found(r.conf, r.era, r.ca().Sign)
	return err
}

// beginEra tells the state that it goes on in a new Raft group; the leader's first act there.
func (d *Daemon) beginEra(ctx context.Context) error {
	v := d.state.View()
	if d.node.Era() <= v.Era() {
		return nil
	}
	// In the newest format: a host that cannot read it cannot follow the new group either.
	cmd, err := fsm.Encode(fsm.GroupFounded{Era: d.node.Era(), From: v.Clock()}, time.Now())
	if err != nil {
		return err
	}
	res, _, err := d.node.Apply(ctx, cmd)
	if r, ok := res.(fsm.Result); err == nil && ok && !errors.Is(r.Err, fsm.ErrState) {
		err = r.Err
	}
	return err
}
