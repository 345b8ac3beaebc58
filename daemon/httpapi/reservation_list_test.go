package httpapi_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestListIsCutToWhatPeopleWantToSeeFirst(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	later := controltest.Spec("later", 1)
	later.Slot = api.Slot{Start: "2030-01-01T00:00Z", For: "1h"}
	later.Project = "physics"
	w.reserve(later)
	w.reserve(controltest.Spec("now", 1))
	list := decode[api.List[api.Reservation]](t, w.op("GET", api.PathReservations+"?limit=1", nil), 200)
	if len(list.Items) != 1 || list.Items[0].Name != "now" || list.Total != 2 {
		t.Errorf("the first of all is %+v of %d, want now, of 2", list.Items, list.Total)
	}
	list = decode[api.List[api.Reservation]](t, w.op("GET", api.PathReservations+"?search=Phys", nil), 200)
	if len(list.Items) != 1 || list.Items[0].Name != "later" || list.Total != 0 {
		t.Errorf("the search finds %+v of %d", list.Items, list.Total)
	}
}

func TestProjectsHaveWhatTheyUsed(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	w.reserve(controltest.Spec("now", 1))
	other := controltest.Spec("other", 1)
	other.Project = "physics"
	w.reserve(other)
	w.rig.Settle()
	all := decode[api.List[api.Project]](t, w.op("GET", api.PathProjects, nil), 200).Items
	if len(all) != 2 || all[0].Running != 1 || all[1].Reservations != 1 {
		t.Errorf("projects are %+v, want two with a running cluster each", all)
	}
	own := decode[api.List[api.Project]](t, w.ask(controltest.HostID(0), w.token(api.TokenProject, "studio").Secret, "GET", api.PathProjects, nil), 200).Items
	if len(own) != 1 || own[0].Name != "studio" {
		t.Errorf("a project sees %+v, want itself", own)
	}
}
