package webui_test

import (
	"html"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
)

// puttyKey is otherKey as PuTTYgen saves it.
const puttyKey = "---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: \"laptop\"\r\nAAAAC3NzaC1lZDI1NTE5AAAAIBl1pYMhCqDMwL6UVbBhQjE5oFqXW2c5Yy0mcWb0\r\nrH9T\r\n---- END SSH2 PUBLIC KEY ----\r\n"

// invited books a weekly course with notebooks, and returns it with the path of a student's page.
func (s *stage) invited() (api.Series, string) {
	s.t.Helper()
	spec, ctx := controltest.Spec("numerik", 1), s.t.Context()
	spec.Title, spec.Rolls = "Numerical Methods", []string{"jupyter", "slurm"}
	spec.Frontend = api.NodeShape{Memory: api.GiB, Disk: 10 * api.GiB}
	spec.Volumes = []api.VolumeMount{{Name: "homes", Mount: "/home"}}
	spec.Slot = api.Slot{Start: time.Now().AddDate(0, 0, 7).Format(time.DateOnly) + "T09:00", For: "2h", Zone: "UTC", Repeat: "FREQ=WEEKLY;COUNT=8"}
	spec.Users = append(spec.Users, api.User{Name: "mara-lind", Link: true, Person: api.Identity{Name: "Mara Lind", Mail: "mara@example.org"}})
	if _, err := s.api.CreateVolume(ctx, api.VolumeRequest{Name: "homes", Project: spec.Project, Size: api.GiB}, client.NewKey()); err != nil {
		s.t.Fatal(err)
	}
	booked, err := s.api.ReserveSeries(ctx, spec, false, client.NewKey())
	if err != nil {
		s.t.Fatal(err)
	}
	links, err := s.api.MakeLinks(ctx, booked.Series.ID, api.LinksRequest{})
	if err != nil {
		s.t.Fatal(err)
	}
	return *booked.Series, links.Items[slices.IndexFunc(links.Items, func(l api.Link) bool { return l.Account == "mara-lind" })].Path
}

// startNow moves a date to now, and lets its cluster come up.
func (s *stage) startNow(id string) {
	s.t.Helper()
	_, err := s.api.Change(s.t.Context(), id, api.Change{Start: new(api.StartAsap)}, "")
	if err == nil {
		_, err = s.Control.Step(s.t.Context())
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.Settle()
}

func TestPersonalPageLastsThroughTheCourse(t *testing.T) {
	s := newStage(t, controltest.Options{})
	course, link := s.invited()
	student := s.visitor("")
	before := student.get(link)
	before.wants(t, "Numerical Methods", "Mara Lind", "mara-lind", "Starts in", "3 more", "are kept from one date to the next")
	if before.has("Open terminal") || before.has("Log out") {
		t.Errorf("before the first date the page is:\n%s", before.text)
	}
	student.get(link+"/terminal").wants(t, "Starts in", "Mara Lind")

	first := course.Reservations[0].ID
	s.startNow(first)
	student.get(link).wants(t, "left", "Open notebook", "Open terminal", "Files", link+"/apps/jupyter?date="+first)
	if _, err := s.api.Release(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	student.get(link+"?date="+first).wants(t, "Starts in", "2 more")

	if err := s.api.RevokeLink(t.Context(), course.ID, "mara-lind"); err != nil {
		t.Fatal(err)
	}
	for _, dead := range []string{link, link + "/files", link[:len(link)-1]} {
		if p := student.get(dead); p.status != http.StatusNotFound || !p.has("This link does not work") || p.has("Numerical") {
			t.Errorf("%s answers %d:\n%s", dead, p.status, p.text)
		}
	}
	if p := student.do(http.MethodGet, link+"/now", nil, "HX-Request", "true"); p.header.Get("HX-Refresh") != "true" {
		t.Errorf("an open page is not loaded again: %d %v", p.status, p.header)
	}
}

func TestPersonAddsAKeyAndGetsTheSSHLine(t *testing.T) {
	s := newStage(t, controltest.Options{})
	course, link := s.invited()
	student := s.visitor("")
	add := func(key string) shown { return student.post(link+"/keys", url.Values{"key": {key}}) }
	if p := add("-----BEGIN OPENSSH PRIVATE KEY-----\nsecret"); !p.has("This is your private key") || p.has("secret") {
		t.Errorf("a private key gets:\n%s", p.text)
	}
	add("").wants(t, "This is no ssh public key")
	add(puttyKey).wants(t, "laptop", "The ssh command appears here when the cluster runs")
	s.startNow(course.Reservations[0].ID)
	page := student.get(link)
	page.wants(t, "ssh mara-lind@192.0.2.", "SHA256:")

	_, rest, _ := strings.Cut(page.text, `name="remove" value="`)
	key, _, _ := strings.Cut(rest, `"`)
	student.post(link+"/keys", url.Values{"remove": {html.UnescapeString(key)}}).wants(t, "Add your public key")
}

func TestBrowsersGetAPageForAnUnknownAddress(t *testing.T) {
	v := newStage(t, controltest.Options{}).visitor("")
	v.do(http.MethodGet, "/nothing", nil, "Accept", "text/html").wants(t, "There is no such page", "Example Computing Centre", "mailto:hpc@example.org")
	if p := v.get("/nothing"); p.header.Get("Content-Type") != "application/problem+json" {
		t.Errorf("a program gets %s", p.text)
	}
}
