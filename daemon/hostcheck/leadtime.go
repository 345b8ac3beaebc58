package hostcheck

import (
	"context"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/pause"
)

const (
	clustersEvery = 2 * time.Second
	// reprobeAfter is the pause before a network is tried again that has not passed.
	reprobeAfter = 20 * time.Second
)

// probed is the last probe of a cluster's network.
type probed struct {
	hosts []string
	again time.Time // zero: it has passed
}

// probeClusters probes the network of each cluster that is being provisioned, until ctx ends. It repeats a probe until
// that passes, and when the cluster gets other hosts.
func (c *Checker) probeClusters(ctx context.Context) {
	last := map[string]probed{}
	for pause.For(ctx, clustersEvery) {
		v, now, waits := c.State.View(), map[string]probed{}, false
		var due []model.Reservation
		for _, r := range v.Reservations(fsm.ReservationFilter{Placed: true}) {
			p, known := last[r.ID]
			if !r.Running() || r.State != api.StateProvisioning && p.again.IsZero() {
				continue
			}
			if hosts := hostsOf(r); !known || !slices.Equal(hosts, p.hosts) || !p.again.IsZero() && time.Now().After(p.again) {
				due = append(due, r)
			}
			now[r.ID], waits = p, true
		}
		for i, p := range each(due, func(r model.Reservation) probed { return c.probeCluster(ctx, v, r) }) {
			now[due[i].ID] = p
		}
		c.mu.Lock()
		maps.DeleteFunc(c.faults, func(id string, _ []api.Finding) bool { return now[id].again.IsZero() })
		c.mu.Unlock()
		if last = now; !waits {
			c.State.WatchIndex(ctx, v.Index())
		}
	}
}

func hostsOf(r model.Reservation) (ids []string) {
	for _, n := range r.Nodes {
		ids = append(ids, n.Host)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// probeCluster leaves out hosts that are away or older, and paths that cannot be probed. The doctor has other findings for them.
//
// Findings of the kind network:
//   - "a cluster's network has a fault": The VLAN of a cluster does not pass between two of its hosts. The finding ends
//     within half a minute after the repair. `vcnctl host check HOST --quick` tests the other VLANs.
func (c *Checker) probeCluster(ctx context.Context, v *fsm.View, r model.Reservation) probed {
	p := probed{hosts: hostsOf(r)}
	able, _ := c.greet(ctx, only(machines(v), func(h model.Host) bool { return len(p.hosts) > 1 && slices.Contains(p.hosts, h.ID) }))
	paths := ring(able)
	for range 2 { // a host that starts many nodes may be too busy for one probe
		paths = slices.DeleteFunc(c.probe(ctx, paths, []int{r.VLAN}), path.passed)
	}
	if len(paths) > 0 {
		p.again = time.Now().Add(reprobeAfter)
	}
	c.mu.Lock()
	told := len(c.faults[r.ID]) > 0
	c.mu.Unlock()
	var found []api.Finding
	for _, f := range faultsOf(paths, carriesNodes) {
		found = append(found, api.Finding{Kind: api.FindingNetwork, Host: f.host.Name, Problem: "a cluster's network has a fault: " + f.problem, Remedy: f.remedy,
			Things: []string{r.Project + "/" + r.Name}})
		if !told && len(found) <= problemsMax {
			c.Log.Warn("a cluster's network has a fault", "reservation", r.ID, "fault", f.problem, "remedy", f.remedy)
			_ = c.Control.NoteNetworkFault(ctx, r.ID, f.host.ID, f.problem) // the doctor has the finding even if this fails
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults[r.ID] = found
	return p
}

// NetworkFaults returns what the last probes of clusters' networks have found.
func (c *Checker) NetworkFaults() (out []api.Finding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(c.faults)) {
		out = append(out, c.faults[id]...)
	}
	return out
}
