package fsm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

var courseAtData = api.VolumeMount{Name: "course", Mount: "/data"}

// withoutCourse returns a world with the data volume "course" on host b, and a running cluster that does not have it.
func withoutCourse(t *testing.T) *world {
	w := course(t, 0)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"b"}, so: 5 * time.Hour}))
	w.work(4, abc...)
	w.state("r1", api.StateActive)
	return w
}

func withCourse(t *testing.T) *world {
	w := withoutCourse(t)
	w.setVolumes(courseAtData)
	w.work(3, abc...)
	w.courseIs("disk frontend workers held")
	return w
}

func (w *world) setVolumes(mounts ...api.VolumeMount) {
	w.t.Helper()
	w.change(func(c *ReservationChange) { c.Spec.Volumes = mounts })
}

// courseIs checks who has the data volume, by the assignment of the frontend's host.
func (w *world) courseIs(want string) {
	w.t.Helper()
	a := w.f.View().AssignmentFor(w.get("r1").Nodes[0].Host)
	var has []string
	if len(a.Nodes[0].Data) > 0 {
		has = append(has, "disk")
	}
	for _, m := range a.Clusters["r1"].Mounts {
		if has = append(has, "frontend"); !m.FrontendOnly {
			has = append(has, "workers")
		}
	}
	if w.volume("course").Reservation == "r1" {
		has = append(has, "held")
	}
	if got := strings.Join(has, " "); got != want {
		w.t.Fatalf("the volume is %q, want %q: %+v", got, want, w.get("r1").Plugs)
	}
}

// replug gives a reservation one of the data volumes, or takes all from it.
func (h *history) replug(c *ReservationChange) {
	all := h.f.View().DataVolumes("")
	if len(c.Spec.Volumes) > 0 || len(all) == 0 {
		c.Spec.Volumes = nil
	} else if d := rapid.SampledFrom(all).Draw(h.rt, "volume"); d.Name != "" {
		c.Spec.Volumes = []api.VolumeMount{{Name: d.Name, Mount: "/" + d.Name}}
	}
}

func TestVolumeComesToTheFrontendBeforeTheWorkers(t *testing.T) {
	w := withoutCourse(t)
	w.setVolumes(courseAtData)
	w.work(2, "a", "c")
	w.courseIs("held")
	w.configIs("updating current")
	if !w.f.View().AssignmentFor("a").Nodes[0].Run {
		t.Error("the frontend could not restart while the volume is not served")
	}
	if text := w.f.View().Plugging(new(w.get("r1"))); text != "attaching volume course; waiting for host-b" {
		t.Errorf("its progress is %q", text)
	}
	w.work(1, "b")
	w.reportNodes("a", failing)
	w.courseIs("disk frontend held")
	w.work(1, "a")
	w.courseIs("disk frontend workers held")
	w.configIs("current updating")
	w.work(1, "c")
	w.configIs("current current")
}

func TestVolumeIsFreeOnlyWhenAllNodesHaveLetGo(t *testing.T) {
	w := withCourse(t)
	w.setVolumes()
	w.reportNodes("c", failing)
	w.work(2, "a", "b")
	w.courseIs("disk frontend held")
	r := w.get("r1")
	if text := w.f.View().Plugging(&r); text != "detaching volume course (compute-0: No space left on device)" {
		t.Errorf("it says %q", text)
	}
	if res := w.do(w.class("next", time.Hour, time.Hour)); !errors.Is(res.Err, ErrVolumeBooked) {
		t.Errorf("another cluster is promised a volume that is in use: %v", res.Err)
	}
	if res := w.do(VolumeDelete{ID: "d1"}); !errors.Is(res.Err, ErrVolumeBooked) {
		t.Errorf("it can be deleted: %v", res.Err)
	}
	w.work(1, "c")
	w.reportNodes("a", failing)
	w.courseIs("disk held")
	w.work(1, "a")
	w.courseIs("held")
	w.work(1, "a")
	w.courseIs("")
	w.must(w.class("next", time.Hour, time.Hour))
}

