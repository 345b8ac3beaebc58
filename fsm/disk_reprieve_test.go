package fsm

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// outage lets time pass without a leader. It returns the end of the reprieve that follows a long one.
func (w *world) outage(d time.Duration) time.Time {
	w.t.Helper()
	w.now = w.now.Add(d)
	w.must(OutageNote{})
	w.must(ClockAdvance{})
	return w.now.Add(model.ReprieveLength)
}

// wantEvent fails unless the last event of a kind has a text in it.
func (w *world) wantEvent(kind, text string) {
	w.t.Helper()
	last := w.f.View().LastEvents(1, func(e *model.Event) bool { return e.Kind == kind })
	if len(last) == 0 || !strings.Contains(last[0].Message(), text) {
		w.t.Fatalf("the last event %s is %+v, want %q in it", kind, last, text)
	}
}

func TestClusterWhoseTimeEndedInAnOutageIsParkedForSevenDays(t *testing.T) {
	run := func(w *world) { w.work(3, abc...) }
	park := func(w *world) {
		run(w)
		w.must(ReservationPark{ID: "r1", For: day})
	}
	resume := func(w *world, in time.Duration) {
		park(w)
		run(w)
		w.must(resumeOf(new(w.get("r1")), w.now, in, time.Hour))
		w.bind()
	}
	for name, prepare := range map[string]func(*world){
		"provisioning":       func(*world) {},
		"active":             run,
		"in its grace":       func(w *world) { run(w); w.pass(8 * time.Hour) },
		"being parked":       park,
		"parked":             func(w *world) { park(w); run(w) },
		"booked again":       func(w *world) { resume(w, time.Hour) },
		"provisioning again": func(w *world) { resume(w, 0) },
		"after an outage":    func(w *world) { run(w); w.outage(day); run(w) },
	} {
		t.Run(name, func(t *testing.T) {
			w := formed(t)
			book := w.lab("lab")
			book.Reservations[0].Grace, book.Reservations[0].Spec.KeepAddress = time.Minute, true
			w.must(book)
			prepare(w)
			charged := w.tally().Charged()
			until := w.outage(60 * day)
			w.wantEvent("reservation.reprieved", until.Format(time.RFC3339))
			run(w)
			w.pass(until.Sub(w.now) - time.Second)
			r := w.state("r1", api.StateParked)
			address, _ := w.f.View().PromisedAddress(&r)
			if !r.ParkedUntil.Equal(until) || address.Until.Before(until) {
				t.Errorf("it has its disks until %s and its address until %s, want %s", r.ParkedUntil, address.Until, until)
			}
			if got := w.tally().Charged(); got != charged {
				t.Errorf("its charge went from %v to %v", charged, got)
			}
			w.pass(time.Second)
			run(w)
			w.state("r1", api.StateEnded)
		})
	}
}

func TestClusterThatAnOutageParkedBeforeItWasReadyCanBeResumed(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab"))
	w.outage(day)
	w.work(3, abc...)
	w.must(resumeOf(new(w.get("r1")), w.now, 0, 10*day))
	w.bind()
	w.work(4, abc...)
	w.state("r1", api.StateActive)
	w.pass(10 * day)
	w.work(3, abc...)
	w.state("r1", api.StateEnded)
}

func TestSlotThatEndsDuringAReprieveParksAndItsWarningsSaySo(t *testing.T) {
	w := runningFor(t, 2*day)
	w.pass(day)
	kept := "kept until " + w.outage(2*time.Hour).Format(time.RFC3339)
	if notice := w.get("r1").Notices[0].Text; !strings.Contains(notice, kept) {
		t.Errorf("its users still read %q", notice)
	}
	w.pass(21 * time.Hour)
	w.wantEvent("reservation.ends_soon", kept)
	w.pass(time.Hour)
	w.work(3, abc...)
	w.wantEvent("reservation.parked", kept)
}

func TestReprieveKeepsNothingThatIsReleasedDeletedOrNew(t *testing.T) {
	w := course(t, day)
	w.must(w.lab("released"))
	w.work(3, abc...)
	w.outage(2 * time.Hour)
	w.must(ReservationRelease{ID: "r1"})
	w.must(VolumeDelete{ID: "d1"})
	w.must(w.lab("new"))
	w.work(3, abc...)
	w.pass(8 * time.Hour)
	w.work(3, abc...)
	w.state("r1", api.StateEnded)
	w.state("r2", api.StateEnded)
	if w.assigned("b", "d1") {
		t.Error("the deleted volume stays")
	}
}

