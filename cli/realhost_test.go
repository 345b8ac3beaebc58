package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/daemon/hostcheck/hostchecktest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
)

// deadAddress refuses connections.
const deadAddress = "127.0.0.1:1"

// realHost is the real API over real state, without guests. It is h0, which leads and is the only
// gateway. h1 and h2 have the storage. Each has 16 cores.
type realHost struct {
	*controltest.Rig
	*machines
	agents    *agents             // nil on the wall clock: a test calls Settle there
	dial      client.Dial         // nil on the wall clock
	checks    *hostchecktest.Site // nil on the wall clock
	url, home string
	studio    string // the token t0 of the project studio
	sshd      string // the address at which the host reaches every frontend
	// trouble, if it is set, serves each request, with the API's handler at hand.
	trouble atomic.Pointer[func(http.ResponseWriter, *http.Request, http.Handler)]

	requestsMu sync.Mutex
	requests   []string
}

// newRealHost starts a host on loopback and on the wall clock. Commands that wait need inVirtualTime.
func newRealHost(t *testing.T) *realHost { return onLoopback(t, controltest.Options{}) }

func onLoopback(t *testing.T, o controltest.Options) *realHost {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	noError(t, err)
	return startHost(t, o, l, func(h *realHost, c *httpapi.Config) { c.Audit = h.Trail() })
}

func startHost(t *testing.T, o controltest.Options, l net.Listener, configure func(*realHost, *httpapi.Config)) *realHost {
	h := &realHost{Rig: controltest.New(t, o), home: t.TempDir(), url: "https://" + l.Addr().String()}
	for _, host := range h.FSM.View().Hosts() { // a context remembers these addresses, and commands dial them
		if host.API, host.System = deadAddress, "debian-13"; host.ID == controltest.HostID(0) {
			host.API = l.Addr().String()
		}
		h.Apply(fsm.HostRegister{Host: host})
	}
	h.machines = newMachines(h.FSM)
	config := h.config()
	config.Frontend = func(ctx context.Context, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", h.sshd)
	}
	configure(h, &config)
	// A server is costly to make, and some hosts only show their certificate.
	h.server = sync.OnceValue(func() *httpapi.Server {
		s, err := httpapi.New(h.Control, config)
		if err != nil {
			t.Error(err)
		}
		return s
	})
	csr, key, err := pki.NewCSR(controltest.HostID(0), "h0")
	noError(t, err)
	cert, err := h.CA.SignHost(csr, controltest.HostID(0), "h0", nil, []net.IP{net.IPv4(127, 0, 0, 1)})
	noError(t, err)
	pair, err := tls.X509KeyPair(append(cert, h.CA.CertPEM...), key)
	noError(t, err)
	srv := &httptest.Server{Listener: l, Config: &http.Server{Handler: h, ErrorLog: log.New(io.Discard, "", 0)},
		TLS: &tls.Config{Certificates: []tls.Certificate{pair}, CurvePreferences: []tls.CurveID{tls.X25519}, SessionTicketsDisabled: true}} // for cheap handshakes
	srv.StartTLS()
	t.Cleanup(srv.Close)
	return h
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// ServeHTTP records a request, and passes it to the API.
func (h *realHost) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	line := strings.TrimSpace(r.Method + " " + r.URL.String() + " " + string(body))
	if r.Header.Get(api.HeaderIdempotencyKey) != "" {
		line += " with a key"
	} else if r.Method == http.MethodPost || r.Method == http.MethodPatch {
		line += " without a key"
	}
	h.requestsMu.Lock()
	h.requests = append(h.requests, line)
	h.requestsMu.Unlock()
	if trouble := h.trouble.Load(); trouble != nil {
		(*trouble)(w, r, h.server().Public())
	} else {
		h.server().Public().ServeHTTP(w, r)
	}
}

// asked returns all requests so far, each with its query and body.
func (h *realHost) asked() []string {
	h.requestsMu.Lock()
	defer h.requestsMu.Unlock()
	return slices.Clone(h.requests)
}

func writeProblem(w http.ResponseWriter, status int, code api.Code, detail string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(api.Problem{Status: status, Code: code, Detail: detail})
}

// unavailable answers the next n requests with 503.
func (h *realHost) unavailable(n int32) {
	var seen atomic.Int32
	h.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if seen.Add(1) > n {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Retry-After", "0")
		writeProblem(w, http.StatusServiceUnavailable, api.CodeNoLeader, "no leader for 2 s")
	}))
}

