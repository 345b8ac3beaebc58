package httpapi_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/prometheus/client_golang/prometheus"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/internal/vitals"
)

// stuck is a leader with a full disk and a dead voter. Its log takes nothing.
type stuck struct{ *host }

func (stuck) Barrier(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

func (s stuck) Members() []httpapi.Member {
	return []httpapi.Member{
		{HostID: controltest.HostID(0), Status: "alive", Raft: "leader", Vitals: vitals.Vitals{Unwritable: "no space left on device"}},
		{HostID: controltest.HostID(1), Status: "alive", Raft: "voter"},
		{HostID: controltest.HostID(2), Status: "dead", Raft: "voter"},
	}
}

func TestNothingIsGreenWhileChangesDoNotCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 1)
		id := controltest.HostID(0)
		s, err := httpapi.New(w.rig.Control, httpapi.Config{HostID: id, Version: "test", State: w.rig.FSM, Cluster: stuck{w.hosts[id]}, Registry: prometheus.NewRegistry()})
		if err != nil {
			t.Fatal(err)
		}
		w.hosts[id].server = s
		if p := w.op("GET", api.PathHealth, nil).problem(t); p.Status != 503 || !strings.Contains(p.Detail, "no space left") {
			t.Errorf("health is %+v", p)
		}
		if st := decode[api.Status](t, w.op("GET", api.PathStatus, nil), 200); st.Voters != 2 || st.Seats != 3 || st.Trouble == "" || len(st.Warnings) != 1 {
			t.Errorf("status is %+v", st)
		}
		found := decode[api.List[api.Finding]](t, w.op("GET", api.PathDoctor, nil), 200).Items
		if len(found) != 3 || !strings.Contains(found[0].Problem, "changes do not commit") {
			t.Errorf("it finds %+v", found)
		}
	})
}

func TestDoctorNamesTheMissingLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		w.away = controltest.HostID(2)
		w.setLeader("")
		found := decode[api.List[api.Finding]](t, w.op("GET", api.PathDoctor, nil), 200).Items
		if len(found) != 2 || found[0].Kind != api.FindingLeader || !slices.ContainsFunc(found, func(f api.Finding) bool { return f.Host == "h2" }) {
			t.Errorf("it finds %+v", found)
		}
	})
}
