package control_test

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
)

func TestARestoredDateUndoesNoRestrictionAndItsStudentsAreTold(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		id, _ := s.bookCourse()
		series, _ := s.FSM.View().Series(id)
		dates := s.FSM.View().Course(id).Dates
		exam, next := dates[1], dates[2]
		granted(s.Control.Change(s.request(s.ana), s.ana, exam.ID, api.Change{Reach: &[]string{api.ReachNone}, Expose: &[]string{"8080"}, Workers: map[string]int{"compute": 2}}, ""))(t)
		granted(s.Control.Release(s.request(s.ana), s.ana, exam.ID))(t)
		s.pass(time.Minute)
		s.wantMails("ida reservation.cancelled")
		granted(s.Control.Change(s.request(s.ana), s.ana, next.ID, api.Change{AddUsers: []api.User{{Name: "guest", Link: true}}}, ""))(t)
		granted(s.Control.ChangeSeries(s.request(s.ana), s.ana, id, api.Change{AddUsers: []api.User{{Name: "late", Link: true}}}, false))(t)

		restore := api.DateRequest{Restore: exam.Start.UTC().Format(time.DateOnly)}
		r := granted(s.Control.AddDate(s.request(s.ana), s.ana, series, restore))(t)
		if !r.Start.Equal(exam.Start) || !r.End.Equal(exam.End) || r.Name != exam.Name || len(r.Nodes) != 3 {
			t.Errorf("%s is from %s to %s with %d nodes", r.Name, r.Start, r.End, len(r.Nodes))
		}
		if !slices.Equal(r.Spec.Reach, []string{api.ReachNone}) || len(r.Spec.Expose) > 0 || r.HasAccount("guest") || !r.HasAccount("late") || !r.HasAccount("ida") {
			t.Errorf("the restored date is %+v", r.Spec)
		}
		s.pass(time.Minute)
		s.wantText(s.wantMails("ida reservation.booked")[0], "Takes place: ")
		if _, err := s.Control.AddDate(s.request(s.ana), s.ana, series, restore); err == nil {
			t.Error("the date is restored twice")
		}

		granted(s.Control.Change(s.request(s.ana), s.ana, r.ID, api.Change{Extend: new("1h")}, ""))(t)
		s.pass(time.Minute)
		s.wantText(s.wantMails("ida reservation.changed")[0], "other hours", "It ends on ")
	})
}

func TestARestoredLastDateHasWhoHasJoinedSince(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		id, _ := s.bookCourse()
		series, _ := s.FSM.View().Series(id)
		dates := s.FSM.View().Course(id).Dates
		before, last := dates[len(dates)-2], dates[len(dates)-1]
		add := func(name string) api.Change { return api.Change{AddUsers: []api.User{{Name: name, Link: true}}} }
		granted(s.Control.ChangeSeries(s.request(s.ana), s.ana, id, add("leaves"), false))(t)
		granted(s.Control.Change(s.request(s.ana), s.ana, last.ID, api.Change{RemoveUsers: []string{"leaves"}}, ""))(t)
		granted(s.Control.Release(s.request(s.ana), s.ana, last.ID))(t)
		granted(s.Control.ChangeSeries(s.request(s.ana), s.ana, id, add("late"), false))(t)
		granted(s.Control.Change(s.request(s.ana), s.ana, before.ID, add("guest"), ""))(t)

		r := granted(s.Control.AddDate(s.request(s.ana), s.ana, series, api.DateRequest{Restore: last.ID}))(t)
		if !r.HasAccount("late") || !r.HasAccount("ida") || r.HasAccount("guest") || r.HasAccount("leaves") {
			t.Errorf("the restored date has %+v", r.Spec.Users)
		}
	})
}