func TestVolumeThatIsBeingGivenBackCanStayUntilItsDiskGoes(t *testing.T) {
	w := withCourse(t)
	w.setVolumes()
	w.work(1, "c")
	w.setVolumes(courseAtData)
	w.work(1, "a")
	w.courseIs("disk frontend workers held")
	w.setVolumes()
	w.work(1, "c", "a")
	r := w.get("r1")
	c := unchanged(&r)
	c.Spec.Volumes = []api.VolumeMount{courseAtData}
	if res := w.do(c); !errors.Is(res.Err, ErrState) {
		t.Errorf("while its disk is being detached: %v", res.Err)
	}
}

func TestVolumeThatNoNodeHasSeenIsFreeAtOnce(t *testing.T) {
	w := withoutCourse(t)
	w.setVolumes(courseAtData)
	w.setVolumes()
	w.courseIs("")
}

func TestBusyVolumeIsFreeWhenItsClusterIsParked(t *testing.T) {
	w := withCourse(t)
	w.setVolumes()
	w.must(ReservationPark{ID: "r1", For: day})
	w.work(5, abc...)
	w.state("r1", api.StateParked)
	w.must(VolumeDelete{ID: "d1"})
}

func TestDisksOfAFrontendStayWhileItMigrates(t *testing.T) {
	w := withoutCourse(t)
	for _, name := range abc {
		h := testHost(name, api.ClassGateway, api.ClassCompute, api.ClassStorage)
		h.Platform = "epyc"
		w.must(HostRegister{h})
	}
	w.must(HostDrain{Host: "a", Reason: "a fan is loud"})
	w.must(NodesMove{Reservation: "r1", Modified: w.get("r1").Modified, Moves: []NodeMove{{Node: api.FrontendName, Host: "c", User: "u", Secret: "0123456789abcdef"}}})
	w.setVolumes(courseAtData)
	w.work(2, "a", "b")
	w.courseIs("held")
	w.work(5, abc...)
	if w.courseIs("disk frontend workers held"); w.get("r1").Nodes[0].Host != "c" {
		t.Errorf("the frontend is %+v", w.get("r1").Nodes[0])
	}
}

func TestFrontendIsToldOfASizeOnceTheVolumeHasIt(t *testing.T) {
	w := withCourse(t)
	serves := func(size int64) {
		rep := w.obedient("b")
		rep.Objects[slices.IndexFunc(rep.Objects, func(o model.Object) bool { return o.ID == "d1" })].SizeBytes = size
		w.must(rep)
	}
	told := func() int64 { return w.f.View().AssignmentFor("a").Clusters["r1"].Mounts[0].SizeBytes }
	serves(10 * gib)
	w.must(VolumeChange{ID: "d1", Modified: w.volume("course").Modified, SizeBytes: 20 * gib})
	w.work(1, "a")
	if w.configIs("updating current"); told() != 10*gib {
		t.Fatalf("before the volume has grown the frontend is told of %d bytes", told())
	}
	serves(20 * gib)
	if w.configIs("updating current"); told() != 20*gib {
		t.Fatalf("the frontend is told of %d bytes", told())
	}
	w.work(1, "a")
	w.configIs("current current")
}

func TestParkedClusterLosesTheDisksOfWorkersThatGo(t *testing.T) {
	w := withoutCourse(t)
	w.must(ReservationPark{ID: "r1", For: day})
	w.work(5, abc...)
	w.change(func(c *ReservationChange) { c.Nodes[1] = testNode(2, "", "", 1) })
	if got := fmt.Sprint(len(w.f.View().Volumes("r1")), len(w.f.View().AssignmentFor("b").Volumes)); got != "1 2" {
		t.Errorf("the cluster has, and its host keeps, %s volumes: want the frontend's, and the data volume beside it", got)
	}
}
