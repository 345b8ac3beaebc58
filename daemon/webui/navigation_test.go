package webui_test

import (
	"net/url"
	"strings"
	"testing"
	"testing/fstest"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestOnlyThoseWhoAdministerHaveAGroupForIt(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.token("studio")
	for _, c := range []struct {
		api.TokenRequest
		want string
	}{
		{api.TokenRequest{Kind: api.TokenProject, Project: "studio"}, ""},
		{api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleManager}, "/tokens /events /audit"},
		{api.TokenRequest{Kind: api.TokenOperator, Role: api.RoleHelpdesk}, "/hosts /people /policy /events"},
		{api.TokenRequest{Kind: api.TokenOperator}, "/approvals /hosts /people /policy /tokens /events /audit"},
	} {
		made, err := s.api.CreateToken(t.Context(), c.TokenRequest)
		if err != nil {
			t.Fatal(err)
		}
		usage := s.visitor(made.Secret).get("/usage")
		var got []string
		for _, m := range pageLink.FindAllStringSubmatch(usage.between("Administration</p>", "</div>"), -1) {
			got = append(got, m[1])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s %s administers %q, want %q", c.Kind, c.Role, got, c.want)
		}
		if usage.wants(t, `href="/events"`); strings.Contains(usage.between("Related pages", "</nav>"), "/events") {
			t.Errorf("%s %s has the events as a tab of the project", c.Kind, c.Role)
		}
	}
}

func TestHelpLeadsToTheManualIfTheHostHasOne(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	settings := page(s.reserve(controltest.Spec("render", 1))) + "/settings"
	missing := v.get("/clusters/nothing")
	if missing.wants(t, "<h1>There is no reservation", `href="https://hpc.example.org/help"`); missing.has("/manual/") {
		t.Error("a host without the manual links to it")
	}

	s.manual["index.html"] = &fstest.MapFile{}
	v.get("/clusters/nothing").wants(t, `href="/manual/docs/"`, `href="https://hpc.example.org/help"`,
		`href="/manual/docs/howto/troubleshooting.html#a-cluster-or-a-volume-is-not-found"`)
	v.post(settings, url.Values{"expose": {"https"}}).wants(t, `href="/manual/docs/howto/connect.html#open-or-forward-a-port"`)
}

func TestTheFrameHasOneFieldThatSearches(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 1))
	v := s.visitor(s.token("studio"))
	if form := v.get("/volumes").between(`action="/search"`, "</form>"); strings.Count(form, "<input") != 1 || !strings.Contains(form, `name="q"`) {
		t.Fatalf("the frame has the form %q", form)
	}
	if got := v.get("/search?q=render"); got.path != page(c) {
		t.Errorf("a cluster's name leads to %s", got.path)
	}
}
