package fsm

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// tally sums the ledger of the project studio, of all times until now. It checks that RanEver agrees.
func (w *world) tally() (sum Tally) {
	for _, s := range w.f.View().Ledger("studio", time.Time{}, Forever, w.now) {
		sum = sum.Plus(s.Tally)
	}
	if nodes, cores := w.f.View().RanEver("studio", w.now); nodes != sum.Ran[SumNodes] || cores != sum.Ran[SumCores] {
		w.t.Fatalf("RanEver has %d node seconds and %d core seconds, and the ledger has %v", nodes, cores, sum.Ran)
	}
	return sum
}

// gains returns what the ledger gains while so much time passes.
func (w *world) gains(d time.Duration) Tally {
	w.t.Helper()
	a := w.tally()
	w.now = w.now.Add(d)
	unwritten := w.tally()
	w.must(ClockAdvance{})
	b := w.tally()
	if unwritten.Charged() != b.Charged() {
		w.t.Fatalf("%v is charged before the clock moves, and %v after", unwritten.Charged(), b.Charged())
	}
	return Tally{b.Booked.Plus(a.Booked, -1), b.Ran.Plus(a.Ran, -1), b.Refunded.Plus(a.Refunded, -1), b.Idle.Plus(a.Idle, -1)}
}

// labFor is what the three nodes of the lab come to in some seconds.
func labFor(s int64) Sum { return Sum{s, 3 * s, 3 * s, 3 * 1024 * s, 12 * 1024 * s} }

// runningFor returns a world in which the lab has just become active, 8 seconds late.
func runningFor(t *testing.T, slot time.Duration) *world {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, so: slot}))
	w.work(3, abc...)
	w.state("r1", api.StateActive)
	return w
}

// reports has host c say that compute-1 is in a state.
func (w *world) reports(state string) {
	w.t.Helper()
	rep := w.obedient("c")
	for i := range rep.Objects {
		if rep.Objects[i].Kind == model.KindNode {
			rep.Objects[i].State = state
		}
	}
	w.must(rep)
}

func TestLedgerBooksTheSlotUntilAnEarlyReleaseAndRefundsTheLateStart(t *testing.T) {
	w := runningFor(t, time.Hour)
	r := w.get("r1")
	late := r.ReadyAt.Unix() - r.Start.Unix()
	w.now = r.Start.Add(10 * time.Minute)
	w.must(ReservationRelease{ID: "r1"})
	w.work(3, abc...)
	want := Tally{Booked: labFor(600), Ran: labFor(w.period(0, 1).Ran.Seconds), Refunded: labFor(late)}
	if got := w.tally(); got != want || late == 0 {
		t.Fatalf("the ledger has %v, want %v", got, want)
	}
	w.pass(model.ClosedLife + time.Hour)
	if _, kept := w.f.View().Reservation("r1"); kept || w.tally() != want {
		t.Errorf("when the reservation is forgotten (%t) the ledger has %v, want %v", !kept, w.tally(), want)
	}
	for owner, cores := range map[string]int64{"": 3 * (600 - late), "op": 3 * (600 - late), "other": 0} {
		if got := w.f.View().Charged("studio", owner, epoch.Truncate(day), Forever, w.now).Of(calendar.Cores); got != cores {
			t.Errorf("owner %q is charged %d core seconds, want %d", owner, got, cores)
		}
	}
}

