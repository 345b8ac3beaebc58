package webui

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/internal/hostlist"
)

const (
	// loadEvery is how often a page looks at what nodes use.
	loadEvery = 5 * time.Second
	// loadHaste is how long the first answer of a page waits for the load. Its stream waits longer.
	loadHaste = time.Second
	// nodesShown bounds the table until somebody asks for all.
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

// Cores says how many the node has.
func (n nodeLoad) Cores() string { return count(n.CPUs, "core") }

// nodeAction is an entry of a node's menu.
type nodeAction struct{ Text, URL string }

// NodeActions returns what the visitor can do with a node now.
func (b clusterBody) NodeActions(n nodeLoad) []nodeAction {
	var out []nodeAction
	started := slices.Contains([]string{"starting", "booting", "ready", "draining", "stopping"}, n.State)
	if started && b.May.Console {
		out = append(out, nodeAction{"Console", "/clusters/" + b.ID + "/nodes/" + n.Name + "/console"})
	}
	add := func(possible bool, text, do string) {
		if possible && allows(b.May, do) && b.State != api.StateEnding {
			out = append(out, nodeAction{text + "…", "/clusters/" + b.ID + "/sure?" + url.Values{"do": {do}, "of": {n.Name}}.Encode()})
		}
	}
	up, runs := n.State == "ready" || n.State == "booting", b.State != api.StateProvisioning
	worker := runs && up && n.Role == api.RoleWorker && !n.Renewing
	add(n.Stopped, "Start", api.PowerStart)
	add(up, "Restart", api.PowerRestart)
	add(up && runs, "Stop", api.PowerStop)
	add(worker, "Reinstall", "reinstall")
	renewable := runs && n.Role == api.RoleFrontend && (n.State == "ready") != n.Renewing // also one that does not come back
	hasBeenReady := runs || len(b.Periods) > 0
	add(renewable || hasBeenReady && n.MissesHandover(), "Renew", "reinstall")
	add(worker, "Remove", "leave")
	return out
}

// Is says the node's state to people.
func (n nodeLoad) Is() string { return wording.NodeStateInWords(n.Node) }

// meter adds to the page of a cluster what its nodes use. It remembers the last look, as a rate is
// the difference of two.
type meter struct {
	of    func(*http.Request, *visit) (any, error)
	last  map[string]api.Counters
	rates map[string]*api.Rates
	runs  bool
	moves bool // it comes up
	hasty bool // it waits for hosts only for loadHaste

	history   api.LoadHistory
	historyAt time.Time
}

// usage asks the hosts, and for the history only when that may have a new sample. What is not known is
// left out: the rest of the page says enough without it.
func (m *meter) usage(ctx context.Context, v *visit, id string) api.Usage {
	if m.hasty {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, loadHaste)
		defer cancel()
	}
	u, err := v.Usage(ctx, id, client.UsageQuery{History: v.Now.Sub(m.historyAt) >= api.LoadStep/2})
	if err != nil {
		return api.Usage{}
	}
	if u.History != nil {
		m.history, m.historyAt = *u.History, v.Now
	}
	return u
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
	if !m.runs && !m.moves && body.State != api.StateEnding {
		return body, nil // it has no machines
	}
	if m.runs {
		u := m.usage(r.Context(), v, body.ID)
		fullest, body.Charts = u.Fullest(), loadCharts(m.history, lastHalfHour, v.Now.In(v.Zone))
		for _, n := range u.Nodes {
			if n.Counters != nil {
				used[n.Name] = *n.Counters
			}
		}
	}
	body.LoadNow, body.Loaded = m.last != nil, len(used) > 0
	rates := map[string]*api.Rates{}
	for _, n := range body.Nodes {
		l := nodeLoad{Node: n, Memory: wording.Size(n.Memory), Fullest: fullest[n.Name]}
		if c, ok := used[n.Name]; ok {
			l.Rates = m.since(n.Name, c)
			rates[n.Name] = l.Rates
			if c.MemoryUsedBytes != nil {
				l.MemoryUsedBytes = *c.MemoryUsedBytes
				l.Memory = wording.Size(api.Quantity(l.MemoryUsedBytes>>20<<20)) + " of " + l.Memory
			}
		}
		body.Load = append(body.Load, l)
	}
	m.last, m.rates = used, rates
	// Nodes that are not ready are those that somebody looks for.
	slices.SortStableFunc(body.Load, func(a, b nodeLoad) int { return rank(a.Node) - rank(b.Node) })
	if !body.AllNodes {
		body.Load = body.Load[:min(len(body.Load), nodesShown)]
	}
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
	case n.State != "ready", n.Config == api.ConfigFailed, n.DiskWarning != "", n.TakesNoJobs != "":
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

// NodesText counts the nodes by their states. Of a cluster that the table cannot show whole, it also names those
// that are not ready.
func (b clusterBody) NodesText() string {
	names := map[string][]string{}
	var order []string
	for _, n := range b.Nodes {
		state := wording.NodeStateInWords(n)
		if names[state] = append(names[state], n.Name); len(names[state]) == 1 {
			order = append(order, state)
		}
	}
	for i, state := range order {
		order[i] = fmt.Sprintf("%d %s", len(names[state]), state)
		if len(b.Nodes) > nodesShown && state != "ready" {
			order[i] += " (" + hostlist.Fold(names[state]) + ")"
		}
	}
	return strings.Join(order, ", ")
}
