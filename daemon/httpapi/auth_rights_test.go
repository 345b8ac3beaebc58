package httpapi_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// roleNames are the columns of the manual's table. They are also the names of the tokens of an ownedSite.
var roleNames = []string{"owner", "co-owner", "other member", "viewer", "token", "manager", "helpdesk", "operator"}

// rightsRow is a row of the table in docs/reference/rights.md.
type rightsRow struct {
	what       string
	allowed    map[string]bool // by role
	operations []string
}

func readRights(t *testing.T) (rows []rightsRow) {
	page := must[[]byte](t)(os.ReadFile("../../docs/reference/rights.md"))
	_, table, found := strings.Cut(string(page), "| | "+strings.Join(roleNames, " | ")+" |")
	if !found {
		t.Fatalf("the page has no table with the columns %q", roleNames)
	}
	for line := range strings.Lines(table) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		if !strings.HasPrefix(line, "| ") || strings.HasPrefix(line, "| **") {
			continue
		}
		if len(cells) != len(roleNames)+2 {
			t.Fatalf("the row %q has %d cells", line, len(cells))
		}
		row := rightsRow{what: cells[0], allowed: map[string]bool{}, operations: strings.Fields(strings.ReplaceAll(cells[len(cells)-1], "`", ""))}
		for i, role := range roleNames {
			if cells[i+1] != "yes" && cells[i+1] != "no" {
				t.Fatalf("the row %q has %q for %s, want yes or no", row.what, cells[i+1], role)
			}
			row.allowed[role] = cells[i+1] == "yes"
		}
		rows = append(rows, row)
	}
	return rows
}

func mounting(volume string) string {
	return specOf("studio", `,"volumes":[{"name":"`+volume+`","mount":"/data"}]`)
}

// rowCalls has the requests of the rows that mean one use of an operation. All other rows use the requests in calls.
// {self} is the account name of the caller. A token has none, and tries that of the other member.
var rowCalls = map[string]map[string][]call{
	"book a new one, or ask for offers or for an approval": {"reserve": {{path: "/v1/reservations", body: specOf("studio", ""), status: 201}}},
	"give somebody an account or sudo": {"changeReservation": {
		{path: "/v1/reservations/{lab}", body: `{"users":[{"name":"ben"}]}`, status: 200},
		{path: "/v1/reservations/{group}", body: `{"users":[{"name":"ben","admin":true}]}`, status: 200},
		{path: "/v1/reservations/{group}", body: `{"users":[{"name":"guest","keys":["` + otherKey + `"]}],"removeUsers":["ben"]}`, status: 200},
		{path: "/v1/reservations/{lab}", body: `{"allMembers":true}`, status: 200},
	}},
	"work as another person's account":                                  {"setWorkspaceKeys": {{path: "/v1/workspaces/{workspace}/keys", body: `{"keys":["` + otherKey + `"]}`, status: 409}}},
	"work as the account that one was given":                            {"openShell": {{path: "/v1/reservations/{group}/accounts/{self}/shell", status: seatTaken, header: upgrade}}},
	"remove one's own account":                                          {"changeReservation": {{path: "/v1/reservations/{group}", body: `{"removeUsers":["{self}"]}`, status: 200}}},
	"take or give back its offer, or withdraw its request for approval": {"reserve": {{path: "/v1/reservations?offer={offer}", status: 201}}},
	"make a new one":                                                    {"createVolume": {{path: "/v1/volumes", body: `{"name":"new","project":"studio","size":"1GiB"}`, status: 201}}},
	"mount or copy a private one": {
		"reserve":      {{path: "/v1/reservations", body: mounting("private"), status: 201}},
		"createVolume": {{path: "/v1/volumes", body: `{"name":"new","project":"studio","from":"private"}`, status: 201}},
	},
	"mount or copy a shared one": {
		"reserve":      {{path: "/v1/reservations", body: mounting("shared"), status: 201}},
		"createVolume": {{path: "/v1/volumes", body: `{"name":"new","project":"studio","from":"shared"}`, status: 201}},
	},
	"fetch one's own home directory from a private one": {"openVolume": {{path: "/v1/volumes/homes/open", status: 200}}},
	"enlarge a home": {"changeVolume": {{path: "/v1/volumes/homes", body: `{"size":"20GiB"}`, status: 200}}},
	"change it, back it up or roll it back, also if it is shared": {"changeVolume": {
		{path: "/v1/volumes/shared", body: `{"size":"2GiB"}`, status: 200},
		{path: "/v1/volumes/shared", body: `{"for":"9d"}`, status: 200},
		{path: "/v1/volumes/shared", body: `{"snapshots":{"every":"1d","keep":1}}`, status: 200},
	}},
	"change, end, delete or hand it over": {
		"changeReservation":    {{path: "/v1/reservations/studio-lab", body: `{"extend":"1h"}`, status: 200}},
		"release":              {{path: "/v1/reservations/studio-lab", status: 202}},
		"changeVolume":         {{path: "/v1/volumes/studio-data", body: `{"for":"9d"}`, status: 200}},
		"deleteVolume":         {{path: "/v1/volumes/studio-data", status: 202}},
		"handOverCourse":       {{path: "/v1/courses/studio-lab/hand-over", body: `{"to":"ben"}`, status: 200}},
		"changeCourseCoOwners": {{path: "/v1/courses/studio-lab/co-owners", body: `{"add":["ben"]}`, status: 200}},
	},
	"erase such a volume with its backups": {"eraseVolume": {{path: "/v1/volumes/studio-data/erase?dryRun=true", status: 200}}},
	"remove the owner's roll or image, or add a version of her roll": {
		"addRoll":     {{path: "/v1/rolls", body: "{version}", status: 201}},
		"removeRoll":  {{path: "/v1/rolls/studio-hers@0.9", status: 204}},
		"removeImage": {{path: "/v1/images/imported/hers?project=studio", status: 204}},
	},
	"import an image that hides one for all projects":               {"importImage": {{path: "/v1/images/imported/common?project=studio", body: rawDisk, status: 201}}},
	"add rolls and images under new names, and make calendar feeds": {"importImage": {{path: "/v1/images/imported/new?project=studio", body: rawDisk, status: 201}}},
}

