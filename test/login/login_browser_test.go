//go:build browser

package login

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"vcn/api"
	"vcn/cli/app"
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
	b.JS("document.querySelector('#account').value = ''")
	b.Do(chromedp.SendKeys("#account", "ana"), chromedp.Click("#ssh summary"), chromedp.SendKeys("#key", controltest.Key))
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
	c.run(0, "reserve", "lab", "--workers", "1", "--for", "1h", "--key", key) // physics was her first project
	context := strings.Fields(c.run(0, "context", "show").text)[1]
	c.run(0, "context", "use", context, "--project", "chemistry")
	c.run(app.ExitNotFound, "show", "lab")
	c.run(0, "show", "lab", "--project", "physics").says("physics")

	b.Go("/clusters")
	b.Must("!!document.querySelector('#clusters .card')", "the pages do not begin with her first project")
	b.JS("document.querySelector('.choose select').value = 'chemistry'")
	follow(b, ".choose button", ".choose option:first-child[selected]")
	b.Must("!document.querySelector('#clusters .card')", "chemistry shows a cluster of physics")
	b.JS("document.querySelector('.choose select').value = 'physics'")
	follow(b, ".choose button", "#clusters .card")
	b.Go("/projects/physics")
	b.Do(chromedp.SendKeys("#invitee", "ben"))
	follow(b, "#invite", "#link")
	b.EveryLook("invitations")
	link := strings.TrimPrefix(browser.Value(b, chromedp.Evaluate[string]("document.querySelector('#link code').innerText")), s.byName)
	b.Click("#account-menu summary")
	follow(b, ".who button", "#provider")
	c.run(0, "whoami").says("ana Muster") // it has a session of its own
	c.run(0, "logout")
	c.run(app.ExitError, "list").says("this login has ended")

	b.Go(link)
	b.EveryLook("invitation")
	follow(b, "#accept", "#username")
	enter(b, "ben", "button#accept")
	follow(b, "#accept", "#overview")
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

// project creates a project with a role for a group of the provider.
func (s *site) project(name, group string, role api.ProjectRole) {
	c := s.operator()
	c.run(0, "project", "apply", "-f", c.file("project.yaml", "name: "+name+"\ngroups: [{group: "+group+", role: "+string(role)+"}]\n"))
}
