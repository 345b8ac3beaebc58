package login

import (
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/cli"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/test/browser"
)

func TestAPersonLogsInWithChromiumAndVcnctl(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	b := browser.Open(t, s.byName+"/clusters")
	b.EveryLook("login-provider")
	follow(b, "#provider", "#username")
	enter(b, "ana", "#advice")
	b.Must("document.querySelector('#advice').innerText.includes('Ask hpc@example.org')", "a person without a role is not told whom to ask")
	b.Do(chromedp.SendKeys("#account", "ana"), chromedp.SendKeys("#key", controltest.Key))
	follow(b, "#save", ".notice.good")
	b.EveryLook("profile")

	s.project("physics", "physicists", api.RoleManager) // a group of the ID token
	s.project("chemistry", "chemists", api.RoleMember)  // and one of userinfo
	c := s.terminal()
	c.login(func(link string) {
		// On a busy machine, vcnctl's next request may come after the page has given up.
		for pictured := false; !has(b, ".notice.good:not([role])"); {
			if b.Go(strings.TrimPrefix(link, s.byName)); !has(b, "#confirm") {
				continue
			}
			b.Must("/vcnctl of ana on .*127.0.0.1/s.test(document.body.innerText)", "the page does not say who asks from where")
			if !pictured {
				b.EveryLook("login-device")
				pictured = true
			}
			follow(b, "#confirm", ".notice.good, .notice.bad")
		}
	}, s.byName).says("ana Muster", "member of chemistry, manager of physics")

	key := c.file("key.pub", controltest.Key)
	c.run(0, "profile").says("ana", controltest.Key)
	c.run(cli.ExitError, "reserve", "lab", "--workers", "1", "--for", "1h", "--key", key).says("you are in several projects")
	c.run(0, "reserve", "lab", "--workers", "1", "--for", "1h", "--key", key, "--project", "physics")
	context := strings.Fields(c.run(0, "context", "show").text)[1]
	c.run(0, "context", "use", context, "--project", "chemistry")
	c.run(cli.ExitNotFound, "show", "lab")
	c.run(0, "show", "lab", "--project", "physics").says("physics")

	b.Go("/clusters")
	b.Must("!document.querySelector('#clusters .card')", "chemistry shows a cluster of physics")
	b.JS("document.querySelector('.choose select').value = 'physics'")
	follow(b, ".choose button", "#clusters .card")
	b.Go("/projects/physics")
	b.Do(chromedp.SendKeys("#invitee", "ben"))
	follow(b, "#invite", "#link")
	b.EveryLook("invitations")
	link := strings.TrimPrefix(browser.Value(b, chromedp.Evaluate[string]("document.querySelector('#link code').innerText")), s.byName)
	follow(b, ".who button", "#provider")
	c.run(0, "whoami").says("ana Muster") // it has a session of its own
	c.run(0, "logout")
	c.run(cli.ExitError, "list").says("this login has ended")

	b.Go(link)
	b.EveryLook("invitation")
	follow(b, "#accept", "#username")
	enter(b, "ben", "button#accept")
	follow(b, "#accept", "#account")
	b.Must("document.body.innerText.includes('physics (member)')", "the link has made no member")
	s.visitor().get(link).says("This link was used")
}

// follow clicks, and waits until a page with some element has loaded.
func follow(b *browser.Page, click, next string) {
	b.Do(chromedp.Click(click), chromedp.WaitReady(next))
	b.Until("document.readyState == 'complete'")
}

// enter logs in at the provider's form.
func enter(b *browser.Page, name, next string) {
	b.Do(chromedp.SendKeys("#username", name), chromedp.SendKeys("#password", password))
	follow(b, "button", next)
}

func has(b *browser.Page, selector string) bool {
	return browser.Value(b, chromedp.Evaluate[bool]("!!document.querySelector('"+selector+"')"))
}

func TestAGroupOfTheProviderMakesOperatorsAndLogoutEndsTheSession(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	olga, thief := s.visitor(), s.visitor()
	olga.logIn("olga").says("olga Muster, operator", `href="/hosts"`)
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
	op.run(cli.ExitUsage, "member", "invite", "ana").says("Add --project")
	link := op.run(0, "member", "invite", "ana", "--project", "physics", "--role", "manager")
	accept(ana, link).says("physics (manager)", "--fingerprint "+pki.Fingerprint(s.CA.CertPEM))
	s.visitor().get(strings.TrimPrefix(link.text, s.byAddress)).says("This link was used")

	c.run(cli.ExitUsage, "login", link.text).says("this is the link of an invitation")
	c.run(cli.ExitUsage, "login", s.byAddress).says("does not trust the certificate")
	c.run(cli.ExitError, "login", s.byAddress, "--fingerprint", pki.Fingerprint(publicCA.CertPEM))
	c.run(cli.ExitUsage, "login", s.byName, "--fingerprint", pki.Fingerprint(publicCA.CertPEM)).says("another fingerprint")
	c.login(ana.confirm, s.byAddress, "--fingerprint", pki.Fingerprint(s.CA.CertPEM)).says("manager of physics")
	c.run(0, "profile", "set", "--account", "ana", "--key", c.file("key.pub", controltest.Key)).says(controltest.Key)

	lent := s.visitor()
	_, code, _ := strings.Cut(c.run(0, "login", "--web").text, "code=")
	lent.post("/login", "code", code).says("ana, project physics")
	lent.post("/logout")

	ben := s.visitor()
	accept(ben, c.run(0, "member", "invite", "ben")).says("physics (member)")
	ben.post("/profile", "account", "ana").says("Somebody else has the account name ana")
	ben.post("/projects/physics/invitations", "name", "eve", "role", "manager").says("needs the role manager")
	c.run(cli.ExitError, "member", "invite", "ben").says("add --again")
	op.run(cli.ExitError, "member", "add", "physics/ben", "--issuer", api.IssuerInvited, "--project", "chemistry")
	c.run(0, "member", "invite", "carl")
	c.run(0, "member", "invitations").says("carl", "physics/ana")
	c.run(0, "member", "invite", "carl", "--revoke")
	c.run(cli.ExitNotFound, "member", "invite", "carl", "--revoke")

	again := s.visitor()
	accept(again, op.run(0, "member", "invite", "ana", "--project", "physics", "--again")).says("physics (manager)", `value="ana"`)
	c.run(cli.ExitError, "whoami").says("this login has ended")
	c.login(again.confirm).says("manager of physics")
}
