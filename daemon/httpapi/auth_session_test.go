package httpapi_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

const issuer = "https://id.example.org"

// logIn returns the session of somebody whom the provider has named.
func (w *world) logIn(subject string, groups ...string) string {
	return must[string](w.t)(w.rig.Control.People().LogIn(context.Background(), fsm.Claims{Issuer: issuer, Subject: subject, Groups: groups}, time.Hour))
}

// rule gives a role in a project to the group of the same name. An empty role takes it away.
func (w *world) rule(project string, role api.ProjectRole) {
	spec := api.ProjectSpec{Name: project, Groups: []api.GroupRule{}}
	if role != "" {
		spec.Groups = []api.GroupRule{{Group: project, Role: role}}
	}
	decode[api.ProjectDetail](w.t, w.op("PUT", api.PathProjects+"/"+project, spec), 200)
}

// asks returns a function that makes a request at a host that does not lead, and checks its answer.
func (w *world) asks(token string) func(method, path string, body any, project string, status int, text string) {
	return func(method, path string, body any, project string, status int, text string) {
		w.t.Helper()
		if a := w.ask(controltest.HostID(1), token, method, path, body, api.HeaderProject, project); a.status != status || !strings.Contains(string(a.body), text) {
			w.t.Errorf("%s %s in %q: %d %.300s, want %d with %q", method, path, project, a.status, a.body, status, text)
		}
	}
}

func TestAPersonHasTheRolesOfTheMoment(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	ask, lab := w.asks(w.logIn("ana", "physics", "chemistry")), controltest.Spec("lab", 1)
	lab.Project = ""
	ask("POST", api.PathReservations, lab, "", 403, "you are in no project yet")

	w.rule("physics", api.RoleMember)
	ask("POST", api.PathReservations, lab, "", 201, `"project":"physics","owner":"`+fsm.PersonID(issuer, "ana"))
	ask("GET", api.PathTokens+"/self", nil, "", 200, `"kind":"project","project":"physics"`)
	ask("GET", api.PathHosts, nil, "", 403, "only an operator")

	w.rule("chemistry", api.RoleMember)
	both := w.asks(w.logIn("ben", "physics", "chemistry")) // neither was his first
	both("POST", api.PathReservations, lab, "", 403, "you are in several projects")
	both("POST", api.PathRolls, packedRoll(t, "for-all"), "", 403, "you are in several projects")
	ask("DELETE", api.PathReservations+"/lab", nil, "chemistry", 404, "there is no reservation lab")
	ask("POST", api.PathReservations, lab, "chemistry", 201, `"project":"chemistry"`)
	both("GET", api.PathReservations+"/lab", nil, "", 409, "2 projects have")
	ask("GET", api.PathReservations+"/lab", nil, "physics", 200, `"project":"physics"`)
	ask("GET", api.PathReservations, nil, "biology", 403, "you are not in project biology")

	w.rule("physics", api.RoleViewer)
	ask("POST", api.PathRolls, packedRoll(t, "physics-roll"), "physics", 403, "needs the role member")
	ask("POST", api.PathOffers, api.OfferRequest{Spec: lab}, "physics", 403, "needs the role member")

	w.rule("physics", "")
	ask("GET", api.PathReservations+"/lab", nil, "physics", 403, "you are not in project physics")
	ask("GET", api.PathMe, nil, "physics", 200, `"projects":[{"project":"chemistry","role":"member"}]`)
}

func TestSessionsEndByLogoutByAnOperatorAndByTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		first, second, third, ben := w.asks(w.logIn("ana")), w.asks(w.logIn("ana")), w.asks(w.logIn("ana")), w.asks(w.logIn("ben"))
		if tokens := decode[api.List[api.Token]](t, w.op("GET", api.PathTokens, nil), 200).Items; len(tokens) != 1 {
			t.Errorf("the list of tokens has sessions: %+v", tokens)
		}
		first("DELETE", api.PathMe+"/session", nil, "", 204, "")
		first("GET", api.PathMe, nil, "", 401, "this login has ended")
		second("DELETE", api.PathMe+"/session?all=true", nil, "", 204, "")
		third("GET", api.PathMe, nil, "", 401, "this login has ended")
		again := w.asks(w.logIn("ana"))
		w.asks(w.rig.Operator)("DELETE", api.PathTokens+"/"+fsm.PersonID(issuer, "ana"), nil, "", 204, "")
		again("GET", api.PathMe, nil, "", 401, "this login has ended")
		ben("GET", api.PathMe, nil, "", 200, "")
		time.Sleep(time.Hour + time.Second)
		ben("GET", api.PathMe, nil, "", 401, "this login has ended")
	})
}

func TestOnlyAConfirmedProgramGetsASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, controltest.Options{}, 3)
		ana, req := w.asks(w.logIn("ana")), api.DeviceRequest{Secret: strings.Repeat("a", 64), Client: "vcnctl on laptop"}
		poll := func(req api.DeviceRequest) *api.Token {
			return decode[api.DeviceAnswer](t, w.ask(controltest.HostID(2), "", "POST", api.PathLogin+"/device", req), 200).Token
		}
		other := api.DeviceRequest{Secret: strings.Repeat("b", 64), Client: "another"}
		// meanwhile has both programs ask while a person's request waits.
		meanwhile := func(person func()) {
			go person()
			synctest.Wait()
			poll(other)
			poll(req)
			synctest.Wait()
		}
		path := api.PathMe + "/devices/" + strings.ToLower(api.DeviceCode(req.Secret))
		w.unchanged(func() {
			ana("POST", path, nil, "", 404, "no program waits")
			meanwhile(func() { ana("GET", path, nil, "", 200, "vcnctl on laptop") })
			w.asks("")("POST", api.PathLogin+"/invitation/accept", `{"code":"guessed"}`, "", 409, "this link was used")
			if poll(req) != nil {
				t.Fatal("a look at the code has confirmed it")
			}
		})
		meanwhile(func() { ana("POST", path, nil, "", 200, "") })
		w.setLeader(controltest.HostID(2))
		if poll(other) != nil {
			t.Error("another program has got a session")
		}
		w.asks(poll(req).Secret)("GET", api.PathMe, nil, "", 200, `"subject":"ana"`)
	})
}

func TestOnlyManagersOfTheProjectInvite(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	w.rule("physics", api.RoleManager)
	w.rule("chemistry", api.RoleMember)
	w.rule("biology", api.RoleMember)
	ana, ben := w.asks(w.logIn("ana", "physics", "chemistry")), api.InvitationRequest{Name: "ben"}
	ana("POST", api.PathProjects+"/chemistry/invitations", ben, "", 403, "needs the role manager")
	ana("POST", api.PathProjects+"/biology/invitations", ben, "", 404, "there is no project")
	ana("POST", api.PathProjects+"/physics/invitations", ben, "", 201, api.PageInvitation)
	w.asks(w.rig.Operator)("DELETE", api.PathProjects+"/physics", nil, "", 204, "")
	w.rule("physics", api.RoleManager)
	ana("GET", api.PathProjects+"/physics/invitations", nil, "", 200, `"items":[]`)
}

func TestAnotherProjectChangesNoRequestOfAPerson(t *testing.T) {
	const art = api.PathProjects + "/art"
	for way, add := range map[string]func(*world){
		"member add": func(w *world) { w.op("POST", art+"/members", api.MemberRequest{Who: "ana"}) },
		"project apply": func(w *world) {
			w.op("PUT", art, api.ProjectSpec{Name: "art", Members: []api.Member{{Subject: "ana"}}})
		},
		"a new rule": func(w *world) {
			w.op("PUT", art, api.ProjectSpec{Name: "art", Groups: []api.GroupRule{{Group: "physics"}}})
		},
		"a new group": func(w *world) { w.logIn("ana", "physics", "art") },
	} {
		t.Run(way, func(t *testing.T) {
			w := newWorld(t, controltest.Options{}, 3)
			w.rule("physics", api.RoleManager)
			w.rule("art", api.RoleMember)
			ask, lab := w.asks(w.logIn("ana", "physics")), controltest.Spec("lab", 1)
			lab.Project = ""
			add(w)
			ask("POST", api.PathReservations, lab, "art", 201, `"project":"art"`)
			ask("POST", api.PathReservations, lab, "", 201, `"project":"physics"`)
			ask("GET", api.PathReservations+"/lab", nil, "", 200, `"project":"physics"`)
			ask("GET", api.PathTokens+"/self", nil, "", 200, `"role":"manager"`)
		})
	}
}

func TestLeavingShedsNeitherAGroupNorABudget(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	w.rule("physics", api.RoleMember)
	ana := w.asks(w.logIn("ana", "physics"))
	ana("DELETE", api.PathMe+"/projects/physics", nil, "", 409, "comes from the group physics")
	w.op("POST", api.PathProjects+"/physics/members", api.MemberRequest{Who: "ana", Budgets: []api.Budget{{Hours: 1, Per: "month"}}})
	ana("DELETE", api.PathMe+"/projects/physics", nil, "", 403, "own budgets")
	ana("GET", api.PathMe, nil, "", 200, "has not confirmed a mail address")
}
