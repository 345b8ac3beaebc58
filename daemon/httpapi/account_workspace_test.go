package httpapi_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

const (
	otherKeyBlob = "AAAAC3NzaC1lZDI1NTE5AAAAIFww42rnJFnxFvwLTcBP342e4VxcULtOxmbzAdazSWkf"
	otherKey     = "ssh-ed25519 " + otherKeyBlob + " laptop"
)

// tokenOf returns the token of an account's link.
func tokenOf(links api.Links, account string) string {
	i := slices.IndexFunc(links.Items, func(l api.Link) bool { return l.Account == account })
	return api.LinkToken(strings.TrimPrefix(links.Items[i].Path, api.PathPersonal))
}

// class is a weekly course of alice, who has a key, and of kim and ben, who have links.
type class struct {
	*world
	teacher, kim *client.Client
	series       api.Series
	links        api.Links
}

func newClass(t *testing.T) class {
	c := class{world: newWorld(t, controltest.Options{}, 3)}
	c.teacher = newClient(t, c.world, c.token(api.TokenProject, "studio").Secret)
	spec := weekly("numerik", "studio")
	spec.Title = "Numerik Übung"
	spec.Users = append(spec.Users, api.User{Name: "kim", Link: true, Person: api.Identity{Name: "Kim Kern", Mail: "Kim@example.org"}}, api.User{Name: "ben", Link: true})
	c.series = *must[api.SeriesResult](t)(c.teacher.ReserveSeries(t.Context(), spec, false, client.NewKey())).Series
	c.links = must[api.Links](t)(c.teacher.MakeLinks(t.Context(), "numerik", api.LinksRequest{}))
	c.kim = newClient(t, c.world, tokenOf(c.links, "kim"))
	return c
}

func (c class) workspace(account string) string { return api.WorkspaceID(c.series.ID, account) }

func (c class) logInWith(subject, mail string, verified bool) string {
	return must[string](c.t)(c.rig.Control.People().LogIn(c.t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: subject, Mail: mail, MailVerified: verified}, time.Hour))
}

func TestLinkShowsItsWorkspaceUntilItIsReplacedOrRevoked(t *testing.T) {
	c, ctx := newClass(t), t.Context()
	c.unchanged(func() {
		if again := must[api.Links](t)(c.teacher.MakeLinks(ctx, c.series.Reservations[1].Name, api.LinksRequest{})); !slices.Equal(again.Items, c.links.Items) {
			t.Errorf("made again: %+v", again)
		}
	})
	must[api.Reservation](t)(c.teacher.Release(ctx, c.series.Reservations[0].ID))
	own := must[[]api.Workspace](t)(c.kim.Workspaces(ctx))
	if len(own) != 1 || own[0].ID != c.workspace("kim") || own[0].Title != "Numerik Übung" || own[0].Name != "numerik" || len(own[0].Dates) != 2 || own[0].Dates[0].Usable {
		t.Fatalf("the link shows %+v", own)
	}
	if _, err := c.kim.Workspace(ctx, c.workspace("ben")); codeOf(err) != api.CodeNotFound {
		t.Errorf("the workspace of another person: %v", err)
	}
	if err := c.teacher.RevokeLink(ctx, "numerik", "ben"); err != nil {
		t.Fatal(err)
	}
	if got := must[api.Links](t)(c.teacher.MakeLinks(ctx, "numerik", api.LinksRequest{})).Items; got[1].State != api.LinkRevoked || got[1].Path != "" || got[2].State != api.LinkUsed {
		t.Errorf("ben's is revoked and kim's is used: %+v", got)
	}
	for _, req := range []api.LinksRequest{{Replace: true}, {Accounts: []string{"kim", c.links.Items[2].Path}}} {
		if _, err := c.teacher.MakeLinks(ctx, "numerik", req); codeOf(err) != api.CodeInvalid || strings.Contains(err.Error(), c.links.Items[2].Path) {
			t.Errorf("%+v: %v", req, err)
		}
	}
	fresh := must[api.Links](t)(c.teacher.MakeLinks(ctx, "numerik", api.LinksRequest{Accounts: []string{"kim"}, Replace: true}))
	for token, want := range map[string]int{tokenOf(c.links, "kim"): 401, tokenOf(c.links, "ben"): 401, api.LinkToken(""): 401, tokenOf(fresh, "kim"): 200} {
		if a := c.ask(controltest.HostID(2), token, "GET", api.PathWorkspaces, nil); a.status != want {
			t.Errorf("%s: %d %s, want %d", token, a.status, a.body, want)
		}
	}
}

