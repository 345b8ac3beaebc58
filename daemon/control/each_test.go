package control_test

import (
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

// classKeys are keys of students.
var classKeys = []string{
	"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBl1pYMhCqDMwL6UVbBhQjE5oFqXW2c5Yy0mcWb0rH9T",
	"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEhvQ0ZzU3h2bWZrZ0FwY1JzY3hYc2JpS0hQc0FhY1Qx",
	"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIEhvQ0ZzU3h2bWZrZ0FwY1JzY3hYc2JpS0hQc0FhY1Qy",
}

// class is a specification of a small cluster for each of some people.
func class(accounts ...string) api.Spec {
	s := controltest.Spec("lab", 1)
	for i, name := range accounts {
		s.Each = append(s.Each, api.User{Name: name, Keys: []string{classKeys[i]}, Admin: true})
	}
	return s
}

func bookedNames(r api.SeriesResult) string {
	var out []string
	for _, b := range r.Booked {
		out = append(out, b.Name)
	}
	slices.Sort(out)
	return strings.Join(out, " ")
}

func TestEachPersonGetsACluster(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	owner := caller.Caller{Token: "op", Key: "k"}
	dry, row, err := r.Control.ReserveSeries(t.Context(), owner, class("anna", "ben_b"), false, true)
	if err != nil || row != nil || bookedNames(dry) != "lab-anna lab-ben-b" || r.FSM.View().ReservationCount() != 0 {
		t.Fatalf("the dry run says %+v, %v", dry, err)
	}
	made, row, err := r.Control.ReserveSeries(t.Context(), owner, class("anna", "ben_b"), false, false)
	if err != nil || row == nil || bookedNames(made) != "lab-anna lab-ben-b" {
		t.Fatalf("made is %+v, %v", made, err)
	}
	ben, _ := r.FSM.View().ReservationByName("studio", "lab-ben-b")
	if u := ben.Spec.Users; ben.Series != row.ID || len(ben.Spec.Each) != 0 || len(u) != 2 || u[0].Name != "alice" || u[1].Name != "ben_b" || !u[1].Admin {
		t.Errorf("Ben's cluster is %+v", ben)
	}
	// All of them are provisioned at once, not only the first.
	r.Settle()
	step(t, r)
	for _, x := range r.FSM.View().OfSeries(row.ID) {
		if x.State == api.StateBooked || x.VLAN == 0 || x.Nodes[0].PublicIP == "" {
			t.Errorf("%s is %s, in VLAN %d, at %q", x.Name, x.State, x.VLAN, x.Nodes[0].PublicIP)
		}
	}
	again, _, err := r.Control.ReserveSeries(t.Context(), owner, class("anna", "ben_b"), false, false)
	if err != nil || bookedNames(again) != "lab-anna lab-ben-b" {
		t.Errorf("a repeated call: %+v, %v", again, err)
	}
}

func TestWhoHasAClusterKeepsIt(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	reserveEach := func(spec api.Spec) (api.SeriesResult, string) {
		t.Helper()
		made, row, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Token: "op"}, spec, false, false)
		if err != nil {
			t.Fatal(err)
		}
		return made, row.ID
	}
	_, first := reserveEach(class("anna", "ben"))
	made, second := reserveEach(class("anna", "ben", "carl"))
	if bookedNames(made) != "lab-carl" || second != first {
		t.Errorf("Carl came later: booked %s in series %s, want that of the others, %s", bookedNames(made), second, first)
	}
	if made, _ = reserveEach(class("anna")); bookedNames(made) != "" {
		t.Errorf("booked %s for Anna, who has one", bookedNames(made))
	}
	namesake := class("ben", "anna") // with keys of others
	if _, _, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Token: "op"}, namesake, false, false); err == nil {
		t.Error("a namesake was given somebody else's cluster")
	}
	if n := r.FSM.View().ReservationCount(); n != 3 {
		t.Errorf("%d reservations, want 3", n)
	}
}

func TestWhoHasNoKeyGetsAClusterAndSetsTheKeyLater(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	who := caller.Caller{Token: "op", Grants: operators}
	spec := class("anna", "ben")
	spec.Each[1].Keys = nil
	made, _, err := r.Control.ReserveSeries(t.Context(), who, spec, false, false)
	if err != nil || bookedNames(made) != "lab-anna lab-ben" {
		t.Fatalf("made is %+v, %v", made, err)
	}
	ben, _ := r.FSM.View().ReservationByName("studio", "lab-ben")
	if u := ben.Spec.Users; len(u) != 1 || u[0].Name != "alice" {
		t.Errorf("Ben's cluster has the accounts %+v, want Alice's only", u)
	}
	codes, err := r.Control.CreateCodes(t.Context(), who, ben.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "ben"}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, when := range []string{"before", "after"} {
		for _, again := range []api.Spec{spec, class("anna", "ben")} {
			if made, _, err = r.Control.ReserveSeries(t.Context(), who, again, false, false); err != nil || bookedNames(made) != "" {
				t.Errorf("%s Ben has set his key: booked %+v, %v", when, made, err)
			}
		}
		if when == "before" {
			if _, _, err := r.Control.SetKey(t.Context(), codeID(t, codes[0]), api.KeyRequest{Keys: []string{classKeys[1]}}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestEachBooksAllOrThoseThatFit(t *testing.T) {
	r := controltest.New(t, controltest.Options{Hosts: 1, CPUs: 4}) // room for two clusters of two cores
	who := caller.Caller{Token: "op"}
	_, _, err := r.Control.ReserveSeries(t.Context(), who, class("anna", "ben", "carl"), false, false)
	if p := problem(t, err, api.CodeNoFit); !strings.Contains(p.Detail, "1 of 3 clusters do") || len(p.Reasons) == 0 || !strings.HasPrefix(p.Reasons[0], "lab-carl: ") {
		t.Errorf("the problem is %+v, want the cluster that does not fit", p)
	}
	if n := r.FSM.View().ReservationCount(); n != 0 {
		t.Errorf("%d reservations, want none", n)
	}
	made, _, err := r.Control.ReserveSeries(t.Context(), who, class("anna", "ben", "carl"), true, false)
	if err != nil || bookedNames(made) != "lab-anna lab-ben" || len(made.Missing) != 1 || len(made.Missing[0].Reasons) == 0 {
		t.Errorf("made is %+v, %v", made, err)
	}
}

func TestEachIsCheckedAsAWhole(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	for want, edit := range map[string]func(*api.Spec){
		"each[1].name": func(s *api.Spec) { s.Each[1].Name = "Ben" },
		"each[1].keys": func(s *api.Spec) { s.Each[1].Keys, s.Users = nil, nil },
		"slot.latest":  func(s *api.Spec) { s.Slot.Latest = "2040-01-01T00:00Z" },
		"slot.repeat":  func(s *api.Spec) { s.Slot.Repeat = "FREQ=DAILY;COUNT=2" },
	} {
		spec := class("anna", "ben")
		edit(&spec)
		_, _, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Token: "op"}, spec, false, false)
		if p := problem(t, err, api.CodeInvalid); !slices.ContainsFunc(p.Errors, func(e api.FieldError) bool { return e.Field == want }) {
			t.Errorf("%s: got %+v", want, p.Errors)
		}
	}
	if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, class("anna")); err == nil {
		t.Error("Reserve took several clusters for one")
	}
}