func TestDateOfACourseEndsInAnOutageAndItsHomesStay(t *testing.T) {
	w := course(t, day)
	date := w.class("date", 0, time.Hour)
	date.Reservations[0].Spec.Volumes[0].Mount = api.HomeMount
	w.must(date)
	w.work(4, abc...)
	w.must(CourseAccessSet{Course: "r1", Access: model.Access{Weekly: time.Hour}})
	until := w.outage(2 * day)
	w.work(4, abc...)
	w.state("r1", api.StateEnded)
	if got := w.volume("course").Expires; !got.Equal(until) {
		t.Errorf("the homes expire at %s, want %s", got, until)
	}
}

func TestVolumeOutlastsAnOutageBySevenDaysFreeOfCharge(t *testing.T) {
	for name, prepare := range map[string]func(*world){
		"free":            func(*world) {},
		"deleted":         func(w *world) { w.keepDeleted(day); w.must(VolumeDelete{ID: "d1"}) },
		"overdue":         func(w *world) { w.must(w.class("class", 2*day, time.Hour)); w.pass(day) },
		"in use":          func(w *world) { w.must(w.class("class", 0, time.Hour)); w.work(4, abc...) },
		"after an outage": func(w *world) { w.outage(2 * day) },
	} {
		t.Run(name, func(t *testing.T) {
			w := course(t, day)
			w.work(1, abc...)
			prepare(w)
			charged := w.tally().Charged()
			until := w.outage(3 * day)
			w.work(4, abc...)
			w.pass(until.Sub(w.now) - time.Second)
			if v, _ := w.f.View().DataVolume("d1"); !w.assigned("b", "d1") || !v.Expires.Equal(until) {
				t.Fatalf("want it kept until %s: %+v", until, v)
			}
			if got := w.tally().Charged(); got != charged {
				t.Errorf("the charge went from %v to %v", charged, got)
			}
			w.pass(time.Second)
			w.work(4, abc...)
			if w.assigned("b", "d1") {
				t.Error("it stays after the reprieve")
			}
		})
	}
}

func TestReprieveOverbooksAStoreAndSaysSo(t *testing.T) {
	w := formed(t)
	w.must(VolumeCreate{ID: "d1", Name: "large", Project: "studio", Host: "b", SizeBytes: 99 * gib, Expires: w.now.Add(day)})
	w.must(w.create(want{name: "next", front: "a", workers: []string{"c"}, disks: []string{"b"}, in: 3 * day, so: time.Hour}))
	until := w.outage(2 * day)
	w.wantEvent("volume.expires_soon", until.Format(time.RFC3339))
	w.wantEvent("host.short", "host-b")
	w.wantEvent("reservation.missing_resources", "next")
}

func TestQuotaCountsTheAddedDaysBeforeTheClusterIsParked(t *testing.T) {
	w := formed(t)
	w.quota(api.Quota{Storage: gibs(12)})
	w.must(w.trio("first", 0, day))
	w.work(3, abc...)
	w.outage(2 * time.Hour)
	w.beyondQuota(w.trio("early", 2*day, time.Hour), "12GiB of storage")
	w.must(w.trio("later", model.ReprieveLength, time.Hour))
}

func TestRunThatEndsDuringAReprieveKeepsOnlyDisksThatExisted(t *testing.T) {
	for name, c := range map[string]struct {
		startsIn, slot time.Duration
		want           api.State
	}{
		"active":                   {0, day, api.StateParked},
		"active beyond seven days": {0, 10 * day, api.StateParked},
		"only booked":              {3 * time.Hour, day, api.StateEnded},
	} {
		t.Run(name, func(t *testing.T) {
			w := formed(t)
			book := w.trio("lab", c.startsIn, c.slot)
			book.Reservations[0].Spec.Run = &api.Run{Command: []string{"make"}}
			w.must(book)
			w.work(3, abc...)
			until := w.outage(2 * time.Hour)
			w.pass(time.Hour)
			w.work(3, abc...)

			report := w.obedient("a")
			for i, o := range report.Objects {
				if o.Kind == model.KindNode {
					report.Objects[i].Run = model.RunReport{State: api.RunSucceeded, Started: true}
				}
			}
			w.must(report)
			w.must(RunEnd{ID: "r1"})
			w.work(3, abc...)
			if r := w.state("r1", c.want); c.want == api.StateParked && !r.ParkedUntil.Equal(until) {
				t.Errorf("it has its disks until %s, want %s", r.ParkedUntil, until)
			}
		})
	}
}
