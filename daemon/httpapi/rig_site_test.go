package httpapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/rolls"
)

const (
	installMAC = "52:54:00:00:00:01"
	// seatTaken is the status with which the hosts of a site answer for a terminal that they would open.
	seatTaken = http.StatusTeapot
)

// site is a world in which two projects have one object of each kind.
type site struct {
	*world
	own, rival tenant
	tokens     map[string]string // by the names in everybody; those of a project are of own
	touched    atomic.Int64      // how often a host was asked for a console or a restart
	asMade     string            // the trace before any call
}

// tenant is what one project has.
type tenant struct {
	byID, byName            objects
	marks                   []string // texts that only this project and operators may read
	token, feed, code, link string
}

// objects has the text for each placeholder of a call.
type objects map[string]string

func (o objects) fill(text string) string {
	for placeholder, value := range o {
		text = strings.ReplaceAll(text, placeholder, value)
	}
	return text
}

// missing returns ids and names of the same form as the rival's, which nothing has.
func (o objects) missing() objects {
	out := objects{}
	for placeholder, value := range o {
		if out[placeholder] = strings.Replace(value, "rival", "ghost", 1); out[placeholder] == value {
			out[placeholder] = "ffff" + value[4:]
		}
	}
	return out
}

// blank takes these ids and names out of a text.
func (o objects) blank(text string) string {
	for placeholder, value := range o {
		if placeholder != "{project}" && !strings.HasPrefix(value, o["{project}"]) {
			text = strings.ReplaceAll(text, value, "")
		}
	}
	return strings.ReplaceAll(text, o["{project}"], "")
}

func newSite(t *testing.T) *site {
	s := &site{world: newWorld(t, controltest.Options{}, 3)}
	s.rig.KeepDeleted("3d")
	s.own, s.rival = s.newTenant("studio", "povray"), s.newTenant("rival", "hashcat")
	s.tokens = map[string]string{"operator": s.rig.Operator, "project": s.own.token, "join": s.token(api.TokenJoin, "").Secret, "feed": s.own.feed, "code": s.own.code, "link": s.own.link}
	s.tokens["stranger"] = s.logIn("sam")
	decode[api.List[api.Pool]](t, s.op("POST", api.PathPools, `{"vlans":"300-309"}`), 200)
	var meters []httpapi.Metered
	for _, of := range []tenant{s.own, s.rival} {
		meters = append(meters, httpapi.Metered{Reservation: of.byID["{lab}"], Cluster: of.byName["{lab}"], Project: of.byID["{project}"], Node: "compute-0"})
	}
	for _, h := range s.hosts {
		h.meters = func(context.Context) ([]httpapi.Metered, error) { return meters, nil }
		h.restart = func(context.Context, bool) error { s.touched.Add(1); return nil }
		h.console = func(_ context.Context, reservation, _ string, _ httpapi.ConsoleQuery) (api.Console, error) {
			s.touched.Add(1)
			return api.Console{Text: reservation}, nil
		}
		h.frontend = func(reservation string) (net.Conn, error) {
			s.touched.Add(1)
			return nil, &api.Problem{Status: seatTaken, Code: api.CodeConflict, Detail: reservation}
		}
		h.terminal = func(_ context.Context, reservation, _, _ string) (httpapi.Terminal, error) {
			s.touched.Add(1)
			return nil, &api.Problem{Status: seatTaken, Code: api.CodeConflict, Detail: reservation}
		}
	}
	s.hosts[controltest.HostID(2)].installs = fakeInstalls{installMAC: {InstallRequest: api.InstallRequest{MAC: installMAC}}}
	s.asMade = s.trace()
	return s
}

