package httpapi

import (
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/daemon/people"
	"vcn/internal/caller"
)

// group is a group of routes with the calls of the leader that they need. Server has none of these
// calls, so a handler reaches only those that its group declares.
type group[C any] struct {
	*Server
	control C
}

// anyGroup is a group, or the Server for routes that need no call of the leader.
type anyGroup interface{ server() *Server }

func (s *Server) server() *Server { return s }

// Control is what New hands out to the groups. Errors are *api.Problem where the asker can do
// something about them.
type Control interface {
	present.Source
	bookingControl
	changeControl
	seriesControl
	calendarControl
	nodeControl
	hostControl
	rebootControl
	restartControl
	shutdownControl
	agentControl
	volumeControl
	ownerControl
	deletionControl
	erasureControl
	projectControl
	approvalControl
	wasteControl
	imageControl
	rollControl
	codeControl
	linkControl
	entranceControl
	tokenControl
	installControl
	doctorControl
	poolControl
	caControl
	snapshotControl
	People() *people.Service
}

func (s *Server) registerOperations(c Control) {
	bookingRoutes{s, c}.registerReservations()
	changeRoutes{s, c}.registerChanges()
	nodeRoutes{s, c}.registerNodes()
	s.registerTerminal()
	s.registerApps()
	entranceRoutes{s, c}.registerShell()
	entranceRoutes{s, c}.registerSSH()
	entranceRoutes{s, c}.registerFiles()
	s.registerUsage()
	s.registerClusterPackages()
	s.registerAccountUsage()
	s.registerClusterJobs()
	wasteRoutes{s, c}.registerLedger()
	bookingRoutes{s, c}.registerOffers()
	approvalRoutes{s, c}.registerApprovals()
	seriesRoutes{s, c}.registerSeries()
	s.registerCourses()
	codeRoutes{s, c}.registerCodes()
	linkRoutes{s, c}.registerLinks()
	linkRoutes{s, c}.registerWorkspaces()
	linkRoutes{s, c}.registerOpenings()
	linkRoutes{s, c}.registerFileAccess()
	loginRoutes{s, c.People()}.registerLogin()
	loginRoutes{s, c.People()}.registerMe()
	memberRoutes{s, c.People()}.registerInvitations()
	calendarRoutes{s, c}.registerCalendar()
	volumeRoutes{s, c}.registerVolumes()
	volumeRoutes{s, c}.registerStorage()
	volumeRoutes{s, c}.registerVolumeOwnership()
	ownerRoutes{s, c}.registerCourseOwnership()
	deletionRoutes{s, c}.registerDeletion()
	erasureRoutes{s, c}.registerErasure()
	hostRoutes{s, c}.registerHosts()
	shutdownRoutes{s, c}.registerShutdowns()
	hostRoutes{s, c}.registerDrain()
	rebootRoutes{s, c}.registerReboots()
	s.registerGuests()
	s.registerChecks()
	poolRoutes{s, c}.registerPools()
	projectRoutes{s, c}.registerProjects()
	memberRoutes{s, c.People()}.registerMembers()
	personRoutes{s, c.People()}.registerPeople()
	caRoutes{s, c}.registerCA()
	tokenRoutes{s, c}.registerTokens()
	snapshotRoutes{s, c}.registerSnapshots()
	restartRoutes{s, c}.registerRestart()
	s.registerPprof()
	installRoutes{s, c}.registerInstalls()
	doctorRoutes{s, c}.registerDoctor()
	doctorRoutes{s, c}.registerReport()
	s.registerAudit()
	s.registerSearch()
	rollRoutes{s, c}.registerRolls()
	imageRoutes{s, c}.registerImported()
	imageRoutes{s, c}.registerImages()
}

// patternAPI matches the operations of the API, on both listeners.
const patternAPI = "/v1/"

// rawRoute is a route of the public listener that is no operation of the OpenAPI document.
type rawRoute struct {
	pattern string
	action  caller.Action
	serve   http.HandlerFunc
}

// publicRoutes are served before any token is read. Those that take a token pass it to admit. Those that
// compute more than a constant answer are wrapped in working.
func (s *Server) publicRoutes(c Control) []rawRoute {
	return []rawRoute{
		{patternAPI, caller.Relay, s.route},
		{"GET " + pathTerminal, caller.Relay, s.serveTerminal},
		{"POST " + pathApp, caller.Relay, s.routeApp},
		{"GET " + api.PathHealth, caller.Public, doctorRoutes{s, c}.serveHealth},
		{"GET " + api.PathMetric, caller.Public, working(wasteRoutes{s, c}.serveMetrics)},
		{"GET " + api.PathDocs, caller.Public, s.serveDocs},
		{"GET /openapi.json", caller.Public, s.serveOpenAPI},
		{"/", caller.Public, s.noRoute},
	}
}

// publicListener returns the handler of the public listener. It panics if a route names an action that
// needs a token.
func (s *Server) publicListener(routes []rawRoute) http.Handler {
	mux := http.NewServeMux()
	for _, route := range routes {
		if !caller.Anybody.Has(route.action) {
			panic("route " + route.pattern + " names no action that anybody may do")
		}
		mux.Handle(route.pattern, s.inFlight(compressed(route.serve)))
	}
	return s.observed(mux)
}
