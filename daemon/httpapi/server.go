package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus"

	"vcn/api"
	"vcn/daemon/appproxy"
	"vcn/daemon/bugreport"
	"vcn/daemon/doctor"
	"vcn/daemon/httpapi/present"
	"vcn/daemon/httpapi/sshpool"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/claims"
	"vcn/internal/hostroute"
)

// headerRemote carries the first asker's address to the leader.
const headerRemote = "X-Vcn-Remote"

// State is the replicated state of this host: up to date at the leader, a
// little behind at other peers, empty at hosts outside the Raft group.
type State interface {
	View() *fsm.View
	WatchIndex(ctx context.Context, after uint64) uint64
	WatchReservation(ctx context.Context, id string, after uint64) *fsm.View
	WatchHost(ctx context.Context, host string, after uint64) *fsm.View
}

// Cluster is this host's sight of the other hosts.
type Cluster interface {
	// IsLeader is true while this host leads and its state has caught up.
	IsLeader() bool
	// IsPeer is true when this host is in the Raft group, so that it has state.
	IsPeer() bool
	// Barrier returns nil once this host, leading, has applied everything that
	// was committed before the call; an error anywhere else.
	Barrier(ctx context.Context) error
	// VerifyLeader returns nil once a majority of the voters has accepted this host as leader after the call began.
	VerifyLeader(ctx context.Context) error
	// StateAge is how long ago this host's state was last known to have all committed changes. ok is false if
	// that has not been known since the process started.
	StateAge() (age time.Duration, ok bool)
	// Leader is who leads as far as this host knows.
	Leader() (hostID, addr string, ok bool)
	// LastContact is how long ago this peer heard from the leader (0 at the leader).
	LastContact() (ago time.Duration, ok bool)
	// HTTPClient connects to another host's internal listener, whatever the
	// host in the URL says.
	HTTPClient(hostID string) *http.Client
	// DialContext connects to another host's internal listener, for HTTP/1.1.
	DialContext(ctx context.Context, hostID string) (net.Conn, error)
	// Members lists the hosts as gossip sees them.
	Members() []Member
}

// Member is a host as gossip sees it, and Program is what it says of its programs.
type (
	Member  = present.Member
	Program = present.Program
)

