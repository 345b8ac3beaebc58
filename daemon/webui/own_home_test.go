package webui_test

import (
	"html"
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

func TestEachShortFormProposesTheMembersOneHome(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	first := rita.post("/reserve/notebook", shortFormOf(t, rita.get("/reserve/notebook")))
	s.Settle()
	next := shortFormOf(t, rita.get("/reserve/mpi"))
	next.Set("start", time.Now().AddDate(0, 0, 7).Format("2006-01-02T15:04"))
	rita.post("/reserve/answer", next).wants(t, "It fits", "kept on the data volume home-rita-lind")
	if s.visitor(s.token("studio")).get("/reserve/notebook").has("home-rita-lind") {
		t.Error("her home is offered to a colleague")
	}
	home, err := s.api.Volume(t.Context(), "home-rita-lind", "studio")
	if err != nil {
		t.Fatal(err)
	}
	open := "/volumes/" + home.ID + "/open"
	rita.post(open, url.Values{}).wants(t, "<h1>Files</h1>")

	rita.post(first.path+"/sure", url.Values{"do": {"release"}})
	s.Settle()
	rita.get("/overview").wants(t, `action="`+open+`"`)
	rita.post(open, url.Values{}).wants(t, `id="waiting"`)
	s.Settle()
	rita.post("/reserve/answer", shortFormOf(t, rita.get("/reserve/mpi"))).wants(t, "It fits")
}

func TestANewHomeOpensWithoutAnEarlierCluster(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	if rita.get("/overview").has(`id="my-files"`) {
		t.Error("she is offered files before she has any")
	}
	home := rita.post("/volumes", url.Values{"name": {"thesis"}, "size": {"1"}, "home": {"yes"}})
	s.Settle()
	rita.get("/overview").wants(t, "Your home")
	rita.post(home.path+"/open", url.Values{}).wants(t, "<h1>Files on thesis</h1>")
}

func TestANotebookBeyondTheBudgetGetsChoicesOrAnApproval(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	if _, err := s.api.ApplyProject(t.Context(), api.ProjectSpec{Name: "studio", Budgets: []api.Budget{{Hours: 5, Per: api.PerYear}}}); err != nil {
		t.Fatal(err)
	}
	form := shortFormOf(t, rita.get("/reserve/notebook"))
	form.Set("start", time.Now().AddDate(1, 0, 0).Format("2006")+"-01-01T10:00")
	rita.post("/reserve/answer", form).wants(t, "Reserve with 1 core", "Reserve for 2", "Ask an operator")
	form["do"], form["reason"] = []string{"ask"}, []string{"a deadline"}
	rita.post("/reserve/notebook", form).wants(t, "a deadline")
	if _, err := s.api.Approve(t.Context(), "notebook-rita-lind", api.Decision{}); err != nil {
		t.Fatal(err)
	}
	s.wantVolumes("home-rita-lind 10GiB")
	rita.get("/overview").wants(t, `id="my-files"`)
}

func TestASitesOwnBlueprintIsBookedWhole(t *testing.T) {
	s := newStage(t, controltest.Options{}, func(c *httpapi.Config) {
		c.Catalogue = []api.CatalogueEntry{{Name: "stats", Title: "R & Slurm", Text: `{name: stats, slot: {start: asap, for: 2h}, rolls: [slurm], expose: ["8787"],
  home: 6GiB, workers: [{name: small, count: 2}, {name: big, count: 1, memory: 2GiB}]}`}}
	})
	v := s.newcomer(t, api.RoleMember)
	if page := v.get("/reserve"); strings.Count(page.text, `id="blueprint-`) != 1 || !page.has(html.EscapeString("R & Slurm")) {
		t.Errorf("the catalogue is\n%s", page.text)
	}
	v.get("/reserve/notebook").wants(t, "no such entry")
	v.post("/reserve/stats", shortFormOf(t, v.get("/reserve/stats"))).wants(t, "small: 2 × 1 core, 512 MiB", "big: 1 × 1 core, 2 GiB", "ssh, 8787")
	s.wantVolumes("home-rita-lind 6GiB")
}
