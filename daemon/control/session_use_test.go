package control_test

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

func TestTheUsesOfSessionsTakeOneEntryForEachRound(t *testing.T) {
	for format, entries := range map[byte]uint64{byte(fsm.SessionUses): 1, byte(fsm.SessionUses) - 1: 0} {
		synctest.Test(t, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{Format: format})
			ana := r.Person("ana")
			tasks, session := r.Control.Begin(t.Context()), r.FSM.View().SessionsOf(ana)[0].ID
			before := r.FSM.Index()
			for range 1000 {
				time.Sleep(time.Second)
				r.Control.NoteSessionUse(session)
			}
			last := time.Now()
			if p, err := r.Control.Person(caller.Caller{Grants: operators}, ana); err != nil || !p.Logins[0].LastUse.Equal(last) {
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
			if got := r.FSM.Index() - before; got != entries || s.LastUse.Equal(last) != (entries > 0) {
				t.Errorf("format %d: %d entries have recorded the use at %s", format, got, s.LastUse)
			}
		})
	}
}
