package httpapi

import (
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/agentclient"
	"vcn/internal/caller"
)

// rawRoute is a route of a listener that is no operation of the OpenAPI document.
type rawRoute struct {
	pattern string
	action  caller.Action
	serve   http.HandlerFunc
}

// publicRoutes are served before any token is read. Those that take a token pass it to admit.
func (s *Server) publicRoutes() []rawRoute {
	return []rawRoute{
		{"/v1/", caller.Relay, s.route},
		{"GET " + pathTerminal, caller.Relay, s.serveTerminal},
		{"POST " + pathApp, caller.Relay, s.routeApp},
		{"GET " + api.PathHealth, caller.Public, s.serveHealth},
		{"GET " + api.PathMetric, caller.Public, s.serveMetrics},
		{"GET " + api.PathDocs, caller.Public, s.serveDocs},
		{"GET /openapi.json", caller.Public, s.serveOpenAPI},
		{"/", caller.Public, s.noRoute},
	}
}

// internalRoutes are served to other hosts.
func (s *Server) internalRoutes() []rawRoute {
	return []rawRoute{
		{"/v1/", caller.Cooperate, s.serveForwarded},
		{"GET " + agentclient.PathAssignment, caller.Cooperate, s.serveAssignment},
		{"POST " + agentclient.PathReport, caller.Cooperate, s.serveReport},
		{"POST " + agentclient.PathRegister, caller.Cooperate, s.serveRegister},
		{"GET " + agentclient.PathRolls + "/{digest}", caller.Cooperate, s.serveRoll},
		{"GET " + pathConsole, caller.Cooperate, s.serveConsole},
		{"GET " + pathPlace, caller.Cooperate, serveDecision(s, s.placeFor)},
		{"GET " + pathSeat, caller.Cooperate, s.serveSeat},
		{"GET " + pathEntrance, caller.Cooperate, serveDecision(s, s.entranceFor)},
		{"GET " + pathRelay, caller.Cooperate, s.serveRelay},
		{"GET " + pathAppGrant, caller.Cooperate, serveDecision(s, s.appGrantFor)},
		{"GET " + pathImport, caller.Cooperate, serveDecision(s, s.decideImport)},
		{"GET " + pathMeters, caller.Cooperate, s.serveMeters},
		{"GET " + pathWho, caller.Cooperate, s.serveWho},
		{"GET " + pathName, caller.Cooperate, s.serveName},
		{"POST " + agentclient.PathRenew, caller.Cooperate, s.serveRenew},
		{"POST " + agentclient.PathLease, caller.Cooperate, s.serveLease},
		{"POST " + agentclient.PathVouch, caller.Cooperate, s.serveVouch},
		{"POST " + PathOperatorToken, caller.Cooperate, s.serveOperatorToken},
		{"POST " + pathRestart, caller.Cooperate, s.serveRestart},
		{"POST " + pathInstalls, caller.Cooperate, s.serveInstalls},
		{"/", caller.Public, s.noRoute},
	}
}

// listener returns the handler of a listener whose clients have a role at most. It panics if a route
// names no action of that role.
func (s *Server) listener(role caller.Role, routes []rawRoute) http.Handler {
	mux := http.NewServeMux()
	for _, route := range routes {
		if !role.Has(route.action) {
			panic("route " + route.pattern + " names no action of the role " + string(role))
		}
		mux.HandleFunc(route.pattern, s.guardRaw(role, route))
	}
	return s.bounded(mux)
}
