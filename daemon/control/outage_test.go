package control_test

import (
	"cmp"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// afterPowerCut runs f on a site that had a cluster for 8 hours, and was then off for a while. Its term has not begun.
func afterPowerCut(t *testing.T, format byte, off time.Duration, f func(t *testing.T, r *controltest.Rig, id string)) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{Format: max(cmp.Or(format, fsm.FormatReads), fsm.FormatPrevious), LiveHosts: true})
		id := reserve(t, r, controltest.Spec("lab", 1)).ID
		if r.Settle(); format != 0 {
			setStoredFormat(t, r, format)
		}
		time.Sleep(off)
		r.Restart()
		f(t, r, id)
	})
}

func outageLength(r *controltest.Rig) time.Duration {
	outage := r.FSM.View().LastOutage()
	return outage.To.Sub(outage.From).Round(time.Minute)
}

func wantOutcome(t *testing.T, r *controltest.Rig, id string, want api.State) {
	t.Helper()
	if res, _ := r.FSM.View().Reservation(id); res.Outcome != want {
		t.Errorf("the cluster is %s with the outcome %q, want %q", res.State, res.Outcome, want)
	}
}

func TestOutageIsRecordedBeforeACommandThatOvertakesTheTerm(t *testing.T) {
	for off, want := range map[time.Duration]time.Duration{40 * time.Second: 0, 3 * time.Minute: 3 * time.Minute, week: week} {
		afterPowerCut(t, 0, off, func(t *testing.T, r *controltest.Rig, _ string) {
			live(t, r, time.Minute)
			if got := outageLength(r); got != want {
				t.Errorf("after %s without power the outage has %s, want %s", off, got, want)
			}
		})
	}
}

func TestIdleSiteHasNoOutage(t *testing.T) {
	lead(t, controltest.Options{LiveHosts: true}, func(t *testing.T, r *controltest.Rig) {
		live(t, r, 2*time.Hour)
		if got := outageLength(r); got != 0 {
			t.Errorf("an outage of %s", got)
		}
	})
}

func TestCallerThatDrivesTimeHasAnOutageOnlyBeforeATerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		time.Sleep(week)
		r.Control.Begin(t.Context())
		time.Sleep(2 * week)
		live(t, r, time.Minute)
		if got := outageLength(r); got != week {
			t.Errorf("the last outage has %s, want %s", got, week)
		}
	})
}

func TestOutageIsRecordedOnceTheClockIsBelieved(t *testing.T) {
	afterPowerCut(t, 0, week, func(t *testing.T, r *controltest.Rig, id string) {
		r.Gossip.Mute(controltest.HostID(1))
		r.Gossip.Mute(controltest.HostID(2))
		go r.Control.RunLeader(t.Context())
		live(t, r, 3*time.Minute)
		wantOutcome(t, r, id, "")
		r.Gossip.SetClock(controltest.HostID(1), 0)
		time.Sleep(time.Minute)
		wantOutcome(t, r, id, api.StateParked)
	})
}

func TestSiteThatIsUpgradedWhileItIsOffKeepsItsData(t *testing.T) {
	const older = 7 // the last format without records of outages
	for name, c := range map[string]struct {
		third control.Member
		wait  time.Duration
		want  api.State
	}{
		"all hosts are upgraded":     {control.Member{Status: model.HostAlive, Reads: fsm.FormatReads}, time.Minute, api.StateParked},
		"one stays off":              {control.Member{Status: "unknown"}, time.Minute, api.StateParked},
		"one never names its format": {control.Member{Status: model.HostAlive}, time.Minute, api.StateParked},
		"one runs the old program":   {control.Member{Status: model.HostAlive, Reads: older}, time.Hour, ""},
	} {
		t.Run(name, func(t *testing.T) {
			afterPowerCut(t, older, week, func(t *testing.T, r *controltest.Rig, id string) {
				r.Gossip.SetReads(controltest.HostID(0), fsm.FormatReads)
				r.Gossip.SetReads(controltest.HostID(1), fsm.FormatReads)
				r.Gossip.SetReads(controltest.HostID(2), c.third.Reads)
				r.Gossip.Set(controltest.HostID(2), c.third.Status)
				go r.Control.RunLeader(t.Context())
				time.Sleep(c.wait)
				wantOutcome(t, r, id, c.want)
			})
		})
	}
}

func TestSchedulesPruneNoCopyFromBeforeAnOutageForSevenDays(t *testing.T) {
	withData(t, "0s", func(t *testing.T, s *dataSite) {
		hourly := &api.Schedule{Every: "1h", Keep: 1}
		_, homes := s.lab(func(s *api.Spec) { s.Slot.For, s.HomeBackups, s.HomeSnapshots = "30d", hourly, hourly })
		s.pass(10)
		copies := func() (ids []string) {
			v := s.FSM.View()
			d, _ := v.DataVolume(homes)
			for _, snapshot := range v.ScheduledSnapshots(&d) {
				ids = append(ids, snapshot.ID)
			}
			for _, backup := range s.backupsOf(homes) {
				ids = append(ids, backup.ID)
			}
			return slices.Compact(ids)
		}
		old := copies()
		s.Outage(2 * time.Hour)
		s.pass(90)
		if got := copies(); len(got) != 4 || !slices.Equal([]string{got[0], got[2]}, old) {
			t.Errorf("there are the copies %v, want %v and the latest of each kind", got, old)
		}
		for _, h := range s.FSM.View().Hosts() {
			s.Gossip.SetClock(h.ID, 2*time.Hour+week)
		}
		s.pass(30)
		if got := copies(); len(got) != 2 {
			t.Errorf("after seven days there are the copies %v, want one of each kind", got)
		}
	})
}
