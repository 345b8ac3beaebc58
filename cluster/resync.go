package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/internal/pause"
	"vcn/internal/vitals"
)

const (
	// leaderWaitMax is how long Resync waits for an election: the stopped host may have led.
	leaderWaitMax   = 15 * time.Second
	leaderPollEvery = 500 * time.Millisecond
	resyncTimeMax   = leaderWaitMax + compareTimeMax
)

// ErrLeaderDiverged says that the leader's state differs from that of most peers.
var ErrLeaderDiverged = errors.New("cluster: the leader's state differs from that of most peers")

type verifyReply struct {
	Diverged bool `json:"diverged"`
}

// Resynced is what Resync has done.
type Resynced struct {
	Leader string // its id, once it is found
	Kept   string // the directory that has the old data now
}

// Resync sets the Raft data of a stopped host aside, so that the host gets the leader's state after its
// next start. It looks for the leader among hosts. The data may be damaged.
//
// It changes nothing unless the leader commits an entry without this host, and is not in a minority
// itself. The host cannot vote twice afterwards: see reconciler.amnesia.
// Errors: ErrRuns, ErrNoRemains, ErrNoLeader, ErrLeaderDiverged.
func Resync(ctx context.Context, c Config, hosts []Server) (done Resynced, err error) {
	if err := c.check(); err != nil {
		return done, err
	}
	disk := c.files()
	stores, err := disk.openExisting() // its lock keeps Raft from starting meanwhile, and so does damage
	damaged := errors.Is(err, ErrDamaged)
	if err == nil {
		defer func() { err = errors.Join(err, stores.Closer.Close()) }()
	} else if !damaged {
		return done, err
	}
	ctx, cancel := context.WithTimeout(ctx, resyncTimeMax)
	defer cancel()
	leader, err := awaitLeader(ctx, c, hosts)
	if err != nil {
		return done, err
	}
	done.Leader = leader.HostID
	if err := verifyLeaderState(ctx, c, leader); err != nil {
		return done, fmt.Errorf("verify the leader's state: %w", err)
	}
	if damaged {
		done.Kept, err = disk.keepDamaged()
		return done, err
	}
	done.Kept = disk.dir + ".old"
	return done, disk.SetAside()
}

// awaitLeader returns the host that leads with a majority of the voters.
func awaitLeader(ctx context.Context, c Config, hosts []Server) (Server, error) {
	ctx, cancel := context.WithTimeout(ctx, leaderWaitMax)
	defer cancel()
	for {
		answers, err := Ask(ctx, c, hosts)
		if err != nil {
			return Server{}, err
		}
		for _, a := range answers {
			if a.Leads {
				return a.Server, nil
			}
		}
		if !pause.For(ctx, leaderPollEvery) {
			return Server{}, ErrNoLeader
		}
	}
}

// verifyLeaderState has the leader compare its state with those of the other peers now.
func verifyLeaderState(ctx context.Context, c Config, leader Server) error {
	transport, err := Reach(c, leader)
	if err != nil {
		return err
	}
	defer transport.CloseIdleConnections()
	var reply verifyReply
	if err := getJSON(ctx, transport, leader.HostID, "state/verify", &reply); err != nil {
		return err
	}
	if reply.Diverged {
		return ErrLeaderDiverged
	}
	return nil
}

func (n *Node) onVerify(ctx context.Context, _ string, _ empty) (verifyReply, error) {
	if n.cfg.View == nil || !n.IsLeader() {
		return verifyReply{}, ErrNotLeader
	}
	c, err := n.compareStates(ctx)
	if err != nil {
		return verifyReply{}, err
	}
	// The stopped host is missing from this comparison, and may have been part of the last one's majority.
	last := n.LocalAdvert().Vitals.Divergence
	return verifyReply{Diverged: n.inMinority(c.divergence()) || n.inMinority(last)}, nil
}

// inMinority reports whether most peers agree on another state than this host's. d may be nil.
func (n *Node) inMinority(d *vitals.Divergence) bool {
	if d == nil {
		return false
	}
	majority := d.Majority()
	return majority != nil && !slices.Contains(majority, n.cfg.HostID)
}
