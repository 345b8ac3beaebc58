package fsm

import (
	"errors"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// running is an active lab with a change to make of it.
func running(t *testing.T) (*world, ReservationChange) {
	w := formed(t)
	w.must(w.lab("lab"))
	w.work(3, abc...)
	r := w.state("r1", api.StateActive)
	return w, unchanged(&r)
}

// drains reports what the frontend's host says of the jobs on compute-1.
func (w *world) drains(state string) {
	rep := w.obedient("a")
	for i := range rep.Objects {
		if rep.Objects[i].Kind == model.KindDrain {
			rep.Objects[i].State = state
		}
	}
	w.must(rep)
}

func TestWorkerThatLeavesIsStoppedOnlyWhenItsJobsAreKnown(t *testing.T) {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1", By: w.now.Add(time.Hour)}}
	w.must(c)
	stopped := func() bool { return w.get("r1").Nodes[2].Power.Off }
	w.drains(model.ObjWaiting)
	w.now = w.now.Add(2 * time.Hour)
	w.must(ClockAdvance{})
	w.drains(model.ObjWaiting)
	if stopped() {
		t.Fatal("its deadline is over and its jobs are not known: it is stopped")
	}
	w.must(HostStatusSet{Host: "a", Status: model.HostDead})
	if stopped() {
		t.Fatal("its frontend is lost: it is stopped")
	}
	w.must(HostStatusSet{Host: "a", Status: model.HostAlive})
	w.drains(model.ObjWorking)
	if !stopped() {
		t.Fatal("its deadline is over and jobs are known to run: it is not stopped")
	}
	w.work(3, abc...)
	if r := w.get("r1"); len(r.Nodes) != 2 || len(r.Conditions) > 0 {
		t.Fatalf("%+v", r)
	}
}

// TestWhatTheFrontendSaidBeforeDoesNotStopAWorker: idle was said when it was to
// leave before; since then it stayed, and may have jobs.
func TestWhatTheFrontendSaidBeforeDoesNotStopAWorker(t *testing.T) {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	rep := w.obedient("a")
	for i := range rep.Objects {
		if rep.Objects[i].Kind == model.KindNode {
			rep.Objects[i].State = model.ObjBooting // so that its word does not count
		}
	}
	w.must(rep)
	r := w.get("r1")
	c = unchanged(&r)
	c.Leave = nil
	w.must(c)
	r = w.get("r1")
	c = unchanged(&r)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	rep.Objects = slices.Clone(rep.Objects)
	for i := range rep.Objects {
		if rep.Objects[i].Kind == model.KindNode {
			rep.Objects[i].State = model.ObjReady
		}
	}
	w.must(rep) // it has not seen the new request
	if n := w.get("r1").Nodes[2]; n.LeftIndex != 0 || n.Power.Off {
		t.Fatalf("stopped by an old word: %+v", n)
	}
	w.work(3, abc...)
	if r := w.get("r1"); len(r.Nodes) != 2 {
		t.Fatalf("%d nodes", len(r.Nodes))
	}
}

func TestLeavingCanBeTakenBackUntilTheWorkerIsStopped(t *testing.T) {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	w.drains(model.ObjWorking)
	r := w.get("r1")
	c = unchanged(&r)
	c.Leave = nil
	w.must(c)
	w.work(1, abc...)
	if n := w.get("r1").Nodes[2]; n.Leaving || n.State != model.NodeReady {
		t.Fatalf("%+v", n)
	}
	r = w.get("r1")
	c = unchanged(&r)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	w.work(1, "a", "c")
	r = w.get("r1")
	c = unchanged(&r)
	c.Leave = nil
	if res := w.do(c); !errors.Is(res.Err, ErrState) {
		t.Fatalf("taken back after it was stopped: %v", res.Err)
	}
}

func TestGrownClusterTakesTheNewWorkersInAlsoWhileItsFrontendIsLost(t *testing.T) {
	w, c := running(t)
	w.must(HostStatusSet{Host: "a", Status: model.HostDead})
	r := w.get("r1")
	c = unchanged(&r)
	n := testNode(3, "c", "b", 1)
	c.Nodes = append(c.Nodes, n)
	c.Binding = binding(&model.Reservation{ID: "r1", Modified: c.Modified, Nodes: []model.Node{n}})
	w.must(c)
	w.must(HostStatusSet{Host: "a", Status: model.HostAlive})
	w.work(4, abc...)
	r = w.state("r1", api.StateActive)
	if got := r.Nodes[3]; got.State != model.NodeReady || got.Joining || got.PrivateIP == "" || len(r.Conditions) > 0 {
		t.Fatalf("%+v, conditions %+v", got, r.Conditions)
	}
}

func TestClusterGrowsWhileTheDiskOfAWorkerThatLeftIsStillThere(t *testing.T) {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	w.work(1, "a") // no job runs on it
	w.work(2, "c") // it is stopped; a has its disk
	r := w.get("r1")
	if n := r.Nodes[2]; n.Storage != "a" || n.State != model.NodeGone {
		t.Fatalf("%+v", n)
	}
	w.must(joining(unchanged(&r), Leave{Node: "compute-1"}))
	w.work(4, abc...)
	if r := w.get("r1"); len(r.Nodes) != 3 || r.Nodes[2].Name != "compute-2" || r.Nodes[2].State != model.NodeReady {
		t.Fatalf("%+v", r.Nodes)
	}
}

func TestWorkerGoesOnUntilTheOneThatTakesItsPlaceIsReady(t *testing.T) {
	for _, overdue := range []bool{false, true} {
		w, c := running(t)
		w.must(joining(c, Leave{Node: "compute-1", By: w.now.Add(time.Hour)}))
		if w.drained() > 0 {
			t.Fatal("it is drained at once")
		}
		if overdue {
			w.now = w.now.Add(2 * time.Hour)
			w.must(ClockAdvance{})
			if w.drained() == 0 {
				t.Error("its deadline is over, and it is not drained")
			}
			continue
		}
		w.work(6, abc...)
		if r := w.get("r1"); len(r.Nodes) != 3 || r.Nodes[2].Name != "compute-2" {
			t.Errorf("%+v", r.Nodes)
		}
	}
}

// joining is a change with one worker more, while others leave.
func joining(c ReservationChange, leave ...Leave) ReservationChange {
	n := testNode(len(c.Nodes), "c", "b", 1)
	c.Nodes = append(c.Nodes, n)
	c.Binding = binding(&model.Reservation{ID: c.ID, Modified: c.Modified, Nodes: []model.Node{n}})
	c.Leave = leave
	return c
}

// drained is how many workers the frontend is to drain.
func (w *world) drained() int { return len(w.f.View().AssignmentFor("a").Clusters["r1"].Drain) }

func TestWordFromBeforeAWorkerWasGivenJobsAgainDoesNotStopIt(t *testing.T) {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	late := w.obedient("a") // idle; under way to the leader
	r := w.get("r1")
	w.must(joining(unchanged(&r), Leave{Node: "compute-1"})) // compute-1 is given jobs again
	if w.drained() > 0 {
		t.Fatal("drained")
	}
	w.must(late)
	r = w.get("r1")
	c = unchanged(&r)
	c.Leave = []Leave{{Node: "compute-1"}, {Node: "compute-2"}} // the new one is not wanted after all
	w.must(c)
	if n := w.get("r1").Nodes[2]; n.LeftIndex != 0 {
		t.Errorf("stopped: %+v", n)
	}
	w.work(4, abc...)
	if r := w.get("r1"); len(r.Nodes) != 2 {
		t.Errorf("in the end there are %d nodes, want 2", len(r.Nodes))
	}
}

func TestWorkerThatIsGivenJobsAgainDoesNotSayThatItDrains(t *testing.T) {
	w, c := running(t)
	c.Leave = []Leave{{Node: "compute-1"}}
	w.must(c)
	w.drains(model.ObjWorking)
	r := w.get("r1")
	w.must(joining(unchanged(&r), Leave{Node: "compute-1"}))
	w.must(w.obedient("a"))
	if n := w.get("r1").Nodes[2]; n.State != model.NodeReady {
		t.Errorf("it says %s: %s", n.State, n.Message)
	}
}

func TestWorkerWhoseDeadlineIsOverIsDrainedWhateverElseChanges(t *testing.T) {
	w, c := running(t)
	by := w.now.Add(time.Hour)
	w.must(joining(c, Leave{Node: "compute-1", By: by}))
	w.now = w.now.Add(2 * time.Hour)
	w.must(ClockAdvance{})
	w.drains(model.ObjWaiting)
	if w.drained() != 1 {
		t.Fatal("not drained")
	}
	r := w.get("r1")
	c = unchanged(&r)
	c.End = c.End.Add(time.Hour)
	w.must(c)
	if w.drained() != 1 {
		t.Error("an extension gives it jobs again")
	}
}

func TestChangeThatComesAgainUnderItsKeyIsMadeOnce(t *testing.T) {
	w, c := running(t)
	c.End, c.Requested = c.End.Add(time.Hour), model.Requested{Key: "k", RequestHash: []byte("longer")}
	again := c
	again.End = c.End.Add(time.Hour)
	first := w.must(c).Reservation
	again.Modified = first.Modified // planned on what the first one made
	if r := w.must(again).Reservation; r == nil || !r.End.Equal(c.End) || r.Modified != first.Modified {
		t.Errorf("repeated, it answers %+v; want what the first one made", r)
	}
	again.RequestHash = []byte("other")
	if res := w.do(again); !errors.Is(res.Err, ErrKeyReused) {
		t.Errorf("another change under its key: %v", res.Err)
	}
	w.pass(model.KeyLife + time.Second)
	if r := w.get("r1"); r.End.Equal(again.End) {
		t.Error("it was made twice")
	}
}

func TestRefusedChangeMayBeMadeLaterUnderItsKey(t *testing.T) {
	w, c := running(t)
	c.Requested = model.Requested{Key: "k", RequestHash: []byte("longer")}
	bad := c
	bad.Modified--
	if res := w.do(bad); !errors.Is(res.Err, ErrChanged) {
		t.Fatalf("error %v", res.Err)
	}
	c.End = c.End.Add(time.Hour)
	if r := w.must(c).Reservation; !r.End.Equal(c.End) {
		t.Errorf("it ends at %v, want %v", r.End, c.End)
	}
}

func TestRefusedExtensionLeavesAllAsItWas(t *testing.T) {
	w, c := running(t)
	w.must(w.create(want{name: "next", front: "a", workers: []string{"c"}, disks: []string{"b"}, in: 9 * time.Hour, so: time.Hour, cpus: 8}))
	c.End = c.End.Add(time.Hour) // verify compares: a refusal leaves nothing
	if res := w.do(c); !errors.Is(res.Err, ErrNoCapacity) {
		t.Fatalf("extended: %v", res.Err)
	}
	c.End = c.End.Add(-15 * time.Minute)
	w.must(c)
}

// TestWhoRunsOnAHostThatShrankMayStillBeRenamedAndShortened, but not take more.
func TestWhoRunsOnAHostThatShrankMayStillBeRenamedAndShortened(t *testing.T) {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"b"}, so: 8 * time.Hour, cpus: 6}))
	w.work(3, abc...)
	h, _ := w.f.View().Host("c")
	h.CPUs = 4
	w.must(HostRegister{h})
	r := w.get("r1")
	c := unchanged(&r)
	c.Name, c.End = "other", c.End.Add(-time.Hour)
	w.must(c)
	r = w.get("r1")
	c = unchanged(&r)
	c.End = c.End.Add(2 * time.Hour)
	if res := w.do(c); !errors.Is(res.Err, ErrNoCapacity) {
		t.Fatalf("extended: %v", res.Err)
	}
	w.must(ReservationRelease{ID: "r1"})
	w.work(3, abc...)
	if h, _ := w.f.View().Host("c"); h.Short != "" {
		t.Fatalf("all is given back, and the host %s", h.Short)
	}
}

