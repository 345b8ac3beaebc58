package webui_test

import (
	"cmp"
	"html"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

var (
	pageLink   = regexp.MustCompile(`<a [^>]*href="(/[^"#]*)`)
	liveLink   = regexp.MustCompile(`hx-sse:connect="([^"]*)`)
	formAction = regexp.MustCompile(`<form [^>]*method="post"(?:[^>]* action="([^"]*))?`)
)

// walk returns the pages that links lead to from the first page. Of addresses that differ only in the values of
// their parameters it follows one, because the calendar has no end.
func (v *visitor) walk() map[string]shown {
	return v.walkKinds(func(u *url.URL) string {
		return u.Path + " " + u.Query().Get("do") + strings.Join(slices.Sorted(maps.Keys(u.Query())), " ")
	})
}

// walkKinds is walk that follows one address of each kind.
func (v *visitor) walkKinds(kindOf func(*url.URL) string) map[string]shown {
	pages, seen := map[string]shown{}, map[string]bool{}
	for next := []string{"/clusters", "/clusters?state=all"}; len(next) > 0; next = next[1:] {
		u, _ := url.Parse(next[0])
		kind := kindOf(u)
		if seen[kind] || strings.HasPrefix(u.Path, "/download/") || strings.HasSuffix(u.Path, "/compute-0/console") { // no host of the stage serves it
			continue
		}
		seen[kind], pages[next[0]] = true, v.visit(next[0])
		for _, m := range pageLink.FindAllStringSubmatch(pages[next[0]].text, -1) {
			next = append(next, html.UnescapeString(m[1]))
		}
	}
	return pages
}

// visit gets a page, and fails if it is broken.
func (v *visitor) visit(address string) shown {
	page := v.get(address)
	if page.status == http.StatusInternalServerError || page.status == http.StatusTooManyRequests {
		v.s.t.Errorf("%s answers %d", address, page.status)
	}
	return page
}

func TestReadingPagesWritesNothingToTheLog(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Users = append(spec.Users, api.User{Name: "zoe", Link: true})
	s.reserve(spec)
	s.Settle()
	v := s.visitor(s.Operator)
	index, pages := s.FSM.Index(), v.walk()
	pages["/hosts"].wants(t, `hx-sse:connect="/live/hosts`)
	pages["/report.zip"].wants(t, "vcn-report")
	for _, page := range pages {
		for _, m := range liveLink.FindAllStringSubmatch(page.text, -1) {
			res, err := v.http.Get(s.http.URL + html.UnescapeString(m[1])) // it returns when the first part is drawn
			if err != nil {
				t.Fatal(err)
			}
			if res.Body.Close(); res.StatusCode != http.StatusOK {
				t.Errorf("%s answers %s", m[1], res.Status)
			}
		}
	}
	if commands, trials := s.FSM.Index()-index, s.barriers.Load(); commands != 0 || trials != 1 {
		t.Errorf("%d pages wrote %d commands and %d trial entries; want only the trial of the bug report", len(pages), commands, trials)
	}
}

func TestEveryPageForAViewerASuspendedProjectAndASuccessor_Slow(t *testing.T) {
	s, ctx := newStage(t, controltest.Options{}), t.Context()
	done := func(_ any, err error) {
		t.Helper()
		if s.Settle(); err != nil {
			t.Fatal(err)
		}
	}
	as := func(role api.ProjectRole) *visitor {
		made, err := s.api.CreateToken(ctx, api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: role})
		done(made, err)
		return s.visitor(made.Secret)
	}
	done(s.api.CreateProject(ctx, api.ProjectSpec{Name: "studio"}))
	done(s.api.CreateVolume(ctx, api.VolumeRequest{Name: "optics-homes", Project: "studio", Size: api.GiB}, ""))
	spec := controltest.Spec("optics-lab", 1)
	spec.Users = append(spec.Users, api.User{Name: "zoe-quist", Link: true, Person: api.Identity{Name: "Zoe Quist", Mail: "quist@uni.example"}})
	spec.Volumes = []api.VolumeMount{{Name: "optics-homes", Mount: api.HomeMount}}
	lab := s.reserve(spec)
	spec.Name, spec.Slot = "optics", api.Slot{Start: time.Now().AddDate(0, 0, 7).Format("2006-01-02T09:00"), For: "2h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=2"}
	done(s.api.ReserveSeries(ctx, spec, false, ""))

	manager := as(api.RoleManager)
	all := manager.walk()
	all["/courses/"+lab.ID+"/people"].wants(t, "Zoe Quist")
	hides := func(who string, v *visitor, texts ...string) {
		pages := v.walk()
		for address := range all {
			if _, seen := pages[address]; !seen {
				pages[address] = v.visit(address)
			}
		}
		for address, page := range pages {
			for _, text := range texts {
				if strings.Contains(strings.ToLower(page.text), text) && !strings.Contains(address, text) {
					t.Errorf("%s shows %q to %s", address, text, who)
				}
			}
		}
	}
	hides("a viewer", as(api.RoleViewer), "quist")

	done(s.api.SuspendProject(ctx, "studio", api.SuspendRequest{Reason: "unpaid"}))
	offered := map[string]bool{}
	for address, page := range manager.walk() {
		if page.status != http.StatusOK || page.has(`aria-label="Pages"`) && !page.has("release: unpaid") {
			t.Errorf("a suspended project is led to %s, which answers %d or has no notice", address, page.status)
		}
		for _, m := range formAction.FindAllStringSubmatch(page.text, -1) {
			u, _ := url.Parse(cmp.Or(m[1], address))
			offered[u.Path[strings.LastIndex(u.Path, "/")+1:]] = true
		}
	}
	if got := slices.Sorted(maps.Keys(offered)); !slices.Equal(got, []string{"cancel", "logout", "sure"}) {
		t.Errorf("a suspended project is offered the forms %q", got)
	}
	manager.get("/reserve").wants(t, "is suspended: unpaid")
	manager.post("/clusters/"+lab.ID+"/sure", url.Values{"do": {"release"}})
	manager.post("/courses/optics/cancel", url.Values{})
	s.Settle()
	manager.get("/volumes/optics-homes").wants(t, "Type optics-homes to confirm") // no cluster uses it any more
	manager.post("/volumes/optics-homes/delete", url.Values{"sure": {"optics-homes"}})

	done(nil, s.api.RemoveProject(ctx, "studio"))
	hides("a successor", as(api.RoleManager), "quist", "optics", "unpaid", lab.ID)
}