func TestLedgerRefundsOnlyFaultsOfVcn(t *testing.T) {
	lose := func(w *world) { w.must(HostStatusSet{Host: "c", Status: model.HostDead}) }
	loseFrontend := func(w *world) { w.must(HostStatusSet{Host: "a", Status: model.HostDead}) }
	boots := func(w *world) {
		lose(w)
		w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
		w.reports(model.ObjBooting)
	}
	for name, c := range map[string]struct {
		do    func(*world)
		nodes time.Duration // of the next hour
	}{
		"nothing happens":         {func(*world) {}, 0},
		"a host is lost":          {lose, time.Hour},
		"the node is back":        {func(w *world) { boots(w); w.reports(model.ObjReady) }, 0},
		"its guest stays unready": {boots, model.BootOwedMax},
		"its owner restarts it":   {func(w *world) { boots(w); w.must(power(api.PowerRestart, "compute-1")) }, 0},
		"the host of a disk is lost, in log format 7": {func(w *world) {
			w.format = formatFourthRelease // which refunds no worker for its frontend
			w.must(HostStatusSet{Host: "a", Status: model.HostDead})
			w.reports(model.ObjPaused)
		}, 2 * time.Hour},
		"the frontend is lost": {loseFrontend, 3 * time.Hour},
		"the frontend is lost, and a worker was stopped": {func(w *world) {
			w.must(power(api.PowerStop, "compute-1"))
			loseFrontend(w)
		}, 2 * time.Hour},
		"the frontend is back": {func(w *world) {
			loseFrontend(w)
			w.must(HostStatusSet{Host: "a", Status: model.HostAlive})
			w.work(1, abc...)
		}, 0},
		"a worker joins":          {func(w *world) { r := w.get("r1"); w.must(joining(unchanged(&r))) }, time.Hour},
		"stopped":                 {func(w *world) { w.must(power(api.PowerStop, "compute-1")); w.work(1, abc...) }, 0},
		"stopped, then lost":      {func(w *world) { w.must(power(api.PowerStop, "compute-1")); lose(w) }, 0},
		"restarted":               {func(w *world) { w.must(power(api.PowerRestart, "compute-1")); w.reports(model.ObjBooting) }, 0},
		"powered off from inside": {func(w *world) { w.reports(model.ObjOff) }, 0},
		"suspended from inside":   {func(w *world) { w.reports(model.ObjPaused); w.reports(model.ObjFailed) }, 0},
		"given a new disk":        {func(w *world) { w.must(reinstall("compute-1")); w.work(1, abc...) }, 0},
		"installed anew": {func(w *world) {
			r := w.get("r1")
			c := unchanged(&r)
			c.Reinstall, c.Binding = true, binding(&model.Reservation{ID: r.ID, Nodes: slices.Clone(r.Nodes)})
			for i := range c.Binding.Volumes {
				c.Binding.Volumes[i].ID += "-new"
			}
			w.must(c)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			w := runningFor(t, day)
			c.do(w)
			if got := time.Duration(w.gains(time.Hour).Refunded[SumNodes]) * time.Second; got != c.nodes {
				t.Errorf("%s of nodes are refunded in an hour, want %s", got, c.nodes)
			}
		})
	}
}

func TestLedgerChargesNothingForAClusterThatVcnFailsToProvision(t *testing.T) {
	for name, provisioned := range map[string]bool{"never begun": false, "begun": true} {
		w := formed(t)
		w.must(w.create(want{name: "lab", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, in: time.Minute, so: 2 * time.Hour}))
		if provisioned {
			w.pass(time.Minute)
			w.work(3, "a", "b")
		}
		w.gains(day)
		if got, want := w.tally(), (Tally{Booked: labFor(7200), Refunded: labFor(7200)}); got != want {
			t.Errorf("%s: the ledger has %v, want %v", name, got, want)
		}
	}
}

func TestLedgerHasParkedDisksAndDataVolumes(t *testing.T) {
	disks := func(gib, hours int64) Tally {
		s := Sum{SumStorage: gib * 1024 * hours * 3600}
		return Tally{Booked: s, Ran: s}
	}
	w, r := parkedLab(t)
	if got := w.gains(day); got != disks(12, 24) {
		t.Errorf("a parked day is %v", got)
	}
	w.must(resumeOf(&r, w.now, 2*time.Hour, time.Hour))
	if got := w.gains(time.Hour); got != disks(12, 1) {
		t.Errorf("an hour before it comes back is %v", got)
	}
	w = course(t, 0)
	w.now = w.now.Add(time.Hour)
	w.must(VolumeChange{ID: "d1", Modified: w.volume("course").Modified, SizeBytes: 20 * gib})
	w.now = w.now.Add(time.Hour)
	w.must(VolumeDelete{ID: "d1"})
	if w.gains(day); w.tally() != disks(30, 1) {
		t.Errorf("an hour of 10 GiB and one of 20 are %v", w.tally())
	}
}