func TestChangedRollsReachNewDisksAndOldOnesKeepTheirImage(t *testing.T) {
	w, c := running(t)
	c.Recipes = map[string]string{"frontend": "rec-f", "worker": "rec-w2"}
	c.Images = []ImageWant{{Recipe: "rec-w2", Appliance: "worker", Builder: "a"}}
	n := testNode(3, "c", "b", 1)
	c.Nodes = append(c.Nodes, n)
	c.Binding = binding(&model.Reservation{ID: "r1", Modified: c.Modified, Nodes: []model.Node{n}})
	w.must(c)
	w.work(4, abc...)
	have := map[string]bool{}
	for _, i := range w.f.View().AssignmentFor("c").Images {
		have[i.Recipe] = true
	}
	for _, n := range w.f.View().AssignmentFor("c").Nodes {
		want := map[string]string{"compute-1": "dig-rec-w", "compute-2": "dig-rec-w2"}[n.Node]
		if n.ImageDigest != want || !n.Run {
			t.Errorf("%s boots %s, want %s", n.Node, n.ImageDigest, want)
		}
	}
	if !have["rec-w"] || !have["rec-w2"] {
		t.Errorf("c has images %v, and boots from both", have)
	}
}

func TestReinstalledClusterHasNewDisksAndComesBack(t *testing.T) {
	w, c := running(t)
	before := w.f.View().Volumes("r1")
	c.Reinstall = true
	blank := slices.Clone(c.Nodes)
	for i := range blank {
		blank[i].Volume = ""
	}
	c.Binding = binding(&model.Reservation{ID: "r1", Modified: c.Modified, Nodes: blank})
	w.must(c)
	w.state("r1", api.StateProvisioning)
	w.work(3, abc...)
	w.state("r1", api.StateActive)
	for _, v := range before {
		if _, ok := w.f.View().Volume(v.ID); ok {
			t.Errorf("volume %s is still there", v.ID)
		}
	}
}

