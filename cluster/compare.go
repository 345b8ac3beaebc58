package cluster

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"vcn/internal/pause"
	"vcn/internal/vitals"
)

// The leader compares the states of the Raft peers at one index:
//
//	state/record ──▶ each peer keeps its state after every entry from now on
//	barrier      ──▶ the leader's state is now at an index that no recording began after
//	state/digest ──▶ each peer waits for that index, and digests the state that it had there
const (
	// compareSoon is the pause after an election, and after a host was added to the group.
	compareSoon = 3 * time.Second
	// compareRetryMax is the longest pause while states differ, or while a peer could not be compared.
	compareRetryMax = 5 * time.Minute
	digestTimeMax   = time.Minute
	compareTimeMax  = 2 * digestTimeMax // the peers' digests, then the leader's
)

// comparison is what the peers have answered about one index.
type comparison struct {
	index   uint64
	digests map[string]digestReply // by host id
	missing []string               // peers that gave no digest
}

// watchStates compares the peers' states for one term, and gossips a divergence.
func (n *Node) watchStates(ctx context.Context) {
	defer n.SetVitals(func(v *vitals.Vitals) { v.Divergence = nil })
	retry := pause.Backoff{First: compareSoon, Max: compareRetryMax}
	timer := time.NewTimer(compareSoon)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.peerAdded:
			retry.Reset()
			timer.Reset(compareSoon)
		case <-timer.C:
			if n.updateDivergence(ctx) {
				retry.Reset()
				timer.Reset(n.cfg.Timing.Compare)
			} else {
				timer.Reset(retry.Next())
			}
		}
	}
}

// updateDivergence compares once, and puts the result into the vitals. It reports whether all peers have
// answered and agree.
func (n *Node) updateDivergence(ctx context.Context) (allAgree bool) {
	c, err := n.compareStates(ctx)
	if err != nil {
		n.log.Info("states of the raft peers not compared", "err", err)
		return false
	}
	found := c.divergence()
	if found != nil {
		n.log.Error("states of the raft peers differ", "index", c.index, "groups", found.Groups, "tables", found.Tables)
	} else {
		n.log.Info("states of the raft peers agree", "index", c.index, "compared", len(c.digests), "missing", c.missing)
	}
	if c.supersedes(n.LocalAdvert().Vitals.Divergence) {
		n.SetVitals(func(v *vitals.Vitals) { v.Divergence = found })
	}
	return found == nil && len(c.missing) == 0
}

// compareStates collects the digests of all peers at one index. Leader only.
func (n *Node) compareStates(ctx context.Context) (*comparison, error) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeMax)
	defer cancel()
	select {
	case n.comparing <- struct{}{}:
		defer func() { <-n.comparing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	roles := n.configuredRoles()
	delete(roles, n.cfg.HostID)
	others := slices.Sorted(maps.Keys(roles))

	recording := n.startRecordings(ctx, others)
	if err := n.Barrier(ctx); err != nil {
		return nil, err
	}
	view := n.cfg.View()
	c := &comparison{index: view.Index()}
	if c.index < n.Era()<<eraShift {
		// A peer may still hold a state of the earlier group, where this index meant another entry.
		return nil, errors.New("the new raft group has applied no command yet")
	}
	c.digests = n.fetchDigests(ctx, recording, c.index)
	own, err := view.TableDigests(ctx)
	if err != nil {
		return nil, err
	}
	c.digests[n.cfg.HostID] = digestReply{Tables: own}
	c.missing = slices.DeleteFunc(others, c.hasDigestOf)
	return c, nil
}

// startRecordings asks peers to record their states, and returns those that do.
func (n *Node) startRecordings(ctx context.Context, peers []string) []string {
	ctx, cancel := context.WithTimeout(ctx, rpcTime)
	defer cancel()
	answers := askEach[empty](ctx, n, peers, "state/record", recordRequest{Version: n.cfg.Version})
	return slices.Collect(maps.Keys(answers))
}

// fetchDigests returns the digests of the peers that have had a state at the index.
func (n *Node) fetchDigests(ctx context.Context, peers []string, index uint64) map[string]digestReply {
	ctx, cancel := context.WithTimeout(ctx, digestTimeMax)
	defer cancel()
	return askEach[digestReply](ctx, n, peers, "state/digest", digestRequest{Index: index})
}

// askEach posts a request to several hosts at once, and returns the good answers by host id.
func askEach[Out, In any](ctx context.Context, n *Node, hosts []string, path string, in In) map[string]Out {
	answers := map[string]Out{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, id := range hosts {
		wg.Go(func() {
			answer, err := ask[Out](ctx, n, id, http.MethodPost, path, in)
			if err != nil {
				n.log.Debug("peer gave no answer", "peer", id, "path", path, "err", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			answers[id] = answer
		})
	}
	wg.Wait()
	return answers
}

func (c *comparison) hasDigestOf(hostID string) bool {
	_, ok := c.digests[hostID]
	return ok
}

// supersedes reports whether this comparison replaces an earlier divergence, which may be nil. The silence
// of a peer neither ends a divergence, nor takes away its majority.
func (c *comparison) supersedes(earlier *vitals.Divergence) bool {
	if earlier == nil {
		return true
	}
	found := c.divergence()
	if found == nil {
		return !slices.ContainsFunc(earlier.Groups, c.missesGroup)
	}
	return found.Majority() != nil || !slices.ContainsFunc(earlier.Majority(), c.missesHost)
}

func (c *comparison) missesHost(hostID string) bool { return slices.Contains(c.missing, hostID) }

// missesGroup reports whether the state of these hosts may still exist on a peer, and was not compared.
func (c *comparison) missesGroup(hosts []string) bool {
	if slices.ContainsFunc(hosts, c.hasDigestOf) {
		return false
	}
	return slices.ContainsFunc(hosts, c.missesHost)
}

// divergence returns nil if all digests are equal.
func (c *comparison) divergence() *vitals.Divergence {
	var groups [][]string
	for _, id := range slices.Sorted(maps.Keys(c.digests)) {
		i := slices.IndexFunc(groups, func(group []string) bool {
			return maps.Equal(c.digests[group[0]].Tables, c.digests[id].Tables)
		})
		if i < 0 {
			groups = append(groups, []string{id})
		} else {
			groups[i] = append(groups[i], id)
		}
	}
	if len(groups) == 1 {
		return nil
	}
	return &vitals.Divergence{Index: c.index, Groups: groups, Tables: c.differingTables()}
}

// differingTables returns the names of the tables on which any two peers disagree.
func (c *comparison) differingTables() []string {
	differing := map[string]bool{}
	for _, one := range c.digests {
		for _, other := range c.digests {
			for name, digest := range one.Tables {
				if other.Tables[name] != digest {
					differing[name] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(differing))
}