// newTenant makes a project's objects with its own token. Its cluster has a Debian package.
func (s *site) newTenant(project, debian string) tenant {
	t, token := s.t, s.token(api.TokenProject, project)
	post := func(path string, body any) answer {
		return s.ask(controltest.HostID(0), token.Secret, "POST", path, body)
	}
	decode[api.Roll](t, post(api.PathRolls, packedRoll(t, project+"-roll")), 201)
	decode[api.Roll](t, post(api.PathRolls, packedRoll(t, project+"-removed")), 201)
	if a := s.ask(controltest.HostID(0), token.Secret, "DELETE", api.PathRolls+"/"+project+"-removed@1", nil); a.status != 204 {
		t.Fatalf("remove a roll: %d %s", a.status, a.body)
	}
	decode[api.Image](t, s.ask(controltest.HostID(0), token.Secret, "PUT", api.PathImported+"/"+project+"-image", rawDisk), 201)
	cluster := controltest.Spec(project+"-parked", 1)
	cluster.Project, cluster.Rolls, cluster.Packages = project, []string{project + "-roll", "slurm"}, []string{debian}
	parked := decode[api.Reservation](t, post(api.PathReservations, cluster), 201)
	cluster.Name = project + "-lab"
	lab := decode[api.Reservation](t, post(api.PathReservations, cluster), 201)
	volume := decode[api.Volume](t, post(api.PathVolumes, api.VolumeRequest{Name: project + "-data", Size: api.GiB}), 201)
	deleted := decode[api.Volume](t, post(api.PathVolumes, api.VolumeRequest{Name: project + "-old", Size: api.GiB}), 201)
	s.rig.Settle()
	decode[api.Volume](t, s.ask(controltest.HostID(0), token.Secret, "DELETE", api.PathVolumes+"/"+deleted.ID, nil), 202)
	decode[api.Reservation](t, post(api.PathReservations+"/"+parked.ID+"/park", `{}`), 202)
	s.rig.Settle()
	series := decode[api.SeriesResult](t, post(api.PathReservations, weekly(project+"-drill", project)), 201).Series
	offer := s.offers(token.Secret, api.OfferRequest{Spec: later(project+"-asked", project, 1, time.Hour, "1h")}).Items[0].ID
	code := decode[api.List[api.KeyCode]](t, post(api.PathReservations+"/"+lab.ID+"/codes", `{"accounts":[{"name":"`+project+`-guest"}]}`), 201).Items[0]
	link := tokenOf(decode[api.Links](t, post(api.PathCourses+"/"+lab.ID+"/links", `{}`), 200), "alice")
	s.rig.Member(project, project+"-person", api.RoleMember)
	feed, approval := s.feed(project), s.pendingApproval(project, token.Secret)
	return tenant{
		token: token.Secret, feed: keyOf(feed), code: code.Code, link: link,
		byID: objects{"{project}": project, "{roll}": project + "-roll", "{offer}": offer, "{approval}": approval, "{token}": token.ID, "{deleted}": deleted.ID,
			"{lab}": lab.ID, "{parked}": parked.ID, "{series}": series.ID, "{volume}": volume.ID, "{workspace}": api.WorkspaceID(lab.ID, "alice")},
		byName: objects{"{project}": project, "{roll}": project + "-roll", "{offer}": offer, "{approval}": approval, "{token}": token.ID, "{deleted}": deleted.ID,
			"{lab}": lab.Name, "{parked}": parked.Name, "{series}": series.Name, "{volume}": volume.Name, "{workspace}": api.WorkspaceID(lab.ID, "alice")},
		marks: []string{project, debian, link[len(link)-api.LinkCodeSize:], token.ID, feed.ID, lab.ID, parked.ID, series.ID, series.Reservations[0].ID, volume.ID, deleted.ID, approval,
			offer[:strings.LastIndex(offer, "-")], lab.Subnet, lab.Frontend.HostKey, `"` + lab.Frontend.Address + `"`, lab.Nodes[0].MAC},
	}
}

// pendingApproval asks for a cluster while the project has nothing to spend, and returns the request's id.
func (s *site) pendingApproval(project, token string) string {
	set := func(budgets ...api.Budget) {
		p, _ := s.rig.FSM.View().Project(project)
		p.Name, p.Budgets = project, budgets
		s.rig.Apply(fsm.ProjectSet{Project: p, Was: p.Modified})
	}
	set(api.Budget{Per: api.PerDay})
	defer set()
	req := api.ApprovalRequest{Spec: later(project+"-wish", project, 1, 48*time.Hour, "1h"), Reason: "a deadline"}
	return decode[api.Approval](s.t, s.ask(controltest.HostID(0), token, "POST", api.PathApprovals, req), 201).ID
}

func packedRoll(t testing.TB, name string) string { return packedVersion(t, name, "1") }

func packedVersion(t testing.TB, name, version string) string {
	yaml := "name: " + name + "\nversion: \"" + version + "\"\ndescription: for tests\napps: [{name: web, title: Open, port: 80}]\napply: {\"*\": {packages: [hello]}}\n"
	return string(must[[]byte](t)(rolls.Pack(fstest.MapFS{"roll.yaml": {Data: []byte(yaml)}}, ".")))
}

// trace differs after any command in the log and after any order to a host.
func (s *site) trace() string {
	installs := must[[]byte](s.t)(json.Marshal(s.hosts[controltest.HostID(2)].installs))
	return fmt.Sprint(s.rig.Applier.Index(), s.touched.Load(), string(installs))
}

// send makes a call at a host that does not lead. It fails the test if anybody but an operator reads
// something of the rival that the request did not name.
func (s *site) send(token, method string, c call, aim objects) answer {
	s.t.Helper()
	mine := s.own.byID["{project}"]
	if token == "operator" {
		mine = aim["{project}"]
	}
	path, body := strings.ReplaceAll(aim.fill(c.path), "{mine}", mine), strings.ReplaceAll(aim.fill(c.body), "{mine}", mine)
	named := path + body
	switch body {
	case "{archive}":
		body, named = packedRoll(s.t, aim["{project}"]+"-new"), aim["{project}"]
	case "{join}":
		body = string(must[[]byte](s.t)(json.Marshal(joinRequest(s.t, "new"))))
	}
	a := s.ask(controltest.HostID(1), s.tokens[token], method, path, body, c.header...)
	if token == "operator" {
		return a
	}
	said := fmt.Sprint(a.header) + string(a.body)
	for _, mark := range s.rival.marks {
		if strings.Contains(said, mark) && (a.status < 400 || !strings.Contains(named, mark)) {
			s.t.Errorf("%s %s with token %s tells %q of another project: %.500s", method, path, token, mark, a.body)
		}
	}
	return a
}

// refused makes a call that must change nothing, and returns its refusal.
func (s *site) refused(token, method string, c call, aim objects) api.Problem {
	s.t.Helper()
	before := s.trace()
	a := s.send(token, method, c, aim)
	if after := s.trace(); after != before {
		s.t.Errorf("%s %s with token %s has changed something: %s, before %s", method, aim.fill(c.path), token, after, before)
	}
	if a.status < 400 {
		return api.Problem{Status: a.status}
	}
	return a.problem(s.t)
}