func TestHoldOfAlternativesHoldsTheLargerOfThem(t *testing.T) {
	w := formed(t)
	w.bigHold("h1", 8, 6)
	if b := w.f.View().Used("c"); b[calendar.Cores] != 8 {
		t.Fatalf("%d cores of c are held, want the larger of 8 and 6", b[calendar.Cores])
	}
	c := w.lab("lab")
	if res := w.do(c); !errors.Is(res.Err, ErrNoCapacity) {
		t.Fatalf("booked over a hold: %v", res.Err)
	}
	c.Hold = "h1"
	w.must(c)
	if res := w.do(HoldRelease{ID: "h1"}); !errors.Is(res.Err, ErrNotFound) {
		t.Fatalf("a hold that was taken: %v", res.Err)
	}
}

func TestExpiredHoldIsNotTakenAlsoBeforeTheClockHasRemovedIt(t *testing.T) {
	w := formed(t)
	w.bigHold("h1", 4)
	w.now = w.now.Add(time.Hour)
	c := w.lab("lab")
	c.Hold = "h1"
	if res := w.do(c); !errors.Is(res.Err, ErrNoHold) {
		t.Fatalf("taken: %v", res.Err)
	}
	w.pass(time.Second)
	if n := len(w.f.View().Holds()) + len(w.f.View().Bookings()); n != 0 {
		t.Fatalf("%d holds and bookings are left", n)
	}
}

