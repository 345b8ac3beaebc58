package httpapi_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

func TestAnswersSayWhatTheCallerMayDo(t *testing.T) {
	s := newOwnedSite(t)
	owner := api.ClusterRights{Change: true, Release: true, Power: true, Console: true, ReadJobs: true, HandOver: true, NameCoOwners: true}
	coOwner := owner
	coOwner.NameCoOwners = false
	for role, want := range map[string]api.ClusterRights{"owner": owner, "manager": owner, "operator": owner, "co-owner": coOwner,
		"other member": {ReadJobs: true}, "helpdesk": {ReadJobs: true}, "viewer": {}, "token": {}} {
		if got := decode[api.Reservation](t, s.as(role, "GET", api.PathReservations+"/group", nil), 200); got.May != want || len(got.CoOwners) != 1 {
			t.Errorf("%s may %+v with the co-owners %+v, want %+v", role, got.May, got.CoOwners, want)
		}
	}
	for _, c := range []struct {
		role, volume string
		want         api.VolumeRights
	}{
		{"co-owner", "homes", api.VolumeRights{Mount: true, Open: true, Enlarge: true, Change: true, Delete: true, Erase: true, HandOver: true}},
		{"other member", "homes", api.VolumeRights{Open: true}},
		{"other member", "shared", api.VolumeRights{Mount: true}},
		{"other member", "private", api.VolumeRights{}},
		{"helpdesk", "homes", api.VolumeRights{Enlarge: true}},
		{"helpdesk", "shared", api.VolumeRights{}},
		{"viewer", "shared", api.VolumeRights{}},
		{"token", "studio-data", api.VolumeRights{Mount: true, Enlarge: true, Change: true, Delete: true, HandOver: true, NameCoOwners: true}},
	} {
		if got := decode[api.Volume](t, s.as(c.role, "GET", api.PathVolumes+"/"+c.volume, nil), 200); got.May != c.want {
			t.Errorf("%s may %+v with %s, want %+v", c.role, got.May, c.volume, c.want)
		}
	}
	if body := string(s.as("viewer", "GET", api.PathVolumes, nil).body); strings.Contains(body, "cora") || strings.Contains(body, "alice") {
		t.Errorf("a viewer reads %s", body)
	}
}

func TestOnlyOwnersAndManagersReadTheSecretsOfACluster(t *testing.T) {
	s := newOwnedSite(t)
	spec := controltest.Spec("nightly", 1)
	spec.Slot.For, spec.Run = "1h", &api.Run{Command: []string{"cat", "diary"}}
	spec.Users = append(spec.Users, api.User{Name: "ben", Admin: true})
	spec.Volumes = []api.VolumeMount{{Name: "private", Mount: api.HomeMount}}
	spec.Notify = &api.Notify{Webhook: "https://chat.example.org/hunter2"}
	decode[api.Reservation](t, s.as("owner", "POST", api.PathReservations, spec), 201)
	s.rig.Settle()
	s.rig.ReportNodes(func(o *model.Object) {
		o.Run = model.RunReport{State: api.RunRunning, Started: true, Log: "dear diary"}
	})
	for role, reads := range map[string]bool{"owner": true, "manager": true, "other member": false, "token": false, "helpdesk": false} {
		body := string(s.as(role, "GET", api.PathReservations+"/nightly", nil).body)
		if strings.Contains(body, "dear diary") != reads || strings.Contains(body, "hunter2") != reads {
			t.Errorf("%s reads %s", role, body)
		}
	}
	if left := s.as("other member", "PATCH", api.PathReservations+"/nightly", `{"removeUsers":["ben"]}`); left.status != 200 || strings.Contains(string(left.body), "hunter2") {
		t.Errorf("he leaves, and reads %d %s", left.status, left.body)
	}
}
