package people_test

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/daemon/control/controltest"
)

func TestTheUsesOfSessionsTakeOneEntryForEachRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		ana := r.Person("ana")
		tasks, session := r.Control.Begin(t.Context()), r.FSM.View().SessionsOf(ana)[0].ID
		before := r.FSM.Index()
		for range 1000 {
			time.Sleep(time.Second)
			r.Control.People().NoteSessionUse(session)
		}
		last := time.Now()
		if p, err := r.Control.People().Person(memberOperator, ana); err != nil || !p.Logins[0].LastUse.Equal(last) {
			t.Errorf("before the log has it, the logins are %+v, %v", p.Logins, err)
		}
		for _, task := range tasks {
			if task.Name != "sessions" {
				continue
			}
			task.Round(t.Context())
			if next := task.Round(t.Context()); next.Poll != time.Hour || task.Due(r.FSM.View()) < time.Hour {
				t.Errorf("the next round is after %+v, and due in %s", next, task.Due(r.FSM.View()))
			}
		}
		s, _ := r.FSM.View().Session(session)
		if got := r.FSM.Index() - before; got != 1 || !s.LastUse.Equal(last) {
			t.Errorf("%d entries have recorded the use at %s", got, s.LastUse)
		}
	})
}
