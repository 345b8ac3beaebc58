package fsm

import (
	"errors"
	"slices"
	"testing"
	"time"

	"vcn/fsm/model"
)

// edition has the workers' image built anew.
func (w *world) edition(at string) string {
	recipe := "rec-w " + at
	w.must(ImageWant{Recipe: recipe, Appliance: "worker", Rolls: []string{"base@1"}, First: "rec-w", Edition: at, Builder: "b"})
	return recipe
}

// madeFrom returns the recipe of a node's disk.
func (w *world) madeFrom(reservation string, node int) string {
	v, _ := w.f.View().Volume(w.get(reservation).Nodes[node].Volume)
	return v.Recipe
}

func TestNewDisksAreClonedFromTheLatestImageThatIsBuilt(t *testing.T) {
	w, _ := running(t)
	later := w.edition("2026-12-02")
	w.must(reinstall("compute-0"))
	w.jobsOn("compute-0", model.ObjReady)
	off := w.obedient("b")
	off.Objects = slices.DeleteFunc(off.Objects, func(o model.Object) bool { return o.ID == later })
	w.must(off)
	if got := w.madeFrom("r1", 1); got != "rec-w" {
		t.Errorf("while the later image is being built, a new disk is made from %q", got)
	}
	w.work(3, abc...)
	w.must(reinstall("compute-1"))
	w.jobsOn("compute-1", model.ObjReady)
	w.work(1, "c")
	if got := w.madeFrom("r1", 2); got != later {
		t.Errorf("once it is built, a new disk is made from %q, want %q", got, later)
	}
	w.work(3, abc...)
	w.nodeIs("compute-1", model.NodeReady)
}

func TestHostsRemoveAnImageOnceNoDiskNeedsItAndThereIsALaterOne(t *testing.T) {
	w, _ := running(t)
	middle := w.edition("2026-12-02")
	w.work(2, abc...)
	last := w.edition("2026-12-03")
	w.work(2, abc...)
	for recipe, why := range map[string]string{"rec-w": "disks were cloned from it", last: "there is no later one"} {
		if res := w.do(ImageRetire{recipe}); !errors.Is(res.Err, ErrState) {
			t.Errorf("%s: %v, but %s", recipe, res.Err, why)
		}
	}
	w.over("r1")
	for _, recipe := range []string{"rec-w", middle} {
		w.must(ImageRetire{recipe})
	}
	if got := w.f.View().AssignmentFor("c").Retired; !slices.Equal(got, []string{"rec-w", middle}) {
		t.Errorf("hosts are to remove %q", got)
	}
	w.work(1, abc...)
	w.must(ImageRetire{middle})
	if res := w.do(ImageRetire{"rec-w"}); !errors.Is(res.Err, ErrState) {
		t.Errorf("the first image is retired twice: %v", res.Err)
	}
	if _, known := w.f.View().Image("rec-w"); !known {
		t.Error("the first image is forgotten, and reservations name it")
	}
	if _, known := w.f.View().Image(middle); known {
		t.Error("one between them is still known, though no host has it")
	}
}

func TestRecordsHaveTheEditionFromWhichNewDisksAreCloned(t *testing.T) {
	w, _ := running(t)
	latest := w.edition("2026-12-02")
	w.work(2, abc...)
	images := w.f.View().Records().Images
	if !slices.ContainsFunc(images, func(img model.Image) bool { return img.Recipe == latest }) {
		t.Errorf("%s is not among %+v", latest, images)
	}
}

// withRetiredImage returns a world in which the workers' first image is retired, and no host has the later edition.
func withRetiredImage(t *testing.T) *world {
	w, _ := running(t)
	w.edition("2026-12-02")
	w.work(2, abc...)
	w.over("r1")
	w.must(ImageRetire{"rec-w"})
	w.work(1, abc...)
	return w
}

func TestARetiredImageIsKeptWhenADiskNeedsItAfterAll(t *testing.T) {
	w := withRetiredImage(t)
	w.must(ImageAssign{"rec-w 2026-12-02", "b"})
	w.must(w.lab("again"))
	if got := w.madeFrom("r2", 1); got != "rec-w" {
		t.Fatalf("a disk is made from %q, want the one that is built", got)
	}
	if got := w.f.View().AssignmentFor("c").Retired; len(got) > 0 {
		t.Errorf("hosts remove %q", got)
	}
}

func TestARetiredImageIsKeptWhenItIsBuiltAgain(t *testing.T) {
	w := withRetiredImage(t)
	w.must(ImageAssign{"rec-w", "b"})
	if got := w.f.View().AssignmentFor("b").Retired; len(got) > 0 {
		t.Errorf("its builder removes %q", got)
	}
}

func TestAnImageThatNobodyHasUsedForAMonthIsRemovedAndBuiltAgainWhenItIsWanted(t *testing.T) {
	w, _ := running(t)
	w.over("r1")
	w.pass(model.ClosedLife - time.Hour)
	if res := w.do(ImageRetire{"rec-w"}); !errors.Is(res.Err, ErrState) {
		t.Fatalf("a reservation of this month names the image, and it is removed: %v", res.Err)
	}
	w.pass(2 * time.Hour)
	w.must(ImageRetire{"rec-w"})
	w.must(ImageWant{Recipe: "rec-w", Appliance: "worker", Rolls: []string{"base@1"}, Builder: "b"})
	if img, _ := w.f.View().Image("rec-w"); img.Retired {
		t.Errorf("it is wanted, and %+v", img)
	}
	if res := w.do(ImageRetire{"rec-w"}); !errors.Is(res.Err, ErrState) {
		t.Errorf("it is wanted since this minute, and it is removed: %v", res.Err)
	}
	w.work(2, abc...)
	if img, _ := w.f.View().Image("rec-w"); img.State != model.ImageReady {
		t.Errorf("it was wanted again, and is %+v", img)
	}
}

func TestTwoImagesCannotBeTheSameEdition(t *testing.T) {
	w, _ := running(t)
	w.edition("2026-12-02")
	res := w.do(ImageWant{Recipe: "rec-x", Appliance: "worker", First: "rec-w", Edition: "2026-12-02"})
	if !errors.Is(res.Err, ErrInvalid) {
		t.Errorf("another recipe is the same edition: %v", res.Err)
	}
}
