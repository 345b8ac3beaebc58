package httpapi_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"vcn/api"
	"vcn/daemon/bugreport"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/diskstore"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/hostroute"
)

// world is some hosts' servers in one process: they find each other through
// it, without sockets, so that virtual time works. Host 0 has the state.
type world struct {
	t        testing.TB
	rig      *controltest.Rig
	mu       sync.Mutex
	leader   string
	hosts    map[string]*host
	log      bytes.Buffer
	away     string // the host that gossip calls dead
	follower string // the host that does not vote

	frontends *frontendtest.Frontends
	configure func(*httpapi.Config) // of the servers that are added; may be nil
}

// host is one host's sight of the world.
type host struct {
	images hostops.Images
	w      *world
	id     string
	peer   bool
	behind bool // its own log
	starts int  // so many requests of other hosts find its API not up yet
	server *httpapi.Server
	broken func(*http.Request) error // of its internal listener, before it has answered
	lost   func(*http.Request) error // and after it
	ago    time.Duration             // since it heard from the leader

	stateAge  time.Duration // since a leader confirmed its state
	restarted bool          // no leader has confirmed its state since
	deposed   bool          // it believes that it leads, and the voters do not

	// console is what nodes of its have written; nil: it keeps no consoles.
	console func(ctx context.Context, reservation, node string, q httpapi.ConsoleQuery) (api.Console, error)
	// meters is what nodes of its have used; nil: it cannot tell.
	meters      func(ctx context.Context) ([]httpapi.Metered, error)
	lacksImages bool
	load        map[string]api.LoadHistory // by reservation
	// terminal gives seats at nodes of its; nil: it has none.
	terminal func(ctx context.Context, reservation, node, name string) (httpapi.Terminal, error)
	// frontend connects to a frontend of its; nil: to those of the world.
	frontend func(reservation string) (net.Conn, error)
	// restart restarts it; nil: it cannot.
	restart func(ctx context.Context, target bool) error
	// installs is what it installs; nil: it has no installation network.
	installs fakeInstalls

	reportPart func(lines int) (bugreport.HostPart, error)
}

func newWorld(t testing.TB, o controltest.Options, hosts int) *world {
	t.Helper()
	w := &world{t: t, hosts: map[string]*host{}, leader: controltest.HostID(0)}
	w.rig = controltest.New(t, o)
	w.frontends = frontendtest.New(t, w.rig.FSM.View)
	for i := range hosts {
		w.add(controltest.HostID(i), w.rig, i < 2)
	}
	return w
}

// packages finds one package, or fails as a host without lists does.
func (h *host) packages(_ context.Context, _, words string, limit int) ([]api.Package, error) {
	if words == "no lists" {
		return nil, errors.New(words)
	}
	return []api.Package{{Name: words, Description: fmt.Sprint(limit)}}, nil
}