// Config is what New needs.
type Config struct {
	HostID, HostName, Version string

	State   State
	Cluster Cluster
	// RaftLog tells whether State is behind this host's log. Nil: it never is.
	RaftLog RaftLog
	// Hosts tells who has sent an internal request. Nil: there are no other hosts.
	Hosts Hosts
	// Health says why this host cannot serve, beside the want of a leader; nil
	// for nothing more to say.
	Health func() error
	// Silence returns how long a host has not reported to this one, which leads. Nil: it is not known.
	Silence func(h *model.Host) time.Duration
	// Vouch returns which disks another host still has of this one, each asked for with its user, and
	// for how long nobody else gets them. Nil: this host has no disks.
	Vouch func(host string, disks map[string]string) (lasts time.Duration, kept []string)
	// Console reads what a node that this host carries wrote to its serial console. Errors
	// are *api.Problem where the asker can do something about them. Nil: there are none here.
	Console func(ctx context.Context, reservation, node string, q ConsoleQuery) (api.Console, error)
	// Terminal gives somebody, by name, a seat at the serial port of a node that this host
	// carries. Errors are as those of Console. Nil: there are none here.
	Terminal func(ctx context.Context, reservation, node, name string) (Terminal, error)
	// Frontend connects to port 22 of a frontend that this host carries. Errors are as those of
	// Console. Nil: there are none here.
	Frontend func(ctx context.Context, reservation string) (net.Conn, error)
	// Meters returns what the nodes that this host carries have used. Nil: nobody knows here.
	Meters func(ctx context.Context) ([]Metered, error)
	// Slices returns the way to the accounts on this host's frontends. Nil: there is none.
	Slices func() Slices
	// Jobs asks a frontend of this host for its last jobs. It may be nil.
	Jobs func(ctx context.Context, reservation string) (model.JobRecord, error)
	// ImagePackages lists the packages of an image that this host has. Nil: it has none.
	ImagePackages func(ctx context.Context, digest string) (api.ImagePackages, error)
	// Catalogue has the blueprints that the site offers. Nil: those of vcn.
	Catalogue []api.CatalogueEntry
	// LacksConda says that the site names no micromamba and no channels.
	LacksConda bool
	// LoadHistory returns what this host's nodes of a reservation have used lately. Nil: nobody knows here.
	LoadHistory func(reservation string) api.LoadHistory
	// DayOfLoad is the same for the last day.
	DayOfLoad func(reservation string) api.LoadHistory
	// Packages finds the Debian packages whose name or description has all the words, best
	// first. An error says why this host cannot. Nil: it never can.
	Packages func(ctx context.Context, os, words string, limit int) ([]api.Package, error)
	// Warnings returns the problems of this host that do not keep it from serving. Nil
	// means that there are none.
	Warnings func() []string
	// Lacks is what this host's configuration lacks for production.
	Lacks doctor.Lacks
	// NodesMTU and Voters are this host's network.mtu and raft.voters. A server that joins takes them over.
	NodesMTU, Voters int
	// ReportPart returns this host's part of a bug report, with so many lines of its log. Nil: it adds nothing.
	ReportPart func(lines int) (bugreport.HostPart, error)
	// Zone is the domain in which clusters have names; empty if the site has none.
	Zone string
	// AppsDomain is DOMAIN[:PORT] of the web applications of clusters. Empty: only visitors of localhost have one.
	AppsDomain string
	// Login is how people log in.
	Login Login
	// Snapshots makes and finds copies of the control state.
	Snapshots Snapshots
	// Restart starts the daemon of this host anew, or the process that serves disks. It returns
	// before that, so that the request can be answered. Nil: this host cannot.
	Restart func(ctx context.Context, target bool) error
	// Installer has machines install themselves from this host. Nil: it has no installation network.
	Installer Installer
	// Checker checks hosts. Nil: this host cannot.
	Checker Checker
	// Images takes the files of imports. Nil: this host cannot.
	Images ImageStore
	// Audit keeps the audit trail. Nil: nothing is recorded.
	Audit Audit
	// Era returns the era of the Raft group that this host follows. Nil: that of the state.
	Era func() uint64
	// Rate bounds the requests that pass Limited.
	Rate Rate
	// Proxies are those whose word on a client's address Limited believes.
	Proxies []netip.Prefix
	// Registry is shown at /metrics; this package adds its own to it.
	Registry *prometheus.Registry
	// LeaderWait is how long a request is held while nobody leads; 0 for
	// DefaultLeaderWait.
	LeaderWait time.Duration
	// TerminalLook is how often the leader is asked whether people may still be at their
	// terminals; 0 for DefaultTerminalLook.
	TerminalLook time.Duration
	Log          *slog.Logger
}

// Server answers the public API and the internal one.
type Server struct {
	cfg      Config
	source   present.Source
	sessions sessionControl
	api      huma.API
	local    *http.ServeMux // the /v1 operations, on this host's state
	public   http.Handler
	internal *hostroute.Mux
	docs     func() ([]byte, error)
	openapi  func() ([]byte, error)
	changing claims.Set // see checkRevision
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	readers  readers // of metrics
	limits   *limits
	gates    gates
	routes   map[string]*huma.Operation // by pattern of local
	life     context.Context
	stop     context.CancelFunc

	copyControl func() (Control, State) // for one dry run
	only        string                  // the one operation that the Server of a dry run has; empty in the real Server

	frontends *sshpool.Pool // opens channels for entrances
	apps      appproxy.Gate
	importers importers

	refusedDryRuns refusedDryRuns
	relayed        sshCounts
	sent           sentViews
	reports        reportBatches
	encoders       chan struct{} // taken while an assignment is encoded
}

