package agent

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/vitals"
)

// sharing is the host's servers of shares, and which shares of the assignment it can serve.
type sharing struct {
	servers []hostops.ShareServer
	healthy map[string]bool
}

func readSharing(ctx context.Context, driver hostops.Shares, as model.Assignment) (s sharing, err error) {
	if driver == nil {
		return s, nil
	}
	s.healthy = map[string]bool{}
	for _, c := range as.Clusters {
		for _, m := range c.Shares {
			s.healthy[m.Name] = driver.Fault(m.Name) == ""
		}
	}
	s.servers, err = driver.List(ctx)
	return s, err
}

// has reports whether a server was started for a node that has not been removed since.
func (s sharing) has(key string) bool {
	return slices.ContainsFunc(s.servers, func(o hostops.ShareServer) bool { return nodeKey(o.Node.Reservation, o.Node.Node) == key })
}

// diffShares keeps a node from starting while its host lacks one of its shares. It returns false if all are there.
func diffShares(in diffInput, n model.NodeWork, act *action) bool {
	for _, m := range in.assign.Clusters[n.Reservation].Shares {
		if !in.seen.shares.healthy[m.Name] {
			act.object.State, act.object.Message = model.ObjWaiting, unavailable(m.Name)
			act.object.Lacks = !up(in.seen.domains[nodeKey(n.Reservation, n.Node)])
			return true
		}
	}
	return false
}

func unavailable(share string) string { return "the share " + share + " is not available on its host" }

// serveShares starts the servers that a node's next machine needs. A paused machine cannot connect again, so
// a new server would only hide the end of its own.
func (a *Agent) serveShares(ctx context.Context, n model.NodeWork, c model.ClusterWork, s seen) (all []hostops.Share, err error) {
	if d := s.domains[nodeKey(n.Reservation, n.Node)]; up(d) && d.Generation >= n.Generation {
		return nil, nil
	}
	for _, m := range c.Shares {
		share, err := a.cfg.Shares.Serve(ctx, leasedNode(n), m.Name)
		if err != nil {
			return nil, fmt.Errorf("start node %s: %w", n.Node, err)
		}
		all = append(all, share)
	}
	return all, nil
}

// shareTrouble returns what ails the shares of a ready node. The agent does not restart the
// node, because its jobs may not need the share.
func (in diffInput) shareTrouble(n model.NodeWork) (message string) {
	for _, m := range in.assign.Clusters[n.Reservation].Shares {
		if !slices.Contains(in.seen.shares.servers, hostops.ShareServer{Node: leasedNode(n), Share: m.Name}) {
			message += "; it has lost the share " + m.Name + ": restart it"
		} else if !in.seen.shares.healthy[m.Name] {
			message += "; " + unavailable(m.Name)
		}
	}
	return strings.TrimPrefix(message, "; ")
}

func lostShares(s seen) (lost []vitals.Share) {
	for _, o := range s.shares.servers {
		if d := s.domains[nodeKey(o.Node.Reservation, o.Node.Node)]; o.Ended && d.Ready && d.Generation == o.Node.Generation {
			lost = append(lost, vitals.Share{Name: o.Share, Reservation: d.Reservation, Node: d.Node})
		}
	}
	return lost
}

// LostShares returns the ready nodes whose server of a share has ended.
func (a *Agent) LostShares() []vitals.Share {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.lostShares
}
