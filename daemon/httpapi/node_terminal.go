package httpapi

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
	"vcn/internal/caller"
)

// pathTerminal is an operation for plain requests, and a raw route for websockets.
const pathTerminal = api.PathReservations + "/{id}/nodes/{node}/terminal"

// Routes between hosts. The leader says who may sit where: GET ?reservation=REF&project=NAME&node=NAME with
// the header Authorization: place. It records ?from=ADDRESS, unless ?again=true says that the terminal is open already.
// The host that carries the node has the seat: a websocket as the public one, with the fields of place,
// ?from=ADDRESS and the header Authorization. It asks the leader itself. Only Raft peers get a seat without that header.
const (
	pathPlace = "/internal/terminal/place"
	pathSeat  = "/internal/terminal/seat"
)

const (
	terminalsMax = 8192             // terminals, relays and transfers on one listener
	placeTimeMax = 10 * time.Second // for opening a seat
)

// Terminal is somebody's seat at the serial port of a node.
type Terminal interface {
	// Next waits for what the node writes, or for news of who is there, and returns one of them.
	Next(ctx context.Context) (written []byte, state *api.TerminalState, err error)
	// Type sends bytes to the node if this seat has the keyboard.
	Type([]byte)
	// TakeOver gives this seat the keyboard.
	TakeOver()
	Leave()
}

// place is a seat that somebody may have.
type place struct{ Host, Reservation, Node, Name string }

type terminalIn struct {
	FindIn
	Node string `path:"node" maxLength:"100" doc:"name of the node, such as compute-1"`
}

func (s *Server) registerTerminal() {
	op := operation("nodeTerminal", http.MethodGet, pathTerminal, "Type at a node's serial console",
		"A websocket (RFC 6455). Binary messages are what the node writes, and what is typed, each of at most 64 KiB. "+
			"Text messages are JSON: TerminalState from the host, first of all and whenever it has changed, and TerminalRequest to it. "+
			"All see what the node writes. One types: whoever comes first, until another takes over. "+
			"A request that asks for no websocket is answered with what keeps its token from this terminal, or with 426 if nothing does.",
		http.StatusSwitchingProtocols, caller.OpenConsole, http.StatusNotFound, http.StatusConflict, http.StatusUpgradeRequired)
	op.Responses["101"] = s.websocketResponse("The terminal is open", reflect.TypeFor[api.TerminalState](), reflect.TypeFor[api.TerminalRequest]())
	add(s, op, func(ctx context.Context, in *terminalIn) (*nothing, error) {
		if _, err := s.placeOf(callerOf(ctx), in.FindIn, in.Node); err != nil {
			return nil, err
		}
		return nil, newProblem(http.StatusUpgradeRequired, api.CodeInvalid, "a terminal is a websocket", "ask for one, over HTTP/1.1, or use vcnctl node console --interactive")
	})
}

// placeOf returns where somebody may sit, by this host's state.
func (s *Server) placeOf(who caller.Caller, ref FindIn, node string) (place, error) {
	v := s.cfg.State.View()
	r, err := ownedReservations.find(v, who, ref)
	if err != nil {
		return place{}, err
	}
	n, err := carried(v, &r, node)
	if err != nil {
		return place{}, err
	}
	return place{Host: n.Host, Reservation: r.ID, Node: n.Name, Name: who.Name}, nil
}

// askPlace asks the leader where the bearer of a token may sit.
func (s *Server) askPlace(ctx context.Context, q accessRequest) (place, error) {
	return askLeader(ctx, s, pathPlace, q, s.placeFor)
}

// placeFor returns where the bearer of a token may sit.
func (s *Server) placeFor(ctx context.Context, q accessRequest) (_ place, err error) {
	q.route = "GET " + pathTerminal
	defer func() { s.auditAccess(ctx, q, err) }()
	who, p := s.admitHeader(q.auth, caller.OpenConsole)
	if p != nil {
		return place{}, p
	}
	return s.placeOf(who, q.ref, q.node)
}

// serveTerminal gives whoever asks for a websocket a seat, wherever the node is.
func (s *Server) serveTerminal(w http.ResponseWriter, r *http.Request) {
	if !upgrades(r) {
		s.route(w, r)
		return
	}
	answerHeaders(w.Header())
	if refusesOrigin(w, r) {
		return
	}
	ctx, end := s.untilStop(r)
	defer end(nil)
	q := accessRequest{auth: r.Header.Get("Authorization"), from: r.RemoteAddr, ref: FindIn{ID: r.PathValue("id"), Project: r.URL.Query().Get("project")}, node: r.PathValue("node")}
	at, seat, err := s.sit(ctx, q)
	if err != nil {
		writeProblem(w, err)
		return
	}
	defer seat.Leave()
	ws, err := websocket.Accept(w, r, nil)
	if err != nil {
		s.cfg.Log.Debug("cannot open terminal", "err", err)
		return
	}
	s.cfg.Log.Info("terminal opened", "node", at.Node, "reservation", at.Reservation, "by", at.Name, "from", r.RemoteAddr)
	go s.watchPlace(ctx, end, q, at)
	talk(ctx, ws, seat, hearAt(seat))
}

