package httpapi_test

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/internal/caller"
)

func (w *world) tokenAs(role api.ProjectRole, project string) api.Token {
	w.t.Helper()
	req := api.TokenRequest{Kind: api.TokenProject, Project: project, Role: role}
	if project == "" {
		req.Kind = api.TokenOperator
	}
	return decode[api.Token](w.t, w.op("POST", api.PathTokens, req), 201)
}

// hiddenFromViewers are the reads of a member that lead into a cluster, or name its people.
var hiddenFromViewers = []string{"GET /v1/courses/{id}/links", "GET /v1/workspaces", "GET /v1/workspaces/{id}", "GET /v1/reservations/{id}/usage/accounts",
	"GET /v1/reservations/{id}/codes", "GET /v1/reservations/{id}/nodes/{node}/console", "GET /v1/reservations/{id}/nodes/{node}/terminal", "GET /v1/reservations/{id}/ssh",
	"GET /v1/reservations/{id}/jobs", "GET /v1/workspaces/{id}/jobs"}

func TestViewersReadAndMetricsReadersGetOnlyMetrics(t *testing.T) {
	s := newSite(t)
	s.tokens["viewer"] = s.tokenAs(api.RoleViewer, "studio").Secret
	s.tokens["metrics"], s.tokens["site metrics"] = s.tokenAs(api.RoleMetrics, "studio").Secret, s.tokenAs(api.RoleMetrics, "").Secret
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		method, _, _ := strings.Cut(route, " ")
		for _, c := range calls[route] {
			if slices.Contains(c.by, "none") {
				continue
			}
			for _, token := range []string{"metrics", "site metrics"} {
				if p := s.refused(token, method, c, s.own.byID); p.Status != http.StatusForbidden {
					t.Errorf("%s %s with the token for %s: %+v, want 403", method, c.path, token, p)
				}
			}
			members := slices.Contains(c.by, "project")
			if members && method == http.MethodGet && !slices.Contains(hiddenFromViewers, route) && !strings.Contains(route, "/accounts/") {
				if a := s.send("viewer", method, c, s.own.byID); a.status != c.status {
					t.Errorf("%s for a viewer: %d %.200s, want %d", c.path, a.status, a.body, c.status)
				}
			} else if p := s.refused("viewer", method, c, s.own.byID); p.Status != http.StatusForbidden || members && !strings.Contains(p.Detail, "needs the role member") {
				t.Errorf("%s %s for a viewer: %+v, want 403 and the role", method, c.path, p)
			}
		}
	}
	for token, sees := range map[string]bool{"metrics": false, "site metrics": true} {
		text := string(s.ask(controltest.HostID(0), s.tokens[token], "GET", api.PathMetric, nil).body)
		if !strings.Contains(text, `project="studio"`) || strings.Contains(text, `project="rival"`) != sees || strings.Contains(text, "vcn_hosts{") != sees {
			t.Errorf("the token for %s shall see its project, and the site: %t\n%s", token, sees, text)
		}
	}
}

func TestManagersHaveTheTokensAndMembersOfTheirProjectOnly(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 2)
	manager, rival := w.tokenAs(api.RoleManager, "studio"), w.token(api.TokenProject, "rival")
	ask := func(method, path string, body any) answer {
		return w.ask(controltest.HostID(1), manager.Secret, method, path, body)
	}
	made := decode[api.Token](t, ask("POST", api.PathTokens, `{"kind":"project","role":"viewer"}`), 201)
	if made.Project != "studio" || made.Role != api.RoleViewer || made.Expires.After(manager.Expires) {
		t.Errorf("a token that ends at %s has made %+v", manager.Expires, made)
	}
	w.unchanged(func() {
		for body, want := range map[string]int{
			`{"kind":"operator"}`: 403, `{"kind":"operator","role":"metrics"}`: 403, `{"kind":"join"}`: 403, `{"kind":"project","project":"rival"}`: 403,
			`{"kind":"operator","project":"studio"}`: 403, `{"kind":"project","role":"operator"}`: 422, `{"kind":"project","for":"1y"}`: 422,
		} {
			if a := ask("POST", api.PathTokens, body); a.status != want {
				t.Errorf("%s: %d %s, want %d", body, a.status, a.body, want)
			}
		}
		if a := ask("DELETE", api.PathTokens+"/"+rival.ID, nil); a.status != 404 {
			t.Errorf("revoke another project's token: %d %s", a.status, a.body)
		}
	})
	for project, want := range map[string]int{"studio": 200, "rival": 404} {
		if a := ask("POST", api.PathProjects+"/"+project+"/members", `{"who":"a/b"}`); a.status != want {
			t.Errorf("add a member to %s: %d %s, want %d", project, a.status, a.body, want)
		}
		if a := ask("DELETE", api.PathProjects+"/"+project+"/members/a%2Fb", nil); a.status != want {
			t.Errorf("remove a member from %s: %d %s, want %d", project, a.status, a.body, want)
		}
	}
	list := decode[api.List[api.Token]](t, ask("GET", api.PathTokens, nil), 200).Items
	if len(list) != 2 || slices.ContainsFunc(list, func(k api.Token) bool { return k.Project != "studio" }) {
		t.Errorf("a manager lists %+v", list)
	}
	if a := ask("DELETE", api.PathTokens+"/"+made.ID, nil); a.status != 204 {
		t.Errorf("revoke an own token: %d %s", a.status, a.body)
	}
}

func TestATokenForMetricsIsNoSpareOperator(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.tokenAs(api.RoleMetrics, "")
	own := decode[api.Token](t, w.op("GET", api.PathTokens+"/self", nil), 200)
	if a := w.op("DELETE", api.PathTokens+"/"+own.ID, nil); a.status != http.StatusConflict {
		t.Errorf("the last operator's token is revoked: %d %s", a.status, a.body)
	}
}

func TestWhatIsSeenButMayNotBeChangedIsForbidden(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	lab := w.reserve(controltest.Spec("lab", 1))
	member := caller.Grant{Role: caller.Member, Project: "other"}
	for want, grants := range map[string][]caller.Grant{
		"this needs the role member in project " + lab.Project: {member, {Role: caller.Viewer, Project: lab.Project}},
		"there is no reservation lab":                          {member},
	} {
		_, err := httpapi.FindReservation(w.rig.FSM.View(), caller.Caller{Action: caller.Release, Grants: grants}, httpapi.FindIn{ID: "lab"})
		if p := (*api.Problem)(nil); !errors.As(err, &p) || p.Detail != want {
			t.Errorf("with %v: %v, want %q", grants, err, want)
		}
	}
}

func TestAViewerDoesNotSeeThePathOfAWebhook(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	spec := weekly("drill", "studio")
	spec.Notify = &api.Notify{Webhook: "https://chat.example.org/hooks/sesame"}
	date := decode[api.SeriesResult](t, w.op("POST", api.PathReservations, spec), 201).Series.Reservations[0]
	for role, sees := range map[api.ProjectRole]bool{api.RoleViewer: false, api.RoleMember: true} {
		token := w.tokenAs(role, "studio").Secret
		for _, path := range []string{api.PathReservations, api.PathReservations + "/" + date.ID, api.PathSeries, api.PathSeries + "/drill"} {
			text := string(w.ask(controltest.HostID(0), token, "GET", path, nil).body)
			if !strings.Contains(text, "chat.example.org") || strings.Contains(text, "sesame") != sees {
				t.Errorf("%s for a %s: %.2000s", path, role, text)
			}
		}
	}
}
