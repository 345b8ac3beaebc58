package httpapi_test

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
)

// eachCall yields the calls of all routes with their methods.
func eachCall(yield func(string, call) bool) {
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		method, _, ok := strings.Cut(route, " ")
		for _, c := range calls[route] {
			if ok && !yield(method, c) {
				return
			}
		}
	}
}

// aboutZoe is what teachZoe tells the hosts of people.
var aboutZoe = []string{"Quist", "zq@uni.example", "s-471108", "alice@studio", "zoe-quist", "office@uni.example"}

// teachZoe puts a person from a list into a tenant's cluster, its series and the homes of its volume, and gives her a link.
func (s *site) teachZoe(of tenant) {
	zoe := api.User{Name: "zoe-quist", Link: true, Person: api.Identity{Name: "Zoe Quist", Mail: "zq@uni.example", Number: "s-471108"}}
	for _, path := range []string{"/v1/reservations/{lab}", "/v1/reservations/{parked}", "/v1/series/{series}"} {
		s.does("PATCH", of.byID.fill(path), api.Change{Users: []api.User{zoe}})
	}
	s.does("PATCH", of.byID.fill("/v1/reservations/{parked}"), api.Change{RemoveUsers: []string{zoe.Name}})
	s.does("POST", of.byID.fill("/v1/courses/{lab}/links"), `{}`)
	class := controltest.Spec("class", 1)
	class.Project, class.Users, class.Volumes = of.byID["{project}"], append(class.Users, zoe), []api.VolumeMount{{Name: of.byName["{volume}"], Mount: api.HomeMount}}
	s.does("POST", api.PathReservations, class)
	s.does("POST", of.byID.fill("/v1/projects/{project}/invitations"), `{"name":"office@uni.example"}`)
}

// does makes a call of an operator that must succeed.
func (s *site) does(method, path string, body any) string {
	s.t.Helper()
	a := s.op(method, path, body)
	if a.status >= 300 {
		s.t.Fatalf("%s %s: %d %s", method, path, a.status, a.body)
	}
	return string(a.body)
}

func TestEveryRouteHidesARemovedProjectFromItsSuccessor(t *testing.T) {
	s := newSite(t)
	s.keepTrail()
	s.teachZoe(s.rival)
	old := s.rival.byID
	s.ask(controltest.HostID(0), s.rival.token, "POST", "/v1/images", `{"rolls":["rival-roll"]}`)
	for _, path := range []string{"reservations/class", "reservations/{lab}", "reservations/{parked}", "series/{series}", "offers/{offer}", "volumes/{volume}",
		"images/imported/rival-image?project=rival", "rolls/{roll}@1", "projects/rival"} {
		s.rig.Settle()
		s.does("DELETE", "/v1/"+old.fill(path), nil)
	}
	for _, h := range s.hosts { // the fake meters would go on reporting the released nodes
		h.meters = func(context.Context) ([]httpapi.Metered, error) { return nil, nil }
	}
	if list := s.does("GET", api.PathProjects, nil); strings.Contains(list, "rival") {
		t.Errorf("a removed project is listed: %s", list)
	}
	s.does("POST", api.PathProjects, `{"name":"rival"}`)
	if a := s.op("POST", old.fill("/v1/approvals/{approval}/approve"), `{}`); a.status != http.StatusConflict {
		t.Errorf("approve the request of a removed project: %d %s", a.status, a.body)
	}
	for _, path := range []string{"/v1/reservations?all=true&project=rival~1", "/v1/audit?project=rival"} {
		if !strings.Contains(s.does("GET", path, nil), old["{lab}"]) {
			t.Errorf("%s does not show an operator the removed project", path)
		}
	}

	s.tokens["successor"] = s.tokenAs(api.RoleManager, "rival").Secret
	s.rival.marks = slices.Concat(s.rival.marks[1:], aboutZoe, []string{"rival-", "rival~", "a deadline"}) // all but the name

	// Lists come first, because the audit trail repeats what a refused call has named.
	for method, c := range eachCall {
		if method == http.MethodGet && !strings.Contains(strings.ReplaceAll(c.path, "{project}", ""), "{") {
			s.send("successor", method, c, old)
		}
	}
	for method, c := range eachCall {
		if !strings.Contains(strings.NewReplacer("{project}-", "{", "{project}", "").Replace(c.path), "{") {
			continue
		}
		c.path = strings.ReplaceAll(c.path, "{mine}", "rival")
		for _, aim := range []objects{old, s.rival.byName} {
			if a := s.send("successor", method, c, aim); a.status < 400 && !strings.Contains(c.path, "/rolls/") { // removing a removed roll succeeds
				t.Errorf("%s %s reaches the removed project: %d", method, aim.fill(c.path), a.status)
			}
		}
	}
}

func TestNoRouteShowsAViewerThePeopleOfACourse(t *testing.T) {
	s := newSite(t)
	s.keepTrail()
	s.teachZoe(s.own)
	s.tokens["viewer"] = s.tokenAs(api.RoleViewer, "studio").Secret
	var members strings.Builder
	for method, c := range eachCall {
		if method == http.MethodGet {
			members.Write(s.send("project", method, c, s.own.byID).body)
		}
	}
	s.rival.marks = append([]string{"studio-person@example.org"}, aboutZoe...)
	for _, mark := range s.rival.marks {
		if !strings.Contains(members.String(), mark) {
			t.Errorf("a member does not see %q", mark)
		}
	}
	for method, c := range eachCall {
		s.send("viewer", method, c, s.own.byID)
	}
	trail := s.does("GET", api.PathAudit, nil)
	for _, mark := range aboutZoe[:4] {
		if strings.Contains(trail, mark) {
			t.Errorf("the audit trail has %q", mark)
		}
	}
}
