package webui_test

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/webui/webuitest"
	"vcn/fsm"
)

// helpdeskPages are all routes that answer the helpdesk. Every other one must refuse it.
var helpdeskPages = []string{
	"GET /approvals",
	"GET /backups",
	"GET /calendar",
	"GET /clusters",
	"GET /clusters/{id}",
	"GET /clusters/{id}/day",
	"GET /clusters/{id}/jobs",
	"GET /clusters/{id}/longest",
	"GET /clusters/{id}/sbom",
	"GET /clusters/{id}/updates",
	"GET /courses/{id}",
	"GET /download",
	"GET /events",
	"GET /hosts",
	"GET /hosts/{id}",
	"GET /images",
	"GET /live/approvals",
	"GET /live/clusters",
	"GET /live/clusters/{id}",
	"GET /live/clusters/{id}/users",
	"GET /live/courses/{id}",
	"GET /live/events",
	"GET /live/file-access/{id}",
	"GET /live/hosts",
	"GET /live/hosts/{id}",
	"GET /live/images",
	"GET /live/offers",
	"GET /live/overview",
	"GET /live/site",
	"GET /live/volumes",
	"GET /live/volumes/{id}",
	"GET /offers",
	"GET /overview",
	"GET /packages",
	"GET /packages/complete",
	"GET /people",
	"GET /people/{who}",
	"GET /policy",
	"GET /projects",
	"GET /projects/{name}",
	"GET /rolls",
	"GET /rolls/{name}",
	"GET /search",
	"GET /usage",
	"GET /usage/download",
	"GET /usage/prices",
	"GET /usage/waste",
	"GET /volumes",
	"GET /volumes/{id}",
	"GET /{$}",

	// These have nothing to do with a role.
	"GET /key",
	"POST /key",
	"GET /login",
	"GET /logout",
	"POST /profile/project",

	// These answer 200 with an empty stream or a refusal, or to a form that asks for nothing.
	"GET /live/reboots",
	"GET /live/shutdown",
	"POST /reserve/answer",
	"POST /reserve/list",
	"POST /volumes/{id}/schedule",
}

// helpdesk makes a token with that role.
func (s *stage) helpdesk() string {
	s.t.Helper()
	made, err := s.api.CreateToken(s.t.Context(), api.TokenRequest{Kind: api.TokenOperator, Role: api.RoleHelpdesk})
	if err != nil {
		s.t.Fatal(err)
	}
	return made.Secret
}

// helpdeskSite is a stage with one object of each kind that pages have.
type helpdeskSite struct {
	*stage
	lab    api.Reservation
	course string
	person string
}

func newHelpdeskSite(t *testing.T) helpdeskSite {
	s := helpdeskSite{stage: newStage(t, controltest.Options{}, func(c *httpapi.Config) { c.Login.HelpdeskGroups = []string{"support"} })}
	done := func(_ any, err error) {
		t.Helper()
		if s.Settle(); err != nil {
			t.Fatal(err)
		}
	}
	s.KeepDeleted("3d")
	done(s.api.CreateProject(t.Context(), api.ProjectSpec{Name: "studio"}))
	s.person = s.Member("studio", "ana", api.RoleMember)
	done(s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "homes", Project: "studio", Size: api.GiB}, ""))
	done(s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "old", Project: "studio", Size: api.GiB}, ""))
	done(s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "yesterday", Project: "studio", From: "homes"}, ""))
	done(s.api.DeleteVolume(t.Context(), "old", "studio"))
	spec := controltest.Spec("lab", 1)
	spec.Rolls, spec.AllMembers, spec.Volumes = []string{"slurm"}, true, []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}
	spec.Users = append(spec.Users, api.User{Name: "zoe", Link: true, Person: api.Identity{Name: "Zoe Quist"}})
	s.lab = s.reserve(spec)
	spec.Name, spec.Slot = "optics", api.Slot{Start: time.Now().AddDate(0, 0, 7).Format("2006-01-02T09:00"), For: "2h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=2"}
	done(s.api.ReserveSeries(t.Context(), spec, false, ""))
	s.course = "optics"
	return s
}