func TestWhoMayUseAnAccount(t *testing.T) {
	c := newClass(t)
	spec := controltest.Spec("other", 1)
	spec.Users = c.series.Reservations[0].Spec.Users
	other, date := c.reserve(spec).ID, c.series.Reservations[1].ID
	link, byMail := tokenOf(c.links, "kim"), c.logInWith("kim", "kim@example.org", true)
	use := func(name, token, reservation, account string, want int) {
		t.Helper()
		if got := c.hosts[controltest.HostID(0)].server.UseAccount(token, reservation, account); got != want {
			t.Errorf("%s: %d, want %d", name, got, want)
		}
	}
	use("a link", link, date, "kim", 200)
	use("a link, for another account", link, date, "ben", 404)
	use("a link, in another course", link, other, "kim", 404)
	use("a verified address", byMail, date, "kim", 200)
	use("a verified address, for another account", byMail, date, "ben", 404)
	use("an address that is not verified", c.logInWith("eve", "kim@example.org", false), date, "kim", 404)
	use("an address that looks alike", c.logInWith("kelvin", "\u212aim@example.org", true), date, "kim", 404)
	use("no address, for an account without one", c.logInWith("nobody", "", true), date, "ben", 404)
	use("a member", c.token(api.TokenProject, "studio").Secret, date, "ben", 200)
	use("a viewer", c.tokenAs(api.RoleViewer, "studio").Secret, date, "ben", 403)
	use("a member of another project", c.token(api.TokenProject, "forge").Secret, date, "ben", 404)
	if own := must[[]api.Workspace](t)(newClient(t, c.world, byMail).Workspaces(t.Context())); len(own) != 2 || own[0].Name != "other" || len(own[1].Dates) != 3 {
		t.Errorf("by her address kim has %+v", own)
	}

	decode[api.Reservation](t, c.op("PATCH", api.PathReservations+"/"+date, `{"users":[{"name":"kim","link":true,"person":{"name":"Kim Klein"}}]}`), 200)
	use("a link, for a namesake", link, date, "kim", 404)
	decode[api.ProjectDetail](t, c.op("POST", api.PathProjects+"/studio/suspend", `{"reason":"unpaid"}`), 200)
	use("a link of a suspended project", link, c.series.Reservations[0].ID, "kim", 403)
	if _, err := c.kim.Workspaces(t.Context()); codeOf(err) != api.CodeForbidden || strings.Contains(err.Error(), "unpaid") {
		t.Errorf("the workspace of a suspended project: %v", err)
	}
}

func TestPeopleSetTheirKeysOnAllDates(t *testing.T) {
	c, ctx := newClass(t), t.Context()
	set := func(who *client.Client, account string, keys ...string) (api.Workspace, error) {
		return who.SetWorkspaceKeys(ctx, c.workspace(account), api.KeyRequest{Keys: keys})
	}
	putty := "---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: \"laptop\"\r\n" + otherKeyBlob[:40] + "\r\n" + otherKeyBlob[40:] + "\r\n---- END SSH2 PUBLIC KEY ----\r\n"
	must[api.Workspace](t)(set(c.kim, "kim", putty+controltest.Key+"\n", otherKey))
	for _, r := range must[api.Series](t)(c.teacher.Series(ctx, "numerik")).Reservations {
		if got := r.Spec.Users[1].Keys; !slices.Equal(got, []string{otherKey, controltest.Key}) {
			t.Errorf("on %s kim has the keys %q", r.Name, got)
		}
	}
	c.unchanged(func() {
		for text, want := range map[string]string{
			"-----BEGIN OPENSSH PRIVATE KEY-----\nsecretsecret\n-----END OPENSSH PRIVATE KEY-----": "this is a private key",
			"secretsecret": "no ssh public key",
			otherKey + strings.Repeat("x", api.WorkspaceKeysSizeMax): "too many keys",
		} {
			if _, err := set(c.kim, "kim", text); codeOf(err) != api.CodeInvalid || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%.30q: %v, want %q", text, err, want)
			}
		}
		if _, err := set(c.teacher, "alice"); codeOf(err) != api.CodeInvalid {
			t.Errorf("no key for an account without link: %v", err)
		}
	})
	if w := must[api.Workspace](t)(set(c.kim, "kim")); len(w.Keys) != 0 {
		t.Errorf("the keys stay: %q", w.Keys)
	}
}

