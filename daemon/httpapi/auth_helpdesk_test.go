package httpapi_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// helpdeskRoutes are all routes with a token that the helpdesk may call. Every other one must refuse it. A route belongs
// here only if it changes nothing, and shows no file, no output of a program and no secret.
var helpdeskRoutes = []string{
	"GET /metrics",
	"GET /v1/approvals",
	"GET /v1/approvals/{id}",
	"GET /v1/backups",
	"GET /v1/backups/check",
	"GET /v1/ca",
	"GET /v1/calendar",
	"GET /v1/catalogue",
	"GET /v1/courses",
	"GET /v1/courses/{id}",
	"GET /v1/deleted-volumes",
	"GET /v1/deleted-volumes/{id}",
	"GET /v1/doctor",
	"GET /v1/events",
	"GET /v1/host-checks",
	"GET /v1/hosts",
	"GET /v1/hosts/{id}/drain",
	"GET /v1/hosts/{id}/guests",
	"GET /v1/images",
	"GET /v1/installs",
	"GET /v1/leases",
	"GET /v1/ledger",
	"GET /v1/ledger.csv",
	"GET /v1/offers",
	"GET /v1/offers/{id}",
	"GET /v1/overview",
	"GET /v1/packages",
	"GET /v1/people",
	"GET /v1/people/{who}",
	"GET /v1/policy",
	"GET /v1/pools",
	"GET /v1/prices",
	"GET /v1/projects",
	"GET /v1/projects/{name}",
	"GET /v1/projects/{name}/members",
	"GET /v1/reboots",
	"GET /v1/reservations",
	"GET /v1/reservations/{id}",
	"GET /v1/reservations/{id}/events",
	"GET /v1/reservations/{id}/jobs",
	"GET /v1/reservations/{id}/explain",
	"GET /v1/reservations/{id}/packages",
	"GET /v1/reservations/{id}/sbom",
	"GET /v1/reservations/{id}/updates",
	"GET /v1/reservations/{id}/usage",
	"GET /v1/reservations/{id}/usage/accounts",
	"GET /v1/rolls",
	"GET /v1/rolls/{name}",
	"GET /v1/search",
	"GET /v1/series",
	"GET /v1/series/{id}",
	"GET /v1/snapshots",
	"GET /v1/status",
	"GET /v1/stores",
	"GET /v1/tokens/self",
	"GET /v1/unknown-volumes",
	"GET /v1/volumes",
	"GET /v1/volumes/{id}",
	"GET /v1/waste",
}

const helpdeskGroup = "support"

// helpdeskPerson returns the session of somebody whose group gives the role helpdesk.
func (w *world) helpdeskPerson(groups ...string) string {
	for _, h := range w.hosts {
		h.server.SetHelpdeskGroups(helpdeskGroup)
	}
	return w.logIn("hedda", append(groups, helpdeskGroup)...)
}

func TestTheHelpdeskIsRefusedOnEveryRouteThatIsNotListedForIt_NoRace(t *testing.T) {
	s := newSite(t)
	s.tokens["helpdesk"], s.tokens["hedda"] = s.tokenAs(api.RoleHelpdesk, "").Secret, s.helpdeskPerson()
	spec := controltest.Spec("guarded", 1)
	spec.Notify = &api.Notify{Webhook: "https://chat.example.org/hooks/sesame"}
	s.reserve(spec)
	s.rival.marks = []string{"sesame"} // no answer may have one of these
	for _, of := range []tenant{s.own, s.rival} {
		s.rival.marks = append(s.rival.marks, of.token, of.feed, of.code, of.link[len(of.link)-api.LinkCodeSize:])
	}
	for _, route := range helpdeskRoutes {
		if len(calls[route]) == 0 {
			t.Errorf("helpdeskRoutes has %s, which is no route", route)
		}
	}
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		for _, c := range calls[route] {
			s.walkAsHelpdesk("helpdesk", route, c)
			if !slices.Contains(c.by, "stranger") { // each person has these routes, for their own affairs
				s.walkAsHelpdesk("hedda", route, c)
			}
		}
	}
}

