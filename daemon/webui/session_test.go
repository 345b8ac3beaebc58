package webui_test

import (
	"context"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func newJar() http.CookieJar {
	jar, _ := cookiejar.New(nil) // fails for no options
	return jar
}

func TestPagesLeadToTheLoginAndBack(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor("")
	page := v.get("/clusters?state=all")
	if !strings.HasPrefix(page.path, "/login?next=") {
		t.Fatalf("a stranger sees %s", page.path)
	}
	page = v.post("/login", url.Values{"next": {"/clusters?state=all"}, "token": {" " + s.Operator[:40] + "\n" + s.Operator[40:]}})
	if page.path != "/clusters?state=all" {
		t.Errorf("after the login one sees %s, want the page that was asked for", page.path)
	}
	v.post("/logout", url.Values{})
	if page = v.get("/clusters"); !strings.HasPrefix(page.path, "/login") {
		t.Errorf("after the logout one sees %s", page.path)
	}
}

func TestLoginSaysWhatIsWrongWithAToken(t *testing.T) {
	s := newStage(t, controltest.Options{})
	join, err := s.api.CreateToken(context.Background(), api.TokenRequest{Kind: api.TokenJoin})
	if err != nil {
		t.Fatal(err)
	}
	for token, want := range map[string]string{
		"":          "There is no token",
		"hello":     "The text sent is not a vcn token",
		join.Secret: "A join token may not do this",
		s.Operator[:len(s.Operator)-70] + "00000" + s.Operator[len(s.Operator)-65:]: "The token is unknown here",
	} {
		page := s.visitor("").post("/login", url.Values{"token": {token}})
		if page.status != http.StatusUnauthorized {
			t.Errorf("token %.20q is answered with %d", token, page.status)
		}
		page.wants(t, want)
	}
}

func TestLoginLeadsToNoOtherSite(t *testing.T) {
	s := newStage(t, controltest.Options{})
	for _, next := range []string{"https://example.org/", "//example.org", `/\example.org`, "javascript:alert(1)", "clusters"} {
		if page := s.visitor("").post("/login", url.Values{"token": {s.Operator}, "next": {next}}); page.path != "/overview" {
			t.Errorf("next=%s leads to %s", next, page.path)
		}
	}
}

func TestLoginLinkWorksOnce(t *testing.T) {
	s := newStage(t, controltest.Options{})
	address, _, err := s.as(s.token("studio")).LoginLink(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	u, err := url.Parse(address)
	if err != nil || !strings.HasPrefix(address, s.http.URL) {
		t.Fatalf("link is %s (%v), want one of %s", address, err, s.http.URL)
	}
	s.visitor("").get(u.RequestURI()) // somebody looks, and does not log in
	form := url.Values{"code": {u.Query().Get("code")}}
	if page := s.visitor("").post("/login", form); page.path != "/overview" {
		t.Fatalf("the link leads to %s: %s", page.path, page.text)
	} else {
		page.wants(t, "Project studio")
	}
	s.visitor("").post("/login", form).wants(t, "This link was used already")
}

func TestFormsOfOtherSitesAreRefused(t *testing.T) {
	s := newStage(t, controltest.Options{})
	page := s.visitor(s.Operator).do(http.MethodPost, "/logout", url.Values{}, "Sec-Fetch-Site", "cross-site")
	if page.status != http.StatusForbidden {
		t.Errorf("a form of another site is answered with %d", page.status)
	}
}

func TestWhatIsNoPageIsTheAPIs(t *testing.T) {
	s := newStage(t, controltest.Options{})
	if page := s.visitor("").get("/docs"); page.status != http.StatusOK {
		t.Errorf("/docs answers %d", page.status)
	}
	if page := s.visitor("").get("/nothing"); page.header.Get("Content-Type") != "application/problem+json" {
		t.Errorf("/nothing answers %q", page.header.Get("Content-Type"))
	}
}
