package httpapi

import (
	"errors"
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/agentclient"
	"vcn/internal/hostroute"
)

// routeForHosts is a route of the listener between hosts.
type routeForHosts struct {
	pattern string
	callers hostroute.Callers
	serve   http.HandlerFunc
}

// internalRoutes are served to other hosts. What only the leader asks is open to all peers, because a host
// outside the Raft group hears of a new leader late.
func (s *Server) internalRoutes(c Control) []routeForHosts {
	return []routeForHosts{
		{"GET " + agentclient.PathAssignment, hostroute.Self, agentRoutes{s, c}.serveAssignment},
		{"POST " + agentclient.PathReport, hostroute.Self, agentRoutes{s, c}.serveReport},
		{"POST " + agentclient.PathHoldings, hostroute.Self, agentRoutes{s, c}.serveHoldings},
		{"POST " + agentclient.PathJobs, hostroute.Self, agentRoutes{s, c}.serveJobs},
		{"POST " + agentclient.PathJobUse, hostroute.Self, agentRoutes{s, c}.serveJobUse},
		{"POST " + agentclient.PathRegister, hostroute.Self, agentRoutes{s, c}.serveRegister},
		{"POST " + agentclient.PathRenew, hostroute.Self, agentRoutes{s, c}.serveRenew},
		{"POST " + agentclient.PathLease, hostroute.Self, agentRoutes{s, c}.serveLease},
		{"POST " + agentclient.PathVouch, hostroute.Self, s.serveVouch},
		{"POST " + PathOperatorToken, hostroute.Self, tokenRoutes{s, c}.serveOperatorToken},

		{"GET " + pathConsole, hostroute.Peers, s.serveConsole},
		{"GET " + pathImagePackages + "{digest}", hostroute.Peers, s.serveImagePackages},
		{"GET " + pathMeters, hostroute.Peers, s.serveMeters},
		{"POST " + pathSlices, hostroute.Peers, s.serveSlices},
		{"GET " + pathClusterJobs, hostroute.Peers, s.serveClusterJobs},
		{"GET " + pathReportPart, hostroute.Peers, s.serveReportPart},
		{"GET " + pathPprof, hostroute.Peers, s.servePprof},
		{"POST " + pathRestart, hostroute.Peers, s.serveRestart},
		{"POST " + pathInstalls, hostroute.Peers, s.serveInstalls},

		{patternAPI, hostroute.Bearer, s.serveForwarded},
		{"GET " + agentclient.PathRolls + "/{digest}", hostroute.Bearer, s.serveRoll},
		{"GET " + pathPlace, hostroute.Bearer, serveDecision(s, s.placeFor)},
		{"GET " + pathSeat, hostroute.Bearer, s.serveSeat},
		{"GET " + pathEntrance, hostroute.Bearer, serveDecision(s, entranceRoutes{s, c}.entranceFor)},
		{"GET " + pathSSHGrant, hostroute.Bearer, serveDecision(s, entranceRoutes{s, c}.sshGrantFor)},
		{"GET " + pathRelay, hostroute.Bearer, s.serveRelay},
		{"GET " + pathAppGrant, hostroute.Bearer, serveDecision(s, entranceRoutes{s, c}.appGrantFor)},
		{"GET " + pathImport, hostroute.Bearer, serveDecision(s, imageRoutes{s, c}.decideImport)},
		{"GET " + pathWho, hostroute.Bearer, serveDecision(s, s.bearerFor)},

		{"GET " + pathName, hostroute.AnyHost, s.serveName}, // DNS tells anybody the same
		{"/", hostroute.AnyHost, s.noRoute},
	}
}

// Bounds of the hosts' own requests at the listener between hosts. More are answered 503.
const (
	hostRequestsMax    = 1024
	assignmentPollsMax = 4096 // hosts that wait for their assignment at one peer
)

// internalListener returns the router of the listener between hosts. A forwarded request counts against the share
// of its caller. So whatever the public does, the hosts reach each other.
func (s *Server) internalListener(c Control) *hostroute.Mux {
	mux := hostroute.NewMux(s.cfg.Hosts.Identify)
	slots := hostSlots{make(chan struct{}, hostRequestsMax), make(chan struct{}, assignmentPollsMax), make(chan struct{}, terminalsMax)}
	for _, route := range s.internalRoutes(c) {
		serve := route.serve
		if route.pattern != patternAPI {
			serve = slots.bound(serve)
		}
		mux.Handle(route.pattern, route.callers, s.observed(serve).ServeHTTP)
	}
	return mux
}

// hostSlots has a slot for each request of another host. Polls for assignments and relays last, so they have their own.
type hostSlots struct{ requests, polls, relays chan struct{} }

// bound returns a handler that serves a request if a slot is free, and refuses it otherwise.
func (h hostSlots) bound(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		slots := h.requests
		switch {
		case r.URL.Path == agentclient.PathAssignment:
			slots = h.polls
		case upgrades(r):
			slots = h.relays
		}
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
			next(w, r)
		default:
			w.Header().Set("Retry-After", fmt.Sprint(retryAfterSeconds))
			writeProblem(w, newProblem(http.StatusServiceUnavailable, api.CodeInternal,
				fmt.Sprintf("this host serves %d requests already", cap(slots)), "try again in a moment, or ask another host"))
		}
	}
}

// Hosts is what this host knows for certain of the hosts that call it.
type Hosts interface {
	// Identify is a hostroute.Identify.
	Identify(*http.Request) (hostroute.Sender, bool)
	// SignByCA signs a statement with the key of the site's CA. Only Raft peers have it.
	SignByCA(statement []byte) ([]byte, error)
	// SignedByCA reports whether a signature is from SignByCA of any host.
	SignedByCA(statement, signature []byte) bool
}

// noHosts is the Hosts of a server that is alone.
type noHosts struct{}

func (noHosts) Identify(*http.Request) (hostroute.Sender, bool) { return hostroute.Sender{}, false }
func (noHosts) SignByCA([]byte) ([]byte, error)                 { return nil, errors.ErrUnsupported }
func (noHosts) SignedByCA(_, _ []byte) bool                     { return false }

// peer returns the id of the host that has sent an internal request.
func (s *Server) peer(r *http.Request) string { return hostroute.SenderOf(r.Context()).Host }
