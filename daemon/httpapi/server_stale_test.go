package httpapi_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// sensitiveReads are the GET routes that only a verified leader answers, beside those that enter a frontend.
// The list is written by hand, and must not be derived from the product's.
var sensitiveReads = []string{
	"/v1/snapshot", "/v1/audit", "/v1/audit.csv", "/v1/tokens", "/v1/doctor/report", "/v1/hosts/{id}/pprof", "/v1/installs", "/v1/join",
	"/v1/courses/{id}/links", "/v1/key", "/v1/reservations/{id}/codes", "/v1/projects/{name}/invitations",
	"/v1/me/devices/{code}", "/v1/people", "/v1/people/self", "/v1/people/{who}",
	"/v1/reservations/{id}/nodes/{node}/console", "/v1/reservations/{id}/nodes/{node}/terminal", "/v1/reservations/{id}/ssh",
}

// answered calls each route of the public listener at a host, and returns those that do not answer 503, sorted.
// It leaves out the routes that read no token and no state. origin changes each request before it is sent.
func (w *world) answered(h *host, token string, origin func(*http.Request) *http.Request) (routes []string) {
	w.t.Helper()
	parameter := regexp.MustCompile(`\{[^}]*\}`)
	for route, some := range calls {
		method, _, ok := strings.Cut(route, " ")
		if !ok || slices.Contains([]string{"GET " + api.PathDocs, "GET " + api.PathHealth, "GET /openapi.json"}, route) {
			continue
		}
		for _, c := range some {
			req := httptest.NewRequest(method, "https://vcn"+parameter.ReplaceAllString(c.path, "lab"), strings.NewReader(c.body))
			for i := 0; i+1 < len(c.header); i += 2 {
				req.Header.Set(c.header[i], c.header[i+1])
			}
			req.Header.Set("Authorization", "Bearer "+token)
			rec := httptest.NewRecorder()
			h.server.Public().ServeHTTP(rec, origin(req))
			if rec.Code != http.StatusServiceUnavailable {
				routes = append(routes, route)
			} else if p := (answer{rec.Code, rec.Header(), rec.Body.Bytes()}).problem(w.t); p.Code != api.CodeNoLeader || p.Next == "" {
				w.t.Errorf("%s: %+v, want no_leader with a next step", route, p)
			}
			if strings.Contains(rec.Body.String(), webhookSecret) {
				w.t.Errorf("%s shows the secret of a webhook", route)
			}
		}
	}
	slices.Sort(routes)
	return slices.Compact(routes)
}

// from returns an origin for answered: a connection from an address to the host's address 192.0.2.10.
func from(address string, header ...string) func(*http.Request) *http.Request {
	return func(r *http.Request) *http.Request {
		r.RemoteAddr = net.JoinHostPort(address, "40000")
		if len(header) > 0 {
			r.Header.Set(header[0], header[1])
		}
		return r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP("192.0.2.10"), Port: 7443}))
	}
}

const webhookSecret = "s3cr3t-of-the-hook"

// newStaleWorld returns a world with the cluster lab, whose webhook has a secret.
func newStaleWorld(t *testing.T) *world {
	w := newWorld(t, controltest.Options{}, 3)
	spec := controltest.Spec("lab", 1)
	spec.Notify = &api.Notify{Webhook: "https://hooks.example.org/" + webhookSecret}
	w.reserve(spec)
	if a := w.op("GET", api.PathReservations+"/lab", nil); !strings.Contains(string(a.body), webhookSecret) {
		t.Fatalf("the leader does not show the webhook: %s", a.body)
	}
	return w
}

func TestWithoutAVerifiedLeaderOnlyReadsWithoutSecretsAreAnswered(t *testing.T) {
	var want []string
	for route := range calls {
		path, reads := strings.CutPrefix(route, "GET ")
		entersFrontend := strings.Contains(path, "/accounts/{account}")
		if reads && !entersFrontend && !slices.Contains(sensitiveReads, path) && !slices.Contains([]string{api.PathDocs, api.PathHealth, "/openapi.json"}, path) {
			want = append(want, route)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		w := newStaleWorld(t)
		leader, peer, follower := w.hosts[controltest.HostID(0)], w.hosts[controltest.HostID(1)], w.hosts[controltest.HostID(2)]
		check := func(name string, h *host, want []string) {
			got := w.answered(h, w.rig.Operator, from("192.0.2.10"))
			for _, route := range slices.Concat(got, want) {
				if slices.Contains(got, route) != slices.Contains(want, route) {
					t.Errorf("%s answers %s: %t. A read belongs either into staleReads or into sensitiveReads", name, route, slices.Contains(got, route))
				}
			}
		}
		leader.deposed, peer.stateAge = true, 2*time.Minute
		w.unchanged(func() {
			check("a deposed leader", leader, want)
			check("a peer that follows it", peer, want)
			check("a host outside the Raft group", follower, nil)
			w.setLeader("")
			check("a peer without a leader", peer, want)
		})
	})
}

