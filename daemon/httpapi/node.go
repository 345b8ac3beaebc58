package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

type nodeRoutes group[nodeControl]

type nodeControl interface {
	Power(ctx context.Context, who caller.Caller, id string, req api.PowerRequest) (*model.Reservation, error)
	Reinstall(ctx context.Context, who caller.Caller, id string, req api.ReinstallRequest) (*model.Reservation, error)
	AskNodes(ctx context.Context, id string, req api.AskNodesRequest) error
}

// pathConsole is the route on which a host hands the leader the console of a node that it
// carries: GET ?reservation=ID&node=NAME, with the fields of ConsoleQuery.
const pathConsole = "/internal/console"

const (
	consoleAnswerMax = 8 << 20 // bytes: text is up to six times as long in JSON
	consoleSlack     = 10 * time.Second
)

// ConsoleQuery selects a part of a console: the last Lines, or the text that follows After.
// The answer waits for such text, at most for Wait.
type ConsoleQuery struct {
	After string
	Lines int
	Wait  time.Duration
}

func (s nodeRoutes) registerNodes() {
	s.registerUpdates()
	one := api.PathReservations + "/{id}"
	addRequest(s, repeats(withKey, operation("powerNodes", http.MethodPost, one+"/power", "Restart, stop or start nodes",
		"It is done to all nodes that are named, or to none. Their disks stay. Nodes are asked to power off, and are cut off after a minute in which they write nothing, or after five minutes. "+
			"A node that is stopped keeps its place, and stays off until it is started, or its cluster is parked. "+
			"With an Idempotency-Key, repeating the same request restarts nothing again.", 202, caller.Power, http.StatusNotFound)), onNodes(s, s.control.Power))
	addRequest(s, repeats(withKey, operation("reinstallNodes", http.MethodPost, one+"/reinstall", "Give nodes new disks",
		"It is done to all nodes that are named, or to none. A worker is drained first, as one that leaves the cluster. Then it gets a new disk from the latest image of the cluster's rolls and packages, "+
			"and starts under the same name, addresses and keys. "+
			"The old disk of the frontend, of a login node, of a node with kept disks, or on a silent store becomes the deleted volume CLUSTER.NODE; that of a plain worker is removed. "+
			"A request that would lose files of /scratch, or whose old disks cannot be kept, is refused with data_loss unless allowDataLoss has the reservation's name. "+
			"The frontend takes along what its rolls keep, such as the queue; it is refused if the homes are on its own disk. "+
			"Asking again for a worker that still drains changes its deadline.", 202, caller.Reinstall, http.StatusNotFound)), onNodes(s, s.control.Reinstall))
	add(s, operation("nodeConsole", http.MethodGet, one+"/nodes/{node}/console", "What a node wrote to its serial console",
		"The last lines; or, with after, what follows, at most 1 MiB of it. If nothing follows yet, the answer waits for it, at most as long as wait. "+
			"It is the guest's own text: it may have control sequences in it.", 200, caller.ReadConsole, http.StatusNotFound, http.StatusConflict), s.nodeConsole)
}

// onNodes returns the handler that has a request done to nodes of the reservation of its path.
func onNodes[T any](s nodeRoutes, do func(context.Context, caller.Caller, string, T) (*model.Reservation, error)) handler[findKeyedIn, T, oneOf[api.Reservation]] {
	return func(ctx context.Context, in *findKeyedIn, req T) (*oneOf[api.Reservation], error) {
		return s.toReservation(ctx, in.FindIn, func(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error) {
			return do(ctx, who.WithKey(in.Key), id, req)
		})
	}
}

type consoleIn struct {
	FindIn
	WaitIn
	Node  string `path:"node" maxLength:"100" doc:"name of the node, such as compute-1"`
	Lines int    `query:"lines" minimum:"0" maximum:"10000" doc:"how many lines at most; default 100"`
	After string `query:"after" maxLength:"60" doc:"position of an earlier answer: what follows it"`
}

