package fsm

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func render(version, digest string, requires ...string) RollAdd {
	return RollAdd{model.AddedRoll{Name: "render", Version: version, Digest: digest, Requires: requires, Archive: []byte(digest), By: "op"}}
}

// farm is a cluster with the roll.
func (w *world) farm(name, roll string) ReservationBook {
	c := w.create(want{name: name, front: "a", workers: []string{"c"}, disks: []string{"a"}, so: time.Hour})
	r := &c.Reservations[0]
	r.Rolls = append(slices.Clone(r.Rolls), roll)
	r.Recipes = map[string]string{"frontend": "farm-f", "worker": "farm-w"}
	c.Images = []ImageWant{{Recipe: "farm-f", Appliance: "frontend", Rolls: r.Rolls, Builder: "b"}, {Recipe: "farm-w", Appliance: "worker", Rolls: r.Rolls, Builder: "b"}}
	return c
}

func TestARollIsAddedOnceAndNeverReplaced(t *testing.T) {
	w := formed(t)
	w.must(RollsRegister{[]model.Roll{{Name: "slurm", Version: "1", Digest: "s"}}})
	w.must(render("1", "x"))
	mark := w.f.View().RollsMark()
	w.must(render("1", "x"))
	w.must(ClockAdvance{})
	if w.f.View().RollsMark() != mark {
		t.Error("the rolls are marked as changed, and are the same")
	}
	if res := w.do(render("1", "y")); !errors.Is(res.Err, ErrRollExists) {
		t.Errorf("another content: %v", res.Err)
	}
	if res := w.do(RollAdd{model.AddedRoll{Name: "slurm", Version: "1", Digest: "s", Archive: []byte("s")}}); !errors.Is(res.Err, ErrRollExists) {
		t.Errorf("a built-in roll: %v", res.Err)
	}
	w.must(render("2", "y"))
	if w.f.View().RollsMark() == mark {
		t.Error("another version leaves the mark as it was")
	}
	if all := w.f.View().AddedRolls(); len(all) != 2 || all[0].Digest != "x" || all[0].Added.Before(epoch) || all[1].ID() != "render@2" {
		t.Errorf("added rolls are %+v", all)
	}
}

func TestAddedRollsAreBounded_NoRace(t *testing.T) {
	w := formed(t)
	w.check = false // it would write 32 MiB after each
	c := render("1", "x")
	c.Roll.Archive = make([]byte, model.RollArchiveBytesMax+1)
	if res := w.do(c); !errors.Is(res.Err, ErrInvalid) {
		t.Errorf("a large roll: %v", res.Err)
	}
	c.Roll.Archive = c.Roll.Archive[:model.RollArchiveBytesMax]
	for i := range model.AddedRollsBytesMax / model.RollArchiveBytesMax {
		c.Roll.Version = strings.Repeat("1", i+1)
		w.must(c)
	}
	if res := w.do(render("2", "x")); !errors.Is(res.Err, ErrRollRoom) {
		t.Errorf("one more: %v", res.Err)
	}
}

// TestHostsAreToldOfTheAddedRollsThatTheyNeed: who builds, and who runs nodes.
func TestHostsAreToldOfTheAddedRollsThatTheyNeed(t *testing.T) {
	w := formed(t)
	w.must(render("1", "x"))
	w.must(render("2", "y"))
	w.must(w.farm("farm", "render@1"))
	want := []model.RollWork{{ID: "render@1", Digest: "x"}}
	if got := w.f.View().AssignmentFor("b").Rolls; !slices.Equal(got, want) {
		t.Errorf("the builder is told of %v, want %v", got, want)
	}
	w.work(3, abc...)
	for host, want := range map[string][]model.RollWork{"a": want, "b": nil, "c": want} {
		if got := w.f.View().AssignmentFor(host).Rolls; !slices.Equal(got, want) {
			t.Errorf("once it is built host %s is told of %v, want %v", host, got, want)
		}
	}
}

func TestARollStaysWhileItIsNeeded(t *testing.T) {
	w := formed(t)
	w.must(render("1", "x"))
	w.must(RollAdd{model.AddedRoll{Name: "farm", Version: "1", Digest: "f", Requires: []string{"render"}, Archive: []byte("f")}})
	refused := func(by string) {
		t.Helper()
		if res := w.do(RollRemove{Name: "render", Version: "1"}); !errors.Is(res.Err, ErrRollUsed) || !strings.Contains(res.Err.Error(), by) {
			t.Fatalf("error is %v, want that it is used by %s", res.Err, by)
		}
	}
	refused("roll farm@1")
	w.must(render("2", "y")) // which will do for the other roll
	c := w.farm("lab", "render@1")
	w.must(c)
	refused("reservation lab")
	w.work(3, abc...)
	w.must(ReservationRelease{ID: c.Reservations[0].ID})
	w.work(4, abc...)
	if r := w.get(c.Reservations[0].ID); r.State != api.StateEnded && r.State != api.StateCancelled {
		t.Fatalf("the cluster is %s", r.State)
	}
	w.must(RollRemove{Name: "render", Version: "1", By: "op"})
	w.must(RollRemove{Name: "render", Version: "1"})
	if res := w.do(RollRemove{Name: "render", Version: "3"}); !errors.Is(res.Err, ErrNotFound) {
		t.Errorf("a version that there never was: %v", res.Err)
	}
	if res := w.do(RollRemove{Name: "render", Version: "2"}); !errors.Is(res.Err, ErrRollUsed) {
		t.Errorf("the last version that another roll requires: %v", res.Err)
	}
	// A leader that planned before it knew is refused, and the name is free for another content.
	if res := w.do(w.farm("late", "render@1")); !errors.Is(res.Err, ErrRollGone) {
		t.Errorf("a reservation with a removed roll: %v", res.Err)
	}
	w.must(render("1", "z"))
	w.must(w.farm("again", "render@1"))
}

func TestABuildWithARemovedRollIsGivenUp(t *testing.T) {
	w := formed(t)
	w.must(render("1", "x"))
	w.must(ImageWant{Recipe: "r", Appliance: "worker", Rolls: []string{"base@1", "render@1"}, Builder: "b"})
	w.must(RollRemove{Name: "render", Version: "1"})
	if a := w.f.View().AssignmentFor("b"); len(a.Images)+len(a.Rolls) != 0 {
		t.Errorf("host b is still to build %+v of %+v", a.Images, a.Rolls)
	}
	if img, _ := w.f.View().Image("r"); img.State != model.ImageFailed || !strings.Contains(img.Message, "render@1 was removed") {
		t.Errorf("the image is %+v", img)
	}
}

// TestSnapshotHasAddedRolls only where there are some: others can be read by programs that know none.
func TestSnapshotHasAddedRolls(t *testing.T) {
	w := busy(t)
	w.must(render("1", "x"))
	saved := string(w.releasedBytes())
	if !strings.Contains(saved, `"Format":4,`) {
		t.Error("a state with added rolls has the format of states without")
	}
	g := New(quiet())
	if err := g.Restore(io.NopCloser(strings.NewReader(saved))); err != nil {
		t.Fatal(err)
	}
	if again := (&world{t: t, f: g}).releasedBytes(); string(again) != saved {
		t.Error("the restored state writes another snapshot")
	}
	w.must(RollRemove{Name: "render", Version: "1"})
	if s := string(w.releasedBytes()); !strings.Contains(s, `"Format":2,`) || strings.Contains(s, tabAddedRolls.name()) {
		t.Error("without added rolls the format is another than before")
	}
}
