package httpapi_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
)

// metered lets each host tell what the nodes that it carries have used: a node's seconds of
// processor are its number among the nodes of r. Each host also has a node of somebody else.
func metered(w *world, r api.Reservation) {
	w.t.Helper()
	for id, h := range w.hosts {
		nodes := []httpapi.Metered{{Reservation: "r-other", Cluster: "secret", Project: "forge", Node: "compute-0", Counters: api.Counters{CPUSeconds: 99}}}
		for i, n := range r.Nodes {
			if host, _ := w.rig.FSM.View().HostByName(n.Host); host.ID == id {
				used := int64(i) << 20
				nodes = append(nodes, httpapi.Metered{Reservation: r.ID, Cluster: r.Name, Project: r.Project, Node: n.Name,
					FileSystems: []api.FileSystem{{Node: n.Name, Path: "/", UsedBytes: 1, FreeBytes: 3}},
					Counters:    api.Counters{CPUs: 2, CPUSeconds: float64(i), MemoryBytes: 1 << 30, MemoryUsedBytes: &used, DiskReads: 7}})
			}
		}
		h.meters = func(context.Context) ([]httpapi.Metered, error) { return nodes, nil }
	}
}

func TestUsageIsCollectedFromTheHostsThatCarryTheNodes(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	metered(w, r)
	studio := w.token(api.TokenProject, "studio").Secret
	for id := range w.hosts {
		for _, token := range []string{studio, w.rig.Operator} {
			got := decode[api.Usage](t, w.ask(id, token, "GET", one+"/usage", nil), 200)
			if got.ID != r.ID || got.Name != "lab" || len(got.Nodes) != len(r.Nodes) {
				t.Fatalf("%s answers %+v", id, got)
			}
			for i, n := range got.Nodes {
				if f := got.Fullest()[n.Name]; f == nil || f.Percent() != 25 {
					t.Errorf("the fullest file system of %s is %+v", n.Name, f)
				}
				if n.Name != r.Nodes[i].Name || n.Host != r.Nodes[i].Host || n.Message != "" || n.Counters == nil || n.Counters.CPUSeconds != float64(i) || *n.Counters.MemoryUsedBytes != int64(i)<<20 {
					t.Errorf("node %d is %+v with %+v", i, n, n.Counters)
				}
			}
		}
	}
}

func TestTheHistoriesOfAllHostsAreAddedUp(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	metered(w, r)
	at := time.Now().Truncate(api.LoadStep).Add(-time.Minute)
	carriers := map[string]bool{}
	for _, n := range r.Nodes {
		carriers[n.Host] = true
	}
	for _, h := range w.hosts {
		h.load = map[string]api.LoadHistory{"r-other": {Frontend: []api.LoadSample{{Time: at, CPUs: 9}}},
			r.ID: {Workers: []api.LoadSample{{Time: at.Add(-time.Hour), CPUs: 2}, {Time: at, CPUs: 2, BusyCPUs: 0.5, DiskBytes: 10}, {Time: at.Add(time.Hour), CPUs: 2}}}}
	}
	for id := range w.hosts {
		h := decode[api.Usage](t, w.ask(id, w.rig.Operator, "GET", one+"/usage?history=true", nil), 200).History
		if h == nil || len(h.Frontend) != 0 || len(h.Workers) != 1 || h.Workers[0].CPUs != 2*len(carriers) || h.Workers[0].CPUPercent() != 25 {
			t.Errorf("%s answers %+v", id, h)
		}
		if h := decode[api.Usage](t, w.ask(id, w.rig.Operator, "GET", one+"/usage", nil), 200).History; h != nil {
			t.Errorf("%s answers %+v without being asked for it", id, h)
		}
	}
}