func TestLedgerCutsAtMidnightAndKeepsEqualDaysAsOne(t *testing.T) {
	w := runningFor(t, 400*day)
	w.now = time.Date(2027, 1, 10, 6, 0, 0, 0, time.UTC)
	days := func() map[string]int64 {
		hours := map[string]int64{}
		for _, s := range w.f.View().Ledger("studio", time.Time{}, Forever, w.now) {
			for at, tally := range s.Days() {
				hours[at.Format(time.DateOnly)] += tally.Booked[SumClusters]
			}
		}
		return hours
	}
	for range 2 { // as it runs, and written down
		if d := days(); len(d) != 52 || d["2026-11-20"] != 15*3600 || d["2026-12-31"] != 24*3600 || d["2027-01-10"] != 6*3600 {
			t.Errorf("the days are %v", d)
		}
		w.must(ReservationRelease{ID: "r1"})
	}
	if row, _ := first[ledgerRow](w.f.View().reader, tabLedger, "id", key("studio", 202612, "op", "r1", "")); len(row.Runs) != 1 {
		t.Errorf("December has the runs %v", row.Runs)
	}
}

func TestLedgerSumsOldMonthsAndDropsThemAtLast(t *testing.T) {
	w := runningFor(t, time.Hour)
	w.pass(2 * time.Hour)
	w.work(3, abc...)
	w.must(w.lab("second"))
	w.pass(day)
	w.work(3, abc...)
	all := w.tally()
	first, second := Account{Project: "studio", Owner: "op", ID: "r1", Name: "lab"}, Account{Project: "studio", Owner: "op", ID: "r2", Name: "second"}
	for _, c := range []struct {
		at   string
		want []Account
	}{
		{"2027-02-28", []Account{first, second}},
		{"2027-03-01", []Account{{Project: "studio", Owner: "op"}}},
		{"2027-12-31", []Account{{Project: "studio", Owner: "op"}}},
		{"2028-01-01", []Account{{Project: "studio"}}},
		{"2036-12-31", []Account{{Project: "studio"}}},
		{"2037-01-01", nil},
	} {
		w.now, _ = time.Parse(time.DateOnly, c.at)
		w.must(ClockAdvance{})
		var got []Account
		for a := range w.f.View().Ledger("studio", time.Time{}, Forever, w.now) {
			got = append(got, a)
		}
		if got = slices.Compact(got); !slices.Equal(got, c.want) || got != nil && w.tally() != all {
			t.Errorf("on %s the ledger has %v with %v, want %v with %v", c.at, got, w.tally(), c.want, all)
		}
	}
}

func TestLedgerTakesOverThePeriodsOfARelease(t *testing.T) {
	for name, released := range map[string]bool{"it runs": false, "it has ended": true} {
		w := runningFor(t, 10*day)
		w.pass(3 * day)
		if released {
			w.must(ReservationRelease{ID: "r1"})
			w.work(3, abc...)
		}
		w.f, w.check = New(quiet()), false
		for _, l := range w.log {
			l.Data[0] = formatSecondRelease
			w.f.Apply(l)
		}
		if n := w.f.View().count(tabLedger); n != 0 {
			t.Fatalf("%s: old entries wrote %d rows", name, n)
		}
		equal := func(when string) {
			p := w.period(0, 1)
			if got, want := w.tally(), labFor(p.RanUntil(w.now).Seconds); got.Ran != want || got.Booked[SumClusters]-want[SumClusters] > 1 || got.Booked[SumCores] < want[SumCores] {
				t.Errorf("%s, %s: the ledger has %v, want %v", name, when, got, want)
			}
		}
		equal("before the upgrade")
		w.pass(day)
		w.must(ReservationRelease{ID: "r1"})
		w.work(3, abc...)
		equal("after it")
		all := w.tally()
		if w.pass(model.ClosedLife); w.tally() != all || w.f.View().count(tabReservations) != 0 {
			t.Errorf("%s: without the reservation the ledger has %v, want %v", name, w.tally(), all)
		}
	}
}
