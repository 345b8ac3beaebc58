package webui_test

import (
	"context"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/webui"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestHostsPageSaysInOneSentenceWhetherAllIsWell(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	s.reserve(controltest.Spec("render", 2))
	s.Settle()
	v.get("/hosts").wants(t, "All is well: 3 hosts alive, 1 cluster running.", "Nothing has failed")
	s.Gossip.Set(controltest.HostID(1), model.HostDead)
	s.Apply(fsm.HostStatusSet{Host: controltest.HostID(1), Status: model.HostDead})
	v.get("/hosts").wants(t, "to look at", `>h1</a>: it is dead`, "Host dead")
	if page := s.visitor(s.token("studio")).get("/hosts"); page.status != 403 {
		t.Errorf("a project sees the hosts: %d", page.status)
	}
}

func TestEventsPageFilters(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.reserve(controltest.Spec("render", 2))
	v := s.visitor(s.Operator)
	v.get("/events").wants(t, "Cluster booked", "Host registered", ">render</a>", "vcnctl events --last 100")
	page := v.get("/events?kind=host&last=5")
	page.wants(t, "host.registered", "vcnctl events --last 5 --kind host")
	if page.has("reservation.booked") {
		t.Error("the filter lets other kinds through")
	}
	v.get("/events?of=render").wants(t, "reservation.booked")
	if page := v.get("/events?of=nothing"); page.status != 404 {
		t.Errorf("events of a cluster that is not there: %d", page.status)
	}
}

func TestHostsPageSaysWhenLittleWillBeFree(t *testing.T) {
	s := newStage(t, controltest.Options{CPUs: 4})
	all := controltest.Spec("all", 10)
	all.Slot = api.Slot{Start: time.Now().Add(48 * time.Hour).Format(time.RFC3339), For: "5d"}
	s.reserve(all)
	s.visitor(s.Operator).get("/hosts").wants(t, "of 12 cores", "Compute hosts are nearly full from", " for 5 days")
}

func TestHostPageBarsAndAllowsAPeer(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	one := "/hosts/" + controltest.HostID(1)
	v.get(one).wants(t, "This host may be a Raft peer", "vcnctl host peer bar h1")
	v.post(one+"/peer/bar", url.Values{}).wants(t, "barred by an operator", "vcnctl host peer allow h1")
	v.post(one+"/peer/allow", url.Values{}).wants(t, "This host may be a Raft peer")
}

func TestHostPageCordonsWithAReason(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	one := "/hosts/" + controltest.HostID(1)
	v.get(one).wants(t, "Keep new clusters away", "vcnctl host cordon h1")
	if page := v.post(one+"/cordon", url.Values{"reason": {" "}}); page.status != 422 || !page.has("in a few words") {
		t.Errorf("without a reason: %d", page.status)
	}
	v.post(one+"/cordon", url.Values{"reason": {"a fan is loud"}}).wants(t, "cordoned by an operator", "a fan is loud", "vcnctl host uncordon h1")
	v.get("/hosts").wants(t, "cordoned")
	v.post(one+"/uncordon", url.Values{}).wants(t, "Keep new clusters away")
	if page := v.get("/hosts/nobody"); page.status != 404 {
		t.Errorf("a host that is not there: %d", page.status)
	}
}

// runMetered runs a cluster, each of whose nodes has kept a quarter of its cores busy for a minute.
func (s *stage) runMetered(spec api.Spec) api.Reservation {
	s.t.Helper()
	s.Settle()
	id := s.reserve(spec).ID
	s.Settle()
	r, _, err := s.api.Reservation(context.Background(), id, 0, 0)
	if err != nil {
		s.t.Fatal(err)
	}
	var used []httpapi.Metered
	for _, n := range r.Nodes {
		used = append(used, httpapi.Metered{Reservation: id, Node: n.Name, Counters: api.Counters{Started: r.Created, Time: r.Created.Add(time.Minute),
			CPUs: n.CPUs, CPUSeconds: 15 * float64(n.CPUs), MemoryUsedBytes: new(int64(200 * api.MiB))}})
	}
	s.meters = func() []httpapi.Metered { return used }
	return r
}

func TestHostPageShowsGuestsAndFollowsADrain(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 4})
	r := s.runMetered(controltest.Spec("render", 6))
	v := s.visitor(s.Operator)
	v.get("/hosts/h0").wants(t, `href="/clusters/`+r.ID+`">render<`, "project studio", "1 core, 512 MiB", "25 %", "200 MiB", "<dd>test", "Node ready")
	v.get("/hosts/h0/drain").wants(t, "Drain h0?", "studio/render")
	v.post("/hosts/h0/drain", url.Values{"reason": {""}}).refused(t, 422, "in a few words")
	v.post("/hosts/h0/drain", url.Values{"reason": {"new memory"}}).wants(t, "It is being drained", "still to move", "Stop the drain")
	if page := v.post("/hosts/h0/drain/end", nil); page.has("Stop the drain") || !page.has("cordoned") {
		t.Errorf("the drain must end, and the cordon stay:\n%s", page.text)
	}
	s.visitor(s.token("studio")).get("/hosts/h0/drain").refused(t, 403)
}

