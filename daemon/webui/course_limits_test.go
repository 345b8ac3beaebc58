package webui_test

import (
	"net/url"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestATeacherSeesWhoIsNearALimitAndEndsTheirPrograms(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.course(controltest.Spec("numerik", 1), 2, true)
	v, table := s.visitor(s.token("studio")), "/courses/"+c.ID+"/people"
	v.get(table+"/limits").wants(t, "At or near a limit: alice.", "600 MiB of 400 MiB", "Lost a program: too many processes", table+"/alice/end")
	v.get(table+"/alice/end").wants(t, "Unsaved work is lost")
	v.post(table+"/alice/end", nil).wants(t, "The programs have ended.", "Nobody is near a limit.")
	v.get(table+"/limits?date="+c.Dates[1].ID).wants(t, "has not started yet")
}

func TestTheQuotaOfHomesChangesForTheDatesThatFollow(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.course(controltest.Spec("numerik", 1), 3, false)
	v, form := s.visitor(s.token("studio")), "/clusters/"+c.Dates[1].ID+"/homes"
	v.post(form, url.Values{"keepHomes": {"kept"}, "dates": {"following"}}).wants(t, "one date only")
	v.post(form, url.Values{"homeQuota": {"2 GiB"}, "dates": {"following"}})
	s.wantDates(c, "0 2GiB 2GiB", func(d api.CourseDate) any { r, _ := s.FSM.View().Reservation(d.ID); return r.Spec.HomeQuota })
}