func TestAHostThatMayLackRevocationsServesOnlyAnOperatorOnIt(t *testing.T) {
	recovery := []string{"GET /metrics", "GET /v1/doctor", "GET /v1/hosts", "GET /v1/me", "GET /v1/snapshots", "GET /v1/status", "GET /v1/tokens/self"}
	for cause, become := range map[string]func(*host){
		"has not been in step with a leader for 3m": func(h *host) { h.stateAge = 3 * time.Minute },
		"has restarted and finds no leader":         func(h *host) { h.restarted = true },
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newStaleWorld(t)
			owner, peer := w.token(api.TokenProject, "studio").Secret, w.hosts[controltest.HostID(1)]
			become(peer)
			w.setLeader("")
			if got := w.answered(peer, w.rig.Operator, from("192.0.2.10")); !slices.Equal(got, recovery) {
				t.Errorf("%s: an operator on the host gets %v, want %v", cause, got, recovery)
			}
			if got := w.answered(peer, w.rig.Operator, from("192.0.2.99")); len(got) > 0 {
				t.Errorf("%s: an operator elsewhere gets %v", cause, got)
			}
			if got := w.answered(peer, owner, from("192.0.2.10")); len(got) > 0 {
				t.Errorf("%s: an owner on the host gets %v", cause, got)
			}
			if p := w.ask(peer.id, w.rig.Operator, "GET", api.PathStatus, nil).problem(t); !strings.Contains(p.Detail, cause) || !strings.Contains(p.Next, "vcnctl doctor") {
				t.Errorf("the refusal is %+v, want %q", p, cause)
			}
		})
	}
}

func TestRequestsThatAProxyOrTheWebUIPassesOnAreNotFromTheHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		peer := w.hosts[controltest.HostID(1)]
		peer.restarted = true
		w.setLeader("")
		for name, c := range map[string]struct {
			url    string
			origin func(*http.Request) *http.Request
			status int
		}{
			"loopback":        {"https://vcn", from("::1"), 200},
			"a reverse proxy": {"https://vcn", from("127.0.0.1", "X-Forwarded-For", "127.0.0.1"), 503},
			"the web UI":      {"http://vcn", from("127.0.0.1"), 503},
		} {
			req, rec := httptest.NewRequest("GET", c.url+api.PathStatus, nil), httptest.NewRecorder()
			req.Header.Set("Authorization", "Bearer "+w.rig.Operator)
			if peer.server.Public().ServeHTTP(rec, c.origin(req)); rec.Code != c.status {
				t.Errorf("%s: %d, want %d", name, rec.Code, c.status)
			}
		}
	})
}

func TestAHostOutsideTheRaftGroupForgetsAReaderOfMetrics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		scrape := func(after time.Duration, want int) {
			t.Helper()
			time.Sleep(after)
			if a := w.ask(controltest.HostID(2), w.rig.Operator, "GET", api.PathMetric, nil); a.status != want {
				t.Errorf("%d, want %d", a.status, want)
			}
		}
		scrape(0, 200)
		w.setLeader("")
		scrape(2*time.Minute, 200)
		scrape(time.Minute, 503)
	})
}

func TestAHostBehindItsLogAnswersNeitherDNSNorAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		w.reserve(controltest.Spec("lab", 1))
		peer := w.hosts[controltest.HostID(1)]
		peer.behind = true
		w.setLeader("")
		if a := w.ask(peer.id, w.rig.Operator, "GET", api.PathReservations, nil); a.status != 503 {
			t.Errorf("a read gets %d", a.status)
		}
		if addr, _, err := peer.server.FrontendAddress(t.Context(), "studio", "lab"); err == nil {
			t.Errorf("DNS answers %v", addr)
		}
		if _, err := peer.server.Assignment(t.Context(), peer.id, 1, time.Second); err == nil {
			t.Error("an agent gets an assignment")
		}
	})
}

func TestARestartedHostHoldsRequestsUntilItFindsTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		w.reserve(controltest.Spec("lab", 1))
		owner, peer := w.token(api.TokenProject, "studio").Secret, w.hosts[controltest.HostID(1)]
		peer.behind = true
		findLeaderSoon := func() {
			w.setLeader("")
			time.AfterFunc(time.Second, func() { w.setLeader(controltest.HostID(0)) })
		}
		for _, path := range []string{api.PathReservations, api.PathMetric} {
			findLeaderSoon()
			if a := w.ask(peer.id, owner, "GET", path, nil); a.status != 200 || a.header.Get(api.HeaderStale) != "" {
				t.Errorf("%s: %d %v", path, a.status, a.header)
			}
		}
		findLeaderSoon()
		if _, known, err := peer.server.FrontendAddress(t.Context(), "studio", "lab"); !known {
			t.Errorf("DNS does not know the cluster: %v", err)
		}
	})
}

func TestAFormerPeerDoesNotJudgeTokensByItsOldState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		w.setLeader("")
		if a := w.ask(controltest.HostID(2), w.rig.Operator, "GET", api.PathMetric, nil); a.status != 503 {
			t.Errorf("metrics: %d", a.status)
		}
	})
}
