package control_test

import (
	"testing"
	"testing/synctest"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// speak has every host register and report, as living hosts do each minute.
func speak(t *testing.T, r *controltest.Rig, minutes int) {
	t.Helper()
	for range minutes {
		for _, h := range r.FSM.View().Hosts() {
			if err := r.Control.RegisterHost(t.Context(), h); err != nil {
				t.Fatal(err)
			}
			if err := r.Control.Report(t.Context(), model.HostReport{Host: h.ID}); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
	}
	synctest.Wait()
}

func TestWhatHostsRepeatInAnIdleHourIsNotWritten(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		speak(t, r, 10)
		before := r.Applier.Index()
		speak(t, r, 60)
		// The state's clock is kept within minutes of the time.
		if got := r.Applier.Index() - before; got > 12 {
			t.Errorf("%d entries in an idle hour of three hosts, want at most 12", got)
		}
		if lag := time.Since(r.FSM.View().Clock()); lag > 7*time.Minute {
			t.Errorf("the state's clock is %v behind", lag)
		}
	})
}

func TestWhatHostsRepeatIsWrittenWhenSomethingHappens(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		speak(t, r, 20)
		host := controltest.HostID(1)
		r.Gossip.Set(host, "dead")
		time.Sleep(20 * time.Second)
		r.Gossip.Set(host, "alive")
		time.Sleep(5 * time.Second)
		synctest.Wait()
		back, _ := r.FSM.View().Host(host)
		speak(t, r, 1)
		if s, _ := r.FSM.View().HostStatus(host); s.Time.Before(back.StatusSince) {
			t.Errorf("the report of %v is from before the host was back at %v", s.Time, back.StatusSince)
		}

		speak(t, r, 20)
		h, _ := r.FSM.View().Host(host)
		h.CPUs++
		if err := r.Control.RegisterHost(t.Context(), h); err != nil {
			t.Fatal(err)
		}
		if now, _ := r.FSM.View().Host(host); now.CPUs != h.CPUs {
			t.Errorf("the host has %d cores, it registered %d", now.CPUs, h.CPUs)
		}
	})
}

func TestEmptyHostsRepeatThemselvesOnceAfterNews(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		speak(t, r, 2)
		before := r.Applier.Index()
		if speak(t, r, 3); r.Applier.Index() != before {
			t.Errorf("%d more entries", r.Applier.Index()-before)
		}
	})
}
