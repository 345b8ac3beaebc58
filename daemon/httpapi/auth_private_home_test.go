package httpapi_test

import (
	"cmp"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// entry says how a route answers a second member, on a cluster that has somebody's private home.
type entry int

const (
	refusedHere entry = iota + 1
	openHere
	ownAccountOnly // refused for the account of the home's person, and open for the member's own
	endsIt         // open, and tried last
)

// withPrivateHome has an entry for each route that names a cluster, a series, a course or a workspace. It is written by
// hand. A route may be open only if it shows no file, and gives no way to one. The requests are those of calls.
var withPrivateHome = map[string]entry{
	"GET /v1/reservations/{id}":                       openHere,
	"PATCH /v1/reservations/{id}":                     openHere, // the call extends it; other changes have their own test
	"DELETE /v1/reservations/{id}":                    endsIt,
	"POST /v1/reservations/{id}/park":                 endsIt,
	"GET /v1/reservations/{id}/events":                openHere,
	"GET /v1/reservations/{id}/explain":               openHere,
	"GET /v1/reservations/{id}/packages":              openHere,
	"GET /v1/reservations/{id}/sbom":                  openHere,
	"GET /v1/reservations/{id}/usage":                 openHere,
	"GET /v1/reservations/{id}/usage/accounts":        openHere,
	"GET /v1/reservations/{id}/jobs":                  openHere, // only those of the member's own account
	"GET /v1/reservations/{id}/codes":                 openHere, // without the codes themselves
	"GET /v1/reservations/{id}/ssh":                   openHere, // sshd checks the login
	"POST /v1/reservations/{id}/patch":                refusedHere,
	"POST /v1/reservations/{id}/keep":                 openHere,
	"POST /v1/reservations/{id}/resume":               refusedHere,
	"POST /v1/reservations/{id}/power":                refusedHere,
	"GET /v1/reservations/{id}/updates":               openHere, // without the names of additions
	"POST /v1/reservations/{id}/updates/ask":          refusedHere,
	"POST /v1/reservations/{id}/reinstall":            refusedHere,
	"POST /v1/reservations/{id}/codes":                refusedHere,
	"DELETE /v1/reservations/{id}/codes/{account}":    refusedHere,
	"GET /v1/reservations/{id}/nodes/{node}/console":  refusedHere,
	"GET /v1/reservations/{id}/nodes/{node}/terminal": refusedHere,

	"DELETE /v1/reservations/{id}/accounts/{account}/programs":      refusedHere,
	"GET /v1/reservations/{id}/accounts/{account}/files/collection": refusedHere,
	"POST /v1/reservations/{id}/accounts/{account}/files/material":  refusedHere,
	"GET /v1/reservations/{id}/accounts/{account}/shell":            ownAccountOnly,
	"POST /v1/reservations/{id}/accounts/{account}/apps/{app}":      ownAccountOnly,
	"GET /v1/reservations/{id}/accounts/{account}/files":            ownAccountOnly,
	"POST /v1/reservations/{id}/accounts/{account}/files":           ownAccountOnly,
	"DELETE /v1/reservations/{id}/accounts/{account}/files":         ownAccountOnly,
	"GET /v1/reservations/{id}/accounts/{account}/files/content":    ownAccountOnly,
	"PUT /v1/reservations/{id}/accounts/{account}/files/content":    ownAccountOnly,
	"GET /v1/reservations/{id}/accounts/{account}/files/archive":    ownAccountOnly,
	"POST /v1/reservations/{id}/accounts/{account}/files/rename":    ownAccountOnly,
	"POST /v1/reservations/{id}/accounts/{account}/files/copy":      ownAccountOnly,
	"POST /v1/reservations/{id}/accounts/{account}/files/send":      ownAccountOnly,

	"GET /v1/reservations/{id}/accounts/{account}/files/space":               ownAccountOnly,
	"OPTIONS /v1/reservations/{id}/accounts/{account}/files/uploads":         ownAccountOnly,
	"POST /v1/reservations/{id}/accounts/{account}/files/uploads":            ownAccountOnly,
	"GET /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}":    ownAccountOnly,
	"PATCH /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}":  ownAccountOnly,
	"DELETE /v1/reservations/{id}/accounts/{account}/files/uploads/{upload}": ownAccountOnly,

	"GET /v1/reservations/{id}/accounts/{account}/jobs":              ownAccountOnly,
	"POST /v1/reservations/{id}/accounts/{account}/jobs":             ownAccountOnly,
	"DELETE /v1/reservations/{id}/accounts/{account}/jobs/{job}":     ownAccountOnly,
	"GET /v1/reservations/{id}/accounts/{account}/jobs/{job}/output": ownAccountOnly,

	"GET /v1/workspaces/{id}":       ownAccountOnly,
	"GET /v1/workspaces/{id}/jobs":  ownAccountOnly,
	"PUT /v1/workspaces/{id}/keys":  ownAccountOnly,
	"POST /v1/workspaces/{id}/open": ownAccountOnly,

	"GET /v1/courses/{id}":                    openHere,
	"GET /v1/courses/{id}/links":              refusedHere,
	"POST /v1/courses/{id}/links":             refusedHere,
	"DELETE /v1/courses/{id}/links/{account}": refusedHere,
	"POST /v1/courses/{id}/open":              refusedHere,
	"PATCH /v1/courses/{id}/access":           refusedHere,

	"GET /v1/series/{id}":        openHere,
	"PATCH /v1/series/{id}":      openHere,
	"DELETE /v1/series/{id}":     endsIt,
	"POST /v1/series/{id}/dates": refusedHere,
}

// homeSite is a site on which alice has three private homes, and ben is a second member.
type homeSite struct {
	*site
	aim objects // lab runs with a home, parked has a snapshot of one, and the series has another
}

func newHomeSite(t *testing.T) *homeSite {
	s := &homeSite{site: newSite(t)}
	for _, name := range []string{"alice", "ben"} {
		s.rig.Member("studio", name, api.RoleMember)
		s.tokens[name] = s.logIn(name)
	}
	for _, req := range []api.VolumeRequest{{Name: "home", Size: api.GiB, Home: true}, {Name: "weekly", Size: api.GiB, Home: true}, {Name: "copy", From: "home"}} {
		decode[api.Volume](t, s.as("alice", "POST", api.PathVolumes, req), 201)
		s.rig.Settle()
	}
	parked := decode[api.Reservation](t, s.as("alice", "POST", api.PathReservations, onHome(controltest.Spec("parked", 1), "copy")), 201)
	spec := onHome(controltest.Spec("lab", 1), "home")
	spec.Rolls = []string{"studio-roll", "slurm"}
	lab := decode[api.Reservation](t, s.as("alice", "POST", api.PathReservations, spec), 201)
	series := decode[api.SeriesResult](t, s.as("alice", "POST", api.PathReservations, onHome(weekly("drill", "studio"), "weekly")), 201).Series
	s.rig.Settle()
	decode[api.Reservation](t, s.as("alice", "POST", api.PathReservations+"/"+parked.ID+"/park", `{}`), 202)
	s.rig.Settle()
	s.aim = objects{"{project}": "studio", "{lab}": lab.ID, "{parked}": parked.ID, "{series}": series.ID, "{workspace}": api.WorkspaceID(lab.ID, "alice")}
	return s
}

func onHome(spec api.Spec, volume string) api.Spec {
	spec.Volumes = []api.VolumeMount{{Name: volume, Mount: api.HomeMount}}
	return spec
}

func (s *homeSite) as(token, method, path string, body any) answer {
	return s.ask(controltest.HostID(1), s.tokens[token], method, path, body)
}

// wantRefusal makes a call that must change nothing, and must be refused with the name of the home's person.
func (s *homeSite) wantRefusal(token, method string, c call) {
	s.t.Helper()
	if p := s.refused(token, method, c, s.aim); p.Status != http.StatusForbidden || !strings.Contains(p.Detail, "home of alice") || p.Next == "" {
		s.t.Errorf("%s %s %s by %s: %+v, want a refusal that says whose home it is", method, c.path, c.body, token, p)
	}
}

func namesACluster(route string) bool {
	_, path, _ := strings.Cut(route, " ")
	return slices.ContainsFunc([]string{api.PathReservations, api.PathSeries, api.PathCourses, api.PathWorkspaces}, func(kind string) bool { return strings.HasPrefix(path, kind+"/") })
}

func TestASecondMemberReadsNoFileOfAClusterWithAPrivateHome(t *testing.T) {
	s := newHomeSite(t)
	decode[api.Reservation](t, s.as("ben", "PATCH", api.PathReservations+"/lab", `{"users":[{"name":"ben"}]}`), 200)
	s.rig.Settle()
	for route := range withPrivateHome {
		if len(calls[route]) == 0 {
			t.Errorf("withPrivateHome has an entry for %s, which is no route", route)
		}
	}
	routes := slices.DeleteFunc(slices.Sorted(maps.Keys(calls)), func(route string) bool { return !namesACluster(route) })
	slices.SortStableFunc(routes, func(a, b string) int { return cmp.Compare(withPrivateHome[a], withPrivateHome[b]) })
	for _, route := range routes {
		method, _, _ := strings.Cut(route, " ")
		for _, c := range calls[route] {
			switch withPrivateHome[route] {
			case refusedHere:
				s.wantRefusal("ben", method, c)
				s.wantRefusal("project", method, c)
			case ownAccountOnly:
				s.wantRefusal("ben", method, c)
				s.wantRefusal("project", method, c)
				c.path = strings.ReplaceAll(s.aim.fill(c.path), "alice", "ben")
				fallthrough
			case openHere, endsIt:
				// 409 is the answer to a request that comes too late, or asks for the keys of a profile.
				if a := s.send("ben", method, c, s.aim); a.status != c.status && a.status != http.StatusConflict {
					t.Errorf("%s %s by a second member: %d %.300s, want %d", method, c.path, a.status, a.body, c.status)
				}
			default:
				t.Errorf("%s has no entry in withPrivateHome: say there what a second member gets", route)
			}
		}
	}
}

func TestASecondMemberChangesOnlyTheEndAndTheirOwnAccount(t *testing.T) {
	s := newHomeSite(t)
	lab, key := api.PathReservations+"/lab", `"keys":["`+otherKey+`"]`
	for _, change := range []string{
		`{"users":[{"name":"ben","admin":true}]}`, `{"users":[{"name":"alice",` + key + `}]}`, `{"users":[{"name":"guest",` + key + `}]}`,
		`{"removeUsers":["alice"]}`, `{"allMembers":true}`, `{"rolls":["slurm"]}`, `{"packages":["make"]}`, `{"expose":["2049"]}`,
		`{"extend":"1h","workers":{"compute":2}}`, `{"notify":{"mail":"ben@example.org"}}`,
	} {
		s.wantRefusal("ben", "PATCH", call{path: lab, body: change})
		s.wantRefusal("ben", "PATCH", call{path: lab + "?dryRun=true", body: change})
	}
	if got := decode[api.SeriesResult](t, s.as("ben", "PATCH", api.PathSeries+"/drill", `{"users":[{"name":"ben","admin":true}]}`), 200); len(got.Booked) > 0 {
		t.Errorf("he has sudo on %+v", got.Booked)
	}
	for _, change := range []string{`{"users":[{"name":"ben"}]}`, `{"extend":"1h"}`, `{"removeUsers":["ben"]}`} {
		decode[api.Reservation](t, s.as("ben", "PATCH", lab, change), 200)
	}

	s.rig.Member("studio", "cy", api.RoleMember)
	s.tokens["cy"] = s.logIn("cy")
	decode[api.Reservation](t, s.as("alice", "PATCH", lab, `{"users":[{"name":"cy",`+key+`}]}`), 200) // a guest of that name
	decode[api.Reservation](t, s.as("alice", "PATCH", lab, `{"removeUsers":["cy"]}`), 200)
	joined := decode[api.Reservation](t, s.as("cy", "PATCH", lab, `{"users":[{"name":"cy"}]}`), 200)
	if slices.ContainsFunc(joined.Spec.Users, func(u api.User) bool { return u.Name == "cy" }) {
		t.Errorf("a member has joined with the guest's directory: %+v", joined.Spec.Users)
	}
	later := later("later", "studio", 1, 48*time.Hour, "1h")
	later.Volumes = []api.VolumeMount{{Name: "home", Mount: "/data"}}
	decode[api.Reservation](t, s.as("alice", "POST", api.PathReservations, later), 201)
	s.wantRefusal("cy", "PATCH", call{path: api.PathReservations + "/later", body: `{"users":[{"name":"cy"}]}`})
}

func TestAMemberJoinsByAProfileNameThatAColleaguesAccountHasKept(t *testing.T) {
	s := newHomeSite(t)
	lab := api.PathReservations + "/lab"
	joined := decode[api.Reservation](t, s.as("ben", "PATCH", lab, `{"users":[{"name":"ben"}]}`), 200)
	before := joined.Spec.Users
	alice, ben := before[0], before[1]
	s.rig.Apply2(fsm.ProfileSet{Person: alice.Member, Account: "alicia", Keys: alice.Keys})
	s.rig.Apply2(fsm.ProfileSet{Person: ben.Member, Account: "alice", Keys: ben.Keys})
	s.wantRefusal("ben", "PATCH", call{path: lab, body: `{"users":[{"name":"alice"}]}`}) // he has an account, so this is hers
	for _, user := range []string{`{"name":"alice"}`, `{"name":"alice","member":"` + ben.Member + `"}`, `{"name":"ben"}`} {
		decode[api.Reservation](t, s.as("ben", "PATCH", lab, `{"removeUsers":["ben"]}`), 200)
		s.rig.Settle()
		s.wantRefusal("ben", "PATCH", call{path: lab, body: `{"users":[{"name":"alice","keys":["` + otherKey + `"]}]}`})
		got := decode[api.Reservation](t, s.as("ben", "PATCH", lab, `{"users":[`+user+`]}`), 200)
		if !reflect.DeepEqual(got.Spec.Users, before) {
			t.Errorf("after %s the accounts are %+v, want %+v", user, got.Spec.Users, before)
		}
	}
}

func TestManagersAdminsAndSharingLiftTheRestrictionOfACluster(t *testing.T) {
	s := newHomeSite(t)
	s.tokens["manager"] = s.tokenAs(api.RoleManager, "studio").Secret
	spec := onHome(controltest.Spec("nightly", 1), "weekly")
	spec.Slot.For, spec.Run = "1h", &api.Run{Command: []string{"cat", "diary"}}
	decode[api.Reservation](t, s.as("alice", "POST", api.PathReservations, spec), 201)
	s.rig.Settle()
	s.rig.ReportNodes(func(o *model.Object) {
		o.Run = model.RunReport{State: api.RunRunning, Started: true, Log: "dear diary"}
	})
	wantRestricted := func(token string, restricted bool) {
		t.Helper()
		r := decode[api.Reservation](t, s.as(token, "GET", api.PathReservations+"/nightly", nil), 200)
		console := s.as(token, "GET", api.PathReservations+"/nightly/nodes/frontend/console", nil)
		if (r.Restriction != nil) != restricted || (r.Run.Log == "") != restricted || (console.status != 200) != restricted {
			t.Errorf("%s gets the restriction %+v, the log %q and the console with %d", token, r.Restriction, r.Run.Log, console.status)
		}
	}
	for token, restricted := range map[string]bool{"alice": false, "manager": false, "operator": false, "ben": true, "project": true} {
		wantRestricted(token, restricted)
	}
	decode[api.Reservation](t, s.as("alice", "PATCH", api.PathReservations+"/nightly", `{"users":[{"name":"ben","admin":true}]}`), 200)
	wantRestricted("ben", false)
	decode[api.Volume](t, s.as("alice", "POST", api.PathVolumes+"/weekly/share", nil), 200)
	wantRestricted("project", false)
	if v := decode[api.Volume](t, s.as("alice", "POST", api.PathVolumes+"/weekly/unshare", nil), 200); !slices.Equal(v.OpenIn, []string{"nightly"}) {
		t.Errorf("after unshare it is said to be open in %q", v.OpenIn)
	}
	wantRestricted("project", true)

	s.tokens["viewer"] = s.tokenAs(api.RoleViewer, "studio").Secret
	for _, path := range []string{api.PathVolumes, api.PathVolumes + "/home"} {
		if body := string(s.as("viewer", "GET", path, nil).body); !strings.Contains(body, `"person"`) || strings.Contains(body, "personName") {
			t.Errorf("a viewer reads %s", body)
		}
	}
}
