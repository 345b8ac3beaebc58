package httpapi_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
)

// lab is a cluster that runs, and its path.
func lab(w *world) (r api.Reservation, path string) {
	w.t.Helper()
	w.reserve(controltest.Spec("lab", 2))
	w.rig.Settle()
	return decode[api.Reservation](w.t, w.op("GET", api.PathReservations+"/lab", nil), 200), api.PathReservations + "/lab"
}

func nodeIn(t testing.TB, r api.Reservation, name string) api.Node {
	t.Helper()
	i := slices.IndexFunc(r.Nodes, func(n api.Node) bool { return n.Name == name })
	if i < 0 {
		t.Fatalf("%s has no node %s", r.Name, name)
	}
	return r.Nodes[i]
}

func TestNodesAreStoppedStartedAndRestarted(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	_, one := lab(w)
	power := func(body string, header ...string) api.Reservation {
		t.Helper()
		return decode[api.Reservation](t, w.op("POST", one+"/power", body, header...), 202)
	}
	if n := nodeIn(t, power(`{"action":"stop","nodes":["compute-1"]}`), "compute-1"); n.State != model.NodeStopping || n.Message != "stopped by an operator" {
		t.Errorf("it is %+v", n)
	}
	w.rig.Settle()
	r := decode[api.Reservation](t, w.op("GET", one, nil), 200)
	if n := nodeIn(t, r, "compute-1"); n.State != model.NodeStopping || !n.Stopped || len(r.Conditions) != 1 || r.Conditions[0].Message != "compute-1 was stopped by an operator" {
		t.Errorf("stopped, it is %+v, and %+v", nodeIn(t, r, "compute-1"), r.Conditions)
	}
	power(`{"action":"start","nodes":["compute-1"]}`)
	w.rig.Settle()
	restart := func() api.Reservation {
		return power(`{"action":"restart","nodes":["compute-0","compute-1"],"now":true}`, api.HeaderIdempotencyKey, "k")
	}
	if n := nodeIn(t, restart(), "compute-0"); n.State != model.NodeStopping || n.Message != "cut off and restarted by an operator" {
		t.Errorf("it is %+v", n)
	}
	w.rig.Settle()
	w.unchanged(func() {
		if n := nodeIn(t, restart(), "compute-0"); n.State != model.NodeReady {
			t.Errorf("repeated under its key, it is %+v", n)
		}
		if p := w.op("POST", one+"/power", `{"action":"stop","nodes":["compute-0"]}`, api.HeaderIdempotencyKey, "k").problem(t); p.Code != api.CodeConflict {
			t.Errorf("another request under the key: %+v", p)
		}
	})
}

func TestPowerIsRefusedClearlyAndChangesNothing(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	r, one := lab(w)
	w.reserve(later("soon", "studio", 1, 48*time.Hour, "1h"))
	forge := w.token(api.TokenProject, "forge").Secret
	for name, c := range map[string]struct {
		token, path, body string
		status            int
		says              string
	}{
		"no body":                 {w.rig.Operator, one, ``, 400, "body is required"},
		"an unknown field":        {w.rig.Operator, one, `{"action":"stop","node":"compute-0"}`, 422, "node"},
		"no such action":          {w.rig.Operator, one, `{"action":"reset","nodes":["compute-0"]}`, 422, "restart, stop or start"},
		"no nodes":                {w.rig.Operator, one, `{"action":"stop"}`, 422, "names of nodes"},
		"a node twice":            {w.rig.Operator, one, `{"action":"stop","nodes":["compute-0","compute-0"]}`, 422, "each node once"},
		"a node that there isn't": {w.rig.Operator, one, `{"action":"stop","nodes":["compute-0","compute-9"]}`, 422, "a node of lab: frontend, compute-0, compute-1"},
		"a start without asking":  {w.rig.Operator, one, `{"action":"start","nodes":["compute-0"],"now":true}`, 422, "nothing with start"},
		"a promise":               {w.rig.Operator, api.PathReservations + "/soon", `{"action":"restart","nodes":["compute-0"]}`, 409, "soon is booked"},
		"no such reservation":     {w.rig.Operator, api.PathReservations + "/lap", `{"action":"restart","nodes":["compute-0"]}`, 404, ""},
		"another project's":       {forge, one, `{"action":"restart","nodes":["compute-0"]}`, 404, ""},
		"another project's id":    {forge, api.PathReservations + "/" + r.ID, `{"action":"restart","nodes":["compute-0"]}`, 404, ""},
		"no token":                {"", one, `{"action":"restart","nodes":["compute-0"]}`, 401, ""},
	} {
		w.unchanged(func() {
			a := w.ask(controltest.HostID(0), c.token, "POST", c.path+"/power", c.body)
			if p := a.problem(t); p.Status != c.status || !strings.Contains(string(a.body), c.says) {
				t.Errorf("%s: %s, want %d with %q", name, a.body, c.status, c.says)
			}
		})
	}
}

