package fsm

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// withHomes is an active lab whose homes have a disk of their own. Host c builds for it.
func withHomes(t *testing.T, edit func(*model.Reservation)) *world {
	w := formed(t)
	c := w.lab("lab")
	c.Reservations[0].Nodes[0].HomeBytes = gib
	if edit != nil {
		edit(&c.Reservations[0])
	}
	w.must(c)
	w.work(4, abc...)
	w.state("r1", api.StateActive)
	return w
}

// software changes the lab to the recipes with a suffix, which host c builds. "" are its first ones.
func (w *world) software(suffix string, plan model.Rollout) {
	w.t.Helper()
	r := w.get("r1")
	c := unchanged(&r)
	c.Rolls, c.Recipes, c.Rollout = []string{"base@1" + suffix}, map[string]string{"frontend": "rec-f" + suffix, "worker": "rec-w" + suffix}, &plan
	for _, a := range []string{"frontend", "worker"} {
		c.Images = append(c.Images, ImageWant{Recipe: c.Recipes[a], Appliance: a, Rolls: c.Rolls, Builder: "c"})
	}
	w.must(c)
}

// wantDisks checks the recipes of the lab's disks, and the state of its rollout.
func (w *world) wantDisks(recipes, state string) {
	w.t.Helper()
	r, v := w.get("r1"), w.f.View()
	var have []string
	for _, n := range r.Nodes {
		disk, _ := v.Volume(n.Volume)
		have = append(have, disk.Recipe)
	}
	now := api.Rollout{}
	if p := v.Rollout(&r); p != nil {
		now = *p
	}
	if strings.Join(have, " ") != recipes || now.State != state || (r.Rollout == nil) != (state == "") {
		w.t.Fatalf("its disks are of %v and its rollout is %+v, want %s and %q", have, now, recipes, state)
	}
}

// busy lets the hosts work while the frontend's host gives one answer about a node.
func (w *world) busy(node, state string) {
	w.t.Helper()
	for range 4 {
		w.jobsOn(node, state)
		w.work(1, "b", "c")
	}
}

func TestOtherSoftwareReachesWorkersOneByOneAndTheFrontendWhenAsked(t *testing.T) {
	w := withHomes(t, nil)
	before := w.get("r1")
	homes, _ := w.f.View().HomeDisk(&before)
	w.software("2", model.Rollout{})
	w.work(2, "a", "b")
	w.wantDisks("rec-f rec-w rec-w", api.RolloutBuilding)
	if w.drained() > 0 {
		t.Error("a worker is drained before its image is built")
	}
	w.busy("compute-0", model.ObjWorking)
	w.wantDisks("rec-f rec-w rec-w", api.RolloutRenewing)
	if n := w.f.View().AssignmentFor("b").Nodes[0]; w.drained() != 1 || !slices.Equal(n.Rolls, []string{"base@1"}) {
		t.Errorf("%d workers are drained, and the first one has the rolls %v", w.drained(), n.Rolls)
	}
	w.work(10, abc...)
	w.wantDisks("rec-f rec-w2 rec-w2", api.RolloutWaiting)
	w.must(reinstall("frontend"))
	w.busy("frontend", model.ObjWorking)
	w.wantDisks("rec-f rec-w2 rec-w2", api.RolloutRenewing)
	w.work(5, abc...)
	w.wantDisks("rec-f2 rec-w2 rec-w2", "")
	r := w.get("r1")
	front := w.nodeIs("frontend", model.NodeReady)
	now, _ := w.f.View().HomeDisk(&r)
	if !front.Successor || front.Renews() || front.PublicIP != before.Nodes[0].PublicIP || now.ID != homes.ID || !now.Made || now.Generation <= homes.Generation || w.drained() > 0 {
		t.Errorf("the frontend is %+v, with the homes %+v", front, now)
	}
}

