package webui_test

import (
	"bytes"
	"context"
	"fmt"
	"html"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/hostops/hosttest"
)

// ownedSite is a project in which ana owns one thing of each kind, with cleo as their co-owner. The member ben has an
// account in her cluster lab, and owns nothing. A former member still owns a volume.
type ownedSite struct {
	*stage
	logins                   map[string]string // tokens by role
	lab, parked, run         api.Reservation
	course                   string
	private, shared, deleted api.Volume
	state                    []byte // see reset
	index                    uint64 // of that state
}

// withoutFrontends keeps buttons away from the stage's frontends, which have the files of this machine. The API checks
// rights before it connects.
func withoutFrontends(c *httpapi.Config) {
	c.Frontend = func(context.Context, string) (net.Conn, error) {
		return nil, &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "this stage has no frontends"}
	}
}

// withoutHostChecks keeps a button from starting work that changes the state after its press.
func withoutHostChecks(c *httpapi.Config) { c.Checker = nil }

func newOwnedSite(t *testing.T) *ownedSite {
	var backups []api.Backup
	options := controltest.Options{CPUs: 64, ForgetBackups: func(context.Context, []string) error { return nil },
		Backups: func(context.Context, string) ([]api.Backup, error) { return slices.Clone(backups), nil }}
	s, ctx := &ownedSite{stage: newStage(t, options, unlimitedRate, withoutFrontends, withoutHostChecks)}, t.Context()
	done := func(_ any, err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
		s.Settle()
	}
	s.KeepDeleted("3d")
	done(s.api.CreateProject(ctx, api.ProjectSpec{Name: "studio"}))
	s.logins = map[string]string{"token": s.token("studio"), "helpdesk": s.helpdesk(), "operator": s.Operator}
	s.logins["owner"], _ = s.logIn("ana", api.RoleMember)
	s.logins["co-owner"], _ = s.logIn("cleo", api.RoleMember)
	ben, benID := s.logIn("ben", api.RoleMember)
	s.logins["member"] = ben
	s.logins["viewer"], _ = s.logIn("vic", api.RoleViewer)
	s.logins["manager"], _ = s.logIn("mia", api.RoleManager)
	ana, cleo := s.as(s.logins["owner"]), api.CoOwnerChange{Add: []string{"cleo"}}

	volume := func(name string) api.Volume {
		d, err := ana.CreateVolume(ctx, api.VolumeRequest{Name: name, Size: api.GiB}, "")
		done(d, err)
		done(ana.ChangeVolumeCoOwners(ctx, name, "", cleo))
		backups = append(backups, api.Backup{ID: fmt.Sprintf("%08d", len(backups)), Site: "cluster-1", Project: "studio", Volume: name, VolumeID: d.ID, Time: time.Now(), Size: api.GiB})
		return d
	}
	s.private, s.shared = volume("private"), volume("shared")
	done(ana.ShareVolume(ctx, "shared", ""))
	s.deleted = volume("deleted")
	done(ana.DeleteVolume(ctx, s.deleted.ID, ""))

	book := func(name string, edit func(*api.Spec)) api.Reservation {
		spec := controltest.Spec(name, 1)
		spec.Users = []api.User{{Name: "ana", Admin: true}}
		edit(&spec)
		c, err := ana.Reserve(ctx, spec, "")
		done(c, err)
		done(ana.ChangeCourseCoOwners(ctx, c.ID, "", cleo))
		return c
	}
	s.lab = book("lab", func(spec *api.Spec) {
		spec.Users = append(spec.Users, api.User{Name: "ben", Member: benID})
		spec.Volumes = []api.VolumeMount{{Name: "private", Mount: api.HomeMount}}
	})
	s.parked = book("parked", func(spec *api.Spec) { spec.Volumes = []api.VolumeMount{{Name: "shared", Mount: "/data"}} })
	done(ana.Park(ctx, s.parked.ID, api.ParkRequest{For: "7d"}))
	s.run = book("run", func(spec *api.Spec) { spec.Run = &api.Run{Command: []string{"sbatch", "job.sh"}} })
	for _, of := range []string{"private", "shared"} {
		done(ana.CreateVolume(ctx, api.VolumeRequest{Name: of + "-monday", From: of}, ""))
	}

	spec := controltest.Spec("optics", 1)
	spec.Users = []api.User{{Name: "ana", Admin: true}, {Name: "zoe", Link: true}}
	spec.Volumes = []api.VolumeMount{{Name: "private", Mount: api.HomeMount}}
	spec.Slot = api.Slot{Start: time.Now().AddDate(0, 0, 2).Format("2006-01-02T09:00"), For: "2h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=2"}
	booked, err := ana.ReserveSeries(ctx, spec, false, "")
	done(booked, err)
	s.course = booked.Series.ID
	done(ana.ChangeCourseCoOwners(ctx, s.course, "", cleo))

	leaver, leaverID := s.logIn("leo", api.RoleMember)
	done(s.as(leaver).CreateVolume(ctx, api.VolumeRequest{Name: "left", Size: api.GiB}, ""))
	done(s.api.RemoveMember(ctx, "studio", leaverID, ""))
	done(s.api.ApplyProject(ctx, api.ProjectSpec{Name: "studio", Quota: &api.Quota{Cores: new(48)}}))
	spec = controltest.Spec("large", 60)
	done(ana.AskApproval(ctx, api.ApprovalRequest{Spec: spec, Reason: "a deadline"}, ""))

	done(ana.Offers(ctx, api.OfferRequest{Spec: controltest.Spec("offered", 1)}))
	s.visitor(s.logins["owner"]).importImage("rocky", hosttest.RawDisk(4<<20)).wants(t, "Imported for project studio")

	var state bytes.Buffer
	done(nil, s.FSM.View().WriteSnapshot(&state))
	s.state = state.Bytes()
	s.reset()
	return s
}