func (s *site) walkAsHelpdesk(token, route string, c call) {
	method, _, _ := strings.Cut(route, " ")
	switch {
	case slices.Contains(helpdeskRoutes, route):
		before := s.trace()
		a, want := s.send(token, method, c, s.own.byID), s.own.byID.fill(c.shows)
		if a.status != c.status || !strings.Contains(string(a.body), want) || s.trace() != before {
			s.t.Errorf("%s as %s: %d %.200s, want %d with %q and no change", c.path, token, a.status, a.body, c.status, want)
		}
	case slices.Contains(c.by, "none"):
	default:
		p := s.refused(token, method, c, s.own.byID)
		findsNoOwnAccount := token == "hedda" && slices.Contains(c.lacking, "stranger") && p.Status == http.StatusNotFound
		if p.Status != http.StatusForbidden && !findsNoOwnAccount {
			s.t.Errorf("%s %s as %s: %+v, want 403, or an entry in helpdeskRoutes", method, c.path, token, p)
		}
	}
}

func TestTheHelpdeskEnlargesHomesAndChangesNothingElseOfAVolume(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	w.rule("studio", api.RoleMember)
	ana := w.asks(w.logIn("ana", "studio"))
	ana("POST", api.PathVolumes, api.VolumeRequest{Name: "home-ana", Size: api.GiB, Home: true}, "", 201, "")
	ana("POST", api.PathVolumes, api.VolumeRequest{Name: "results", Size: api.GiB}, "", 201, "")
	w.reserve(controltest.Spec("lab", 1))
	w.rig.Settle()
	ana("POST", api.PathVolumes, api.VolumeRequest{Name: "yesterday", From: "home-ana"}, "", 201, "")
	w.rig.Settle()

	helpdesk := w.asks(w.tokenAs(api.RoleHelpdesk, "").Secret)
	change := func(volume, body string, status int, text string) {
		t.Helper()
		helpdesk("PATCH", api.PathVolumes+"/"+volume, body, "", status, text)
	}
	change("home-ana", `{"size":"2GiB"}`, 200, `"sizeBytes":2147483648`)
	change("lab.homes", `{"size":"16GiB"}`, 200, `"sizeBytes":17179869184`)
	w.unchanged(func() {
		change("home-ana", `{"size":"1GiB"}`, 422, "size")
		change("lab.homes", `{"size":"1GiB"}`, 422, "cannot shrink")
		change("home-ana", `{"size":"3GiB","for":"1h"}`, 403, "may only read the site's state and enlarge homes")
		change("home-ana", `{"snapshots":{"every":"never"}}`, 403, "may only read")
		change("results", `{"size":"2GiB"}`, 403, "results is no home")
		change("yesterday", `{"size":"3GiB"}`, 403, "is no home")
	})
	decode[api.ProjectDetail](t, w.op("POST", api.PathProjects+"/studio/suspend", api.SuspendRequest{Reason: "unpaid"}), 200)
	change("home-ana", `{"size":"3GiB"}`, 403, "is suspended: unpaid")
}

func TestAMemberAtTheHelpdeskActsOnlyInTheOwnProject(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	lab := w.reserve(controltest.Spec("lab", 1))
	w.rule("forge", api.RoleManager)
	hedda := w.asks(w.helpdeskPerson("forge"))
	hedda("GET", api.PathMe, nil, "", 200, `"helpdesk":true`)
	hedda("GET", api.PathReservations+"/"+lab.ID, nil, "", 200, `"name":"lab"`)
	hedda("POST", api.PathVolumes, api.VolumeRequest{Name: "data", Size: api.GiB}, "", 201, `"project":"forge"`)
	w.unchanged(func() {
		hedda("DELETE", api.PathReservations+"/"+lab.ID, nil, "", 403, "needs the role member in project studio")
		hedda("POST", api.PathVolumes, api.VolumeRequest{Name: "data", Size: api.GiB}, "studio", 403, "needs the role member")
		hedda("POST", api.PathProjects+"/studio/invitations", `{"name":"me"}`, "", 403, "needs the role manager")
		hedda("POST", api.PathTokens, `{"kind":"project","project":"studio"}`, "", 403, "needs the role manager")
		hedda("POST", api.PathTokens, `{"kind":"operator","role":"helpdesk"}`, "", 403, "only tokens of kind project")
	})
}

func TestTheRoleHelpdeskEndsWithItsGroup(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	hedda := w.asks(w.helpdeskPerson())
	hedda("GET", api.PathPeople, nil, "", 200, `"helpdesk":true`)
	w.logIn("hedda")
	hedda("GET", api.PathPeople, nil, "", 403, "in no project")
}

func TestAHelpdeskTokenIsNoSpareOperator(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.tokenAs(api.RoleHelpdesk, "")
	own := decode[api.Token](t, w.op("GET", api.PathTokens+"/self", nil), 200)
	if a := w.op("DELETE", api.PathTokens+"/"+own.ID, nil); a.status != http.StatusConflict {
		t.Errorf("the last operator's token is revoked: %d %s", a.status, a.body)
	}
}
