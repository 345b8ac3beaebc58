package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// A worker that leaves and a cluster that is parked wait until their hosts report that the nodes are gone. A lost host
// cannot report. The proof of a failover replaces its word:
//
//	fenced     the node gets a new generation, and its disk is served to nobody
//	proven     the store has reported that generation. So its last vouch is over, and the old writer is shut out
//	confirmed  the leader knows that the host's lease is over too (FenceConfirm)
//
// The generation must rise in the command that withdraws the disk. A store does not wait for its vouch when it merely
// stops serving one.

// FenceConfirm lets a cluster go on without the reports of lost hosts, which are among FencedHosts. Its leaving workers
// there are removed, or it is parked.
type FenceConfirm struct {
	Reservation string
	Modified    uint64
	Hosts       []string
}

var _ = register[FenceConfirm](TypeFenceConfirm)

func (c FenceConfirm) apply(t *tx) error {
	r, err := t.unchanged(c.Reservation, c.Modified)
	if err != nil {
		return err
	}
	if fenced := t.fencedHosts(t.ruleSet, r, t.now); len(fenced) == 0 || !slices.Equal(fenced, c.Hosts) {
		return fmt.Errorf("reservation %s can go on without the hosts %q, not %q: %w", r.ID, fenced, c.Hosts, ErrState)
	}
	if r.State == api.StateEnding {
		t.holdNetwork(r, c.Hosts)
		t.parked(r)
		return nil
	}
	e := &edit{t: t, r: r}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; t.leavesLostHost(n, t.now) {
			r.Vacate(n.Host, t.index)
			e.nodeGone(n)
		}
	}
	for _, s := range e.steps {
		e.writeStepEvent(s)
	}
	t.save(r)
	t.settle(r.ID)
	return nil
}

// fence takes its disk from a node that is not to run any more, if its host is lost. A node with a disk on its own host
// needs no lease, so nothing can shut it out.
func (e *edit) fence(n *model.Node) {
	t := e.t
	vol, hasDisk := first[model.Volume](t.reader, tabVolumes, "id", key(n.Volume))
	if !hasDisk || n.Fenced || n.State == model.NodeGone || t.alive(n.Host) {
		return
	}
	diskIsThere := slices.ContainsFunc(t.disksOf(e.r, n), func(d *model.Disk) bool { return d.Location().On(n.Host) })
	if diskIsThere || !t.has(fenceBeforeRemoval) {
		return
	}
	t.bar(e.r, n)
	e.change(n).FenceForRemoval()
	row := *vol
	row.Disk = vol.HandedTo(n.Generation, vol.User, model.DataSecret(vol.Secret, vol.ID, n.Generation))
	t.put(tabVolumes, &row)
	t.touchAll(e.r.ID)
}

// FencedHosts returns the lost hosts, sorted, whose reports a cluster waits for and needs no more.
func (v *View) FencedHosts(res *model.Reservation, now time.Time) []string {
	return v.fencedHosts(v.rules(), res, now)
}

func (r reader) fencedHosts(rules ruleSet, res *model.Reservation, now time.Time) (hosts []string) {
	if res.Running() {
		for i := range res.Nodes {
			if n := &res.Nodes[i]; r.leavesLostHost(n, now) {
				hosts = append(hosts, n.Host)
			}
		}
		slices.Sort(hosts)
		return slices.Compact(hosts)
	}
	isBeingParked := res.State == api.StateEnding && res.Outcome == api.StateParked
	if !isBeingParked || !res.Bound || !res.NodesGone {
		return nil
	}
	hosts = r.uncleanBy(rules, res, r.involved(res.ID), "")
	for _, host := range hosts {
		if !r.leaseIsOver(host, now) || len(res.DisksOn(host)) > 0 {
			return nil
		}
	}
	for i := range res.Nodes {
		n := &res.Nodes[i]
		if mayRun := n.State != model.NodeGone && !n.Fenced; mayRun || !r.fenceIsProven(n) {
			return nil
		}
	}
	return hosts
}

// leavesLostHost reports whether a leaving worker waits only for the report of a host that cannot run it any more.
func (r reader) leavesLostHost(n *model.Node, now time.Time) bool {
	if !n.Fenced || n.State == model.NodeGone {
		return false
	}
	return r.leaseIsOver(n.Host, now) && r.fenceIsProven(n)
}

// leaseIsOver reports whether a host is lost, and has no long lease.
func (r reader) leaseIsOver(host string, now time.Time) bool {
	h, err := r.host(host)
	return err == nil && h.Status != model.HostAlive && !h.Away.After(now)
}

// fenceIsProven reports whether no earlier generation of a node can use its disk.
func (r reader) fenceIsProven(n *model.Node) bool {
	vol, exists := first[model.Volume](r, tabVolumes, "id", key(n.Volume))
	if !exists {
		return n.State == model.NodeGone
	}
	return r.unserved(&vol.Disk, n.Generation) == ""
}