// reset undoes all changes since the site was set up.
func (s *ownedSite) reset() {
	if s.FSM.Index() == s.index {
		return
	}
	if err := s.FSM.Restore(io.NopCloser(bytes.NewReader(s.state))); err != nil {
		s.t.Fatal(err)
	}
	s.index = s.FSM.Index()
}

// tour is a visit of all pages in one role.
type tour struct {
	*ownedSite
	t        *testing.T
	visitor  *visitor
	cookies  []*http.Cookie  // after the login
	controls bool            // the role has the same rights to all objects
	offered  map[string]bool // the addresses of all forms that send something
	pressed  map[string]bool // by kind
	accepted int             // presses that have changed the state
}

var (
	objectID = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f-]{27}|dv-\w+|h-[0-9a-f]{18}|host-\d+`)
	// siteEntry matches the many pages that show a part of the site's catalogue. No project owns those.
	siteEntry = regexp.MustCompile(`^/(rolls|reserve)/\S+`)
)

// kindOf returns what a page or a button has in common with those that the tour need not repeat. A role that controls
// all objects tries each action on one of them. The other roles try it on each object.
func (tour *tour) kindOf(name string) string {
	if tour.controls {
		return objectID.ReplaceAllString(name, "*")
	}
	return name
}

// pageKind tells pages apart by their paths, and by the parameters that choose a form. Others sort or filter a list.
// Each object's own page is visited.
func (tour *tour) pageKind(u *url.URL) string {
	kind := strings.Join([]string{u.Path, u.Query().Get("do"), u.Query().Get("way")}, " ")
	switch {
	case siteEntry.MatchString(u.Path) && u.Path != "/reserve/full" && u.Path != "/reserve/course":
		return path.Dir(u.Path) + "/*"
	case strings.Count(u.Path, "/") > 2:
		return tour.kindOf(kind)
	}
	return kind
}

var (
	lazyPart = regexp.MustCompile(`hx-get="(/[^"]*)" hx-trigger="load"`)
	alert    = regexp.MustCompile(`(?s)<div class="notice bad".*?</div>|<section class="[^"]*problem.*?</section>`)
	// lackOfRights matches the refusals that a page shows although its own status is 200, and the one that has 409.
	lackOfRights = regexp.MustCompile(`i-am-not-allowed|have no files on`)
)

// check fails if a page has refused the visitor for lack of a right, or is broken.
func (tour *tour) check(what string, page shown) {
	tour.t.Helper()
	said := strings.Join(alert.FindAllString(page.text, -1), "\n")
	if page.status == http.StatusForbidden || page.status == http.StatusInternalServerError || lackOfRights.MatchString(said) {
		tour.t.Errorf("%s answers %d: %s", what, page.status, said)
	}
}

// pressAll presses each button of some pages once, and then the new buttons of the pages that follow, such as previews.
// Each press finds the site as it was set up.
func (tour *tour) pressAll(pages []shown) {
	for ; len(pages) > 0; pages = pages[1:] {
		for _, b := range pages[0].buttons() {
			tour.offered[b.action.Path] = tour.offered[b.action.Path] || b.method == http.MethodPost
			kind := tour.kindOf(b.String())
			if tour.pressed[kind] {
				continue
			}
			tour.pressed[kind] = true
			next := tour.press(b)
			tour.check(b.String()+" on "+pages[0].path, next)
			if tour.FSM.Index() != tour.index {
				tour.accepted++
				tour.reset()
			} else if next.status == http.StatusOK && b.action.Path != "/logout" {
				pages = append(pages, next)
			}
		}
	}
}

