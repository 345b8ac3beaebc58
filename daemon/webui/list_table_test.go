package webui_test

import (
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

var rowHead = regexp.MustCompile(`<th scope="row">(?:<a [^>]*>)?([^<]*)`)

// rows returns the names in the rows of a page's list.
func (p shown) rows() (names []string) {
	for _, m := range rowHead.FindAllStringSubmatch(p.between(`<table class="list`, "</table>"), -1) {
		names = append(names, m[1])
	}
	return names
}

func (p shown) wantsRows(t *testing.T, names ...string) {
	t.Helper()
	if got := p.rows(); !slices.Equal(got, names) {
		t.Errorf("%s (%d) has the rows %q, want %q", p.path, p.status, got, names)
	}
}

// click follows the link of a list that has a text.
func (v *visitor) click(p shown, text string) shown {
	v.s.t.Helper()
	m := regexp.MustCompile(`href="([^"]*\?[^"]*)">` + text + `</a>`).FindStringSubmatch(p.text)
	if m == nil {
		v.s.t.Fatalf("%s has no link %s:\n%s", p.path, text, p.text)
	}
	return v.get(html.UnescapeString(m[1]))
}

// numberedNames returns the names from one number to another, such as run-03, run-02, run-01.
func numberedNames(prefix string, first, last int) (all []string) {
	for n := min(first, last); n <= max(first, last); n++ {
		all = append(all, fmt.Sprintf("%s-%02d", prefix, n))
	}
	if first > last {
		slices.Reverse(all)
	}
	return all
}

// bookDaily books a cluster for each of the next days. Each has one more worker than the one before.
func (s *stage) bookDaily(names []string) {
	for i, name := range names {
		spec := controltest.Spec(name, i+1)
		spec.Slot = api.Slot{Start: time.Now().AddDate(0, 0, i+1).UTC().Format("2006-01-02T10:00Z"), For: "2h"}
		s.reserve(spec)
	}
}

func TestManyClustersAreATableThatSortsAndHasPages(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.Apply(fsm.PriceSet{Change: api.PriceList{Currency: "EUR", Rates: map[string]string{"cores": "100"}}})
	v := s.visitor(s.token("studio"))
	s.bookDaily(numberedNames("run", 1, 27))
	first := v.get("/clusters")
	first.wantsRows(t, numberedNames("run", 1, 25)...)
	first.wants(t, "1 to 25 of 27", " 10:00 ", "for 2 h", ">26</td>", "5,200.00 EUR", "52 core hours")
	if stops := strings.Count(first.between(`id="clusters"`, "</main>"), "<a "); stops > 25+8 {
		t.Errorf("the list has %d tab stops", stops)
	}
	v.click(first, "Next").wantsRows(t, "run-26", "run-27")
	dearest := v.click(first, "Cost")
	dearest.wantsRows(t, numberedNames("run", 27, 3)...)
	dearest.wants(t, `aria-sort="descending"><a href="/clusters?sort=cost">`, `name="sort" value="-cost"`, `"/live/clusters?page=1&amp;sort=-cost"`)
	v.click(dearest, "Next").wantsRows(t, "run-02", "run-01")
	v.click(v.get("/clusters?search=run-1"), "Cores").wantsRows(t, numberedNames("run", 19, 10)...)
	v.get("/clusters?page=99999999999").wantsRows(t, "run-26", "run-27")
}

func TestClustersAreFilteredByOwnerStateAndProject(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	rita.post("/reserve/notebook", shortFormOf(t, rita.get("/reserve/notebook")))
	s.bookDaily([]string{"later", "dropped"})
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "physics"}})
	other := controltest.Spec("secret", 1)
	other.Project = "physics"
	s.reserve(other)
	s.Apply(fsm.ReservationRelease{ID: s.now("dropped").ID})
	s.Settle()
	op := s.visitor(s.Operator)
	rita.get("/clusters?whose=mine").wantsRows(t, "notebook-rita-lind")
	rita.get("/clusters?state=booked").wantsRows(t, "later")
	rita.get("/clusters?state=running").wantsRows(t, "notebook-rita-lind")
	rita.get("/clusters?state=ended").wantsRows(t, "dropped")
	rita.get("/clusters?state=all").wantsRows(t, "notebook-rita-lind", "later", "dropped")
	rita.get("/clusters?state=parked").wants(t, "No cluster matches these filters.", "Reset")
	rita.get("/clusters?project=physics").lacks(t, "secret")
	op.get("/clusters?search=Rita+Lind").wants(t, ">Rita Lind</td>")
	op.click(op.get("/projects/physics"), "Clusters").wantsRows(t, "secret")
}

