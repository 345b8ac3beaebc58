package webui_test

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// A web application of a cluster may be of the pages' site, and then browsers send the cookie with its requests.
func TestPagesAreSafeFromNeighboursOfTheirSite(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	if got := v.do(http.MethodPost, "/logout", url.Values{}, "Sec-Fetch-Site", "same-site"); got.status != http.StatusForbidden {
		t.Errorf("a neighbour's form gets %d", got.status)
	}
	page := v.get("/clusters")
	for _, name := range []string{"Cross-Origin-Resource-Policy", "Cross-Origin-Opener-Policy"} {
		if got := page.header.Get(name); got != "same-origin" {
			t.Errorf("%s is %q", name, got)
		}
	}
}

func TestOneClickOnAPersonalPageLeadsIntoAnApplication(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Rolls, spec.Users = []string{"jupyter"}, append(spec.Users, api.User{Name: "kim", Link: true})
	links, err := s.api.MakeLinks(t.Context(), s.reserve(spec).ID, api.LinksRequest{})
	if err != nil {
		t.Fatal(err)
	}
	link := links.Items[slices.IndexFunc(links.Items, func(l api.Link) bool { return l.Account == "kim" })].Path
	kim := s.visitor("")
	kim.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if p := kim.get(link + "/apps/jupyter"); p.header.Get("Location") != link {
		t.Errorf("outside a date the answer is %d %v, want the way to the person's page", p.status, p.header)
	}
	s.Settle()
	kim.get(link).wants(t, "Open notebook", link+"/apps/jupyter")
	h := kim.get(link + "/apps/jupyter").header
	if to := h.Get("Location"); !strings.HasPrefix(to, "https://jupyter-") || !strings.Contains(to, ".localhost:") || h.Get("Referrer-Policy") != "no-referrer" {
		t.Errorf("the click is answered with %v", h)
	}
}
