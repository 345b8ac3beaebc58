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
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestAResearchersOverviewBeginsWithHerOwnClusters(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleMember)
	s.busyProject()
	if own := v.get("/").between(`id="own"`, `id="start"`); strings.Contains(own, "<section class=") {
		t.Errorf("a newcomer's overview begins with:\n%s", own)
	}
	v.post("/reserve/r", shortFormOf(t, v.get("/reserve/r")))
	s.Settle()
	page := v.get("/")
	own, others := page.between(`id="own"`, `id="start"`), page.between(`id="project"`, "</main>")
	if !strings.Contains(own, "r-rita-lind") || strings.Contains(own, "render") || strings.Contains(own, "Wave Optics") {
		t.Errorf("her own part has:\n%s", own)
	}
	if strings.Contains(others, "r-rita-lind") || !strings.Contains(others, "render") || !strings.Contains(others, "Wave Optics") {
		t.Errorf("the project's part has:\n%s", others)
	}
}

func TestTheOverviewWarnsOfADeadHostOnlyAfterVcnHadTimeToMoveTheBooking(t *testing.T) {
	for deadFor, warns := range map[time.Duration]bool{time.Minute: false, 15 * time.Minute: true} {
		s := newStage(t, controltest.Options{Now: func() time.Time { return time.Now().Add(-deadFor) }})
		manager := s.newcomer(t, api.RoleManager)
		spec := controltest.Spec("lab", 1)
		spec.Slot.Start = time.Now().Add(48 * time.Hour).UTC().Format(time.RFC3339)
		s.reserve(spec)
		for _, h := range s.FSM.View().Machines() {
			s.Apply(fsm.HostStatusSet{Host: h.ID, Status: model.HostDead})
		}
		manager.get("/clusters").wants(t, "is dead")
		if got := manager.get("/overview").has("is dead"); got != warns {
			t.Errorf("a host that is dead for %s: the overview warns: %v, want %v", deadFor, got, warns)
		}
	}
}

func TestStartAgainBringsBackHerLastClusterWithItsPackages(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.newcomer(t, api.RoleMember)
	release := func(path string) {
		s.Settle()
		v.post(path+"/sure", url.Values{"do": {"release"}})
		s.Settle()
	}
	release(page(s.reserve(controltest.Spec("render", 1))))
	for _, packages := range []string{"r-cran-vegan", "r-bioc-DESeq2"} {
		form := shortFormOf(t, v.get("/reserve/r"))
		form.Set("packages", packages)
		release(v.post("/reserve/r", form).path)
	}
	past := shown{text: v.get("/").between(`id="past"`, "</section>")}
	if strings.Count(past.text, "Start again") != 1 || !past.has("r-bioc-deseq2") {
		t.Fatalf("want only the later of her two clusters:\n%s", past.text)
	}
	form := v.get(html.UnescapeString(past.between(`class="button quiet" href="`, `"`)))
	form.wants(t, `value="r-bioc-deseq2"`, `value="r" checked`, `value="r-rita-lind"`, "home-rita-lind")

	v.post("/reserve/r", shortFormOf(t, v.get("/reserve/r")))
	if v.get("/").has("Start again") {
		t.Error("it is offered while it runs again")
	}
}

func TestTheCatalogueShowsEachEntryInItsGroupWithItsOwnEmblem(t *testing.T) {
	const text = "{name: any, slot: {start: asap, for: 2h}, workers: [{count: 2}]}"
	s := newStage(t, controltest.Options{}, func(c *httpapi.Config) {
		c.Catalogue = []api.CatalogueEntry{
			{Name: "gromacs", Title: "GROMACS", Group: "Chemistry", Text: text},
			{Name: "stats", Title: "Statistics", Icon: "of-a-later-release", Text: text},
			{Name: "orca", Title: "ORCA", Group: "chemistry", Icon: "molecule", Text: text},
		}
	})
	page := s.visitor(s.token("studio")).get("/reserve")
	shown{text: page.between(">Chemistry</h3>", "</ul>")}.wants(t, ">Gr</span>", "</svg></span><strong>ORCA")
	shown{text: page.between(">General</h3>", "</ul>")}.wants(t, ">St</span>")
}
