package login

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
)

func TestAGroupOfTheProviderMakesOperatorsAndLogoutEndsTheSession(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	olga, thief := s.visitor(), s.visitor()
	olga.logIn("olga").says("olga Muster", "Operator of the site", `href="/hosts"`)
	site, _ := url.Parse(s.byAddress)
	thief.http.Jar.SetCookies(site, olga.http.Jar.Cookies(site))
	thief.get("/hosts").says("olga Muster")
	olga.post("/logout")
	thief.get("/hosts").says("Log in with Example University")
}

func TestALoginEndsOnlyInTheBrowserThatBeganIt(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	ana, ben, index := s.visitor(), s.visitor(), s.Applier.Index()
	anas := ana.atProvider("ana", "//example.org/")
	ben.get(anas).says("not begun in this browser")
	bens, _ := url.Parse(ben.atProvider("ben", "/"))
	ben.get(anas).says("not begun in this browser")
	ben.get(api.PageCallback + "?error=access_denied").says("has not logged you in: access_denied")
	stolen, _ := url.Parse(ana.atProvider("ana", "//example.org/"))
	ben.get(api.PageCallback + "?" + url.Values{"state": bens.Query()["state"], "code": stolen.Query()["code"]}.Encode()).says("does not take this login")
	if s.Applier.Index() != index {
		t.Error("logins that failed have written to the log")
	}
	if p := ana.get(ana.atProvider("ana", "//example.org/")); p.url.Path != "/profile" {
		t.Errorf("a person without a role ends at %s", p.url)
	}
}

func TestHostsServeWhileTheProviderIsDown(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	s.down.Store(true)
	v := s.visitor()
	v.get("/login/provider").says("does not answer")
	s.operator().run(0, "whoami").says("(operator)")
	s.down.Store(false)
	callback := v.atProvider("ana", "/")
	s.down.Store(true)
	v.get(callback).says("does not answer")
	s.down.Store(false)
	v.logIn("ana").says("ana Muster")
}

func TestASiteWithoutAProviderInvitesByLinks(t *testing.T) {
	t.Parallel()
	s := newSite(t, false)
	op, ana, c := s.operator(), s.visitor(), s.terminal()
	op.run(0, "project", "create", "physics")
	accept := func(v *visitor, link page) page {
		v.get(strings.TrimPrefix(link.text, s.byAddress)).says("Log in as")
		_, code, _ := strings.Cut(link.text, "code=")
		return v.post(api.PageInvitation, "code", code)
	}
	op.run(0, "project", "create", "chemistry")
	op.run(app.ExitUsage, "member", "invite", "ana").says("Add --project")
	link := op.run(0, "member", "invite", "ana", "--project", "physics", "--role", "manager")
	accept(ana, link).says("physics (manager)")
	ana.get("/profile").says("--fingerprint " + pki.Fingerprint(s.CA.CertPEM))
	s.visitor().get(strings.TrimPrefix(link.text, s.byAddress)).says("This link was used")

	c.run(app.ExitUsage, "login", link.text).says("this is the link of an invitation")
	c.run(app.ExitUsage, "login", s.byAddress).says("does not trust the certificate")
	c.run(app.ExitError, "login", s.byAddress, "--fingerprint", pki.Fingerprint(publicCA.CertPEM))
	c.run(app.ExitUsage, "login", s.byName, "--fingerprint", pki.Fingerprint(publicCA.CertPEM)).says("another fingerprint")
	c.login(ana.confirm, s.byAddress, "--fingerprint", pki.Fingerprint(s.CA.CertPEM)).says("manager of physics")
	c.run(0, "profile", "set", "--account", "ana", "--key", c.file("key.pub", controltest.Key)).says(controltest.Key)

	lent := s.visitor()
	_, code, _ := strings.Cut(c.run(0, "login", "--web").text, "code=")
	lent.post("/login", "code", code).says(`title="ana"`, "Manager of project physics")
	lent.post("/logout")

	ben := s.visitor()
	accept(ben, c.run(0, "member", "invite", "ben")).says("physics (member)")
	ben.post("/profile", "account", "ana").says("Somebody else has the account name ana")
	ben.post("/projects/physics/invitations", "name", "eve", "role", "manager").says("needs the role manager")
	c.run(app.ExitError, "member", "invite", "ben").says("add --again")
	op.run(app.ExitError, "member", "add", "physics/ben", "--issuer", api.IssuerInvited, "--project", "chemistry")
	c.run(0, "member", "invite", "carl")
	c.run(0, "member", "invitations").says("carl", "physics/ana")
	c.run(0, "member", "invite", "carl", "--revoke")
	c.run(app.ExitNotFound, "member", "invite", "carl", "--revoke")

	again := s.visitor()
	accept(again, op.run(0, "member", "invite", "ana", "--project", "physics", "--again")).says("physics (manager)")
	again.get("/profile").says(`value="ana"`)
	c.run(app.ExitError, "whoami").says("this login has ended")
	c.login(again.confirm).says("manager of physics")
}