// ownedSite is a site on which alice has one object of each kind, and cora is their co-owner.
type ownedSite struct {
	*site
	aim      objects
	accounts map[string]string // by role
	saved    []byte            // a snapshot of the state
}

func newOwnedSite(t *testing.T) *ownedSite {
	s := &ownedSite{site: newSite(t)}
	s.accounts = map[string]string{"owner": "alice", "co-owner": "cora", "other member": "ben", "manager": "mia", "operator": "otto", "viewer": "vic", "helpdesk": "hedda", "token": "ben"}
	for role, inProject := range map[string]api.ProjectRole{"owner": api.RoleMember, "co-owner": api.RoleMember, "other member": api.RoleMember,
		"manager": api.RoleManager, "viewer": api.RoleViewer, "operator": api.RoleMember} {
		s.rig.Member("studio", s.accounts[role], inProject)
		claims := fsm.Claims{Issuer: issuer, Subject: s.accounts[role], Operator: role == "operator"}
		s.tokens[role] = must[string](t)(s.rig.Control.People().LogIn(context.Background(), claims, time.Hour))
	}
	s.tokens["token"], s.tokens["helpdesk"] = s.own.token, s.helpdeskPerson()
	s.aim = objects{"{project}": "studio", "{roll}": "studio-roll", "{token}": s.own.byID["{token}"]}
	s.makeVolumes()
	s.makeClusters()
	s.makeSoftware()
	s.aim["{offer}"] = s.offers(s.tokens["owner"], api.OfferRequest{Spec: later("asked", "studio", 1, time.Hour, "1h")}).Items[0].ID
	decode[api.Approval](t, s.as("token", "DELETE", api.PathApprovals+"/studio-wish", nil), 200) // it holds the name
	s.aim["{approval}"] = s.pendingApproval("studio", s.tokens["owner"])
	s.saved, s.asMade = s.snapshot(), s.trace()
	return s
}

func (s *ownedSite) as(role, method, path string, body any) answer {
	return s.ask(controltest.HostID(0), s.tokens[role], method, path, body)
}

func (s *ownedSite) makeVolumes() {
	ids := map[string]string{}
	for _, name := range []string{"private", "shared", "homes", "old"} {
		ids[name] = decode[api.Volume](s.t, s.as("owner", "POST", api.PathVolumes, api.VolumeRequest{Name: name, Size: api.GiB}), 201).ID
		decode[api.Volume](s.t, s.as("owner", "PATCH", api.PathVolumes+"/"+name+"/co-owners", `{"add":["cora"]}`), 200)
	}
	s.rig.Settle()
	decode[api.Volume](s.t, s.as("owner", "POST", api.PathVolumes+"/shared/share", nil), 200)
	decode[api.Volume](s.t, s.as("owner", "DELETE", api.PathVolumes+"/old", nil), 202)
	s.aim["{volume}"], s.aim["{deleted}"] = ids["shared"], ids["old"]
}

// makeClusters books lab and parked for alice alone, and group for all members. The cluster past has left everybody's
// home directory on the volume homes.
func (s *ownedSite) makeClusters() {
	book := func(name string, edit func(*api.Spec)) string {
		spec := controltest.Spec(name, 1)
		edit(&spec)
		id := decode[api.Reservation](s.t, s.as("owner", "POST", api.PathReservations, spec), 201).ID
		decode[api.Course](s.t, s.as("owner", "PATCH", api.PathCourses+"/"+id+"/co-owners", `{"add":["cora"]}`), 200)
		s.rig.Settle()
		return id
	}
	withAll := func(spec *api.Spec) {
		for _, name := range []string{"cora", "ben", "mia", "otto"} {
			spec.Users = append(spec.Users, api.User{Name: name})
		}
	}
	past := book("past", func(spec *api.Spec) {
		withAll(spec)
		spec.Volumes = []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}
	})
	decode[api.Reservation](s.t, s.as("owner", "DELETE", api.PathReservations+"/"+past, nil), 202)
	s.rig.Settle()
	s.aim["{parked}"] = book("parked", func(*api.Spec) {})
	decode[api.Reservation](s.t, s.as("owner", "POST", api.PathReservations+"/parked/park", `{}`), 202)
	s.rig.Settle()
	s.aim["{group}"] = book("group", withAll)
	s.aim["{lab}"] = book("lab", func(spec *api.Spec) { spec.Rolls = []string{"studio-roll", "slurm"} })
	s.aim["{workspace}"] = api.WorkspaceID(s.aim["{lab}"], "alice")
	decode[api.List[api.KeyCode]](s.t, s.as("owner", "POST", api.PathReservations+"/lab/codes", `{"accounts":[{"name":"studio-guest"}]}`), 201)
	s.aim["{series}"] = decode[api.SeriesResult](s.t, s.as("owner", "POST", api.PathReservations, weekly("drill", "studio")), 201).Series.ID
	decode[api.Course](s.t, s.as("owner", "PATCH", api.PathCourses+"/drill/co-owners", `{"add":["cora"]}`), 200)
}

