package control_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (w *watched) idleAfter(text string) {
	p := w.Control.Policy()
	p.IdleAfter = text
	if err := w.Control.SetPolicy(w.t.Context(), caller.Caller{Name: "op"}, p); err != nil {
		w.t.Fatal(err)
	}
}

// warned runs a test on a cluster whose owner has just been warned that it is idle.
func warned(t *testing.T, f func(*testing.T, *watched, *mailbox)) {
	m := newMailbox()
	watch(t, controltest.Options{Notifier: m}, wantsMail("lab"), func(t *testing.T, w *watched) {
		w.idleAfter("30m")
		w.quiet = true
		if w.pass(25 * time.Minute); w.now().Idle.Since.IsZero() || !w.now().Idle.ParkAt.IsZero() {
			t.Fatalf("after 25 minutes: %+v", w.now().Idle)
		}
		w.pass(8 * time.Minute)
		if r := w.now(); r.Idle.ParkAt.IsZero() || !slices.Contains(m.kinds(), "reservation.idle") || len(r.Notices) != 1 || !strings.Contains(r.Notices[0].Text, "vcnctl keep lab") {
			t.Fatalf("after 33 minutes: %+v, with the notices %+v and the mails %v", r.Idle, r.Notices, m.kinds())
		}
		f(t, w, m)
	})
}

func TestAnIdleClusterIsWarnedAndThenParked(t *testing.T) {
	warned(t, func(t *testing.T, w *watched, _ *mailbox) {
		disks := len(w.FSM.View().Volumes(w.id))
		if w.pass(time.Until(w.now().Idle.ParkAt) - time.Second); w.now().State != api.StateActive {
			t.Fatalf("before its time it is %s", w.now().State)
		}
		w.pass(time.Minute)
		if r := w.now(); r.State != api.StateParked || time.Until(r.ParkedUntil) < 29*24*time.Hour || len(w.FSM.View().Volumes(w.id)) != disks {
			t.Fatalf("it is %s until %s: %s", r.State, r.ParkedUntil, r.Message)
		}
		thrifty{w.Rig, t}.set("16h/day") // the slot had taken all of it
		reserve(t, w.Rig, specAt("other", 1, at(time.Hour, "6h")))
	})
}

func TestAnIdleClusterIsParkedAlsoIfItsProjectMayParkNoMore(t *testing.T) {
	warned(t, func(t *testing.T, w *watched, _ *mailbox) {
		p, end := w.Control.Policy(), w.now().End
		p.ParkBytes = 1
		if err := w.Control.SetPolicy(t.Context(), caller.Caller{Name: "op"}, p); err != nil {
			t.Fatal(err)
		}
		w.pass(40 * time.Minute)
		if r := w.now(); r.State != api.StateParked || r.ParkedUntil.Before(end.Add(-time.Second)) {
			t.Errorf("it is %s until %s, and its slot lasted until %s", r.State, r.ParkedUntil, end)
		}
	})
}

func TestAWarnedClusterStays(t *testing.T) {
	for name, act := range map[string]func(*watched){
		"when it is used":           func(w *watched) { w.quiet = false },
		"when the policy is off":    func(w *watched) { w.idleAfter("0s") },
		"when a notebook is opened": func(w *watched) { w.Control.NoteUse(new(w.now())) },
		"when it is kept": func(w *watched) {
			if _, err := w.Control.Keep(w.t.Context(), caller.Caller{Name: "alice"}, w.id); err != nil {
				w.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			warned(t, func(t *testing.T, w *watched, m *mailbox) {
				w.pass(20 * time.Minute)
				act(w)
				w.pass(25 * time.Minute)
				if r := w.now(); r.State != api.StateActive || !r.Idle.ParkAt.IsZero() || len(r.Notices) > 0 || !slices.Contains(m.kinds(), "reservation.idle.cleared") {
					t.Errorf("it is %s: %+v, with the notices %+v and the mails %v", r.State, r.Idle, r.Notices, m.kinds())
				}
			})
		})
	}
}

