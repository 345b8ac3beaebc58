package httpapi_test

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
)

// burst is what a rate of one request a second allows at once.
const burst = 30

// served sends n requests to a host, and counts those that are not answered with 429.
func (w *world) served(host, n int, from string, token func(i int) string) (served int) {
	s := w.hosts[controltest.HostID(host)].server
	limited := s.Limited(s.Public(), func(*http.Request) string { return "" })
	for i := range n {
		req, rec := httptest.NewRequest("GET", api.PathPolicy, nil), httptest.NewRecorder()
		if req.RemoteAddr = from + ":" + strconv.Itoa(1000+i); token(i) != "" {
			req.Header.Set("Authorization", "Bearer "+token(i))
		}
		if limited.ServeHTTP(rec, req); rec.Code != http.StatusTooManyRequests {
			served++
		} else if (answer{rec.Code, rec.Header(), rec.Body.Bytes()}).problem(w.t); rec.Header().Get("Retry-After") != "1" {
			w.t.Errorf("429 with the headers %v", rec.Header())
		}
	}
	return served
}

func always(token string) func(int) string { return func(int) string { return token } }

// ratedWorld has a leader, a peer, and a host without state. It allows a caller 1 request a second, and an address 2.
func ratedWorld(t *testing.T) *world {
	w := newWorld(t, controltest.Options{}, 2)
	stateless := *w.rig
	stateless.FSM = fsm.New(nil)
	w.add(controltest.HostID(2), &stateless, false)
	for _, h := range w.hosts {
		h.server.SetRate(httpapi.Rate{PerCaller: 1, PerAddress: 2})
	}
	return w
}

func TestRates_Slow(t *testing.T) {
	const here, there = "198.51.100.1", "198.51.100.2"
	for name, test := range map[string]func(w *world) (got, want int){
		"a token has one rate at all hosts and addresses": func(w *world) (int, int) {
			return w.served(1, 20, here, always(w.rig.Operator)) + w.served(0, 20, there, always(w.rig.Operator)), burst
		},
		"the rate comes back with time": func(w *world) (int, int) {
			w.served(0, 40, here, always(w.rig.Operator))
			time.Sleep(3 * time.Second)
			return w.served(0, 10, here, always(w.rig.Operator)), 3
		},
		"a flood of one token leaves its neighbours alone": func(w *world) (int, int) {
			w.served(0, 200, here, always(w.token(api.TokenProject, "loud").Secret))
			return w.served(0, burst, here, always(w.rig.Operator)), burst
		},
		"many tokens share the rate of their address": func(w *world) (int, int) {
			tokens := []string{w.rig.Operator, w.token(api.TokenProject, "a").Secret, w.token(api.TokenProject, "b").Secret}
			return w.served(0, 3*burst, here, func(i int) string { return tokens[i%3] }), 2 * burst
		},
		"wrong tokens share one rate": func(w *world) (int, int) { return w.served(1, 100, here, strconv.Itoa), burst },
		"wrong tokens lock out neither good ones nor the login": func(w *world) (int, int) {
			w.served(1, 100, here, strconv.Itoa)
			return w.served(1, burst, here, always(w.rig.Operator)) + w.served(1, burst, here, always("")), 2 * burst
		},
		"a host without state remembers good tokens": func(w *world) (int, int) {
			w.served(2, 1, here, always(w.rig.Operator))
			w.served(2, 100, here, strconv.Itoa)
			return w.served(2, 10, here, always(w.rig.Operator)), 10
		},
		"what is beyond the rate is not passed on": func(w *world) (passed, _ int) {
			w.hosts[controltest.HostID(0)].broken = func(*http.Request) error { passed++; return nil }
			w.served(2, 100, here, always(""))
			return passed, burst
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if got, want := test(ratedWorld(t)); got != want {
					t.Errorf("%d requests, want %d", got, want)
				}
			})
		})
	}
}

func TestOnlyAProxyIsBelievedWhoItsClientIs(t *testing.T) {
	for _, c := range []struct{ remote, header, want string }{
		{"198.51.100.1:9", "192.0.2.7", "198.51.100.1:9"},
		{"10.0.0.8:9", "192.0.2.7", "192.0.2.7:0"},
		{"10.0.0.8:9", "203.0.113.1, 192.0.2.7, 10.0.0.9", "192.0.2.7:0"},
		{"10.0.0.8:9", "192.0.2.7, nonsense", "10.0.0.8:9"},
		{"10.0.0.8:9", "", "10.0.0.8:9"},
	} {
		r := &http.Request{RemoteAddr: c.remote, Header: http.Header{"X-Forwarded-For": {c.header}}}
		if got := httpapi.ClientOf(r, []netip.Prefix{netip.MustParsePrefix("10.0.0.8/30")}); got != c.want {
			t.Errorf("%q from %s is taken for %s, want %s", c.header, c.remote, got, c.want)
		}
	}
}