// bigHold holds offers of a lab with so many cores each, for half an hour.
func (w *world) bigHold(id string, cpus ...int) {
	h := model.Hold{ID: id, Project: "studio", Expires: w.now.Add(30 * time.Minute)}
	for i, n := range cpus {
		r := w.create(want{name: "x", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, so: 8 * time.Hour, cpus: n}).Reservations[0]
		h.Offers = append(h.Offers, model.HeldOffer{ID: id + string(rune('a'+i)), Spec: r.Spec,
			Parts: []model.Promise{{Start: r.Start, End: r.End, Provision: r.Provision, Nodes: r.Nodes}}})
	}
	w.must(HoldPlace{Hold: h})
}

func TestWhoWasPassedTooOftenInTheWaitlistLetsNobodyBy(t *testing.T) {
	w := formed(t)
	wait := func(name string) model.Reservation {
		c := w.lab(name)
		c.Bind, c.Reservations[0].State = nil, api.StateWaitlisted
		c.Reservations[0].Wait = &model.Wait{Earliest: w.now, Latest: w.now.Add(24 * time.Hour), Length: time.Hour}
		return *w.must(c).Reservation
	}
	claim := func(r model.Reservation, in time.Duration) error {
		start := w.now.Add(in)
		return w.do(ReservationClaim{ID: r.ID, Modified: r.Modified, Start: start, End: start.Add(time.Hour), Provision: start,
			Seats: []model.Seat{{Host: "a", Storage: "a"}, {Host: "b", Storage: "b"}, {Host: "c", Storage: "b"}}, Passed: []string{"r1"}}).Err
	}
	first := wait("first")
	for i := range model.PassedMax {
		r := wait("n" + string(rune('a'+i)))
		if err := claim(r, time.Minute); err != nil {
			t.Fatalf("%d were let by, then: %v", i, err)
		}
		w.must(ReservationRelease{ID: r.ID})
	}
	r := wait("last")
	if err := claim(r, time.Minute); !errors.Is(err, ErrTurn) {
		t.Fatalf("passed once more: %v", err)
	}
	if got := w.get(first.ID); got.Wait.Passed != model.PassedMax {
		t.Fatalf("passed %d times", got.Wait.Passed)
	}
	direct := w.lab("direct") // what only ends a hold is no offer
	hold := model.Hold{ID: "h", Project: "studio", Expires: w.now.Add(time.Hour), Offers: []model.HeldOffer{{ID: "o", Offer: api.Offer{Kind: api.OfferExact}, Spec: direct.Reservations[0].Spec,
		Parts: []model.Promise{{Start: w.now.Add(30 * time.Hour), End: w.now.Add(31 * time.Hour), Provision: w.now.Add(30 * time.Hour), Nodes: direct.Reservations[0].Nodes}}}}}
	w.must(HoldPlace{Hold: hold})
	direct.Hold, direct.Passed = hold.ID, []string{"r1"}
	if res := w.do(direct); !errors.Is(res.Err, ErrTurn) {
		t.Fatalf("booked directly, with a hold of its name: %v", res.Err)
	}
	direct.Taken = true
	w.must(direct)
	if got := w.get(first.ID); got.Wait.Passed != model.PassedMax {
		t.Fatalf("counted %d times", got.Wait.Passed)
	}
	if res := w.do(ReservationClaim{ID: r.ID, Modified: r.Modified, Start: w.now.Add(25 * time.Hour), End: w.now.Add(26 * time.Hour), Provision: w.now.Add(25 * time.Hour),
		Seats: []model.Seat{{Host: "a", Storage: "a"}, {Host: "b", Storage: "b"}, {Host: "c", Storage: "b"}}}); !errors.Is(res.Err, ErrInvalid) {
		t.Fatalf("claimed outside its window: %v", res.Err)
	}
}