func TestAnOpenNotebookKeepsAClusterWhoseNodesSeeNoUse(t *testing.T) {
	watch(t, controltest.Options{}, controltest.Spec("lab", 1), func(t *testing.T, w *watched) {
		w.idleAfter("10m")
		w.quiet = true
		recorded := map[time.Time]bool{}
		for range 3 * 40 {
			w.Control.NoteUse(new(w.now()))
			if w.pass(20 * time.Second); !w.now().Idle.ParkAt.IsZero() {
				t.Fatalf("it is warned: %+v", w.now().Idle)
			}
			recorded[w.now().Idle.Since] = true
		}
		if len(recorded) > 41 {
			t.Errorf("40 minutes of use took %d log entries", len(recorded))
		}
		if w.pass(25 * time.Minute); w.now().State != api.StateParked {
			t.Errorf("after the notebook was closed it is %s", w.now().State)
		}
	})
}

func TestOneNodeInUseKeepsItsCluster(t *testing.T) {
	watch(t, controltest.Options{}, controltest.Spec("lab", 2), func(t *testing.T, w *watched) {
		w.idleAfter("5m")
		w.ReportNodes(func(o *model.Object) { o.Quiet = o.Node != "compute-1" })
		if time.Sleep(time.Hour); w.now().State != api.StateActive || !w.now().Idle.Since.IsZero() {
			t.Errorf("it is %s: %+v", w.now().State, w.now().Idle)
		}
	})
}

func TestWasteHasWhatWasBookedUsedAndRefused(t *testing.T) {
	watch(t, controltest.Options{CPUs: 4}, controltest.Spec("lab", 3), func(t *testing.T, w *watched) {
		w.pass(time.Hour)
		w.quiet = true
		w.pass(time.Second)
		w.pass(2 * time.Hour)
		for range 3 { // one request, however often it is made
			refusedFor(t, tryReserve(t, w.Rig, specAt("large", 9, at(time.Hour, "2h"))))
			time.Sleep(time.Minute)
		}
		refusedFor(t, tryReserve(t, w.Rig, specAt("patient", 9, at(time.Hour, "2h"))))
		reserve(t, w.Rig, specAt("patient", 9, at(9*time.Hour, "2h")))
		setQuota(w.Rig, api.Quota{Cores: new(5)})
		beyondQuota(t, tryReserve(t, w.Rig, specAt("greedy", 2, at(time.Hour, "2h"))))

		waste := w.Control.Waste(2)
		cores := waste.Weeks[0]
		if len(waste.Weeks) != 4 || cores.Resource != "cores" || math.Round(cores.Booked) != 12 || math.Round(cores.Used) != 4 || cores.Refused != 20 {
			t.Errorf("the weeks are %+v", waste.Weeks)
		}
		if len(waste.Refused) != 1 || waste.Refused[0].Name != "large" {
			t.Errorf("refused are %+v", waste.Refused)
		}
	})
}

func TestRefusalsOfOneProjectAreBoundedAndAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{CPUs: 4})
		count := func() int { return len(slices.Collect(r.FSM.View().Refusals())) }
		reserve(t, r, specAt("all", 11, at(time.Hour, "1h")))
		before := r.FSM.View().Index()
		for i := range 40 {
			refusedFor(t, tryReserve(t, r, specAt(fmt.Sprint("try", i), 1, at(time.Hour, "1h"))))
		}
		if entries := r.FSM.View().Index() - before; count() != 20 || entries != 20 {
			t.Errorf("%d refusals in %d log entries", count(), entries)
		}
		time.Sleep(15 * 7 * 24 * time.Hour)
		for range 3 { // each entry removes a few
			r.Apply(fsm.ClockAdvance{})
		}
		if count() != 0 {
			t.Errorf("after 15 weeks there are %d", count())
		}
	})
}