func TestMaintenanceIsShownBeforeItIsPlanned(t *testing.T) {
	s := newStage(t, controltest.Options{})
	day := time.Now().UTC().AddDate(0, 0, 3).Format(time.DateOnly)
	spec := controltest.Spec("exam", 1) // only h0 can carry its frontend
	spec.Slot = api.Slot{Start: day + "T09:00Z", For: "2h"}
	s.reserve(spec)
	v := s.visitor(s.Operator)
	const plan = "/hosts/h0/maintenance"
	form := url.Values{"start": {day + "T08:00"}, "end": {day + "T07:00"}, "reason": {"new memory"}}
	v.get(plan+"?"+form.Encode()).wants(t, `role="alert"`, `value="new memory"`)
	form.Set("end", day+"T12:00")
	v.get(plan+"?"+form.Encode()).wants(t, "no room on other hosts", "studio/exam", "Plan anyway")
	v.post(plan, form).refused(t, 409, "Plan anyway")
	form.Set("anyway", "true")
	page := v.post(plan, form)
	page.wants(t, "08:00 to", "new memory", "Cancel maintenance")
	if end := regexp.MustCompile(`/hosts/[^"]+/maintenance/[^"]+/end`).FindString(page.text); v.post(end, nil).has("Cancel maintenance") {
		t.Error("the maintenance is still planned")
	}
}

func TestPagesShowARefusalInsteadOfAnEmptyList(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	for _, c := range []struct{ page, route string }{
		{"/hosts", api.PathPools},
		{"/hosts/h1", "/guests"},
		{"/volumes", api.PathDeletedVolumes},
		{"/volumes", api.PathUnknownVolumes},
		{"/volumes", api.PathPrices},
	} {
		pages, err := webui.New(webui.Config{API: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, c.route) {
				r.URL.Path += "-missing"
			}
			s.server.ServeHTTP(w, r)
		})})
		if err != nil {
			t.Fatal(err)
		}
		s.http.Config.Handler = pages
		v.get(c.page).refused(t, http.StatusNotFound, c.route+"-missing")
	}
}

func TestHostsPageLetsHostsRemoveWhatTheyKeep(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.Recover()
	s.Apply(fsm.HostReport{Host: controltest.HostID(1), Applied: s.FSM.Index(), Objects: []model.Object{{Kind: model.KindVolume, ID: "v9", State: model.ObjKept}}})
	v := s.visitor(s.Operator)
	v.get("/hosts").wants(t, "volume v9", "Delete leftovers for good")
	v.post("/hosts/fix", nil)
	v.get("/events").wants(t, "Removals allowed")
}

func TestHostsPageShowsARecoveryAndAllowsItsMerge(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.Apply(fsm.GroupFounded{Era: 1, From: s.FSM.View().Clock()})
	s.Apply(fsm.AccessRevoke{Checked: true})
	s.Apply(fsm.RecoveryNote{Absent: []string{"h2"}, Differences: []api.Difference{{Kind: "cluster", Project: "studio", Name: "lab", Found: "it is parked", Action: "the state takes that over"}}})
	v := s.visitor(s.Operator)
	v.get("/hosts").wants(t, "cluster studio/lab: it is parked", "Switch off h2 first", "Merge and end the recovery")
	v.post("/hosts/fix", nil)
	v.get("/hosts").wants(t, "has allowed the merge")
}

func TestHostsPageOffersABugReport(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.get("/hosts").wants(t, "archive for a bug report")
	if file := v.get("/report.zip"); file.header.Get("Content-Type") != "application/zip" || !strings.Contains(file.text, "vcn-report/hosts.json") {
		t.Errorf("the download is %d %v", file.status, file.header)
	}
}

func TestHostsPageSetsThePlacementAndKeepsTheRestOfThePolicy(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.KeepDeleted("2d")
	want := s.Control.Policy()
	want.Placement = api.PlacementPack
	v := s.visitor(s.Operator)
	folded := v.get("/hosts").between("<summary>Change placement</summary>", "</details>")
	shown{text: folded}.wants(t, "on the fullest hosts?", "Pack new nodes")
	v.post("/hosts/placement", url.Values{"placement": {"pack"}})
	v.get("/hosts").wants(t, "Spread new nodes")
	if got := s.Control.Policy(); got != want {
		t.Errorf("the policy is %+v, want %+v", got, want)
	}
}

func TestStatusDoctorAndPagesAgreeOnTheHealth(t *testing.T) {
	s := newStage(t, controltest.Options{})
	want := func(healthy bool) {
		t.Helper()
		status, err := s.api.Status(t.Context(), client.StatusQuery{Health: true})
		if err != nil || status.Healthy == nil || *status.Healthy != healthy {
			t.Errorf("the status is %+v, %v; want healthy: %t", status, err, healthy)
		}
		if found, err := s.api.Findings(t.Context(), client.DoctorQuery{}); err != nil || (len(found) == 0) != healthy {
			t.Errorf("the doctor finds %+v, %v; want healthy: %t", found, err, healthy)
		}
		for _, path := range []string{"/overview", "/hosts"} {
			if s.visitor(s.Operator).get(path).has("All is well") != healthy {
				t.Errorf("%s disagrees; want healthy: %t", path, healthy)
			}
		}
	}
	want(true)
	s.Gossip.Set(controltest.HostID(1), model.HostDead)
	want(false)
	s.Gossip.Set(controltest.HostID(1), model.HostAlive)
	want(true)
}
