package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

// pathMeters is the route on which a host hands the leader what nodes that it carries have
// used: GET ?reservation=ID[&history=true]: hostUsage.
const pathMeters = "/internal/meters"

// Bounds of collecting what the nodes of one cluster use.
const (
	meterHostsMax   = 32              // hosts that are asked at once
	meterHostMax    = 3 * time.Second // for one host's answer
	meterAllMax     = 8 * time.Second // for all
	meterDroppedMax = time.Second     // for the gateway, when a reservation is shown
	meterAnswerMax  = 8 << 20         // bytes of one host's answer
	// sampleSettles is how long hosts may take for a sample. A younger sum would lack some of them.
	sampleSettles = 5 * time.Second
)

// Metered is a node that a host carries, with what it has used.
type Metered struct {
	Reservation string `json:"reservation"` // its id
	Cluster     string `json:"cluster"`     // the reservation's name
	Project     string `json:"project"`
	Node        string `json:"node"`
	api.Counters
	FileSystems []api.FileSystem `json:"fileSystems,omitempty"`
}

// hostUsage is one host's part of what a cluster has used.
type hostUsage struct {
	Items   []Metered       `json:"items"`
	History api.LoadHistory `json:"history,omitzero"`
}

type usageQuery struct {
	FindIn
	History bool `query:"history" doc:"also the load of the last 30 minutes"`
	Day     bool `query:"day" doc:"also the load of the last day; all hosts are asked for it"`
}

// historyKind says which history a host sends with its counters. The values are those of the parameter history.
type historyKind string

const (
	noHistory     historyKind = "false"
	recentHistory historyKind = "true"
	dayHistory    historyKind = "day"
)

func (s *Server) registerUsage() {
	add(s, operation("getUsage", http.MethodGet, api.PathReservations+"/{id}/usage", "What the nodes of a running cluster have used",
		"Processor, memory, disks and network of each node, as its host's hypervisor counts them. A rate is the difference of two answers. "+
			"Hosts read the counters when they are asked, at most once a second. "+
			"A host that does not answer within seconds leaves its nodes without counters, and a message says so.", 200, caller.Read,
		http.StatusNotFound, http.StatusConflict), s.usage)
}

func (s *Server) usage(ctx context.Context, in *usageQuery) (*oneOf[api.Usage], error) {
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, callerOf(ctx), in.FindIn)
	if err != nil {
		return nil, err
	}
	if !r.Bound || !r.Live() || r.State == api.StateParked {
		return nil, notRunning(&r)
	}
	show := s.presenter(v)
	out := api.Usage{ID: r.ID, Name: r.Name, Nodes: make([]api.NodeUsage, len(r.Nodes))}
	byHost := map[string][]*api.NodeUsage{}
	for i, n := range r.Nodes {
		state, _ := n.Shown()
		out.Nodes[i] = api.NodeUsage{Name: n.Name, Host: show.HostName(n.Host), State: state, DiskWarning: n.Full}
		byHost[n.Host] = append(byHost[n.Host], &out.Nodes[i])
	}
	var history api.LoadHistory
	if out.FileSystems, history = s.collect(ctx, v, r.ID, historyKind(strconv.FormatBool(in.History)), byHost); in.History {
		out.History = new(history.Until(time.Now().Add(-sampleSettles)))
	}
	if in.Day {
		out.Day = s.collectDay(ctx, v, r.ID)
	}
	return &oneOf[api.Usage]{at(v.Index()), out}, nil
}

// collectDay asks all hosts, because nodes may have left them.
func (s *Server) collectDay(ctx context.Context, v *fsm.View, reservation string) *api.LoadHistory {
	hosts := map[string][]*api.NodeUsage{}
	for _, h := range v.Machines() {
		hosts[h.ID] = nil
	}
	_, day := s.collect(ctx, v, reservation, dayHistory, hosts)
	return new(day.Within(time.Now().Add(-sampleSettles), api.LoadDayKept))
}

// dropped asks the gateway of a closed cluster how many packets it has dropped. It returns nil without an answer.
func (s *Server) dropped(ctx context.Context, v *fsm.View, r *model.Reservation) *int64 {
	ctx, cancel := context.WithTimeout(ctx, meterDroppedMax)
	defer cancel()
	frontend := api.NodeUsage{Name: r.Nodes[0].Name}
	if s.collect(ctx, v, r.ID, noHistory, map[string][]*api.NodeUsage{r.Nodes[0].Host: {&frontend}}); frontend.Counters == nil {
		return nil
	}
	return &frontend.Counters.DroppedPackets
}

// notRunning says why a reservation has no nodes that use anything.
func notRunning(r *model.Reservation) *api.Problem {
	var next []api.Remedy
	switch {
	case r.State == api.StateParked:
		next = append(next, wording.RunWith("bring it back", "resume "+r.Name))
	case r.State == api.StateBooked:
		next = append(next, wording.Do("its nodes are started from "+r.Provision.UTC().Format(time.RFC3339)+" on"))
	}
	return newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%s is %s: its nodes do not run", r.Name, r.State), "").Advise(next...)
}

