package httpapi_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/rolls"
)

// endlessBody counts how much a host reads of it.
type endlessBody struct{ read int }

func (b *endlessBody) Read(p []byte) (int, error) {
	b.read += copy(p, strings.Repeat(" ", len(p)))
	return len(p), nil
}

func TestAHostReadsOnlyAFewKilobytesWithoutAValidToken(t *testing.T) {
	s := newSite(t)
	wrong := s.own.token[:len(s.own.token)-4] + "0000"
	for route, all := range calls {
		method, _, ok := strings.Cut(route, " ")
		if !ok {
			continue
		}
		for host := range 3 { // the leader, another peer, and a host outside the Raft group
			for _, token := range []string{"", wrong} {
				body, got := &endlessBody{}, httptest.NewRecorder()
				req := httptest.NewRequest(method, s.own.byID.fill(all[0].path), body)
				if token != "" {
					req.Header.Set("Authorization", "Bearer "+token)
				}
				s.hosts[controltest.HostID(host)].server.Public().ServeHTTP(got, req)
				needsToken := !slices.Contains(all[0].by, "none")
				if body.read > 11<<10 || needsToken && got.Code/100 != 4 {
					t.Errorf("%s at host %d with token %q reads %d bytes, and answers %d", route, host, token, body.read, got.Code)
				}
			}
		}
	}
}

func TestALargeBodyWithoutATokenGets401AndAnAuditEntry(t *testing.T) {
	s := newAuditedSite(t)
	if a := s.ask(controltest.HostID(0), "", "POST", api.PathReservations, fill(100_000, "[")); a.problem(t).Code != api.CodeUnauthorized {
		t.Errorf("answer %d: %s", a.status, a.body)
	}
	entries := decode[api.List[api.AuditEntry]](t, s.op("GET", "/v1/audit", nil), 200).Items
	if !slices.ContainsFunc(entries, func(e api.AuditEntry) bool { return e.Refusal != nil && e.Refusal.Status == http.StatusUnauthorized }) {
		t.Errorf("the audit trail lacks the refusal: %+v", entries)
	}
}

func TestARefusedBodyNamesItsLimit(t *testing.T) {
	s := newSite(t)
	const dryRun, invitation = api.PathReservations + "?dryRun=true", api.PathLogin + "/invitation"
	aliases := func(size, n int) string { return "[&a " + fill(size, "x") + strings.Repeat(",*a", n) + "]" }
	for _, c := range []struct{ token, path, body, want string }{
		{"none", invitation, "code: " + aliases(100_000, 30_000), "over 10240 bytes"},
		{"operator", invitation, "code: " + fill(20_000, "x"), "over 10240 bytes"},
		{"none", invitation, "code: " + aliases(4_000, 100), "at most 10240 bytes, counting each alias"},
		{"project", dryRun, "packages: " + aliases(500_000, 1_000), "at most 1048576 bytes, counting each alias"},
		{"project", dryRun, `{"workers":[` + fill(1_000_000, "{},") + "{}]}", "at most 65536 values"},
		{"project", dryRun, `{"workers":[` + fill(30_000, "{},") + "{}]}", `workers: "10001 entries": want at most 100`},
	} {
		if p := s.ask(controltest.HostID(2), s.tokens[c.token], "POST", c.path, c.body).problem(t); !strings.Contains(p.Error(), c.want) {
			t.Errorf("%s with %.30q: %v, want %q", c.path, c.body, &p, c.want)
		}
	}
}

func TestALoginTakesTheLongestCodeOfAProvider(t *testing.T) {
	step := api.ProviderRequest{Origin: "https://" + fill(253, "a") + ":8443", Secret: fill(128, "s"), Code: fill(8192, "c"), State: fill(64, "s")}
	a := newWorld(t, controltest.Options{}, 1).ask(controltest.HostID(0), "", "POST", api.PathLogin+"/provider/finish", step)
	if p := a.problem(t); !strings.Contains(p.Detail, "has no provider") {
		t.Errorf("the request was not read: %v", &p)
	}
}

// largestSpec has as many workers, groups and accounts as a cluster can have, and nearly fills a body with keys.
func largestSpec() api.Spec {
	spec := controltest.Spec("largest", 1)
	spec.Workers, spec.Users = nil, nil
	for i := range api.WorkerGroupsMax {
		spec.Workers = append(spec.Workers, api.WorkerGroup{Name: fmt.Sprint("group", i), Count: api.WorkersMax / api.WorkerGroupsMax})
	}
	for i := range api.AccountsMax {
		name := fmt.Sprint("student", i)
		spec.Users = append(spec.Users, api.User{Name: name, Link: true, Person: api.Identity{Name: "Lind, Rita", Mail: name + "@example.org"},
			Keys: slices.Repeat([]string{controltest.Key}, 7)})
	}
	return spec
}

func TestTheLargestRealRequestsAreRead_Slow(t *testing.T) {
	s := newSite(t)
	spec := string(must[[]byte](t)(json.Marshal(largestSpec())))
	shared := entries(27_000, func(n int) string { return fmt.Sprintf("{name: u%d, <<: *first}", n) })
	for format, body := range map[string]string{
		"JSON":        spec,
		"block YAML":  string(must[[]byte](t)(yaml.JSONToYAML([]byte(spec)))),
		"shared keys": replace(spec, []string{"users"}, `[&first {name: a, keys: ["`+controltest.Key+`"]},`+shared+"]"),
	} {
		// The site is too small, and only a valid request gets far enough to hear that.
		if p := s.ask(controltest.HostID(2), s.own.token, "POST", api.PathReservations+"?dryRun=true", body).problem(t); p.Code != api.CodeNoFit {
			t.Errorf("%s of %d bytes: %v", format, len(body), &p)
		}
	}

	project := api.ProjectSpec{Name: "faculty"}
	for i := range api.MembersMax {
		project.Members = append(project.Members, api.Member{Issuer: "https://login.example.org", Subject: fmt.Sprint("person", i), Role: api.RoleMember,
			Budgets: []api.Budget{{Hours: 100, Per: api.PerMonth}}})
	}
	decode[api.ProjectDetail](t, s.op("POST", api.PathProjects, project), 201)

	files := []string{"roll.yaml", "name: studio-large\nversion: \"1\"\ndescription: d\napply:\n  worker:\n    files:\n"}
	for i := range rolls.FilesMax {
		files[1] += fmt.Sprintf("    - {path: /opt/%s/%d, source: f%[2]d, mode: \"0644\"}\n", fill(180, "d"), i)
		files = append(files, fmt.Sprint("f", i), fill(rolls.RollBytesMax/rolls.FilesMax, "x"))
	}
	decode[api.Roll](t, s.ask(controltest.HostID(2), s.own.token, "POST", api.PathRolls, archiveOf(t, files...)), 201)
}
