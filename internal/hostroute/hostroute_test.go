package hostroute

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
)

func TestRouteServesOnlyItsCallers(t *testing.T) {
	senders := map[string]Sender{
		"leader":   {Host: "leader", Peer: true, Leads: true},
		"peer":     {Host: "peer", Peer: true},
		"follower": {Host: "follower"},
	}
	for callers, served := range map[Callers][]string{
		Leader:  {"leader"},
		Peers:   {"leader", "peer"},
		Self:    {"leader", "peer", "follower"},
		AnyHost: {"leader", "peer", "follower"},
	} {
		mux := NewMux(func(r *http.Request) (Sender, bool) {
			from, ok := senders[r.RemoteAddr]
			return from, ok
		})
		mux.Handle("GET /route", callers, func(w http.ResponseWriter, r *http.Request) {
			io.WriteString(w, SenderOf(r.Context()).Host)
		})
		for _, name := range []string{"leader", "peer", "follower", "no certificate"} {
			req, answer := httptest.NewRequest("GET", "/route", nil), httptest.NewRecorder()
			req.RemoteAddr = name
			mux.ServeHTTP(answer, req)
			if want := slices.Contains(served, name); want && answer.Body.String() != name || !want && answer.Code != http.StatusForbidden {
				t.Errorf("route for %s, called by %s: %d %s", callers, name, answer.Code, answer.Body)
			}
		}
	}
}

func TestRouteWithoutCallersCannotBeAdded(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("the route was added")
		}
	}()
	NewMux(nil).Handle("GET /route", "", http.NotFound)
}
