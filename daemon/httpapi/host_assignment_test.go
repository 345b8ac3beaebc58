package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"slices"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/agentclient"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestAHostThatAsksLateGetsOnlyTheDifference(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r := w.reserve(controltest.Spec("first", 2))
	w.rig.Settle()
	booked, _ := w.rig.FSM.View().Reservation(r.ID)
	id := booked.Nodes[1].Host
	ask := func(after uint64) (a model.Assignment) {
		url := fmt.Sprintf("%s?index=%d&wait=1s&delta", agentclient.PathAssignment, after)
		rec := httptest.NewRecorder()
		w.hosts[controltest.HostID(0)].server.Internal().ServeHTTP(rec, httptest.NewRequestWithContext(asPeer(t.Context(), id), "GET", url, nil))
		if err := json.Unmarshal(rec.Body.Bytes(), &a); err != nil || rec.Code != 200 {
			t.Fatalf("%d %s: %v", rec.Code, rec.Body, err)
		}
		return a
	}
	had := must[model.Assignment](t)(ask(0).Onto(model.Assignment{}))
	w.reserve(controltest.Spec("second", 2))
	w.rig.Settle()
	next := ask(had.Version)
	if c := next.Clusters[r.ID]; next.Version == had.Version || c.Same == nil || len(c.Nodes) > 0 {
		t.Errorf("version %d after %d has the first cluster again: %+v", next.Version, had.Version, c)
	}
	if whole, err := next.Onto(had); err != nil || !sameJSON(whole, w.rig.FSM.View().AssignmentFor(id)) {
		t.Errorf("put together it is %+v: %v", whole, err)
	}
	if again := ask(had.Version); again.Clusters[r.ID].Same != nil {
		t.Error("an answer was lost, and the next one builds on it")
	}
}

func TestHostGetsFoldedAccounts(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	store, spec := controltest.HostID(1), controltest.Spec("course", 1)
	w.rig.Apply(fsm.VolumeCreate{ID: "dv-homes", Name: "homes", Project: spec.Project, Host: store, SizeBytes: 1 << 30})
	spec.Volumes = []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}
	spec.Users = append(spec.Users, api.User{Name: "bob", Keys: []string{controltest.Key}})
	r := w.reserve(spec)
	w.rig.Settle()
	w.op("DELETE", api.PathReservations+"/"+r.ID, "")
	w.rig.Settle()
	rec, got := httptest.NewRecorder(), model.Assignment{}
	w.hosts[controltest.HostID(0)].server.Internal().ServeHTTP(rec,
		httptest.NewRequestWithContext(asPeer(t.Context(), store), "GET", agentclient.PathAssignment+"?index=0", nil))
	if err := json.Unmarshal(rec.Body.Bytes(), &got); err != nil || got.Accounts == nil {
		t.Fatalf("it gets %s: %v", rec.Body, err)
	}
	if whole, err := got.Onto(model.Assignment{}); err != nil || !sameJSON(whole, w.rig.FSM.View().AssignmentFor(store)) {
		t.Errorf("it has %+v: %v", whole, err)
	}
}

func TestHostsAreListedWithTheImagesThatTheyReport(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	id := controltest.HostID(1)
	w.rig.Apply(fsm.HostReport{Host: id, Objects: []model.Object{
		{Kind: model.KindImage, ID: "r1", State: model.ObjReady, Digest: "whole"},
		{Kind: model.KindImage, ID: "r2", State: model.ObjReady, Digest: "kernel", BootOnly: true},
		{Kind: model.KindImage, ID: "r3", State: model.ObjWorking},
	}})
	hosts := decode[api.List[api.Host]](t, w.op("GET", api.PathHosts, ""), 200).Items
	if h := hosts[slices.IndexFunc(hosts, func(h api.Host) bool { return h.ID == id })]; !slices.Equal(h.Images, []string{"whole"}) {
		t.Errorf("it has %v", h.Images)
	}
}
