package api

import "time"

// The routes under a host's API address. Lists answer List[T]. Errors are
// Problem (application/problem+json). Every request but Join, health, metrics
// and documentation carries "Authorization: Bearer TOKEN".
const (
	PathStatus       = "/v1/status"       // GET Status
	PathReservations = "/v1/reservations" // GET List[Reservation] (?project= &all=true); POST Spec (?dryRun=true answers Plan; header Idempotency-Key) 201 Reservation
	// PathReservations/{id or name}: GET Reservation (?index=N&wait=30s waits for a change after N); DELETE 202 Reservation
	// PathReservations/{id or name}/events: GET EventList (?after=N&wait=30s)
	// PathReservations/{id or name}: PATCH Change (?dryRun=true answers ChangePlan; ?allowDataLoss=NAME) 200 Reservation
	// PathReservations/{id or name}/park: POST ParkRequest 202 Reservation
	// PathReservations/{id or name}/patch: POST PatchMoveRequest 200 Reservation
	// PathReservations/{id or name}/keep: POST 200 Reservation
	// PathReservations/{id or name}/resume: POST Slot (?dryRun=true answers Plan; header Idempotency-Key) 200 Reservation
	// PathReservations/{id or name}/codes: GET List[KeyCode]; POST CodesRequest 201 List[KeyCode]; DELETE /{account} 204
	// PathReservations/{id or name}/explain: GET Explanation
	// PathReservations/{id or name}/power: POST PowerRequest 202 Reservation
	// PathReservations/{id or name}/reinstall: POST ReinstallRequest 202 Reservation
	// PathReservations/{id or name}/nodes/{name}/console: GET Console (?lines=N; ?after=POSITION&wait=30s waits for what follows)
	// PathReservations/{id or name}/nodes/{name}/terminal: GET, a websocket: bytes both ways, TerminalState from the host, TerminalRequest to it
	// PathReservations/{id or name}/usage: GET Usage
	// POST takes ?offer=ID instead of a body (?name= renames) and ?waitFor=DURATION; a Spec with slot.repeat answers 201 SeriesResult (?partial=true books those that fit)
	PathOffers       = "/v1/offers"     // GET List[Offer]; POST OfferRequest: OfferList; GET /{id} Offer; DELETE /{id} 204 gives a hold back
	PathSeries       = "/v1/series"     // GET List[Series]; GET /{id or name} Series; PATCH /{id} Change (of all that have not begun; ?dryRun=true) SeriesResult; DELETE /{id} cancels what has not begun, 202 Series
	PathLedger       = "/v1/ledger"     // GET LedgerReport (?from= &until= &by= &project=)
	PathLedgerExport = "/v1/ledger.csv" // GET the same as text/csv (&format=csv|focus)
	PathPrices       = "/v1/prices"     // GET Prices; POST PriceRequest: Prices; DELETE /{from} Prices
	PathWaste        = "/v1/waste"      // GET Waste (?weeks=)

	PathCalendar = "/v1/calendar"     // GET Calendar (?from= &until= &project=)
	PathOverview = "/v1/overview"     // GET Overview (?from= &until= &project= &by=class|host &steps= &skip= &slots=)
	PathFeed     = "/v1/calendar.ics" // GET iCalendar (RFC 5545); an operator's or project's token as bearer, or ?feed=KEY
	PathFeeds    = "/v1/feeds"        // POST FeedRequest 201 Feed: a URL that shows one project's calendar and nothing else
	PathVolumes  = "/v1/volumes"      // GET List[Volume] (?project=); POST VolumeRequest 201 Volume (header Idempotency-Key); GET /{id or name} Volume; PATCH VolumeChange 200 Volume; DELETE 202 Volume
	// PathVolumes/{id or name}/open: POST 200 OpenedFiles
	PathPolicy = "/v1/policy" // GET Policy; PUT Policy (operators)
	// PathProjects/{name}/members: GET List[ProjectMember]; POST MemberRequest: ProjectMember; /{who}: DELETE ProjectMember
	PathProjects   = "/v1/projects"    // GET List[Project]; POST ProjectSpec 201 ProjectDetail; /{name}: GET ProjectDetail, PUT ProjectSpec, DELETE 204; POST /{name}/suspend SuspendRequest, /{name}/resume
	PathEvents     = "/v1/events"      // GET EventList (?after=N&wait=30s)
	PathHosts      = "/v1/hosts"       // GET List[Host]; POST /{id or name}/peer/bar and /peer/allow PeerRequest, /{id or name}/cordon CordonRequest, /{id or name}/uncordon UncordonRequest: Host; /{id or name}/forget ForgetRequest: HostLoss (?dryRun=true), /{id or name}/maintenance MaintenanceRequest: MaintenancePlan (?dryRun=true); DELETE /{id or name}/maintenance/{id} 204; /{id or name}/drain: GET Drain, POST DrainRequest 202 Drain, DELETE 204
	PathInstalls   = "/v1/installs"    // GET List[Install]; POST InstallRequest 202 Install; POST /{mac}/erase EraseRequest 200 Install; DELETE /{mac} 204
	PathShutdowns  = "/v1/shutdowns"   // GET List[Shutdown]; POST ShutdownRequest: Shutdown (?dryRun=true); DELETE /{id} 204
	PathLeases     = "/v1/leases"      // GET List[Lease]
	PathImages     = "/v1/images"      // GET List[Image]; POST ImageRequest 202 List[Image]
	PathRolls      = "/v1/rolls"       // GET List[Roll]; GET /{name or name@version} Roll; POST the roll's files (a tar, compressed with gzip) 201 Roll; DELETE /{name@version} 204
	PathRollChecks = "/v1/roll-checks" // POST the files of a roll, as for PathRolls: Roll, which is not added
	PathKey        = "/v1/key"         // with a one-time code as token: GET KeyAnswer; PUT KeyRequest: KeyAnswer
	PathPackages   = "/v1/packages"    // GET List[Package] (?search=WORDS)
	PathTokens     = "/v1/tokens"      // GET List[Token]; POST TokenRequest 201 Token; DELETE /{id} 204; GET /self Token: the one that asks
	PathJoin       = "/v1/join"        // with a join token: GET JoinInfo; POST JoinRequest: JoinResponse
	PathWorkspaces = "/v1/workspaces"  // GET List[Workspace]; GET /{id} Workspace; PUT /{id}/keys KeyRequest: Workspace
	PathOrphans    = "/v1/orphans"     // GET List[Orphan]
	PathCourses    = "/v1/courses"     // /{id or name}/links: GET Links; POST LinksRequest: Links; DELETE /{account} 204
	// PathLoginLink is on each host for itself: the link leads to the host that made it.
	PathLoginLink = "/login/link" // POST, no body: 201 LoginLink
	PathHealth    = "/healthz"    // GET, no token: 200 when the host can serve, 503 with why
	PathMetric    = "/metrics"    // GET; more with a token
	PathDocs      = "/docs"       // GET, no token; the OpenAPI document is at /openapi.json
)

