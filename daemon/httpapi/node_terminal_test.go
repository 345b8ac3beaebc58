package httpapi_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

// terminalPatience only ends what hangs.
const terminalPatience = time.Minute

// echo is a seat at a node that writes what is typed.
type echo struct {
	who   chan api.TerminalState
	typed chan []byte
	left  chan struct{}
	slow  chan struct{} // closed: the seat ends
}

func newEcho(name string) *echo {
	e := &echo{make(chan api.TerminalState, 10), make(chan []byte, 10), make(chan struct{}), make(chan struct{})}
	e.who <- api.TerminalState{People: []api.TerminalPerson{{Name: name, You: true, Types: true}}, Before: "\x1b[2Jlogin: "}
	return e
}

func (e *echo) Next(ctx context.Context) ([]byte, *api.TerminalState, error) {
	select {
	case s := <-e.who:
		return nil, &s, nil
	case b := <-e.typed:
		return b, nil, nil
	case <-e.slow:
		return nil, nil, errors.New("too slow for what the node writes")
	case <-ctx.Done():
		return nil, nil, context.Cause(ctx)
	}
}

func (e *echo) Type(b []byte) { e.typed <- b }
func (e *echo) TakeOver()     { e.who <- api.TerminalState{People: []api.TerminalPerson{{Name: "taken"}}} }
func (e *echo) Leave()        { close(e.left) }

// terminals lets every host of w give seats at its nodes, and sends each.
func (w *world) terminals(r api.Reservation) <-chan *echo {
	seats := make(chan *echo, 10)
	for id, h := range w.hosts {
		h.terminal = func(_ context.Context, reservation, node, name string) (httpapi.Terminal, error) {
			if host, _ := w.rig.FSM.View().HostByName(nodeIn(w.t, r, node).Host); host.ID != id || reservation != r.ID {
				w.t.Errorf("%s is asked for %s of %s, which %s carries", id, node, reservation, host.ID)
			}
			seat := newEcho(name)
			seats <- seat
			return seat, nil
		}
	}
	return seats
}

// hears waits for the next message of a terminal.
func hears(t *testing.T, c *client.Terminal) (string, api.TerminalState, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), terminalPatience)
	defer cancel()
	b, state, err := c.Next(ctx)
	if state == nil {
		state = &api.TerminalState{}
	}
	return string(b), *state, err
}

// TestTerminalReachesTheNodeWhereverItIs asks a host that neither leads nor has any state.
func TestTerminalReachesTheNodeWhereverItIs(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, _ := lab(w)
	seats := w.terminals(r)
	c := newClient(t, w, w.token(api.TokenProject, "studio").Secret)
	for _, n := range r.Nodes {
		at, err := c.Terminal(t.Context(), r.Name, n.Name)
		if err != nil {
			t.Fatalf("%s on %s: %v", n.Name, n.Host, err)
		}
		if _, first, err := hears(t, at); err != nil || first.Typist().Name != "project studio" || first.Before != "\x1b[2Jlogin: " {
			t.Errorf("%s begins with %+v, %v", n.Name, first, err)
		}
		long := strings.Repeat("x\xff\r", api.TerminalBytesMax/2)
		if err := at.Type(t.Context(), []byte(long)); err != nil {
			t.Error(err)
		}
		got := ""
		for len(got) < len(long) {
			b, _, err := hears(t, at)
			if got += b; err != nil {
				t.Fatal(err)
			}
		}
		if got != long {
			t.Errorf("%s got other bytes than were typed", n.Name)
		}
		if err := at.TakeOver(t.Context()); err != nil {
			t.Error(err)
		}
		if _, state, err := hears(t, at); err != nil || len(state.People) != 1 || state.People[0].Name != "taken" {
			t.Errorf("taking over %s answers %+v, %v", n.Name, state, err)
		}
		at.Close()
		select {
		case <-(<-seats).left:
		case <-time.After(terminalPatience):
			t.Fatalf("the seat at %s is never given back", n.Name)
		}
	}
}

func TestTerminalIsRefusedClearly(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	_, one := lab(w)
	for _, h := range w.hosts {
		h.terminal = func(context.Context, string, string, string) (httpapi.Terminal, error) {
			t.Error("somebody has got a seat")
			return newEcho(""), nil
		}
	}
	studio := w.token(api.TokenProject, "studio").Secret
	const path = "/nodes/compute-0/terminal"
	for name, c := range map[string]struct {
		token, path, origin string
		status              int
		says                string
	}{
		"no such node":             {w.rig.Operator, one + "/nodes/compute-9/terminal", "", 404, "it has frontend, compute-0, compute-1"},
		"a page of another site":   {studio, one + path, "https://evil.example", 403, "another site"},
		"a page of another port":   {studio, one + path, "https://example.com:1", 403, "another site"},
		"a page without an origin": {studio, one + path, "null", 403, "another site"},
	} {
		for _, id := range []string{controltest.HostID(0), controltest.HostID(2)} {
			header := []string{"Connection", "Upgrade", "Upgrade", "websocket", "Sec-WebSocket-Version", "13", "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ=="}
			if c.origin != "" {
				header = append(header, "Origin", c.origin)
			}
			a := w.ask(id, c.token, "GET", c.path, nil, header...)
			if p := a.problem(t); p.Status != c.status || !strings.Contains(string(a.body), c.says) {
				t.Errorf("%s: %s, want %d with %q", name, a.body, c.status, c.says)
			}
		}
	}
	if p := w.ask(controltest.HostID(2), studio, "GET", one+path, nil).problem(t); p.Status != 426 || !strings.Contains(p.Detail, "websocket") {
		t.Errorf("without an upgrade: %+v", p)
	}
}

func TestTerminalEndsWithAReason(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, _ := lab(w)
	seats := w.terminals(r)
	token := w.token(api.TokenProject, "studio")
	studio, operator := newClient(t, w, token.Secret), newClient(t, w, w.rig.Operator)
	for _, c := range []struct {
		name  string
		by    *client.Client
		end   func(*echo)
		why   string
		again bool
	}{
		{"too slow", studio, func(e *echo) { close(e.slow) }, "too slow for what the node writes", true},
		{"a revoked token", studio, func(*echo) { w.op("DELETE", api.PathTokens+"/"+token.ID, nil) }, "it may have been revoked", false},
		{"a host that stops", operator, func(*echo) { w.hosts[controltest.HostID(2)].server.Stop() }, "vcnd stops", true},
	} {
		at, err := c.by.Terminal(t.Context(), r.Name, "compute-0")
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if _, _, err := hears(t, at); err != nil {
			t.Fatal(err)
		}
		seat := <-seats
		c.end(seat)
		var end *client.TerminalEnd
		if _, _, err := hears(t, at); !errors.As(err, &end) || !strings.Contains(end.Why, c.why) || end.Again != c.again {
			t.Errorf("%s: it ends with %v, want %q", c.name, err, c.why)
		}
		select {
		case <-seat.left:
		case <-time.After(terminalPatience):
			t.Fatalf("%s: the seat is never given back", c.name)
		}
	}
}
