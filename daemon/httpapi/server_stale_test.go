package httpapi_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAHostBehindItsLogServesOnlyAnOperatorsRecovery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 2)
		w.reserve(controltest.Spec("lab", 1))
		owner, peer := w.token(api.TokenProject, "studio").Secret, w.hosts[controltest.HostID(1)]
		peer.behind = true
		w.setLeader("")
		parameter := regexp.MustCompile(`\{[^}]*\}`)
		served := func(token string) (paths []string) {
			for route := range calls {
				path, reads := strings.CutPrefix(route, "GET ")
				if !reads || path == api.PathDocs || path == "/openapi.json" {
					continue
				}
				if a := w.ask(peer.id, token, "GET", parameter.ReplaceAllString(path, "lab"), nil); a.status != 503 {
					paths = append(paths, path)
				}
			}
			slices.Sort(paths)
			return paths
		}
		want := []string{api.PathMetric, api.PathDoctor, api.PathHosts, api.PathMe, api.PathSnapshots, api.PathStatus, api.PathTokens + "/self"}
		if got := served(w.rig.Operator); !slices.Equal(got, want) {
			t.Errorf("an operator gets %v, want %v", got, want)
		}
		if got := served(owner); len(got) > 0 {
			t.Errorf("an owner gets %v", got)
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
	w := newWorld(t, controltest.Options{}, 3)
	w.setLeader("")
	if a := w.ask(controltest.HostID(2), w.rig.Operator, "GET", api.PathMetric, nil); a.status != 503 {
		t.Errorf("metrics: %d", a.status)
	}
}
