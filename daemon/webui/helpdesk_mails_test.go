package webui_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// clicksMax is how many clicks the helpdesk may need from the address of a mail to its cause. The search is one.
const clicksMax = 4

// newTroubledSite returns a site with two people in trouble. Bea has a job that waits, one that failed in a cluster
// that has ended, and a full home with a snapshot. Tom has opened his invitation a second time.
func newTroubledSite(t *testing.T) *stage {
	s, ctx := newStage(t, controltest.Options{}), t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if s.Settle(); err != nil {
			t.Fatal(err)
		}
	}
	s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio", Groups: []api.GroupRule{{Group: "lab"}}}})
	session, err := s.Control.People().LogIn(ctx, fsm.Claims{Issuer: controltest.Issuer, Subject: "s4101", Name: "Bea Kraus", Mail: "bea.kraus@example.org", Groups: []string{"lab"}}, time.Hour)
	must(session, err)
	bea := s.as(session)
	must(bea.SetProfile(ctx, api.Profile{Account: "bea", Keys: []string{controltest.Key}}))
	must(bea.CreateVolume(ctx, api.VolumeRequest{Name: "home-bea", Size: 2 * api.GiB, Home: true}, ""))
	book := func(name string) api.Reservation {
		spec := controltest.Spec(name, 1)
		spec.Rolls, spec.Users, spec.Volumes = []string{"slurm"}, []api.User{{Name: "bea"}}, []api.VolumeMount{{Name: "home-bea", Mount: api.HomeMount}}
		c, err := bea.Reserve(ctx, spec, "")
		must(c, err)
		return c
	}

	night := book("fit")
	s.release(t, night.ID)
	s.RecordJobs(night.ID, lastNight("bea")[0])
	must(bea.CreateVolume(ctx, api.VolumeRequest{Name: "home-bea-monday", From: "home-bea"}, ""))
	today := book("notebook")
	s.RecordJobs(today.ID, guestapi.Job{ID: "1", Name: "align.sh", Account: "bea", State: guestapi.JobWaiting, Reason: "no worker has that much memory",
		CPUs: 1, MemoryMiB: 65536, LimitMinutes: 60, Submitted: time.Now()})
	s.meters = func() []httpapi.Metered {
		full := api.FileSystem{Node: api.FrontendName, Path: api.HomeMount, UsedBytes: 2 << 30}
		return []httpapi.Metered{{Reservation: today.ID, Node: api.FrontendName, FileSystems: []api.FileSystem{full}}}
	}

	link, err := s.api.Invite(ctx, "studio", api.InvitationRequest{Name: "tom@example.org"})
	must(link, err)
	laptop := s.visitor("")
	laptop.post(api.PageInvitation, formOf(t, laptop.get(link.Path)))
	s.visitor("").get(link.Path).wants(t, "link was used")
	return s
}

// reader is a visitor who goes on only by what a page offers, and counts the clicks.
type reader struct {
	*visitor
	t      *testing.T
	page   shown
	clicks int
}

var searchForm = regexp.MustCompile(`<form [^>]*action="([^"]*)" role="search".*?<input [^>]*name="([^"]*)"`)

// search sends the search form of the frame.
func (r *reader) search(text string) {
	r.t.Helper()
	m := searchForm.FindStringSubmatch(r.page.text)
	if m == nil {
		r.t.Fatalf("%s has no search field", r.page.path)
	}
	r.open(m[1] + "?" + url.Values{m[2]: {text}}.Encode())
}

var (
	linkWithText = regexp.MustCompile(`<a [^>]*href="([^"]*)"[^>]*>(.*?)</a>`)
	anyTag       = regexp.MustCompile(`<[^>]*>`)
)

// click follows the link that has a text.
func (r *reader) click(text string) {
	r.t.Helper()
	for _, m := range linkWithText.FindAllStringSubmatch(r.page.text, -1) {
		if strings.TrimSpace(anyTag.ReplaceAllString(m[2], "")) == text {
			r.open(html.UnescapeString(m[1]))
			return
		}
	}
	r.t.Fatalf("%s has no link %q:\n%s", r.page.path, text, r.page.text)
}

func (r *reader) open(address string) {
	r.t.Helper()
	r.page = r.get(address)
	if r.clicks++; r.page.status != http.StatusOK {
		r.t.Fatalf("%s answers %d:\n%s", address, r.page.status, r.page.text)
	}
}