func TestWorkspaceSaysHowToReachAClusterThatRuns(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	id := w.reserve(controltest.Spec("lab", 1)).ID
	w.rig.Settle()
	lab := decode[api.Reservation](t, w.op("GET", api.PathReservations+"/"+id, nil), 200)
	d := decode[api.Workspace](t, w.op("GET", api.PathWorkspaces+"/"+api.WorkspaceID(id, "alice"), nil), 200).Dates[0]
	if !d.Usable || d.Address != lab.Frontend.Address || d.HostKey != lab.Frontend.HostKey {
		t.Errorf("the date is %+v, and the frontend %+v", d, lab.Frontend)
	}
}

func TestAClassBehindOneAddressCountsByItsLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := ratedWorld(t)
		spec := controltest.Spec("lab", 1)
		for i := range 2*burst - 1 {
			spec.Users = append(spec.Users, api.User{Name: fmt.Sprint("u", i), Link: true})
		}
		links := decode[api.Links](t, w.op("POST", api.PathCourses+"/"+w.reserve(spec).ID+"/links", `{}`), 200).Items
		pages := w.hosts[controltest.HostID(0)].server.Limited(http.NotFoundHandler(), func(*http.Request) string { return "" })
		served := func(suffix string) (n int) {
			for _, l := range links {
				rec := httptest.NewRecorder()
				if pages.ServeHTTP(rec, httptest.NewRequest("GET", l.Path+suffix, nil)); rec.Code != http.StatusTooManyRequests {
					n++
				}
			}
			return n
		}
		if wrong, right := served("x"), served("/files"); wrong != burst || right != len(links) {
			t.Errorf("%d wrong links and then %d right ones are served, want %d and %d", wrong, right, burst, len(links))
		}
	})
}

func TestNoCodeIsInTheTrailTheEventsOrTheLog(t *testing.T) {
	c, ctx := newClass(t), t.Context()
	c.keepTrail()
	fresh := must[api.Links](t)(c.teacher.MakeLinks(ctx, "numerik", api.LinksRequest{Accounts: []string{"kim"}, Replace: true}))
	must[api.Workspace](t)(newClient(t, c.world, tokenOf(fresh, "kim")).SetWorkspaceKeys(ctx, c.workspace("kim"), api.KeyRequest{Keys: []string{otherKey}}))
	for range 3 {
		must[api.Links](t)(c.teacher.Links(ctx, "numerik"))
	}
	c.ask(controltest.HostID(1), tokenOf(c.links, "kim"), "GET", api.PathWorkspaces, nil)
	trail := string(c.op("GET", api.PathAudit, nil).body)
	if strings.Count(trail, `"list links"`) != 1 || !strings.Contains(trail, "the link of kim") {
		t.Errorf("want one look at the links, and the change by kim: %s", trail)
	}
	all := trail + string(c.op("GET", api.PathEvents, nil).body) + c.log.String()
	for _, l := range append(fresh.Items, c.links.Items...) {
		if strings.Contains(all, strings.TrimPrefix(l.Path, api.PathPersonal)) {
			t.Errorf("the code of %s is shown", l.Account)
		}
	}
}

func TestPeopleCanSaveTheirWorkInTheGrace(t *testing.T) {
	now := time.Now()
	w := newWorld(t, controltest.Options{Now: func() time.Time { return now }}, 1)
	spec := controltest.Spec("lab", 1)
	spec.AtEnd = &api.AtEnd{Grace: "10m"}
	lab := w.reserve(spec)
	w.rig.Settle()
	w.hosts[controltest.HostID(0)].frontend = func(string) (net.Conn, error) { return nil, &api.Problem{Status: seatTaken, Code: api.CodeConflict} }
	for _, c := range []struct {
		after  time.Duration
		status int
	}{{time.Minute, seatTaken}, {11 * time.Minute, http.StatusConflict}} {
		now = lab.End.Add(c.after)
		w.rig.Apply2(fsm.ClockAdvance{})
		d := decode[api.Workspace](t, w.op("GET", api.PathWorkspaces+"/"+api.WorkspaceID(lab.ID, "alice"), nil), 200).Dates[0]
		if a := w.op("GET", api.PathReservations+"/lab/accounts/alice/files", nil); a.status != c.status || d.Usable != (c.status == seatTaken) {
			t.Errorf("%s after the end: %d %s, and the date is %+v", c.after, a.status, a.body, d)
		}
	}
}
