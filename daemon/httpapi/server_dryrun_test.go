package httpapi_test

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// withoutDryRun has the beginnings of the changing routes that have no dry run, and why.
var withoutDryRun = map[string]string{
	"/v1/login/":                        "a login",
	"/v1/me/devices/":                   "a login",
	"/v1/join":                          "a host's login",
	"/v1/offers POST":                   "a question",
	"/v1/roll-checks":                   "a question",
	"/v1/reservations/{id}/updates/ask": "a question",
	"/v1/reservations/{id}/accounts/{account}/apps":  "the frontend acts",
	"/v1/reservations/{id}/accounts/{account}/files": "the frontend acts",
	"/v1/reservations/{id}/accounts/{account}/jobs":  "the frontend acts",
	"/v1/hosts/{id}/restart":                         "a host acts",
	"/v1/installs/{mac}/erase":                       "it answers the question of a machine, and names the disk that the machine has shown",
	"/v1/doctor/fix":                                 "GET /v1/doctor shows what it would do",
	"/v1/reservations POST ?offer=":                  "the offer is the plan",
}

// answersWithPlan has the routes whose dry run answers with a plan, and not as the real request does.
var answersWithPlan = []string{
	"POST /v1/reservations", "PATCH /v1/reservations/{id}", "POST /v1/reservations/{id}/resume", "PATCH /v1/series/{id}", "POST /v1/series/{id}/dates",
}

func lacksDryRun(method, path string, c call) bool {
	route := path + " " + method
	if _, query, ok := strings.Cut(c.path, "?"); ok {
		route += " ?" + query
	}
	return slices.ContainsFunc(slices.Collect(maps.Keys(withoutDryRun)), func(prefix string) bool { return strings.HasPrefix(route, prefix) })
}

// dryAndReal returns a call as a dry run, and as a real request.
func dryAndReal(c call) (dry, real call) {
	dry, real = c, c
	real.path = strings.TrimSuffix(c.path, "?dryRun=true")
	if dry.path = real.path + "?dryRun=true"; strings.Contains(real.path, "?") {
		dry.path = real.path + "&dryRun=true"
	}
	return dry, real
}

// TestEveryDryRunAgreesWithItsRequest_NoRace makes each changing call as a dry run and then for real, with callers who
// may make it and callers who may not.
func TestEveryDryRunAgreesWithItsRequest_NoRace(t *testing.T) {
	var s *site
	for _, route := range slices.Sorted(maps.Keys(calls)) {
		method, path, ok := strings.Cut(route, " ")
		if !ok || method == http.MethodGet || method == http.MethodOptions {
			continue
		}
		for _, c := range calls[route] {
			if s == nil || s.trace() != s.asMade {
				s = newSite(t)
			}
			dry, real := dryAndReal(c)
			if lacksDryRun(method, path, c) {
				if p := s.refused(c.by[0], method, dry, s.own.byID); p.Status != http.StatusUnprocessableEntity {
					t.Errorf("%s has no dry run, and answers one with %+v", route, p)
				}
				continue
			}
			for _, token := range everybody {
				if !slices.Contains(c.by, token) {
					s.compareDryRun(route, token, dry, real, s.own.byID)
				}
			}
			if c.foreign != 0 {
				s.compareDryRun(route, "project", dry, real, s.rival.byID)
			}
			for _, token := range c.by {
				aim := s.own.byID
				if token == "operator" {
					aim = s.rival.byID
				}
				s.compareDryRun(route, token, dry, real, aim)
			}
		}
	}
}

// compareDryRun checks that a dry run changes nothing, and that the real request has the same outcome.
func (s *site) compareDryRun(route, token string, dry, real call, aim objects) {
	s.t.Helper()
	method, _, _ := strings.Cut(route, " ")
	before := s.trace()
	tried := s.send(token, method, dry, aim)
	if after := s.trace(); after != before {
		s.t.Errorf("the dry run of %s with token %s has changed something: %s, before %s", route, token, after, before)
	}
	done := s.send(token, method, real, aim)
	var loss api.HostLoss
	var agrees bool
	switch {
	case json.Unmarshal(tried.body, &loss) == nil && loss.Alive: // the plan for a living host states the refusal
		agrees = done.status == http.StatusConflict
	case done.status >= http.StatusBadRequest:
		agrees = tried.status == done.status && string(tried.body) == string(done.body)
	case slices.Contains(answersWithPlan, route):
		agrees = tried.status == http.StatusOK
	default:
		agrees = tried.status == done.status || tried.status == http.StatusNoContent
	}
	if !agrees {
		s.t.Errorf("%s with token %s:\ndry run %d %.300s\nreal    %d %.300s", route, token, tried.status, tried.body, done.status, done.body)
	}
}

func TestDryRunAnswersAsTheRequestWouldAndLeavesNoTrace(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.reserve(later("lab", "studio", 1, 0, "4h"))
	w.rig.Settle()
	lab, index := api.PathReservations+"/lab", w.op("GET", api.PathStatus, nil).header.Get(api.HeaderIndex)
	withKey := func(query, name string) answer {
		body := api.VolumeRequest{Name: name, Project: "studio", Size: api.GiB}
		return w.ask(controltest.HostID(0), w.rig.Operator, "POST", api.PathVolumes+query, body, api.HeaderIdempotencyKey, "k")
	}
	w.unchanged(func() {
		for _, query := range []string{"?dryRun=true", "?dryRun", "?project=studio&dry%52un=true"} {
			a := w.op("DELETE", lab+query, nil)
			if r := decode[api.Reservation](t, a, 202); r.State != api.StateEnding || a.header.Get(api.HeaderIndex) != index {
				t.Errorf("%s: state %s at index %s, want ending at %s", query, r.State, a.header.Get(api.HeaderIndex), index)
			}
		}
		for _, query := range []string{"dryRun=", "dryRun=1", "dryRun=no", "dryRun=false&dryRun=true"} {
			if p := w.op("DELETE", lab+"?"+query, nil).problem(t); p.Status != 422 || p.Errors[0].Field != "dryRun" {
				t.Errorf("%s: %+v, want 422 that names dryRun", query, p)
			}
		}
		if a := w.op("POST", api.PathTokens+"?dryRun=true", `{"kind":"operator"}`); a.status != 204 || len(a.body) > 0 {
			t.Errorf("the dry run of a new token answers %d %s, want no secret", a.status, a.body)
		}
		decode[api.Volume](t, withKey("?dryRun=true", "tried"), 201)
	})
	decode[api.Volume](t, withKey("", "made"), 201) // the dry run has not used the key up
	decode[api.Reservation](t, w.op("DELETE", lab+"?dryRun=false", nil), 202)
	if r := decode[api.Reservation](t, w.op("GET", lab, nil), 200); r.State != api.StateEnding {
		t.Errorf("after dryRun=false the state is %s", r.State)
	}
}