// New makes a server. It starts nothing.
func New[C Copier[C]](control C, cfg Config) (*Server, error) {
	installErrors()
	if cfg.LeaderWait <= 0 {
		cfg.LeaderWait = DefaultLeaderWait
	}
	if cfg.TerminalLook <= 0 {
		cfg.TerminalLook = DefaultTerminalLook
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Hosts == nil {
		cfg.Hosts = noHosts{}
	}
	if cfg.Registry == nil {
		cfg.Registry = prometheus.NewRegistry()
	}
	s := &Server{cfg: cfg, source: control, sessions: control.People(), local: http.NewServeMux(), limits: newLimits(cfg.Rate), gates: newGates(),
		encoders: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
	s.copyControl = func() (Control, State) { return control.OnCopy() }
	s.life, s.stop = context.WithCancel(context.Background())
	s.frontends = sshpool.New(s.life, s.dialFrontend)
	s.apps = appGate{entranceRoutes{s, control}}
	if err := s.registerMetrics(); err != nil {
		return nil, err
	}
	s.api = humago.New(s.local, apiConfig())
	s.api.UseMiddleware(s.guard, s.checkQuery, s.serveDryRun, s.checkRevision)
	s.registerOperations(control)
	completeDocument(s.api.OpenAPI())
	s.routes = operationsByPattern(s.api.OpenAPI())
	s.local.HandleFunc("/", s.noRoute)
	// Most hosts are never asked for these two, and making them would be most of a server's start.
	s.openapi = sync.OnceValues(func() ([]byte, error) { return json.MarshalIndent(s.api.OpenAPI(), "", " ") })
	s.docs = sync.OnceValues(func() ([]byte, error) { return renderDocs(s.api.OpenAPI()) })
	s.public, s.internal = s.publicListener(s.publicRoutes(control)), s.internalListener(control)
	return s, nil
}

// Stop ends the terminals: the HTTP servers that carry them do not know of them any more.
func (s *Server) Stop() { s.stop() }

// Public is the handler of the public API's TLS listener.
func (s *Server) Public() http.Handler { return s.public }

// Internal is the handler of the mTLS listener: the agents' routes, and what
// other hosts forward. The caller adds its own routes to it.
func (s *Server) Internal() *hostroute.Mux { return s.internal }

func (s *Server) presenter(v *fsm.View) *present.Presenter { return present.New(v, s.source) }

// serveLocal answers a /v1 request from this host's own state, once it has a working slot.
func (s *Server) serveLocal(w http.ResponseWriter, r *http.Request, body []byte) {
	r = withBody(r, body)
	// Nothing is chosen by it, and huma panics over some values when it is to
	// answer: after what was asked for is done.
	r.Header.Del("Accept")
	working(func(w http.ResponseWriter, r *http.Request) {
		s.serveAudited(w, r.WithContext(context.WithValue(r.Context(), remoteKey{}, r.RemoteAddr)), body)
	})(w, r)
}

// observed is the middleware that counts requests for the metrics, and turns a panic into an answer.
func (s *Server) observed(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rec := &watchedAnswer{ResponseWriter: w, succeeds: func() {}}
		begin := time.Now()
		defer func() {
			if v := recover(); v != nil {
				if v != http.ErrAbortHandler {
					s.cfg.Log.Error("panic in a request", "path", r.URL.Path, "panic", v, "stack", string(debug.Stack()))
				}
				if v == http.ErrAbortHandler || rec.status != 0 { // a part of an answer must not pass for all of it
					panic(http.ErrAbortHandler)
				}
				writeProblem(rec, errors.New("panic"))
			}
			s.observe(r, rec.status, time.Since(begin))
		}()
		next.ServeHTTP(rec, r)
	})
}

// methods are those that routes take.
var methods = []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions}

// noRoute answers for paths and methods there are not.
func (s *Server) noRoute(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/" && r.Method == http.MethodGet {
		http.Redirect(w, r, api.PathDocs, http.StatusFound)
		return
	}
	for _, m := range methods {
		probe := r.Clone(r.Context())
		probe.Method = m
		if _, pattern := s.local.Handler(probe); pattern != "/" && pattern != "" && m != r.Method {
			w.Header().Add("Allow", m)
		}
	}
	if allow := w.Header().Values("Allow"); len(allow) > 0 {
		writeProblem(w, newProblem(http.StatusMethodNotAllowed, api.CodeInvalid,
			fmt.Sprintf("%s does not take %s", r.URL.Path, r.Method), fmt.Sprintf("it takes %v; see /docs", allow)))
		return
	}
	writeProblem(w, newProblem(http.StatusNotFound, api.CodeNotFound, "there is no "+r.URL.Path, "see /docs for what there is"))
}

// writeProblem answers with err: as it is if it is a problem, else as an
// internal error whose text stays in the log.
func writeProblem(w http.ResponseWriter, err error) {
	p := asProblem(err)
	h := w.Header()
	for k, vs := range problemHeaders(p) {
		h[k] = vs
	}
	h.Set("Content-Type", problemType)
	w.WriteHeader(p.Status)
	json.NewEncoder(w).Encode(p)
}

// asProblem finds the problem in err, as it may be sent.
func asProblem(err error) *api.Problem {
	var p *api.Problem
	if errors.As(err, &p) {
		q := *p
		if q.Status == 0 {
			q.Status = http.StatusInternalServerError
		}
		if q.Title == "" {
			q.Title = http.StatusText(q.Status)
		}
		q.Errors = api.Short(q.Errors)
		return &q
	}
	return newProblem(http.StatusInternalServerError, api.CodeInternal, "something went wrong inside vcnd",
		"the host's log says more (journalctl -u vcnd); if it is repeatable, it is a bug")
}
