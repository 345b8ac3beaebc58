package httpapi_test

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

func TestSuspendedProjectMayOnlyReadAndGiveBack(t *testing.T) {
	s := newSite(t)
	decode[api.ProjectDetail](t, s.op("POST", api.PathProjects+"/studio/suspend", `{"reason":"unpaid"}`), 200)
	givesBack := []string{"DELETE /v1/reservations/{id}", "POST /v1/reservations/{id}/park", "DELETE /v1/series/{id}", "DELETE /v1/volumes/{id}", "DELETE /v1/deleted-volumes/{id}"}
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		method, _, _ := strings.Cut(route, " ")
		c := calls[route][0]
		if !slices.Equal(c.by, owners) && !slices.Equal(c.by, holders) || slices.Contains(givesBack, route) {
			continue
		}
		leadsInside := slices.Contains(hiddenFromViewers, route) && !strings.HasSuffix(route, "/usage/accounts") || strings.Contains(route, "/accounts/")
		if method == http.MethodGet && !leadsInside {
			if a := s.send("project", method, c, s.own.byID); a.status != c.status || !strings.Contains(string(a.body), s.own.byID.fill(c.shows)) {
				t.Errorf("%s: %d %.200s, want %d with %q", route, a.status, a.body, c.status, c.shows)
			}
			continue
		}
		if p := s.refused("project", method, c, s.own.byID); p.Status != http.StatusForbidden || !strings.Contains(p.Detail, "suspended: unpaid") {
			t.Errorf("%s: %+v, want 403 with the reason", route, p)
		}
	}
	for _, route := range []string{"GET /v1/reservations/{id}", "POST /v1/reservations/{id}/park", "DELETE /v1/series/{id}"} {
		method, _, _ := strings.Cut(route, " ")
		if a := s.send("project", method, calls[route][0], s.own.byID); a.status != calls[route][0].status {
			t.Errorf("%s: %d %s", route, a.status, a.body)
		}
	}
}
