package httpapi_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// guestKey is in no member's profile.
const guestKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8g"

// chargedHours has each row's label and its charged core hours.
func chargedHours(r api.LedgerReport) string {
	var rows []string
	for _, row := range r.Rows {
		_, labels := r.Labels(row)
		rows = append(rows, fmt.Sprintf("%s %.1f", labels[0], float64(row.Charged.CPUSeconds)/3600))
	}
	return strings.Join(rows, "; ")
}

func TestLedgerByPersonNamesJobsToThoseWhoMayListThem(t *testing.T) {
	var now atomic.Int64
	now.Store(time.Date(2040, 4, 1, 0, 0, 0, 0, time.UTC).Unix())
	w := newWorld(t, controltest.Options{Now: func() time.Time { return time.Unix(now.Load(), 0) }}, 1)
	w.rig.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
	tokens, ids := map[string]string{}, map[string]string{}
	for name, role := range map[string]api.ProjectRole{"ana": api.RoleMember, "ben": api.RoleMember, "cleo": api.RoleMember, "mia": api.RoleManager, "vic": api.RoleViewer} {
		ids[name] = w.rig.Member("studio", name, role)
		tokens[name] = must[string](t)(w.rig.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: issuer, Subject: name}, 12*time.Hour))
	}
	as := func(name, method, path string, body any) answer {
		return w.ask(controltest.HostID(0), tokens[name], method, path, body)
	}
	spec := controltest.Spec("lab", 2)
	spec.Project, spec.Slot.For, spec.Frontend.CPUs, spec.Workers[0].CPUs = "studio", "8h", 1, 1
	spec.Users = []api.User{{Name: "ana"}, {Name: "ben"}, {Name: "guest", Keys: []string{guestKey}}}
	id := decode[api.Reservation](t, as("ana", "POST", api.PathReservations, spec), 201).ID
	w.rig.Settle()
	r, _ := w.rig.FSM.View().Reservation(id)
	now.Store(r.Start.Add(4 * time.Hour).Unix())
	w.rig.Apply(fsm.ClockAdvance{})

	use := model.JobUse{Reservation: id}
	for _, u := range r.Users {
		hours := map[string]int64{"ben": 3, "guest": 2}[u.Name]
		use.Figures = append(use.Figures, model.JobFigure{Day: int(now.Load() / 86400), UID: u.UID, JobSeconds: model.JobSeconds{Cores: hours * 3600}})
	}
	before := w.rig.Applier.Index()
	for range 2 {
		if err := w.rig.Control.RecordJobUse(t.Context(), r.Nodes[0].Host, use); err != nil {
			t.Fatal(err)
		}
	}
	if entries := w.rig.Applier.Index() - before; entries != 1 {
		t.Errorf("the same figures twice make %d log entries", entries)
	}
	decode[api.Reservation](t, as("ana", "PATCH", api.PathReservations+"/"+id, api.Change{RemoveUsers: []string{"ben"}}), 200)

	const idle = "frontend and idle, booked by ana 7.0; "
	const all = idle + "ben (jobs) 3.0; guest (jobs in studio) 2.0"
	for name, want := range map[string]string{
		"ana": all, "mia": all,
		"ben":  idle + "ben (jobs) 3.0; others (jobs) 2.0",
		"cleo": idle + "others (jobs) 5.0",
		"vic":  idle + "others (jobs) 5.0",
	} {
		if got := chargedHours(decode[api.LedgerReport](t, as(name, "GET", api.PathLedger+"?by=person", nil), 200)); got != want {
			t.Errorf("%s sees %q, want %q", name, got, want)
		}
	}
	if got := chargedHours(decode[api.LedgerReport](t, as("ana", "GET", api.PathLedger+"?by=owner", nil), 200)); got != "ana 12.0" {
		t.Errorf("by owner the report has %q", got)
	}
	got := w.export("?by=person,week", "from", "until", "owner", "owner_name", "part", "charged_core_hours")
	const days = "2040-04-01|2040-04-01|"
	if want := []string{days + ids["ana"] + "|ana|idle|7.0000", days + ids["ben"] + "|ben|jobs|3.0000", days + "|guest|jobs|2.0000"}; !slices.Equal(got, want) {
		t.Errorf("the CSV has %q, want %q", got, want)
	}
}