// rewrite edits the answers whose status and path match a pattern, such as "200 /v1/calendar".
func rewrite[T any](t *testing.T, h *realHost, pattern string, edit func(*T)) {
	h.trouble.Store(new(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Header.Get("Upgrade") != "" {
			next.ServeHTTP(w, r)
			return
		}
		answer := httptest.NewRecorder()
		next.ServeHTTP(answer, r)
		if regexp.MustCompile("^" + pattern + "$").MatchString(fmt.Sprint(answer.Code, " ", r.URL.Path)) {
			var v T
			err := json.NewDecoder(answer.Body).Decode(&v)
			edit(&v)
			if err := errors.Join(err, json.NewEncoder(answer.Body).Encode(v)); err != nil {
				t.Error(err)
			}
		}
		maps.Copy(w.Header(), answer.Header())
		w.WriteHeader(answer.Code)
		answer.Body.WriteTo(w)
	}))
}

const tokenLife = 365 * 24 * time.Hour

// token makes a token with a known id, whose secret is all fives.
func (h *realHost) token(kind api.TokenKind, id, project string, life time.Duration) string {
	meta, _ := h.FSM.View().Meta()
	text := api.TokenText{Kind: kind, ClusterID: meta.ClusterID, ID: id, Secret: strings.Repeat("5", 64), CAFingerprint: pki.Fingerprint(h.CA.CertPEM)}.String()
	h.Apply(fsm.TokenCreate{Token: model.Token{ID: id, Kind: kind, Project: project, Hash: api.HashToken(text), Expires: time.Now().Add(life)}, By: "an operator"})
	return text
}

// studioToken returns the token of the project studio. The first call makes it.
func (h *realHost) studioToken() string {
	if h.studio == "" {
		h.studio = h.token(api.TokenProject, "t0", "studio", tokenLife)
	}
	return h.studio
}

// file writes a file, and returns its path.
func (h *realHost) file(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(h.home, name)
	noError(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// app returns the command of a member of the project studio.
func (h *realHost) app(stdout, stderr io.Writer) *app.App {
	return h.appOf(h.studioToken(), stdout, stderr)
}

func (h *realHost) appOf(token string, stdout, stderr io.Writer) *app.App {
	time.Sleep(stepLag) // the clock of the state gains a nanosecond with each commit, and must not be ahead
	env := map[string]string{"HOME": h.home, "USER": "alice", "VCN_HOST": h.url, "VCN_TOKEN": token}
	a := &app.App{Stdin: strings.NewReader(""), Stdout: stdout, Stderr: stderr, Getenv: func(k string) string { return env[k] },
		Now: time.Now, Zone: time.UTC, PollEvery: stepEvery, BeatEvery: time.Hour, PatienceAfter: time.Hour, Direct: h.dial, Version: Version}
	a.AtTerminal = a.HasTerminal
	return a
}

// commandMax ends a command that waits in vain.
const commandMax = 10 * time.Minute

func (h *realHost) runAs(ctx context.Context, token string, args ...string) (code int, stdout, stderr string) {
	ctx, cancel := context.WithTimeout(ctx, commandMax)
	defer cancel()
	var out, errs safeBuffer
	code = run(ctx, h.appOf(token, &out, &errs), args)
	return code, out.String(), errs.String()
}

// vcnctl runs a command as an operator.
func (h *realHost) vcnctl(ctx context.Context, args ...string) (code int, stdout, stderr string) {
	return h.runAs(ctx, h.Operator, args...)
}

// asMember runs a command line as a member of the project studio.
func (h *realHost) asMember(ctx context.Context, line string) (code int, stdout, stderr string) {
	return h.runAs(ctx, h.studioToken(), argsOf(line)...)
}

// prepare runs command lines of a member, which must succeed.
func (h *realHost) prepare(t *testing.T, lines ...string) {
	t.Helper()
	for _, line := range lines {
		if code, _, stderr := h.asMember(t.Context(), line); code != app.ExitOK {
			t.Fatalf("%s: exit code %d: %s", line, code, stderr)
		}
	}
}

const (
	reserveMine = "reserve mine --workers 2 --for 8h --key KEY"
	testKey     = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf alice@studio"
)

// argsOf splits a command line. The word KEY stands for testKey.
func argsOf(line string) []string {
	args := strings.Fields(line)
	if i := slices.Index(args, "KEY"); i >= 0 {
		args[i] = testKey
	}
	return args
}

// mine returns the reservation that reserveMine has made.
func (h *realHost) mine() model.Reservation {
	all := h.FSM.View().Reservations(fsm.ReservationFilter{})
	return all[slices.IndexFunc(all, func(r model.Reservation) bool { return r.Name == "mine" })]
}

// hostWithCluster starts a single host on the wall clock, on which the cluster mine runs.
func hostWithCluster(t *testing.T) *realHost {
	h := onLoopback(t, controltest.Options{Hosts: 1})
	h.prepare(t, reserveMine)
	h.Settle()
	return h
}