// add makes a server on the state of rig.
func (w *world) add(id string, rig *controltest.Rig, peer bool) *host {
	h, look := &host{w: w, id: id, peer: peer}, 100*time.Millisecond
	if _, measures := w.t.(*testing.B); measures {
		look = httpapi.DefaultTerminalLook
	}
	machine := fake.New(fake.Config{})
	w.t.Cleanup(func() { machine.Close() })
	h.images = machine.Images()
	cfg := httpapi.Config{
		Images: diskstore.Store{Images: h.images}, Checker: idleChecker{},
		HostID: id, HostName: "name-of-" + id, Version: "test", State: rig.FSM, Cluster: h, RaftLog: h,
		Hosts:    h,
		Registry: prometheus.NewRegistry(), Packages: h.packages, Snapshots: oneSnapshot(),
		ReportPart: func(lines int) (bugreport.HostPart, error) {
			if h.reportPart == nil {
				return bugreport.HostPart{}, nil
			}
			return h.reportPart(lines)
		},
		Console: func(ctx context.Context, reservation, node string, q httpapi.ConsoleQuery) (api.Console, error) {
			if h.console == nil {
				return api.Console{}, &api.Problem{Status: 404, Code: api.CodeNotFound, Detail: "there is no console of " + node}
			}
			return h.console(ctx, reservation, node, q)
		},
		Terminal: func(ctx context.Context, reservation, node, name string) (httpapi.Terminal, error) {
			if h.terminal == nil {
				return nil, &api.Problem{Status: 404, Code: api.CodeNotFound, Detail: "there is no console of " + node}
			}
			return h.terminal(ctx, reservation, node, name)
		},
		Frontend: func(ctx context.Context, reservation string) (net.Conn, error) {
			if r, _ := w.rig.FSM.View().Reservation(reservation); r.Nodes[0].Host != id {
				w.t.Errorf("%s is asked for the frontend of %s, which %s carries", id, r.Name, r.Nodes[0].Host)
			}
			if h.frontend != nil {
				return h.frontend(reservation)
			}
			return w.frontends.Dial(ctx, reservation)
		},
		Restart:       func(ctx context.Context, target bool) error { return h.restart(ctx, target) },
		TerminalLook:  look,
		Installer:     installer{h},
		Slices:        sync.OnceValue(func() httpapi.Slices { return &frontendtest.Slices{} }),
		LoadHistory:   func(reservation string) api.LoadHistory { return h.load[reservation] },
		ImagePackages: h.imagePackages,
		Meters: func(ctx context.Context) ([]httpapi.Metered, error) {
			if h.meters == nil {
				return nil, errors.New("the hypervisor does not answer")
			}
			return h.meters(ctx)
		},
		Log: slog.New(slog.NewTextHandler(&lockedWriter{w: w}, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	if w.configure != nil {
		w.configure(&cfg)
	}
	s, err := httpapi.New(rig.Control, cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(s.Stop)
	h.server = s
	w.hosts[id] = h
	return h
}

type lockedWriter struct{ w *world }

func (l *lockedWriter) Write(b []byte) (int, error) {
	l.w.mu.Lock()
	defer l.w.mu.Unlock()
	return l.w.log.Write(b)
}

type peerKey struct{}

func (w *world) setLeader(id string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leader = id
}

func (h *host) Barrier(context.Context) error {
	if !h.IsLeader() {
		return errors.New("does not lead")
	}
	return nil
}
func (h *host) IsLeader() bool { h.w.mu.Lock(); defer h.w.mu.Unlock(); return h.w.leader == h.id }
func (h *host) Behind() bool   { return h.behind }
func (h *host) Replay() error  { return nil }
func (h *host) IsPeer() bool   { return h.peer }
func (h *host) Leader() (string, string, bool) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	return h.w.leader, "addr", h.w.leader != ""
}
func (h *host) LastContact() (time.Duration, bool) { return h.ago, h.peer }
func (h *host) StateAge() (time.Duration, bool)    { return h.stateAge, h.peer && !h.restarted }
func (h *host) VerifyLeader(ctx context.Context) error {
	if h.deposed {
		return errors.New("the voters follow another host")
	}
	return h.Barrier(ctx)
}
func (h *host) Members() []httpapi.Member {
	var out []httpapi.Member
	for id := range h.w.hosts {
		status := "alive"
		if id == h.w.away {
			status = "dead"
		}
		out = append(out, httpapi.Member{HostID: id, Status: status, Raft: "voter", Installs: h.w.hosts[id].installs != nil})
		if id == h.w.follower {
			out[len(out)-1].Raft = "follower"
		}
	}
	return out
}

func (h *host) Identify(r *http.Request) (hostroute.Sender, bool) {
	id, ok := r.Context().Value(peerKey{}).(string)
	leader, _, _ := h.Leader()
	other := h.w.hosts[id]
	return hostroute.Sender{Host: id, Peer: id == leader || other != nil && other.peer, Leads: id == leader}, ok
}

func (h *host) SignByCA(statement []byte) ([]byte, error) {
	sum := sha256.Sum256(statement)
	return sum[:], nil
}

func (h *host) SignedByCA(statement, signature []byte) bool {
	want, _ := h.SignByCA(statement)
	return bytes.Equal(signature, want)
}

// HTTPClient goes to another host's internal handler, as this host.
func (h *host) HTTPClient(id string) *http.Client {
	return &http.Client{Transport: roundTrip(func(r *http.Request) (*http.Response, error) {
		to := h.w.hosts[id]
		if to == nil {
			return nil, fmt.Errorf("no host %q", id)
		}
		if to.broken != nil {
			if err := to.broken(r); err != nil {
				return nil, err
			}
		}
		in := r.Clone(context.WithValue(r.Context(), peerKey{}, h.id))
		in.RequestURI, in.RemoteAddr = r.URL.RequestURI(), "10.9.0.1:1"
		if in.Body == nil {
			in.Body = http.NoBody
		}
		rec := httptest.NewRecorder()
		if to.starts > 0 {
			to.starts--
			http.Error(rec, "starting", http.StatusServiceUnavailable)
			return rec.Result(), nil
		}
		to.server.Internal().ServeHTTP(rec, in)
		if to.lost != nil {
			if err := to.lost(r); err != nil {
				return nil, err
			}
		}
		return rec.Result(), nil
	})}
}

// DialContext goes to another host's internal handler over a real connection, as this host.
func (h *host) DialContext(ctx context.Context, id string) (net.Conn, error) {
	to := h.w.hosts[id]
	if to == nil || to.broken != nil {
		return nil, fmt.Errorf("no way to %q", id)
	}
	srv := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		to.server.Internal().ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), peerKey{}, h.id)))
	}))
	h.w.t.Cleanup(srv.Close)
	return (&tls.Dialer{Config: srv.Client().Transport.(*http.Transport).TLSClientConfig}).DialContext(ctx, "tcp", srv.Listener.Addr().String())
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// answer is what a host's public API said.
type answer struct {
	status int
	header http.Header
	body   []byte
}