func TestPromiseOnADeadHostSaysSoUntilItIsReseated(t *testing.T) {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"b"}, in: 5 * time.Hour, so: time.Hour}))
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	r := w.get("r1")
	if len(r.Conditions) != 1 || r.Conditions[0].Type != model.CondMissing {
		t.Fatalf("conditions %+v", r.Conditions)
	}
	w.must(ReservationReseat{Moves: []Move{{"r1", r.Modified, []model.Seat{{Host: "a", Storage: "b"}, {Host: "b", Storage: "b"}}}}, Why: "host-c is dead"})
	r = w.get("r1")
	if len(r.Conditions) != 1 || r.Conditions[0].Type != model.CondChanged || r.Nodes[1].Host != "b" {
		t.Fatalf("conditions %+v, nodes %+v", r.Conditions, r.Nodes)
	}
}

func TestQuestionThatComesAgainUnderItsKeyHoldsOnce(t *testing.T) {
	w := formed(t)
	ask := func(id, hash string) error {
		r := w.lab("lab").Reservations[0]
		return w.do(HoldPlace{Hold: model.Hold{ID: id, Project: "studio", Requested: model.Requested{Key: "k", RequestHash: []byte(hash)}, Expires: w.now.Add(30 * time.Minute),
			Offers: []model.HeldOffer{{ID: id + "-1", Spec: r.Spec, Parts: []model.Promise{{Start: r.Start, End: r.End, Provision: r.Provision, Nodes: r.Nodes}}}}}}).Err
	}
	held := func() string {
		h, _ := w.f.View().HoldByKey("studio", "k")
		return h.ID
	}
	if err := ask("h1", "when"); err != nil {
		t.Fatal(err)
	}
	if err := ask("h2", "when"); err != nil || held() != "h1" || len(w.f.View().Holds()) != 1 {
		t.Errorf("repeated: %v, %s answers it", err, held())
	}
	if err := ask("h3", "other"); !errors.Is(err, ErrKeyReused) {
		t.Errorf("another question under its key: %v", err)
	}
	w.now = w.now.Add(time.Hour) // over, and still there
	if err := ask("h4", "other"); err != nil || held() != "h4" || len(w.f.View().Holds()) != 1 {
		t.Errorf("after its time: %v, %s answers it", err, held())
	}
	if err := CheckInvariants(w.f.View()); err != nil {
		t.Error(err)
	}
}