func (s nodeRoutes) nodeConsole(ctx context.Context, in *consoleIn) (*oneOf[api.Console], error) {
	wait, err := in.duration()
	if err != nil {
		return nil, err
	}
	q := ConsoleQuery{After: in.After, Lines: in.Lines, Wait: wait}
	switch {
	case q.After != "" && q.Lines != 0:
		return nil, oneWrong("lines", strconv.Itoa(q.Lines), "nothing with after: all that follows is answered")
	case q.Lines == 0:
		q.Lines = api.ConsoleLinesDefault
	}
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, callerOf(ctx), in.FindIn)
	if err != nil {
		return nil, err
	}
	n, err := carried(v, &r, in.Node)
	if err != nil {
		return nil, err
	}
	out, err := s.consoleAt(ctx, n.Host, r.ID, n.Name, q)
	return &oneOf[api.Console]{at(v.Index()), out}, err
}

// carried returns a node of a cluster if a living host carries it.
func carried(v *fsm.View, r *model.Reservation, name string) (*model.Node, error) {
	var n *model.Node
	var names []string
	for i := range r.Nodes {
		if names = append(names, r.Nodes[i].Name); r.Nodes[i].Name == name {
			n = &r.Nodes[i]
		}
	}
	if n == nil {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("%s has no node %.100s", r.Name, name),
			fmt.Sprintf("it has %.2000s", strings.Join(names, ", ")))
	}
	if !r.Bound || !r.Live() || n.Host == "" {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("%s is %s: no host carries its nodes", r.Name, r.State), "")
	}
	if h, ok := v.Host(n.Host); ok && h.Status != model.HostAlive {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, fmt.Sprintf("host %s, which carries %s and has its console, is %s", h.Name, name, h.Status), "")
	}
	return n, nil
}

// consoleAt reads a console at the host that has it.
func (s nodeRoutes) consoleAt(ctx context.Context, host, reservation, node string, q ConsoleQuery) (api.Console, error) {
	defer limit.Yield(ctx)()
	if host == s.cfg.HostID {
		return s.readConsole(ctx, reservation, node, q)
	}
	var out api.Console
	ctx, cancel := context.WithTimeout(ctx, q.Wait+consoleSlack)
	defer cancel()
	query := url.Values{"reservation": {reservation}, "node": {node}, "after": {q.After}, "lines": {strconv.Itoa(q.Lines)}, "wait": {q.Wait.String()}}
	err := s.askHost(ctx, host, pathConsole+"?"+query.Encode(), "", consoleAnswerMax, &out)
	var p *api.Problem
	if err != nil && !errors.As(err, &p) {
		s.cfg.Log.Debug("cannot read console", "peer", host, "err", err)
		err = newProblem(http.StatusServiceUnavailable, api.CodeInternal, "the host that carries "+node+" does not answer", "try again in a moment")
	}
	return out, err
}

func (s *Server) readConsole(ctx context.Context, reservation, node string, q ConsoleQuery) (api.Console, error) {
	if s.cfg.Console == nil {
		return api.Console{}, newProblem(http.StatusNotFound, api.CodeNotFound, "this host keeps no consoles", "")
	}
	return s.cfg.Console(ctx, reservation, node, q)
}

// serveConsole answers the host that leads, which has seen to who may read it.
func (s *Server) serveConsole(w http.ResponseWriter, r *http.Request) {
	v := r.URL.Query()
	lines, err1 := strconv.Atoi(v.Get("lines"))
	wait, err2 := time.ParseDuration(v.Get("wait"))
	if err1 != nil || err2 != nil || lines < 1 || lines > api.ConsoleLinesMax {
		writeProblem(w, oneWrong("lines, wait", v.Get("lines")+", "+v.Get("wait"), fmt.Sprintf("a number up to %d, and a length such as 30s", api.ConsoleLinesMax)))
		return
	}
	q := ConsoleQuery{After: v.Get("after"), Lines: lines, Wait: min(max(wait, 0), waitSecondsMax*time.Second)}
	out, err := s.readConsole(r.Context(), v.Get("reservation"), v.Get("node"), q)
	if err != nil && asProblem(err).Code == api.CodeInternal {
		s.cfg.Log.Error("cannot read console", "node", v.Get("node"), "err", err)
	}
	s.reply(w, r, out, err)
}