func (a answer) problem(t testing.TB) api.Problem {
	t.Helper()
	var p api.Problem
	if ct := a.header.Get("Content-Type"); ct != "application/problem+json" {
		t.Fatalf("answer %d has type %q: %s; want application/problem+json", a.status, ct, a.body)
	}
	if err := json.Unmarshal(a.body, &p); err != nil {
		t.Fatalf("answer %d: %v: %s", a.status, err, a.body)
	}
	if p.Status != a.status || p.Code == "" || p.Detail == "" {
		t.Errorf("problem is %+v with status %d, want the same status, a code and a detail", p, a.status)
	}
	return p
}

func decode[T any](t testing.TB, a answer, status int) T {
	t.Helper()
	var v T
	if a.status != status {
		t.Fatalf("status %d, want %d: %s", a.status, status, a.body)
	}
	if err := json.Unmarshal(a.body, &v); err != nil {
		t.Fatalf("%v: %s", err, a.body)
	}
	return v
}

// ask sends a request to a host's public API. body may be a string, or
// anything that becomes JSON.
func (w *world) ask(hostID, token, method, path string, body any, header ...string) answer {
	w.t.Helper()
	var r io.Reader
	switch b := body.(type) {
	case nil:
	case string:
		r = strings.NewReader(b)
	default:
		j, err := json.Marshal(b)
		if err != nil {
			w.t.Fatal(err)
		}
		r = bytes.NewReader(j)
	}
	req := httptest.NewRequest(method, path, r)
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	rec := httptest.NewRecorder()
	w.hosts[hostID].server.Public().ServeHTTP(rec, req)
	return answer{rec.Code, rec.Header(), rec.Body.Bytes()}
}

// op asks host 0 with the operator's token.
func (w *world) op(method, path string, body any, header ...string) answer {
	w.t.Helper()
	return w.ask(controltest.HostID(0), w.rig.Operator, method, path, body, header...)
}

// token makes a token through the API.
func (w *world) token(kind api.TokenKind, project string) api.Token {
	w.t.Helper()
	return decode[api.Token](w.t, w.op("POST", api.PathTokens, api.TokenRequest{Kind: kind, Project: project}), 201)
}

// unchanged runs f and fails if any command was applied meanwhile.
func (w *world) unchanged(f func()) {
	w.t.Helper()
	before := w.rig.Applier.Index()
	f()
	if after := w.rig.Applier.Index(); after != before {
		w.t.Errorf("%d commands were applied, want none", after-before)
	}
}

func (w *world) reserve(spec api.Spec) api.Reservation {
	w.t.Helper()
	return decode[api.Reservation](w.t, w.op("POST", api.PathReservations, spec), 201)
}

// brokenForever is a listener that nobody reaches.
func brokenForever(*http.Request) error {
	return &net.OpError{Op: "dial", Err: errors.New("no route to host")}
}