// Headers.
const (
	HeaderIndex          = "X-Vcn-Index"       // Raft index an answer reflects
	HeaderStale          = "X-Vcn-Stale"       // "true": answered without a leader
	HeaderStateTime      = "X-Vcn-State-Time"  // with HeaderStale: time of the last change in the answering host's state, RFC 3339
	HeaderForwarded      = "X-Vcn-Forwarded"   // host id; a request is forwarded at most once
	HeaderRevision       = "X-Vcn-Revision"    // of what can be set of the object that is answered
	HeaderIfRevision     = "X-Vcn-If-Revision" // the change is made only if the object still has this revision
	HeaderWarning        = "X-Vcn-Warning"     // for people: the request was carried out, and may not be meant
	HeaderIdempotencyKey = "Idempotency-Key"
)

// List is the body of every list answer.
type List[T any] struct {
	Items []T `json:"items"`
	Total int `json:"total,omitempty" doc:"how many there are, where items has only some of them"`
}

// EventList is a page of events and the index to ask after next.
type EventList struct {
	Items []Event `json:"items"`
	Index uint64  `json:"index"`
}

// ImageRequest asks that images of these rolls exist for these appliances.
type ImageRequest struct {
	OS         string   `json:"os,omitempty" doc:"operating system; default: as for a new cluster"`
	Rolls      []string `json:"rolls"`
	Packages   []string `json:"packages,omitempty" doc:"Debian packages beside those of the rolls"`
	Appliances []string `json:"appliances,omitempty" doc:"default: frontend and worker"`
	Fresh      bool     `json:"fresh,omitempty" doc:"build images that exist once more, from the packages of today"`
}

// LoginLink lets a browser in with the token that asked for it, once.
type LoginLink struct {
	Path    string    `json:"path" doc:"below the address of the host that answered"`
	Expires time.Time `json:"expires"`
}
