package webui

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"vcn/api"
)

const (
	// loadEvery is how often a page looks at what nodes use.
	loadEvery = 5 * time.Second
	// nodesShown bounds the table: pages stay small, whatever the cluster has.
	nodesShown = 50
)

// nodeLoad is a node with what it uses.
type nodeLoad struct {
	api.Node
	*api.Rates             // nil where nothing is known
	Memory          string // in use, of all
	MemoryUsedBytes int64
	Fullest         *api.FileSystem
}

// Talks is true of a node that has a console: its machine was started.
func (n nodeLoad) Talks() bool {
	return slices.Contains([]string{"starting", "booting", "ready", "draining", "stopping"}, n.State)
}

// Leaves is true of workers that can be given back.
func (n nodeLoad) Leaves() bool { return n.Role == api.RoleWorker && n.State == "ready" }

// meter adds to the page of a cluster what its nodes use. It remembers the last look, as a rate is
// the difference of two.
type meter struct {
	of    func(*http.Request, *visit) (any, error)
	last  map[string]api.Counters
	rates map[string]*api.Rates
	runs  bool
	moves bool // it comes up
	skip  bool // the page does not wait for hosts; what follows events brings the load at once
}

func (m *meter) data(r *http.Request, v *visit) (any, error) {
	data, err := m.of(r, v)
	if err != nil {
		return nil, err
	}
	body := data.(clusterBody)
	m.moves = body.State == api.StateProvisioning
	m.runs = body.State == api.StateReady || body.State == api.StateActive
	used := map[string]api.Counters{}
	var fullest map[string]*api.FileSystem
	if m.runs && !m.skip {
		// What is not known is left out: the rest of the page says enough without it.
		if u, err := v.Usage(r.Context(), body.ID); err == nil {
			fullest = u.Fullest()
			for _, n := range u.Nodes {
				if n.Counters != nil {
					used[n.Name] = *n.Counters
				}
			}
		}
	}
	body.LoadNow, body.Loaded = m.last != nil, len(used) > 0
	rates := map[string]*api.Rates{}
	for _, n := range body.Nodes {
		l := nodeLoad{Node: n, Memory: n.Memory.Short(), Fullest: fullest[n.Name]}
		if c, ok := used[n.Name]; ok {
			l.Rates = m.since(n.Name, c)
			rates[n.Name] = l.Rates
			if c.MemoryUsedBytes != nil {
				l.MemoryUsedBytes = *c.MemoryUsedBytes
				l.Memory = api.BytesText(float64(l.MemoryUsedBytes)) + " of " + l.Memory
			}
		}
		body.Load = append(body.Load, l)
	}
	m.last, m.rates = used, rates
	// Nodes that are not ready are those that somebody looks for.
	slices.SortStableFunc(body.Load, func(a, b nodeLoad) int { return rank(a.Node) - rank(b.Node) })
	body.Load = body.Load[:min(len(body.Load), nodesShown)]
	return body, nil
}

// since returns the rates since the last look, or, at the first one, since the node started.
func (m *meter) since(node string, c api.Counters) *api.Rates {
	before, seen := m.last[node]
	switch {
	case !seen:
		before = api.Counters{Time: c.Started, Started: c.Started}
	case c.Time.Equal(before.Time):
		return m.rates[node] // the host has not read them anew
	}
	return c.Since(before)
}

func rank(n api.Node) int {
	switch {
	case n.Role == api.RoleFrontend:
		return 0
	case n.State != "ready", n.Config == api.ConfigFailed, n.DiskWarning != "":
		return 1
	}
	return 2
}

// follow waits for a change of the cluster, or until it is time to look at the load again.
func (m *meter) follow(ctx context.Context, r *http.Request, v *visit, index uint64) (uint64, error) {
	wait := followWait
	switch {
	case index == 0:
		wait = 0
	case m.runs || m.moves:
		wait = loadEvery
	}
	_, index, err := v.Reservation(ctx, r.PathValue("id"), index, wait)
	return index, err
}

// NodesText counts the nodes by their states.
func (b clusterBody) NodesText() string {
	counts := map[string]int{}
	var order []string
	for _, n := range b.Nodes {
		state := n.State
		if n.Stopped {
			state = "stopped"
		}
		if counts[state]++; counts[state] == 1 {
			order = append(order, state)
		}
	}
	for i, state := range order {
		order[i] = fmt.Sprintf("%d %s", counts[state], state)
	}
	return strings.Join(order, ", ")
}
