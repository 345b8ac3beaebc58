package fsm

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func TestOutageIsRefundedOnceAndDoesNotCountAsRun(t *testing.T) {
	w := runningFor(t, day)
	w.must(HostStatusSet{Host: "c", Status: model.HostDead}) // its node is refunded already
	w.pass(time.Hour)
	want := w.tally().Plus(Tally{Booked: labFor(300), Refunded: labFor(300)})
	w.outage(5 * time.Minute)
	w.must(OutageNote{})
	if got := w.tally(); got != want {
		t.Errorf("the ledger has %v, want %v", got, want)
	}
	w.wantEvent("site.outage", "for 5m,")
}

func TestBootAfterAnOutageIsRefundedForAWhile(t *testing.T) {
	w := runningFor(t, day)
	w.outage(5 * time.Minute)
	w.reports(model.ObjOff)
	w.reports(model.ObjBooting)
	if got := time.Duration(w.gains(time.Hour).Refunded[SumNodes]) * time.Second; got != model.BootOwedMax {
		t.Errorf("%s are refunded, want %s", got, model.BootOwedMax)
	}
}

func TestOutageOfAnHourPostponesNothing(t *testing.T) {
	w := runningFor(t, time.Hour)
	w.outage(time.Hour)
	w.work(3, abc...)
	w.state("r1", api.StateEnded)
}

// reportQuiet has all hosts say that nobody uses their nodes.
func (w *world) reportQuiet() {
	for _, host := range abc {
		report := w.obedient(host)
		for i := range report.Objects {
			report.Objects[i].Quiet = true
		}
		w.must(report)
	}
}

func TestOutageIsNoIdleTime(t *testing.T) {
	w := runningFor(t, 10*day)
	policy := Policy{}.OrDefault()
	policy.IdleAfter = time.Hour
	w.must(PolicySet{Policy: policy})
	w.reportQuiet()
	w.pass(time.Hour)
	w.must(IdleStep{ID: "r1"})
	w.outage(day)
	if idle := w.get("r1").Idle; !idle.Since.Equal(w.now) || !idle.ParkAt.IsZero() {
		t.Errorf("at %s it is idle: %+v", w.now, idle)
	}
}