func TestFailedBuildLeavesEveryNodeAndChangingBackEndsTheRollout(t *testing.T) {
	w := withHomes(t, nil)
	w.software("2", model.Rollout{})
	w.must(reinstall("frontend"))
	rep := w.obedient("c")
	for i := range rep.Objects {
		if o := &rep.Objects[i]; o.ID == "rec-f2" {
			*o = model.Object{Kind: model.KindImage, ID: o.ID, State: model.ObjFailed, Message: "the script fails", Lasting: true}
		}
	}
	w.must(rep)
	w.must(reinstall("compute-1"))
	w.work(5, abc...)
	w.wantDisks("rec-f rec-w rec-w", api.RolloutFailed)
	if n := w.nodeIs("frontend", model.NodeReady); n.Queued != nil || !strings.Contains(n.Unrenewed, "cannot be built") {
		t.Errorf("the frontend is %+v", n)
	}
	w.software("", model.Rollout{})
	w.wantDisks("rec-f rec-w rec-w", "")
}

func TestChangingBackGivesADrainedWorkerJobsAgain(t *testing.T) {
	w := withHomes(t, nil)
	w.software("2", model.Rollout{})
	w.busy("compute-0", model.ObjWorking)
	w.software("", model.Rollout{})
	w.wantDisks("rec-f rec-w rec-w", "")
	if n := w.nodeIs("compute-0", model.NodeReady); n.Renews() || w.drained() > 0 {
		t.Errorf("it is %+v", n)
	}
}

func TestWorkerThatDoesNotComeBackHoldsUpTheOthersUntilTheSoftwareChangesAgain(t *testing.T) {
	w := withHomes(t, nil)
	w.software("2", model.Rollout{})
	w.work(1, "c", "a", "b")
	for range 4 {
		w.says("b", model.ObjBooting, true)
		w.work(1, "a", "c")
	}
	w.wantDisks("rec-f rec-w2 rec-w", api.RolloutRenewing)
	w.software("", model.Rollout{})
	w.work(5, abc...)
	w.wantDisks("rec-f rec-w rec-w", "")
}

func TestWorkersWaitForAFrontendThatTheyNeed(t *testing.T) {
	for name, netboot := range map[string]bool{"for its rolls": false, "for their image": true} {
		t.Run(name, func(t *testing.T) {
			w := withHomes(t, func(r *model.Reservation) { r.Nodes[1].Netboot, r.Nodes[2].Netboot = netboot, netboot })
			w.software("2", model.Rollout{FrontendFirst: !netboot})
			w.work(2, abc...)
			r := w.get("r1")
			c := unchanged(&r)
			n := testNode(3, "c", "b", 1)
			n.Netboot = netboot
			c.Nodes, c.Binding = append(c.Nodes, n), binding(&model.Reservation{ID: "r1", Modified: c.Modified, Nodes: []model.Node{n}})
			w.must(c)
			w.work(4, abc...)
			w.wantDisks("rec-f rec-w rec-w rec-w", api.RolloutWaiting)
			w.must(reinstall("frontend"))
			w.work(2, "a")
			if serves := w.f.View().AssignmentFor("a").Nodes[0].Serves; slices.Contains(serves, "dig-rec-w2") != netboot {
				t.Errorf("the new frontend serves %v", serves)
			}
			w.work(18, abc...)
			w.wantDisks("rec-f2 rec-w2 rec-w2 rec-w2", "")
		})
	}
}

func TestParkedClusterIsRenewedAfterItIsResumed(t *testing.T) {
	w := withHomes(t, nil)
	seats := []model.Seat{}
	for _, n := range w.get("r1").Nodes {
		seats = append(seats, n.Seat())
	}
	w.must(ReservationPark{ID: "r1", For: 24 * time.Hour})
	w.work(5, abc...)
	w.software("2", model.Rollout{})
	w.work(1, abc...)
	w.wantDisks("rec-f rec-w rec-w", api.RolloutWaiting)
	r := w.state("r1", api.StateParked)
	b := binding(&r)
	w.must(ReservationResume{ID: "r1", Modified: r.Modified, Spec: r.Spec, Start: w.now, Provision: w.now, End: w.now.Add(time.Hour), Seats: seats, Bind: &b})
	w.work(14, abc...)
	w.wantDisks("rec-f rec-w2 rec-w2", api.RolloutWaiting)
}