// press presses a button. If its request has changed the state and then goes on, it waits for the hosts, so they report.
func (tour *tour) press(b button) shown {
	ctx, answered := context.WithCancel(tour.t.Context())
	var hosts sync.WaitGroup
	defer hosts.Wait()
	defer answered()
	defer tour.restoreCookies()
	hosts.Go(func() {
		tour.FSM.WatchIndex(ctx, tour.index)
		select {
		case <-time.After(200 * time.Millisecond):
			tour.Settle()
		case <-ctx.Done():
		}
	})
	return tour.visitor.press(b)
}

// restoreCookies undoes a logout.
func (tour *tour) restoreCookies() {
	site, _ := url.Parse(tour.http.URL)
	tour.visitor.http.Jar = newJar()
	tour.visitor.http.Jar.SetCookies(site, tour.cookies)
}

func (s *ownedSite) tour(t *testing.T, role string, controls bool) *tour {
	site, _ := url.Parse(s.http.URL)
	v := s.visitor(s.logins[role])
	tour := &tour{ownedSite: s, t: t, visitor: v, cookies: v.http.Jar.Cookies(site), controls: controls, offered: map[string]bool{}, pressed: map[string]bool{}}
	v.http.CheckRedirect = func(next *http.Request, before []*http.Request) error {
		isDone := before[0].Method == http.MethodPost && s.FSM.Index() != s.index
		if isDone || next.URL.Host != site.Host || len(before) > 10 {
			return http.ErrUseLastResponse
		}
		return nil
	}
	s.reset()
	pages := v.walkKinds(tour.pageKind)
	for _, page := range slices.Collect(maps.Values(pages)) {
		for _, m := range lazyPart.FindAllStringSubmatch(page.text, -1) {
			pages[m[1]] = v.get(html.UnescapeString(m[1]))
		}
	}
	s.reset()
	var inOrder []shown
	for _, address := range slices.Sorted(maps.Keys(pages)) {
		tour.check("the link to "+address, pages[address])
		inOrder = append(inOrder, pages[address])
	}
	tour.pressAll(inOrder)
	t.Logf("%d pages, %d buttons, %d changes", len(pages), len(tour.pressed), tour.accepted)
	return tour
}

func TestNoButtonIsRefusedForLackOfARight_Slow(t *testing.T) {
	s := newOwnedSite(t)
	s.manual["index.html"] = &fstest.MapFile{} // refusals then link to the section on rights
	private, shared := "/volumes/"+s.private.ID, "/volumes/"+s.shared.ID
	controlling := []string{
		page(s.lab) + "/end", page(s.lab) + "/workers", page(s.lab) + "/homes", page(s.lab) + "/co-owners", page(s.parked) + "/resume", page(s.run) + "/co-owners",
		"/courses/" + s.course + "/cancel", "/courses/" + s.course + "/access", "/courses/" + s.course + "/co-owners",
		private + "/share", private + "/copy", private + "/backup", private + "/schedule", shared + "/unshare", shared + "/grow",
		"/deleted-volumes/" + s.deleted.ID + "/undelete", "/deleted-volumes/" + s.deleted.ID + "/purge",
	}
	using := []string{shared + "/copy", shared + "/snapshot", "/backups", "/volumes", "/reserve"}
	owning := []string{"/images/remove"}
	managing := []string{"/projects/studio/orphans"}
	roles := map[string]struct {
		forms      []string
		changesMin int
	}{
		"owner":    {slices.Concat(controlling, using, owning), 50},
		"co-owner": {slices.Concat(controlling, using), 40},
		"manager":  {slices.Concat(controlling, using, owning, managing), 50},
		"operator": {slices.Concat(controlling, using, owning, managing), 60},
		"member":   {append(slices.Clone(using), page(s.lab)+"/quit"), 10},
		"token":    {using, 8},
		"viewer":   {nil, 1},
		"helpdesk": {nil, 1},
	}
	for _, role := range slices.Sorted(maps.Keys(roles)) {
		want := roles[role]
		t.Run(role, func(t *testing.T) {
			tour := s.tour(t, role, slices.Contains(want.forms, controlling[0]))
			for _, form := range slices.Concat(controlling, using, owning, managing, want.forms) {
				if got := tour.offered[form]; got != slices.Contains(want.forms, form) {
					t.Errorf("a page offers the form %s: %t", form, got)
				}
			}
			if tour.accepted < want.changesMin {
				t.Errorf("%d of %d buttons have changed something, want at least %d", tour.accepted, len(tour.pressed), want.changesMin)
			}
		})
	}
}
