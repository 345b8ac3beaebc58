package control_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

var ritasClaims = fsm.Claims{Issuer: controltest.Issuer, Subject: "r7", Name: "Rita Lind", Mail: "rita@example.org", MailVerified: true, Groups: []string{"staff"}}

// granted returns what gives a test the answer of a request that must succeed.
func granted[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func leftoverKinds(leaves []api.Leftover) (kinds []string) {
	for _, l := range leaves {
		kinds = append(kinds, l.Kind+":"+l.Of)
	}
	return kinds
}

func TestARestoreDoesNotUndoARemoval(t *testing.T) {
	s := newRestoredSite(t, "active")
	saved := s.view()
	granted(s.Control.People().LogIn(s.ctx, ritasClaims, time.Hour))(t) // the snapshot does not know her
	for _, who := range []string{"cy", "ben", "r7"} {
		granted(s.Control.People().RemovePerson(s.ctx, memberOperator, who, false))(t)
	}
	granted(s.Control.People().AdmitPerson(s.ctx, memberOperator, "ben"))(t)
	s.Restore(saved)
	s.repeat()
	for subject, barred := range map[string]bool{"cy": true, "r7": true, "ben": false} {
		_, err := s.Control.People().LogIn(s.ctx, fsm.Claims{Issuer: controltest.Issuer, Subject: subject}, time.Hour)
		if role := s.view().RoleIn("studio", fsm.PersonID(controltest.Issuer, subject)); (err != nil) != barred || role != "" || s.cluster().HasAccount(subject) {
			t.Errorf("%s has the role %q, and the login gets %v", subject, role, err)
		}
	}
}

func TestAMergeBringsNoAccountOfARemovedPersonBack(t *testing.T) {
	r := staffed(t, controltest.Options{})
	granted(r.Control.People().LogIn(t.Context(), ritasClaims, time.Hour))(t)
	saved := r.FSM.View()
	lab := bookAs(t, r, memberOperator, bob, api.User{Name: "r-lind", Link: true, Person: api.Identity{Mail: ritasClaims.Mail}})
	r.Settle()
	held := r.Holdings()
	r.Restore(saved)
	granted(r.Control.People().RemovePerson(t.Context(), memberOperator, "r7", false))(t)
	r.Merge(held)
	wantAccounts(t, r, lab, "bob:1")
}

func TestPeopleAreMailedBeforeAndAfterTheirRolesLapse(t *testing.T) {
	now, box := time.Now(), newMailbox()
	r := staffed(t, controltest.Options{Now: func() time.Time { return now }, Notifier: box})
	r.Person("student") // who has no role to lose
	policy := r.Control.Policy()
	policy.LapseAfter = "30d"
	granted(0, r.Control.SetPolicy(t.Context(), memberOperator, policy))(t)
	tasks := r.Control.Begin(t.Context())
	tell := tasks[slices.IndexFunc(tasks, func(task *control.Task) bool { return task.Name == "tell" })]
	for _, want := range []string{"Log in before", "Your roles have lapsed"} {
		now, box.got = now.Add(17*24*time.Hour+time.Hour), nil
		r.Apply2(fsm.ClockAdvance{})
		tell.Round(t.Context())
		if len(box.got) != 2 || !strings.HasPrefix(box.got[0].Text, want) || !strings.Contains(box.got[0].Text, "vcnctl login") || box.got[0].Mail == box.got[1].Mail {
			t.Errorf("want %q for ann and ben, got %+v", want, box.got)
		}
	}
}

func TestARemovalCancelsThePersonsRunsThatHaveNotBegun(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		ctx, spec := t.Context(), controltest.Spec("nightly", 1)
		spec.Users, spec.Run = []api.User{{Name: "ana", Admin: true}}, &api.Run{Command: []string{"make"}}
		spec.Slot = api.Slot{Start: "2000-01-01T00:30", For: "2h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=5"}
		_, series, err := s.Control.ReserveSeries(ctx, s.ana, spec, false, false)
		s.must(err)
		lab := controltest.Spec("lab", 1)
		lab.Slot = at(24*time.Hour, "2h")
		booked := granted(s.Control.Reserve(ctx, s.ana, lab))(t)
		s.pass(30 * time.Minute)
		states := func() (all []api.State) {
			for _, r := range s.FSM.View().OfSeries(series.ID) {
				all = append(all, r.State)
			}
			return all
		}

		planned := granted(s.Control.People().RemovePerson(ctx, op, "ana", true))(t)
		if slices.Contains(states(), api.StateCancelled) {
			t.Errorf("after a dry run the runs are %v", states())
		}
		done := granted(s.Control.People().RemovePerson(ctx, op, "ana", false))(t)
		if planned.DryRun = false; !reflect.DeepEqual(planned, done) || !slices.Contains(done.Ends(), "the booked runs of nightly in project studio (4)") {
			t.Errorf("planned %+v, done %+v", planned, done)
		}
		if slices.Contains(states(), api.StateBooked) || get(t, s.Rig, booked.ID).State != api.StateBooked {
			t.Errorf("the runs are %v, and her cluster is %s", states(), get(t, s.Rig, booked.ID).State)
		}
		if kinds := leftoverKinds(done.Leaves); !slices.Contains(kinds, "cluster:lab") || !slices.Contains(kinds, "cluster:nightly-20000101") {
			t.Errorf("it leaves %v", kinds)
		}
	})
}