func (s *ownedSite) makeSoftware() {
	decode[api.Roll](s.t, s.as("owner", "POST", api.PathRolls, packedVersion(s.t, "studio-hers", "0.9")), 201)
	s.aim["{version}"] = packedRoll(s.t, "studio-hers")
	decode[api.Image](s.t, s.as("owner", "PUT", api.PathImported+"/hers", rawDisk), 201)
	decode[api.Image](s.t, s.op("PUT", api.PathImported+"/common?all=true", rawDisk), 201)
}

// reset takes back what the last request has done.
func (s *ownedSite) reset() {
	if s.trace() == s.asMade {
		return
	}
	s.restore(s.saved)
	// The planner caches by index, so the restored state needs an index that it has not seen yet.
	s.rig.Member("studio", "vic", api.RoleViewer)
	s.restore(s.snapshot())
	s.hosts[controltest.HostID(2)].installs = fakeInstalls{installMAC: {InstallRequest: api.InstallRequest{MAC: installMAC}}}
	s.asMade = s.trace()
}

func (s *ownedSite) snapshot() []byte {
	var file bytes.Buffer
	if err := s.rig.FSM.View().WriteSnapshot(&file); err != nil {
		s.t.Fatal(err)
	}
	return file.Bytes()
}

func (s *ownedSite) restore(snapshot []byte) {
	if err := s.rig.FSM.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
		s.t.Fatal(err)
	}
}

// try makes a call in a role. A refusal must change nothing, and must say what would help.
func (s *ownedSite) try(row rightsRow, role, method string, c call) {
	s.t.Helper()
	s.reset()
	self := strings.NewReplacer("{self}", s.accounts[role])
	c.path, c.body = self.Replace(c.path), self.Replace(c.body)
	if row.allowed[role] {
		if a := s.send(role, method, c, s.aim); a.status != c.status {
			s.t.Errorf("%s: %s %s %.80s as %s: %d %.300s, want %d", row.what, method, c.path, c.body, role, a.status, a.body, c.status)
		}
		return
	}
	want := http.StatusForbidden
	if role == "token" && strings.HasSuffix(c.path, "/homes/open") { // it has no home directory
		want = http.StatusConflict
	}
	if p := s.refused(role, method, c, s.aim); p.Status != want || p.Next == "" {
		s.t.Errorf("%s: %s %s %.80s as %s: %d %s, want a refusal with a next step", row.what, method, c.path, c.body, role, p.Status, p.Detail)
	}
}

// routesByOperation returns the keys of calls by the ids of their operations.
func routesByOperation(t *testing.T) map[string]string {
	routes := map[string]string{}
	for path, methods := range openapi(t).Paths {
		for method, op := range methods {
			routes[op.OperationID] = strings.ToUpper(method) + " " + path
		}
	}
	return routes
}

func TestEachChangingRouteHasARowOfRights(t *testing.T) {
	rows := readRights(t)
	for id, route := range routesByOperation(t) {
		hasRow := slices.ContainsFunc(rows, func(row rightsRow) bool { return slices.Contains(row.operations, id) })
		if !hasRow && !strings.HasPrefix(route, http.MethodGet) {
			t.Errorf("%s (%s) has no row in docs/reference/rights.md", id, route)
		}
	}
	for what := range rowCalls {
		if !slices.ContainsFunc(rows, func(row rightsRow) bool { return row.what == what }) {
			t.Errorf("rowCalls has requests for %q, which is no row", what)
		}
	}
}

func TestTheTableOfRightsHolds_NoRace(t *testing.T) {
	s, routes := newOwnedSite(t), routesByOperation(t)
	for _, row := range readRights(t) {
		for _, id := range row.operations {
			requests, special := rowCalls[row.what][id]
			if !special {
				requests = calls[routes[id]]
			}
			if routes[id] == "" || len(requests) == 0 {
				t.Errorf("%s: %s is no operation, or has no request", row.what, id)
			}
			method, _, _ := strings.Cut(routes[id], " ")
			for _, c := range requests {
				for _, role := range roleNames {
					s.try(row, role, method, c)
				}
			}
		}
	}
}
