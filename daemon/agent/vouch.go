package agent

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// A node cannot start elsewhere before the hosts of its disks have taken these from the host that it
// is on. So while nobody leads, the word of these hosts is as good as a lease from the leader. They
// keep it: a disk for which a host has vouched is given to nobody else before that time is over.

const (
	// vouchLasts is counted by the asking host from when it asked.
	vouchLasts = 10 * time.Second
	// vouchMargin covers clocks that run at different speeds.
	vouchMargin = 3 * time.Second
	// vouchAnswerMax bounds one question. With that to the leader, and the time until the next two,
	// it fits into what a vouch lasts.
	vouchAnswerMax = 2 * time.Second
)

// Vouch is called for a host that has disks of this one, each with the user of its generation. It
// returns those that the host still has, and for how long nobody else gets them.
func (a *Agent) Vouch(host string, disks map[string]string) (lasts time.Duration, kept []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.restored && !a.live {
		return vouchLasts, nil
	}
	for _, v := range a.assign.Volumes {
		if a.assign.Census && a.served[v.ID] != servedAs(v) {
			continue // the restored state may name a host that has lost the disk since
		}
		user, asked := disks[v.ID]
		// A host that has forgotten a migration must not start the node anew: its copy may yet go on.
		if asked && user != "" && v.Migration == 0 && slices.ContainsFunc(v.Access, func(w model.AccessWork) bool { return w.Host == host && w.User == user }) {
			a.vouched[v.ID] = time.Now()
			kept = append(kept, v.ID)
		}
	}
	return vouchLasts, kept
}

// promised returns until when a disk is not taken from the host that has it. An earlier process may have
// vouched until its end.
func (in diffInput) promised(volume string) time.Time {
	at := in.began
	if last := in.vouched[volume]; last.After(at) {
		at = last
	}
	if in.bars.at.After(at) {
		at = in.bars.at
	}
	return at.Add(vouchLasts + vouchMargin)
}

// askStorage asks the hosts of the disks of nodes that need a lease, when the leader gives none. It returns
// whether they vouch for any node.
func (a *Agent) askStorage(ctx context.Context) bool {
	a.mu.Lock()
	nodes := slices.DeleteFunc(slices.Clone(a.assign.Nodes), func(n model.NodeWork) bool { return !restartable(n) })
	a.mu.Unlock()
	ask := map[string]map[string]string{} // by storage host
	shared := map[string][]model.DiskWork{}
	for _, n := range nodes {
		for _, d := range n.Disks() {
			if ask[d.Storage] == nil {
				ask[d.Storage] = map[string]string{}
			}
			ask[d.Storage][d.Volume] = d.User
			if d.Shared != 0 && n.Run { // its key exists, so it comes first
				shared[d.Storage] = slices.Insert(shared[d.Storage], 0, d)
			} else if d.Shared != 0 {
				shared[d.Storage] = append(shared[d.Storage], d)
			}
		}
	}
	delete(ask, "") // an assignment that an earlier release has stored does not name the host
	asked := time.Now()
	ctx, cancel := context.WithTimeout(ctx, vouchAnswerMax)
	defer cancel()
	var mu sync.Mutex
	kept, until := map[string]bool{}, asked.Add(vouchLasts)
	var wg sync.WaitGroup
	for _, host := range slices.Sorted(maps.Keys(ask)) {
		wg.Go(func() {
			lasts, list, err := a.vouch(ctx, host, ask[host], shared[host])
			if err != nil {
				return // its disks are away, too
			}
			mu.Lock()
			defer mu.Unlock()
			for _, v := range list {
				kept[v] = true
			}
			if at := asked.Add(lasts); at.Before(until) {
				until = at
			}
		})
	}
	wg.Wait()
	vouched := map[hostops.LeasedNode]bool{}
	for _, n := range nodes {
		if !slices.ContainsFunc(n.Disks(), func(d model.DiskWork) bool { return !kept[d.Volume] }) {
			vouched[leasedNode(n)] = true
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lease.vouched, a.lease.vouchedTo = vouched, until
	return len(vouched) > 0
}

// vouchedFor splits nodes by whether the hosts of their disks vouch for them now.
func (l *lease) vouchedFor(nodes []hostops.LeasedNode, now time.Time) (vouched, others []hostops.LeasedNode) {
	for _, n := range nodes {
		if l.vouched[n] && now.Before(l.vouchedTo) {
			vouched = append(vouched, n)
		} else {
			others = append(others, n)
		}
	}
	return vouched, others
}