var (
	placeholder = regexp.MustCompile(`\{[^}]*\}`)
	wholeForm   = regexp.MustCompile(`(?s)<form .*?</form>`)
)

// addressOf fills the pattern of a route with the site's objects.
func (s helpdeskSite) addressOf(pattern string) string {
	section, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(pattern, "/live"), "/"), "/")
	first := map[string]string{"courses": s.course, "hosts": controltest.HostID(0), "people": s.person, "projects": "studio", "rolls": "slurm", "volumes": "homes",
		"workspaces": api.WorkspaceID(s.lab.ID, "zoe")}
	values := []string{cmp.Or(first[section], s.lab.ID)}
	return placeholder.ReplaceAllStringFunc(pattern, func(name string) (value string) {
		switch {
		case name == "{$}":
		case name == "{node}":
			value = s.lab.Nodes[0].Name
		case len(values) > 0:
			value, values = values[0], nil
		default:
			value = "zoe"
		}
		return value
	})
}

// statusOf returns the status of a request after all redirects. It does not wait for the end of a stream.
func (v *visitor) statusOf(method, address string) int {
	v.s.t.Helper()
	req, err := http.NewRequest(method, v.s.http.URL+address, nil)
	if err != nil {
		v.s.t.Fatal(err)
	}
	res, err := v.http.Do(req)
	if err != nil {
		v.s.t.Fatal(err)
	}
	res.Body.Close()
	return res.StatusCode
}

// The API decides what the helpdesk may do, and has a walk of its own. This one finds a page that shows more than that
// gives, or that offers what it would refuse.
func TestEachPageIsListedForTheHelpdeskOrRefusesIt_Slow(t *testing.T) {
	s := newHelpdeskSite(t)
	routes, token := webuitest.Patterns(s.server), s.helpdesk()
	for _, route := range helpdeskPages {
		if !slices.Contains(routes, route) {
			t.Errorf("helpdeskPages has %s, which is no route", route)
		}
	}
	v, before := s.visitor(token), s.FSM.Index()
	for _, route := range slices.DeleteFunc(routes, func(route string) bool { return route == "POST /logout" }) {
		method, pattern, _ := strings.Cut(route, " ")
		status := v.statusOf(method, s.addressOf(pattern))
		if listed := slices.Contains(helpdeskPages, route); listed != (status == http.StatusOK) || status/100 == 5 {
			t.Errorf("%s answers the helpdesk %d; helpdeskPages has it: %t", route, status, listed)
		}
	}
	if changes := s.FSM.Index() - before; changes != 0 {
		t.Errorf("the helpdesk has made %d changes", changes)
	}
}

func TestThePagesOfferTheHelpdeskOnlyWhatItMayDo_Slow(t *testing.T) {
	s := newHelpdeskSite(t)
	person, err := s.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "hedda", Groups: []string{"support"}}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	s.visitor(person).get("/people/"+s.person).wants(t, "Helpdesk", "/resize")
	homes, _ := s.FSM.View().DataVolumeByName("studio", "homes")
	pages := s.visitor(s.helpdesk()).walk()
	for _, address := range []string{"/hosts", "/people", "/people/" + s.person, "/projects/studio", "/clusters/" + s.lab.ID} {
		if _, reached := pages[address]; !reached {
			t.Errorf("no link leads to %s", address)
		}
	}
	for _, address := range slices.Sorted(maps.Keys(pages)) {
		if status := pages[address].status; status != http.StatusOK {
			t.Errorf("the helpdesk is led to %s, which answers %d", address, status)
		}
		for _, form := range wholeForm.FindAllString(pages[address].text, -1) {
			m := formAction.FindStringSubmatch(form)
			if m == nil || !strings.Contains(form, "<button") {
				continue
			}
			action, _ := url.Parse(cmp.Or(m[1], address))
			isOwnAffair := action.Path == "/logout" || strings.HasPrefix(action.Path, "/profile")
			enlargesHomes := action.Path == "/people/"+s.person+"/resize" || action.Path == "/volumes/"+homes.ID+"/grow"
			if !isOwnAffair && !enlargesHomes {
				t.Errorf("%s offers the helpdesk the form %s", address, action.Path)
			}
		}
	}
}
