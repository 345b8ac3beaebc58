package agent

import (
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/hostops"
)

const (
	// meterKept is for how long one reading serves all who ask.
	meterKept = time.Second
	// meterTimeMax bounds one reading: a hypervisor that hangs holds up those who ask.
	meterTimeMax = 4 * time.Second
)

// Metered is a node of this host with what it has used.
type Metered struct {
	hostops.Meter
	Cluster, Project string
	FileSystems      []api.FileSystem // as last measured
	Dropped          int64            // packets, by the rules of a closed frontend

	closed bool
}

// reading is the last reading of the host's meters. Whoever holds the slot may use the other fields.
type reading struct {
	slot  chan struct{}
	at    time.Time
	nodes []Metered
	err   error
}

// Meters returns what the nodes that are assigned to this host have used. The host is read
// at most once a second. Nodes without a machine are left out.
func (a *Agent) Meters(ctx context.Context) ([]Metered, error) {
	if a.cfg.Meters == nil {
		return nil, fmt.Errorf("read meters: this host has none: %w", hostops.ErrNotFound)
	}
	r := &a.reading
	select {
	case r.slot <- struct{}{}:
		defer func() { <-r.slot }()
	case <-ctx.Done():
		return nil, fmt.Errorf("read meters: %w", ctx.Err())
	}
	if !r.at.IsZero() && time.Since(r.at) < meterKept {
		return r.nodes, r.err
	}
	bound, cancel := context.WithTimeout(ctx, meterTimeMax)
	defer cancel()
	all, err := a.cfg.Meters.Meters(bound)
	if err != nil && ctx.Err() != nil {
		return nil, errors.Join(ctx.Err(), err) // the next one who asks may have more patience
	}
	r.at, r.err, r.nodes = time.Now(), err, a.named(all)
	for i, m := range r.nodes {
		if m.closed && a.cfg.Guards != nil {
			r.nodes[i].Dropped, err = a.cfg.Guards.Dropped(bound, hostops.LeasedNode{Reservation: m.Reservation, Node: m.Node, Generation: m.Generation})
			r.err = errors.Join(r.err, err)
		}
	}
	return r.nodes, r.err
}

// named adds the names that a node's cluster has. It leaves out nodes that are not, or no
// longer, assigned to this host.
func (a *Agent) named(all []hostops.Meter) []Metered {
	a.mu.Lock()
	defer a.mu.Unlock()
	out := make([]Metered, 0, len(all))
	for _, m := range all {
		if c, ok := a.assign.Clusters[m.Reservation]; ok {
			space := a.spaces[hostops.LeasedNode{Reservation: m.Reservation, Node: m.Node, Generation: m.Generation}]
			out = append(out, Metered{Meter: m, Cluster: c.Name, Project: c.Project, FileSystems: space.systems, closed: c.Closed != nil && m.Node == api.FrontendName})
		}
	}
	return out
}
