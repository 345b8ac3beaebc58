package httpapi_test

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

func TestLeaderRestartsHosts(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	var restarted []string
	for id, h := range w.hosts {
		h.restart = func(_ context.Context, target bool) error {
			if target {
				return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "it serves no disks"}
			}
			restarted = append(restarted, id)
			return nil
		}
	}
	path := func(host string) string { return api.PathHosts + "/" + host + "/restart" }
	for _, host := range []string{controltest.HostID(2), "h1", "h0"} { // by id, by name, and the leader itself
		if a := w.op("POST", path(host), `{}`); a.status != http.StatusAccepted {
			t.Errorf("restart of %s: %d %s", host, a.status, a.body)
		}
	}
	if got := strings.Join(restarted, " "); got != "host-002 host-001 host-000" {
		t.Errorf("restarted: %s", got)
	}
	if p := w.op("POST", path("nosuch"), `{}`).problem(t); p.Status != http.StatusNotFound {
		t.Errorf("restart of a host that does not exist: %+v", p)
	}
	if p := w.op("POST", path("h1"), `{"target":true}`).problem(t); p.Status != http.StatusConflict || p.Detail != "it serves no disks" {
		t.Errorf("the host's refusal came as %+v", p)
	}
	owner := w.token(api.TokenProject, "studio")
	if a := w.ask(controltest.HostID(0), owner.Secret, "POST", path("h1"), `{}`); a.status != http.StatusForbidden {
		t.Errorf("with a project's token: %d %s", a.status, a.body)
	}
	restarted = nil
	w.away = controltest.HostID(2)
	w.rig.Gossip.Set(w.away, model.HostDead)
	if p := w.op("POST", path("h1"), `{}`).problem(t); p.Status != http.StatusServiceUnavailable || !strings.Contains(p.Detail, "only 1 of 3 voters") {
		t.Errorf("a restart that leaves no majority: %+v", p)
	}
	if p := w.op("POST", path("h2"), `{}`).problem(t); p.Status != http.StatusServiceUnavailable || !strings.Contains(p.Detail, "away") {
		t.Errorf("restart of a host that is away: %+v", p)
	}
	if len(restarted) > 0 {
		t.Errorf("restarted all the same: %v", restarted)
	}
}

func TestOnlyTheFaultyOneOfThreeVotersMayRestart(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	for _, h := range w.hosts {
		h.restart = func(context.Context, bool) error { return nil }
	}
	w.rig.Gossip.SetFault(controltest.HostID(2), "it cannot write", true)
	for host, want := range map[string]int{"h0": http.StatusServiceUnavailable, "h1": http.StatusServiceUnavailable, "h2": http.StatusAccepted} {
		if a := w.op("POST", api.PathHosts+"/"+host+"/restart", `{}`); a.status != want {
			t.Errorf("restart of %s: %d %s; want %d", host, a.status, a.body, want)
		}
	}
}
