package webui_test

import (
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// nextWeek returns a booking of one member that has not begun.
func nextWeek(name, account string, volumes ...api.VolumeMount) api.Spec {
	spec := controltest.Spec(name, 1)
	spec.Slot = api.Slot{Start: time.Now().AddDate(0, 0, 7).Format("2006-01-02T09:00"), For: "2h", Zone: "UTC"}
	spec.Users, spec.Volumes = []api.User{{Name: account, Admin: true}}, volumes
	return spec
}

func TestAVolumesPageNamesTheBookingsThatWouldLoseIt(t *testing.T) {
	s := newColleagues(t)
	s.ben.post("/volumes/reads/share", url.Values{})
	if _, err := s.anaAPI.Reserve(t.Context(), nextWeek("thesis", "ana", api.VolumeMount{Name: "reads", Mount: api.HomeMount}), ""); err != nil {
		t.Fatal(err)
	}
	s.ben.get("/volumes/reads").wants(t, "This cancels thesis (Dr ana).")
	s.ben.post("/volumes/reads/co-owners", url.Values{"add": {"ana"}}).lacks(t, "This cancels")
	s.ben.post("/volumes/reads/unshare", url.Values{}).wants(t, "Remove Dr ana: This cancels thesis (Dr ana).")
}

func TestThePageAfterAHandOverSaysWhatIsLeftToDo(t *testing.T) {
	s := newColleagues(t)
	toBen := url.Values{"to": {fsm.PersonID(controltest.Issuer, "ben")}}
	volume := s.ana.post("/volumes/homes/hand-over", toBen)
	volume.wants(t, "It stays in lab", "hand it over to the volume")
	volume.lacks(t, "remove the volume there")
	s.ana.post(page(s.lab)+"/co-owners", url.Values{"add": {"ben"}})
	s.ben.post("/courses/lab/hand-over", toBen).wants(t, "no account with sudo", "vcnctl user add lab --members WHO --admin")

	spec := nextWeek("nightly", "ana")
	spec.Run = &api.Run{Command: []string{"make"}}
	if _, err := s.anaAPI.Reserve(t.Context(), spec, ""); err != nil {
		t.Fatal(err)
	}
	s.ana.post("/courses/nightly/hand-over", toBen).wants(t, "goes on as the account ana")
}

func TestTheProfileSaysWhatALeaverOwns(t *testing.T) {
	s := newColleagues(t)
	s.ana.get("/profile").wants(t, "runs that have not begun are cancelled", "You own these volumes: homes.", "clusters and series: lab.")
}

func TestOnlyOwnersOfItsHomesAreOfferedToLetStudentsOpenACourse(t *testing.T) {
	s := newColleagues(t)
	spec := nextWeek("optics", "ben", api.VolumeMount{Name: "reads", Mount: api.HomeMount})
	spec.Slot.Repeat = "FREQ=DAILY;COUNT=2"
	if _, err := s.benAPI.ReserveSeries(t.Context(), spec, false, ""); err != nil {
		t.Fatal(err)
	}
	ana := url.Values{"add": {"ana"}}
	s.ben.post("/courses/optics/co-owners", ana).wants(t, "Let students open the course")
	course := s.ana.get("/courses/optics")
	course.wants(t, "on the volume reads", "ask Dr ben or a manager to make you a co-owner")
	course.lacks(t, "Let students open the course")
	s.ben.post("/volumes/reads/co-owners", ana)
	s.ana.get("/courses/optics").wants(t, "Let students open the course")
}