func TestUsageIsRefusedClearly(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	metered(w, r)
	w.reserve(later("soon", "studio", 1, 48*time.Hour, "1h"))
	refused := func(name, path string, status int, says string) {
		t.Helper()
		a := w.op("GET", path+"/usage", nil)
		if p := a.problem(t); p.Status != status || !strings.Contains(string(a.body), says) {
			t.Errorf("%s: %s, want %d with %q", name, a.body, status, says)
		}
	}
	refused("no such cluster", api.PathReservations+"/lap", 404, "lap")
	refused("a promise", api.PathReservations+"/soon", 409, "soon is booked: its nodes do not run")
	w.op("POST", one+"/park", `{}`)
	w.rig.Settle()
	refused("a parked one", one, 409, "vcnctl resume lab")
}

func TestASilentHostHoldsUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		r, one := lab(w)
		metered(w, r)
		silent := nodeIn(t, r, "compute-1").Host
		host, _ := w.rig.FSM.View().HostByName(silent)
		check := func(says string) {
			t.Helper()
			began := time.Now()
			got := decode[api.Usage](t, w.op("GET", one+"/usage", nil), 200)
			if took := time.Since(began); took > 5*time.Second {
				t.Errorf("the answer took %v", took)
			}
			for _, n := range got.Nodes {
				if here := n.Host != silent; here != (n.Counters != nil) || here != (n.Message == "") || !here && !strings.Contains(n.Message, says) {
					t.Errorf("%s on %s has %+v, %q; want %q of those on %s", n.Name, n.Host, n.Counters, n.Message, says, silent)
				}
			}
		}
		h := w.hosts[host.ID]
		read := h.meters
		h.meters = func(ctx context.Context) ([]httpapi.Metered, error) { <-ctx.Done(); return nil, ctx.Err() }
		check("does not answer")
		h.meters = nil
		check("does not answer")
		h.meters = func(context.Context) ([]httpapi.Metered, error) { return nil, nil }
		check("no machine")
		h.meters = read
		w.rig.Apply(fsm.HostStatusSet{Host: host.ID, Status: model.HostDead})
		check("is dead")
		if host.ID != controltest.HostID(0) {
			w.rig.Apply(fsm.HostStatusSet{Host: host.ID, Status: model.HostAlive})
			h.broken = func(*http.Request) error { return errors.New("no route to host") }
			check("does not answer")
		}
	})
}

func TestAccountsNearALimitComeFirstUntilTheirProgramsAreEnded(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	_, one := lab(w)
	first := func() string {
		return decode[api.List[api.AccountUsage]](t, w.op("GET", one+"/usage/accounts", nil), 200).Items[0].Account
	}
	if p := w.op("DELETE", one+"/accounts/root/programs", nil).problem(t); p.Status != 404 || first() != "alice" {
		t.Errorf("an unknown account: %v; %s comes first", p, first())
	}
	if w.op("DELETE", one+"/accounts/alice/programs", nil); first() == "alice" {
		t.Error("the programs of alice still run")
	}
}

func TestAClosedClusterShowsWhatItsGatewayHasDropped(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	r, one := lab(w)
	gateway := controltest.HostID(0)
	decode[api.ProjectDetail](t, w.ask(gateway, w.rig.Operator, "PUT", api.PathProjects+"/studio", api.ProjectSpec{Name: "studio", Reach: []string{"none"}}), 200)
	show := func() api.Reservation {
		return decode[api.Reservation](t, w.ask(gateway, w.rig.Operator, "GET", one, nil), 200)
	}
	if got := show(); got.Dropped != nil || len(got.Reach) != 1 || got.Reach[0] != "none" {
		t.Errorf("without meters: %v, %v", got.Reach, got.Dropped)
	}
	w.hosts[gateway].meters = func(context.Context) ([]httpapi.Metered, error) {
		return []httpapi.Metered{{Reservation: r.ID, Node: api.FrontendName, Counters: api.Counters{DroppedPackets: 17}}}, nil
	}
	before := w.rig.FSM.View().Index()
	if got := show(); got.Dropped == nil || *got.Dropped != 17 || w.rig.FSM.View().Index() != before {
		t.Errorf("dropped: %v, after %d entries", got.Dropped, w.rig.FSM.View().Index()-before)
	}
}
