package httpapi_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/hostlist"
)

var secretPlan = api.Addition{Kind: api.AdditionAdded, Name: "/root/secret-plan"}

func TestNodesThatAreAlikeAreListedTogether(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	r, one := lab(w)
	w.rig.BuildUpdate(r.ID, "libc6")
	w.rig.ReportAdditions("frontend", secretPlan)
	groups := decode[api.ClusterUpdates](t, w.op("GET", one+"/updates", nil), 200).Groups
	if len(groups) != 2 || hostlist.Fold(groups[1].Nodes) != "compute-[0-1]" {
		t.Fatalf("%+v", groups)
	}
	if got := groups[0].Additions.Summary(5) + groups[1].Updates.Packages[0].Name; got != "/root/secret-plan (added)libc6" {
		t.Errorf("%+v", groups)
	}
}

func TestNodesAreAskedOnceAndArePendingUntilTheyAnswer(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	_, one := lab(w)
	ask := func(body string) api.ClusterUpdates {
		return decode[api.ClusterUpdates](t, w.op("POST", one+"/updates/ask", body), 202)
	}
	if got := ask(`{"nodes":["compute-1"]}`); !got.Of([]string{"compute-1"}).Pending() || got.Of([]string{"frontend", "compute-0"}).Pending() {
		t.Errorf("%+v", got)
	}
	index := w.rig.FSM.View().Index()
	if ask(`{"nodes":["compute-1"]}`); w.rig.FSM.View().Index() != index {
		t.Error("a node that is being asked was asked again")
	}
	w.rig.Settle()
	if got := decode[api.ClusterUpdates](t, w.op("GET", one+"/updates", nil), 200); got.Pending() {
		t.Errorf("after its answer: %+v", got)
	}
	if p := decode[api.Problem](t, w.op("POST", one+"/updates/ask", `{"nodes":["compute-9"]}`), 422); p.Errors[0].Field != "nodes[0]" {
		t.Errorf("%+v", p)
	}
}

func TestOnlyThoseWhoMayOpenAConsoleSeeTheNamesOfAdditions(t *testing.T) {
	s := newOwnedSite(t)
	s.rig.ReportAdditions("frontend", secretPlan)
	for who, sees := range map[string]bool{"owner": true, "other member": false, "viewer": false} {
		got := decode[api.ClusterUpdates](t, s.as(who, "GET", api.PathReservations+"/"+s.aim["{lab}"]+"/updates", nil), 200).Groups[0].Additions
		if strings.Contains(got.Summary(5), "secret") != sees || got.Count() != 1 {
			t.Errorf("%s gets %+v", who, got)
		}
	}
}

func TestMetricsCountTheUpdatesOfOwnNodes(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	r, _ := lab(w)
	w.rig.BuildUpdate(r.ID, "libc6", "openssh-server")
	const want = `vcn_node_updates_missing{cluster="lab",node="frontend",project="studio"} 2`
	for project, sees := range map[string]bool{"studio": true, "other": false} {
		if text, _ := w.scrape(controltest.HostID(0), w.token(api.TokenProject, project).Secret); strings.Contains(text, want) != sees {
			t.Errorf("project %s gets:\n%s", project, text)
		}
	}
}