// watchPlace ends a terminal whose user has lost the right to it, or whose node has moved.
func (s *Server) watchPlace(ctx context.Context, end context.CancelCauseFunc, q accessRequest, at place) {
	q.ref, q.again = FindIn{ID: at.Reservation}, true
	p := s.awaitRefusal(ctx, func() error {
		now, err := s.askPlace(ctx, q)
		if err == nil && now.Host != at.Host {
			end(farewell(websocket.StatusServiceRestart, at.Node+" has moved to another host"))
		}
		return err
	})
	if p != nil {
		end(farewell(websocket.StatusPolicyViolation, p.Detail))
	}
}

// serveSeat answers another host, at which somebody has asked for a terminal.
func (s *Server) serveSeat(w http.ResponseWriter, r *http.Request) {
	ctx, end := s.untilStop(r)
	defer end(nil)
	v := r.URL.Query()
	q := accessRequest{auth: r.Header.Get("Authorization"), from: v.Get("from"), ref: FindIn{ID: v.Get("reservation")}, node: v.Get("node")}
	at, err := s.askPlace(ctx, q)
	if err != nil {
		writeProblem(w, err)
		return
	}
	go s.watchPlace(ctx, end, q, at)
	seat, err := s.sitHere(ctx, at)
	if err != nil {
		writeProblem(w, err)
		return
	}
	defer seat.Leave()
	ws, err := websocket.Accept(w, r, nil)
	if err != nil {
		s.cfg.Log.Debug("cannot open terminal for another host", "err", err)
		return
	}
	talk(ctx, ws, seat, hearAt(seat))
}

// sit takes a seat for the bearer of a token, wherever the node is. It asks the leader twice: first where the node is,
// and then from the node's host. Only the second question gets an entry in the audit trail.
func (s *Server) sit(ctx context.Context, q accessRequest) (at place, seat Terminal, err error) {
	lookup := q
	lookup.again = true
	if at, err = s.askPlace(ctx, lookup); err != nil {
		return at, nil, err
	}
	if at.Host != s.cfg.HostID {
		seat, err = s.sitThere(ctx, at, q.auth, q.from)
	} else if at, err = s.askPlace(ctx, q); err == nil {
		seat, err = s.sitHere(ctx, at)
	}
	return at, seat, err
}

func (s *Server) sitHere(ctx context.Context, at place) (Terminal, error) {
	if s.cfg.Terminal == nil {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "this host has no terminals", "")
	}
	ctx, cancel := context.WithTimeout(ctx, placeTimeMax)
	defer cancel()
	seat, err := s.cfg.Terminal(ctx, at.Reservation, at.Node, at.Name)
	if err != nil && asProblem(err).Code == api.CodeInternal {
		s.cfg.Log.Error("cannot open terminal", "node", at.Node, "err", err)
	}
	return seat, err
}

// sitThere takes a seat at another host, which has the leader check auth.
func (s *Server) sitThere(ctx context.Context, at place, auth, from string) (Terminal, error) {
	hosts := &http.Client{Transport: &http.Transport{DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return s.cfg.Cluster.DialContext(ctx, at.Host)
	}}}
	ctx, cancel := context.WithTimeout(ctx, decisionTimeMax+placeTimeMax+consoleSlack)
	defer cancel()
	query := url.Values{"reservation": {at.Reservation}, "node": {at.Node}, "from": {from}}
	ws, res, err := websocket.Dial(ctx, "https://"+at.Host+pathSeat+"?"+query.Encode(), &websocket.DialOptions{HTTPClient: hosts, HTTPHeader: http.Header{"Authorization": {auth}}})
	if err == nil {
		ws.SetReadLimit(stateBytesMax)
		return distant{ws}, nil
	}
	if p := (&api.Problem{}); res != nil && json.NewDecoder(res.Body).Decode(p) == nil && p.Detail != "" {
		return nil, p
	}
	s.cfg.Log.Debug("cannot open terminal at its host", "peer", at.Host, "err", err)
	return nil, newProblem(http.StatusServiceUnavailable, api.CodeInternal, "the host that carries "+at.Node+" does not answer", "try again in a moment")
}

// untilStop returns a context that also ends when this server stops.
func (s *Server) untilStop(r *http.Request) (context.Context, context.CancelCauseFunc) {
	ctx, end := context.WithCancelCause(r.Context())
	unhook := context.AfterFunc(s.life, func() { end(farewell(websocket.StatusGoingAway, "this host's vcnd stops")) })
	return ctx, func(why error) { unhook(); end(why) }
}

// upgrades reports whether a request asks for another protocol.
func upgrades(r *http.Request) bool { return r.Header.Get("Upgrade") != "" }

// refusesOrigin answers a request for a websocket that a page of another site makes, and reports whether it did.
func refusesOrigin(w http.ResponseWriter, r *http.Request) bool {
	from := r.Header.Get("Origin")
	foreign := upgrades(r) && from != "" && !sameHost(from, r.Host)
	if foreign {
		writeProblem(w, newProblem(http.StatusForbidden, api.CodeForbidden, "a page of another site may not open a terminal", ""))
	}
	return foreign
}

// sameHost reports whether a browser's page came from the host that it asks.
func sameHost(origin, host string) bool {
	u, err := url.Parse(origin)
	return err == nil && strings.EqualFold(u.Host, host)
}