func TestAnInvitedPersonIsNoOtherManagersAndCanLeave(t *testing.T) {
	t.Parallel()
	s := newSite(t, false)
	op := s.operator()
	invite := func(name, project string) *visitor {
		op.run(0, "project", "create", project)
		_, code, _ := strings.Cut(op.run(0, "member", "invite", name, "--project", project, "--role", "manager").text, "code=")
		v := s.visitor()
		v.post(api.PageInvitation, "code", code).says("<h1>Welcome, " + name)
		return v
	}
	rita, other, c := invite("Rita.Lind@uni.example", "physics"), invite("Jürgen Müller", "art"), s.terminal()
	rita.get("/profile").says(`value="rita-lind"`, `method="get" action="/logout"`)
	rita.get("/logout").says("you need a new link")
	op.run(app.ExitError, "member", "invite", "rita.lind@UNI.example", "--project", "physics").says("add --again")
	other.post("/projects/art/members", "who", "rita.lind@uni.example")
	rita.get("/profile").says("<dd>physics (manager)</dd>")

	op.run(0, "member", "add", "physics/rita.lind@uni.example", "--project", "art", "--role", "viewer")
	rita.get("/clusters").says("project physics")
	c.login(rita.confirm, s.byName).says("viewer of art")
	c.run(0, "reserve", "lab", "--for", "1h", "--key", c.file("key.pub", controltest.Key))
	c.run(0, "user", "list", "lab").says("rita-lind", "(a member's)")
	c.run(0, "project", "show").says("physics")
	c.run(0, "member", "list").says("manager")
	c.run(0, "member", "leave", "art").says("You have left art")
	c.run(app.ExitNotFound, "member", "leave", "art")
	other.post("/profile/leave", "project", "art").says("would have no manager")
	op.run(0, "member", "add", "physics/rita.lind@uni.example", "--project", "art", "--role", "manager")
	other.post("/profile/leave", "project", "art").says("You are in no project")

	c.run(0, "user", "links", "lab", "--make")
	if table := c.run(0, "user", "links", "lab", "--format", "csv").text; strings.Contains(table, "rita") {
		t.Errorf("a link with sudo is in the mail merge:\n%s", table)
	}
	op.run(0, "token", "create", "--kind", "project", "--project", "physics")
	op.run(0, "member", "remove", "rita.lind@uni.example", "--project", "physics").says("vcn cannot end", "tokens that others made")
}

func TestTheProviderIsToldToAskAgainAfterALogout(t *testing.T) {
	t.Parallel()
	v := newSite(t, true).visitor()
	asks := func() bool {
		v.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		defer func() { v.http.CheckRedirect = nil }()
		return strings.Contains(v.get("/login/provider").text, "prompt=login")
	}
	v.logIn("ana")
	v.post("/logout")
	for range 2 { // the first login is abandoned
		if !asks() {
			t.Error("the next person would be logged in as ana")
		}
	}
	if v.logIn("ben").says("ben Muster"); asks() {
		t.Error("single sign-on stays off")
	}
}