func TestAWrongAddressOfAListSaysWhatWouldBeRight(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.get("/clusters?state=soon").refused(t, 422, "soon", "running, booked")
	v.get("/volumes?sort=colour").refused(t, 422, "colour", "name, -name")
	v.get("/projects?page=0").refused(t, 422, "a whole number from 1")
}

func TestVolumesSortFilterAndSayTheirCost(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	rita.post("/reserve/notebook", shortFormOf(t, rita.get("/reserve/notebook")))
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "physics"}})
	for i, name := range numberedNames("data", 1, 26) {
		project := []string{"studio", "physics"}[i/25]
		if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: name, Project: project, Size: api.Quantity(11+i) * api.GiB}, ""); err != nil {
			t.Fatal(err)
		}
	}
	rita.get("/volumes").lacks(t, "Cost a month", "data-26")
	s.Apply(fsm.PriceSet{Change: api.PriceList{Currency: "EUR", Rates: map[string]string{"storage": "0.001"}}})
	first := rita.get("/volumes")
	first.wantsRows(t, numberedNames("data", 1, 25)...)
	rita.click(first, "Next").wants(t, "home-rita-lind", "7.20 EUR", "26 to 26 of 26")
	rita.click(first, "Size").wantsRows(t, numberedNames("data", 25, 1)...)
	for _, query := range []string{"whose=mine", "kind=homes", "search=RITA+LIND"} {
		rita.get("/volumes?"+query).wantsRows(t, "home-rita-lind")
	}
	op := s.visitor(s.Operator)
	op.click(op.get("/projects/physics"), "Volumes").wantsRows(t, "data-26")
}

func TestProjectsAreSortedAndFoundByTheirManagers(t *testing.T) {
	s := newStage(t, controltest.Options{})
	for _, name := range []string{"astro", "botany", "climate"} {
		if _, err := s.api.CreateProject(t.Context(), api.ProjectSpec{Name: name}); err != nil {
			t.Fatal(err)
		}
	}
	s.Member("botany", "ana", api.RoleManager)
	v := s.visitor(s.Operator)
	v.click(v.get("/projects"), "Members").wantsRows(t, "botany", "astro", "climate")
	v.get("/projects?sort=-name").wantsRows(t, "climate", "botany", "astro")
	v.get("/projects?search=dr+ana").wantsRows(t, "botany")
}

func TestMembersAndPeopleAreSortedAndFiltered(t *testing.T) {
	s := newStage(t, controltest.Options{})
	for _, name := range []string{"studio", "physics"} {
		if _, err := s.api.CreateProject(t.Context(), api.ProjectSpec{Name: name}); err != nil {
			t.Fatal(err)
		}
	}
	s.Member("studio", "zoe", api.RoleManager)
	s.Member("studio", "ben", api.RoleMember)
	s.Member("studio", "ana", api.RoleViewer)
	s.Member("physics", "eva", api.RoleManager)
	v := s.visitor(s.Operator)
	members := v.get("/projects/studio")
	members.wantsRows(t, "Dr zoe", "Dr ben", "Dr ana")
	v.click(members, "Person").wantsRows(t, "Dr ana", "Dr ben", "Dr zoe")
	v.get("/projects/studio?role=member").wantsRows(t, "Dr ben")
	v.get("/projects/studio?search=eva").wants(t, "No member matches “eva”.")
	v.click(v.get("/people"), "Last login").wantsRows(t, "Dr eva", "Dr ana", "Dr ben", "Dr zoe")
	v.get("/people?role=manager").wantsRows(t, "Dr eva", "Dr zoe")
	v.get("/people?role=manager&project=physics").wantsRows(t, "Dr eva")
	v.get("/people?search=ben@example.org").wantsRows(t, "Dr ben")
}

func TestALongReportOfUsageHasPages(t *testing.T) {
	s := newStage(t, controltest.Options{})
	projects := numberedNames("lab", 1, 6)
	s.reserve(controltest.Spec("render", 1))
	s.token(projects[0])
	s.Member(projects[0], "ana", api.RoleMember)
	s.Settle()
	s.FillUsage(projects, 1)
	v, month := s.visitor(s.Operator), time.Now().UTC().AddDate(0, 0, -time.Now().UTC().Day()).Format("2006-01")
	first := v.get("/usage?by=cluster&from=" + month + "&until=" + month)
	first.wants(t, "1 to 40 of 48")
	v.click(first, "Next").wants(t, "41 to 48 of 48")
}