func TestTheHelpdeskFindsTheCauseOfEachMailWithinFourClicks(t *testing.T) {
	s := newTroubledSite(t)
	helpdesk := s.visitor(s.helpdesk())
	first := helpdesk.get("/")
	for _, mail := range []struct {
		from, says   string
		links, cause []string
	}{
		{"Bea Kraus <bea.kraus@example.org>", "my job does not start", []string{"Jobs of notebook"}, []string{"align.sh", "no worker has that much memory", "64 GiB"}},
		{"bea.kraus@example.org", "my job failed last night", []string{"Jobs of fit"}, []string{"fit.sh", "it ran out of memory", "2 GiB"}},
		{"tom@example.org", "I cannot log in", nil, []string{"a link works only once", "A manager of project studio", "link was used"}},
		{"bea@home.example", "I deleted a file yesterday", []string{"Bea Kraus", "home-bea"}, []string{"Get a deleted file back", "home-bea-monday"}},
		{"bea.kraus@example.org", "my home is full", nil, []string{"home-bea is 100 % full", "2 of 2 GiB used"}},
	} {
		r := reader{visitor: helpdesk, t: t, page: first}
		r.search(mail.from)
		for _, link := range mail.links {
			r.click(link)
		}
		r.page.wants(t, mail.cause...)
		if t.Logf("%s: %d clicks", mail.says, r.clicks); r.clicks > clicksMax {
			t.Errorf("%q takes %d clicks", mail.says, r.clicks)
		}
	}
}

func TestAPersonsPageSaysThatTheAccountsQuotaIsUsedUp(t *testing.T) {
	s := newTroubledSite(t)
	spec := controltest.Spec("lab", 1)
	// The stage's frontends say that max-schmidt keeps 20 MiB.
	spec.Project, spec.HomeQuota = "studio", 20*api.MiB
	spec.Users = []api.User{{Name: "max-schmidt", Member: fsm.PersonID(controltest.Issuer, "s4101")}}
	s.reserve(spec)
	s.visitor(s.helpdesk()).get("/people/bea").wants(t, "account uses 20 of 20 MiB", "A larger disk does not help", "this one keeps 20 MiB")
}

func TestAPersonsPageSaysUntilWhenTheHomesOfAReleasedClusterCanBeTakenBack(t *testing.T) {
	s := newTroubledSite(t)
	s.KeepDeleted("3d")
	spec := controltest.Spec("lab", 1)
	spec.Project, spec.Users = "studio", []api.User{{Name: "bea", Member: fsm.PersonID(controltest.Issuer, "s4101")}}
	lab := s.reserve(spec)
	s.Settle()
	s.release(t, lab.ID)
	helpdesk := s.visitor(s.helpdesk())
	person := helpdesk.get("/people/bea")
	person.wants(t, "lab.homes</a> of studio is deleted, and can be taken back until")
	helpdesk.get("/volumes?project=studio").wants(t, "lab has ended")
}

func TestAPersonsPageSaysThatTheProjectIsSuspended(t *testing.T) {
	s := newTroubledSite(t)
	if _, err := s.api.SuspendProject(t.Context(), "studio", api.SuspendRequest{Reason: "unpaid"}); err != nil {
		t.Fatal(err)
	}
	s.visitor(s.helpdesk()).get("/people/bea").wants(t, "Project studio is suspended: unpaid")
}

func TestTheHelpdeskEnlargesAHomeOnThePersonsPage(t *testing.T) {
	s := newTroubledSite(t)
	helpdesk := s.visitor(s.helpdesk())
	page := helpdesk.get("/people/bea")
	page.wants(t, `value="4GiB"`)
	if forms := strings.Count(page.text, "/resize"); forms != 1 {
		t.Errorf("a home with a snapshot has %d forms", forms)
	}
	home, err := s.api.Volume(t.Context(), "home-bea", "studio")
	if err != nil {
		t.Fatal(err)
	}
	resize := func(size string) shown {
		return helpdesk.post(page.address(t, "/resize"), url.Values{"volume": {home.ID}, "size": {size}})
	}
	resize("much").wants(t, "such as 20", `value="much"`)
	if shrunk := resize("1GiB"); shrunk.status != http.StatusUnprocessableEntity {
		t.Errorf("a smaller size is answered %d", shrunk.status)
	}
	resize("4GiB").wants(t, "The home has 4 GiB now", `value="8GiB"`)
}

func TestAMembersSearchLeadsOnlyToPagesOfTheirOwn(t *testing.T) {
	s := newTroubledSite(t)
	member := s.visitor(s.token("studio"))
	member.get("/search?q=kraus").wants(t, `<a href="/projects/studio">Bea Kraus</a>`)
	member.get("/search").wants(t, "Find a person")
	if page := member.get("/search?q=notebook"); !strings.HasPrefix(page.path, "/clusters/") {
		t.Errorf("the whole name of a cluster leads to %s", page.path)
	}
	s.visitor(s.token("forge")).get("/search?q=kraus").wants(t, "Nothing was found")
}
