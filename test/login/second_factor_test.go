package login

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/fsm"
	"vcn/internal/caller"
)

const needsFactor = "needs a login with a second factor"

func TestALoginWithoutTheSecondFactorIsRefusedAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	s.startHosts(mfa, "2")
	ana, index := s.visitor(), s.Applier.Index()
	refusal := ana.logIn("ana").says(needsFactor, "set one up at the identity provider")
	if s.Applier.Index() != index {
		t.Error("a refused login has written to the log")
	}
	ana.get(api.PageCallback + "?error=unmet_authentication_requirements").says(needsFactor)

	link := regexp.MustCompile(`href="(/login/provider[^"]*)"`).FindStringSubmatch(refusal.text)[1]
	ana.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	ana.get(html.UnescapeString(link)).says("prompt=login", "acr_values="+url.QueryEscape(mfa))

	olga, c := s.visitor(), s.terminal()
	olga.logIn("olga").says("olga Muster", "Operator of the site")
	c.login(olga.confirm, s.byName).says("operator")
	c.run(0, "whoami").says("olga Muster")
}

func TestLoginsFromBeforeTheDemandEnd(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	olga, c := s.visitor(), s.terminal()
	olga.logIn("olga")
	c.login(olga.confirm, s.byName)

	s.startHosts(mfa)
	olga.get("/hosts").says("Log in with Example University")
	c.run(app.ExitError, "whoami").says("needs one with a second factor", "vcnctl login")
	c.run(app.ExitError, "login", "--web").says("needs one with a second factor")

	olga.logIn("olga").says("olga Muster", "Operator of the site")
	c.login(olga.confirm).says("operator")
	s.startHosts("gold", mfa)
	c.run(0, "whoami")
	s.startHosts("gold")
	c.run(app.ExitError, "whoami")
}

func TestTokensAndInvitedPeopleNeedNoSecondFactor(t *testing.T) {
	t.Parallel()
	s := newSite(t, true)
	op := s.operator()
	op.run(0, "project", "create", "physics")
	accept := func(link string) *visitor {
		_, code, _ := strings.Cut(link, "code=")
		v := s.visitor()
		v.post(api.PageInvitation, "code", code)
		return v
	}
	beforeProvider, err := s.Control.People().Invite(t.Context(), caller.Caller{Name: "op"}, "physics", api.InvitationRequest{Name: "ben"}, false)
	s.check(err)
	ben := accept(beforeProvider.Path)
	olgas, err := s.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: s.issuer, Subject: "olga", Operator: true}, time.Hour)
	s.check(err)
	olga := s.terminal()
	olga.env["VCN_HOST"], olga.env["VCN_TOKEN"] = s.byAddress, olgas
	token := regexp.MustCompile(`vcn\.\S+`).FindString(olga.run(0, "token", "create", "--kind", "operator").text)

	s.startHosts(mfa)
	olga.run(app.ExitError, "whoami")
	s.visitor().post("/login", "token", token).says(`href="/hosts"`)
	ben.get("/profile").says("physics (member)")
	accept(op.run(0, "member", "invite", "ben", "--project", "physics", "--again").text).get("/profile").says("physics (member)")
	accept(op.run(0, "member", "invite", "carl", "--project", "physics").text).get("/profile").says("Log in with Example University")
}