func TestWorkersGetNewDisksAndNobodyElse(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	studio, forge := w.token(api.TokenProject, "studio").Secret, w.token(api.TokenProject, "forge").Secret
	for name, c := range map[string]struct {
		token, body string
		status      int
		says        string
	}{
		"no such node":      {studio, `{"nodes":["compute-9"]}`, 422, "a node of lab: frontend, compute-0, compute-1"},
		"a wrong deadline":  {studio, `{"nodes":["compute-0"],"deadline":"soon"}`, 422, "0s to 1y"},
		"no nodes":          {studio, `{}`, 422, "names of nodes"},
		"another project's": {forge, `{"nodes":["compute-0"]}`, 404, ""},
		"no token":          {"", `{"nodes":["compute-0"]}`, 401, ""},
	} {
		w.unchanged(func() {
			a := w.ask(controltest.HostID(0), c.token, "POST", one+"/reinstall", c.body)
			if p := a.problem(t); p.Status != c.status || !strings.Contains(string(a.body), c.says) {
				t.Errorf("%s: %s, want %d with %q", name, a.body, c.status, c.says)
			}
		})
	}
	ask := func() answer {
		return w.ask(controltest.HostID(0), studio, "POST", one+"/reinstall", `{"nodes":["compute-1"]}`, api.HeaderIdempotencyKey, "k")
	}
	a := ask()
	got := decode[api.Reservation](t, a, 202)
	v, _ := w.rig.FSM.View().Reservation(r.ID)
	if n := nodeIn(t, got, "compute-1"); !n.Renewing || strings.Contains(string(a.body), v.Nodes[2].Renewal.Secret) {
		t.Errorf("it is %+v, or the answer tells how to log in to its disk", n)
	}
	w.rig.Settle()
	w.unchanged(func() { ask() }) // repeated under its key
	before, now := nodeIn(t, r, "compute-1"), nodeIn(t, decode[api.Reservation](t, w.op("GET", one, nil), 200), "compute-1")
	if now.State != model.NodeReady || now.Renewing || now.Generation != before.Generation+1 || now.HostKey != before.HostKey || now.PrivateIP != before.PrivateIP {
		t.Errorf("it was %+v and is %+v", before, now)
	}
}

// TestConsoleComesFromTheHostThatCarriesTheNode asks each host, whichever leads.
func TestConsoleComesFromTheHostThatCarriesTheNode(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	for id, h := range w.hosts {
		h.console = func(_ context.Context, reservation, node string, q httpapi.ConsoleQuery) (api.Console, error) {
			if reservation != r.ID {
				t.Errorf("%s is asked for %s of %s", id, node, reservation)
			}
			return api.Console{Text: strings.Join([]string{id, node, q.After, q.Wait.String()}, " ") + "\x1b[2J", Position: "7-9"}, nil
		}
	}
	studio := w.token(api.TokenProject, "studio").Secret
	for _, n := range r.Nodes {
		host, _ := w.rig.FSM.View().HostByName(n.Host)
		for id := range w.hosts {
			for _, token := range []string{studio, w.rig.Operator} {
				got := decode[api.Console](t, w.ask(id, token, "GET", one+"/nodes/"+n.Name+"/console?after=7-1&wait=90s", nil), 200)
				if want := host.ID + " " + n.Name + " 7-1 1m0s\x1b[2J"; got.Text != want || got.Position != "7-9" {
					t.Errorf("%s answers %+v, want %q", id, got, want)
				}
			}
		}
	}
}

func TestConsoleIsRefusedClearly(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	_, one := lab(w)
	w.reserve(later("soon", "studio", 1, 48*time.Hour, "1h"))
	read := 0
	for _, h := range w.hosts {
		h.console = func(context.Context, string, string, httpapi.ConsoleQuery) (api.Console, error) {
			read++
			return api.Console{}, nil
		}
	}
	const console = "/nodes/compute-0/console"
	for name, c := range map[string]struct {
		path   string
		status int
		says   string
	}{
		"no such node":         {one + "/nodes/compute-9/console", 404, "it has frontend, compute-0, compute-1"},
		"a promise":            {api.PathReservations + "/soon" + console, 409, "soon is booked"},
		"too many lines":       {one + console + "?lines=10001", 422, "lines"},
		"lines and after":      {one + console + "?lines=5&after=7-1", 422, "nothing with after"},
		"an unknown parameter": {one + console + "?line=5", 422, "line"},
		"a wrong wait":         {one + console + "?after=7-1&wait=soon", 422, "wait"},
	} {
		a := w.op("GET", c.path, nil)
		if p := a.problem(t); p.Status != c.status || !strings.Contains(string(a.body), c.says) {
			t.Errorf("%s: %s, want %d with %q", name, a.body, c.status, c.says)
		}
	}
	if read != 0 {
		t.Errorf("consoles were read %d times", read)
	}
}

func TestConsoleOfAHostThatDoesNotAnswerSaysSo(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	i := slices.IndexFunc(r.Nodes, func(n api.Node) bool { return n.Host != "h0" })
	if i < 0 {
		t.Fatal("the leader carries all nodes")
	}
	host, _ := w.rig.FSM.View().HostByName(r.Nodes[i].Host)
	path := one + "/nodes/" + r.Nodes[i].Name + "/console"
	if p := w.op("GET", path, nil).problem(t); p.Status != 404 || !strings.Contains(p.Detail, "no console of "+r.Nodes[i].Name) {
		t.Errorf("what the host says comes as %+v", p)
	}
	w.hosts[host.ID].broken = func(*http.Request) error { return errors.New("no route to host") }
	if p := w.op("GET", path, nil).problem(t); p.Status != 503 || !strings.Contains(p.Detail, "does not answer") {
		t.Errorf("cut off, it is %+v", p)
	}
	w.rig.Apply(fsm.HostStatusSet{Host: host.ID, Status: model.HostDead})
	if p := w.op("GET", path, nil).problem(t); p.Status != 409 || !strings.Contains(p.Detail, "is dead") {
		t.Errorf("dead, it is %+v", p)
	}
}