// collect asks the hosts that carry nodes of a cluster, and fills in what they say. It returns
// the nodes' file systems and their history within meterAllMax, however many hosts are silent.
func (s *Server) collect(ctx context.Context, v *fsm.View, reservation string, kind historyKind, byHost map[string][]*api.NodeUsage) (systems []api.FileSystem, history api.LoadHistory) {
	defer limit.Yield(ctx)()
	ctx, cancel := context.WithTimeout(ctx, meterAllMax)
	defer cancel()
	slots := make(chan struct{}, meterHostsMax)
	var wg sync.WaitGroup
	var mu sync.Mutex // of systems and history
	for host, nodes := range byHost {
		missing := "it has no machine now"
		h, known := v.Host(host)
		switch {
		case !known:
			missing = "no host carries it yet"
		case h.Status != model.HostAlive:
			missing = fmt.Sprintf("host %s is %s", h.Name, h.Status)
		default:
			wg.Go(func() {
				used, err := s.metersAt(ctx, slots, host, reservation, kind)
				if err != nil {
					s.cfg.Log.Debug("cannot read meters", "peer", host, "err", err)
					missing = fmt.Sprintf("host %s does not answer", h.Name)
				}
				mu.Lock()
				defer mu.Unlock()
				systems, history = append(systems, fill(nodes, used.Items, missing)...), history.Plus(used.History)
			})
			continue
		}
		fill(nodes, nil, missing)
	}
	wg.Wait()
	slices.SortStableFunc(systems, func(a, b api.FileSystem) int { return strings.Compare(a.Node, b.Node) })
	return systems, history
}

// fill gives each node its counters, or the reason why it has none. It returns their file systems.
func fill(nodes []*api.NodeUsage, used []Metered, missing string) (systems []api.FileSystem) {
	byName := make(map[string]*Metered, len(used))
	for i := range used {
		byName[used[i].Node] = &used[i]
	}
	for _, n := range nodes {
		if m := byName[n.Name]; m != nil {
			n.Counters, systems = &m.Counters, append(systems, m.FileSystems...)
		} else {
			n.Message = missing
		}
	}
	return systems
}

// metersAt reads what a host's nodes of one reservation have used, once a slot is free.
func (s *Server) metersAt(ctx context.Context, slots chan struct{}, host, reservation string, kind historyKind) (hostUsage, error) {
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return hostUsage{}, ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, meterHostMax)
	defer cancel()
	if host == s.cfg.HostID {
		return s.ownUsage(ctx, reservation, kind)
	}
	var out hostUsage
	q := url.Values{"reservation": {reservation}, "history": {string(kind)}}
	err := s.askHost(ctx, host, pathMeters+"?"+q.Encode(), "", meterAnswerMax, &out)
	return out, err
}

// ownUsage returns this host's part of what a cluster has used.
func (s *Server) ownUsage(ctx context.Context, reservation string, kind historyKind) (out hostUsage, err error) {
	if kind == dayHistory && s.cfg.DayOfLoad != nil {
		return hostUsage{History: s.cfg.DayOfLoad(reservation)}, nil
	}
	if kind == recentHistory && s.cfg.LoadHistory != nil {
		out.History = s.cfg.LoadHistory(reservation)
	}
	out.Items, err = s.readMeters(ctx, reservation)
	return out, err
}

// readMeters returns what nodes of this host have used: those of one reservation, or all.
func (s *Server) readMeters(ctx context.Context, reservation string) ([]Metered, error) {
	defer limit.Yield(ctx)()
	if s.cfg.Meters == nil {
		return nil, errors.New("this host has no meters")
	}
	all, err := s.cfg.Meters(ctx)
	if err != nil {
		return nil, err
	}
	out := []Metered{}
	for _, m := range all {
		if reservation == "" || m.Reservation == reservation {
			out = append(out, m)
		}
	}
	return out, nil
}

// serveMeters answers the host that leads, which has seen to who may read them.
func (s *Server) serveMeters(w http.ResponseWriter, r *http.Request) {
	reservation := r.URL.Query().Get("reservation")
	if reservation == "" {
		writeProblem(w, oneWrong("reservation", "", "the id of a reservation"))
		return
	}
	used, err := s.ownUsage(r.Context(), reservation, historyKind(r.URL.Query().Get("history")))
	if err != nil {
		s.cfg.Log.Warn("cannot read meters", "err", err)
		writeProblem(w, newProblem(http.StatusServiceUnavailable, api.CodeInternal, "this host cannot read its meters now", ""))
		return
	}
	s.reply(w, r, used, nil)
}