func TestFrontendKeepsItsDiskUnlessItHasPacked(t *testing.T) {
	w := withHomes(t, nil)
	old := w.nodeIs("frontend", model.NodeReady)
	keeps := func(why string) {
		t.Helper()
		if n := w.get("r1").Nodes[0]; n.Volume != old.Volume || n.Renews() || !strings.Contains(n.Unrenewed, why) || w.drained() > 0 {
			t.Fatalf("it is %+v, want it to say %q", n, why)
		}
	}
	w.must(reinstall("frontend"))
	w.busy("frontend", model.ObjWaiting)
	w.nodeIs("frontend", model.NodeReady)
	if res := w.do(power(api.PowerRestart, "frontend")); !errors.Is(res.Err, ErrState) {
		t.Errorf("a restart while it packs: %v", res.Err)
	}
	w.jobsOn("frontend", model.ObjFailed)
	keeps("could not pack")
	w.must(reinstall("frontend"))
	w.must(power(api.PowerStop, "frontend"))
	w.work(2, abc...)
	keeps("stopped")
	if res := w.do(reinstall("frontend")); !errors.Is(res.Err, ErrState) {
		t.Errorf("a frontend that is off cannot pack: %v", res.Err)
	}
}

// restoredInHandover is a lab whose restored state has a frontend that has packed, while its host has run the successor.
func restoredInHandover(t *testing.T) (*world, model.Node) {
	w := withHomes(t, nil)
	w.must(reinstall("frontend"))
	w.jobsOn("frontend", model.ObjReady)
	old := w.nodeIs("frontend", model.NodeStopping)
	w.beginCensus()
	w.reportWith("a", model.Object{Kind: model.KindNode, ID: "r1/frontend", Reservation: "r1", Node: "frontend", State: model.ObjKept, Generation: old.Generation + 1})
	return w, old
}

func TestRestoredFrontendPacksAgainAfterItsSuccessorHasRun(t *testing.T) {
	w, old := restoredInHandover(t)
	w.busy("frontend", model.ObjWorking)
	if n := w.nodeIs("frontend", model.NodeReady); n.Volume != old.Volume {
		t.Fatalf("it has lost its disk while it packs: %+v", n)
	}
	w.work(5, abc...)
	if n := w.nodeIs("frontend", model.NodeReady); n.Volume == old.Volume || n.Renews() {
		t.Errorf("it has packed, and is %+v", n)
	}
}

func TestHandoverGoesOnWithoutADiskThatIsLost(t *testing.T) {
	w, old := restoredInHandover(t)
	renewed := func() bool {
		w.reportWith("a", model.Object{Kind: model.KindVolume, ID: old.Volume, State: model.ObjFailed, Message: model.DataGone},
			model.Object{Kind: model.KindNode, ID: "r1/frontend", State: model.ObjWaiting, Generation: w.get("r1").Nodes[0].Generation})
		return w.get("r1").Nodes[0].Volume != old.Volume
	}
	if renewed() {
		t.Fatal("the disk is given up while another host may have it")
	}
	if w.must(RemovalsAllow{By: "op"}); !renewed() {
		t.Errorf("it waits for a disk that is lost: %+v", w.get("r1").Nodes[0])
	}
}

func TestFrontendThatDoesNotComeBackGetsAnotherDiskWithoutPacking(t *testing.T) {
	w := withHomes(t, nil)
	w.must(reinstall("frontend"))
	w.work(3, "a")
	w.says("a", model.ObjBooting, true)
	hangs := w.nodeIs("frontend", model.NodeBooting)
	w.pass(model.RestartMax)
	if r := w.get("r1"); len(r.Conditions) == 0 {
		t.Error("it is not degraded")
	}
	again := reinstall("frontend")
	again.Volumes[0].ID = "third"
	w.must(again)
	w.says("a", model.ObjBooting, true)
	w.work(4, abc...)
	if n := w.nodeIs("frontend", model.NodeReady); !hangs.Renewed || n.Volume != "third" || n.Renews() {
		t.Errorf("%+v became %+v", hangs, n)
	}
}
