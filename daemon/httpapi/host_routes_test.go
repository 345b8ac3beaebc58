package httpapi_test

import (
	"bufio"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// dialInternal opens a websocket at another host's internal listener, and returns the status of the answer.
func (h *host) dialInternal(to, path, token string) (*websocket.Conn, int) {
	hosts := &http.Client{Transport: &http.Transport{DialTLSContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return h.DialContext(ctx, to)
	}}}
	header := http.Header{}
	if token != "" {
		header.Set("Authorization", "Bearer "+token)
	}
	ws, res, err := websocket.Dial(h.w.t.Context(), "https://"+to+path, &websocket.DialOptions{HTTPClient: hosts, HTTPHeader: header})
	if res == nil {
		h.w.t.Fatal(err)
	}
	if ws != nil {
		h.w.t.Cleanup(func() { ws.CloseNow() })
	}
	return ws, res.StatusCode
}

// carrierOf returns the id of a node's host.
func (w *world) carrierOf(r api.Reservation, node string) string {
	h, _ := w.rig.FSM.View().HostByName(nodeIn(w.t, r, node).Host)
	return h.ID
}

func TestNodesHostGivesASeatOnlyForAValidTokenAndWhileItIsValid(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, _ := lab(w)
	w.keepTrail()
	seats, unrelated, carrier := w.terminals(r), w.add("unrelated", w.rig, false), w.carrierOf(r, "frontend")
	path := "/internal/terminal/seat?node=frontend&name=nobody&reservation=" + r.ID
	for token, want := range map[string]int{"": 401, w.token(api.TokenProject, "other").Secret: 404} {
		if _, status := unrelated.dialInternal(carrier, path, token); status != want || len(seats) > 0 {
			t.Fatalf("with token %q: status %d and %d seats, want %d", token, status, len(seats), want)
		}
	}

	token := w.token(api.TokenProject, "studio")
	ws, status := unrelated.dialInternal(carrier, path, token.Secret)
	if status != http.StatusSwitchingProtocols {
		t.Fatalf("with a member's token: status %d", status)
	}
	if got := w.audit(w.rig.Operator, ""); len(got) == 0 || !strings.Contains(got[0].What, "terminal") || got[0].Object != "lab" {
		t.Errorf("the trail does not end with the terminal: %+v", got)
	}
	ctx, cancel := context.WithTimeout(t.Context(), terminalPatience)
	defer cancel()
	_, first, err := ws.Read(ctx)
	if !strings.Contains(string(first), "project studio") {
		t.Errorf("the seat is not in the token's name: %s, %v", first, err)
	}
	w.op("DELETE", api.PathTokens+"/"+token.ID, nil)
	if _, _, err := ws.Read(ctx); websocket.CloseStatus(err) != websocket.StatusPolicyViolation {
		t.Errorf("after the token is revoked: %v", err)
	}
}

func TestTerminalHasOneAuditEntry(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, _ := lab(w)
	w.terminals(r)
	c := newClient(t, w, w.token(api.TokenProject, "studio").Secret)
	w.keepTrail()
	for i, n := range r.Nodes {
		at, err := c.Terminal(t.Context(), r.Name, n.Name)
		if err != nil {
			t.Fatalf("%s on %s: %v", n.Name, n.Host, err)
		}
		at.Close()
		if got := w.audit(w.rig.Operator, ""); len(got) != i+1 {
			t.Errorf("%d entries after %d terminals: %+v", len(got), i+1, got)
		}
	}
}

func TestPermitForAFrontendHoldsForOneHost(t *testing.T) {
	w, _ := echoingLab(t)
	asker, unrelated := w.add("asker", w.rig, false), w.add("unrelated", w.rig, false)
	req, _ := http.NewRequestWithContext(t.Context(), "GET", "https://leader/internal/ssh?reservation=lab", nil)
	req.Header.Set("Authorization", "Bearer "+w.rig.Operator)
	res := must[*http.Response](t)(asker.HTTPClient(controltest.HostID(0)).Do(req))
	var grant struct{ Reservation, Host, Permit string }
	if err := json.NewDecoder(res.Body).Decode(&grant); err != nil {
		t.Fatal(err)
	}
	path := "/internal/relay?reservation=" + grant.Reservation + "&permit=" + grant.Permit
	for from, want := range map[*host]int{asker: http.StatusSwitchingProtocols, unrelated: http.StatusForbidden} {
		res := must[*http.Response](t)(from.getOverConnection(grant.Host, path))
		if res.StatusCode != want {
			t.Errorf("host %s: status %d, want %d", from.id, res.StatusCode, want)
		}
	}
}

// getOverConnection asks another host on a connection that the host can take over.
func (h *host) getOverConnection(to, path string) (*http.Response, error) {
	conn, err := h.DialContext(h.w.t.Context(), to)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	req, _ := http.NewRequest("GET", "https://"+to+path, nil)
	if err := req.Write(conn); err != nil {
		return nil, err
	}
	return http.ReadResponse(bufio.NewReader(conn), req)
}
