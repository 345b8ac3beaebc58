package fsm

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func rocky(recipe, project string) ImageImport {
	return ImageImport{Recipe: recipe, Digest: "dig-" + recipe, Host: "c", Name: "rocky", Project: project, DiskBytes: 2 * gib, SizeBytes: gib}
}

// ofImage is the cluster r1 with an imported image.
func (w *world) ofImage(recipe string) ReservationBook {
	c := w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a"}, so: time.Hour})
	r := &c.Reservations[0]
	r.Spec.Image, r.Rolls, r.Recipes, c.Images = "rocky", nil, map[string]string{"frontend": recipe, "worker": recipe}, nil
	return c
}

func (w *world) keepersAre(want ...string) {
	w.t.Helper()
	var got []string
	for _, h := range w.f.View().Hosts() {
		if len(w.f.View().AssignmentFor(h.ID).Images) > 0 {
			got = append(got, h.ID)
		}
	}
	if !slices.Equal(got, want) {
		w.t.Fatalf("%v keep the image, want %v", got, want)
	}
}

func TestAnImportedImageIsKeptOnTwoLivingHostsAndNeverRetired(t *testing.T) {
	w := formed(t)
	w.must(HostReport{Host: "c", Objects: []model.Object{{Kind: model.KindImage, ID: "i1", State: model.ObjReady, Digest: "dig-i1"}}}) // it may come first
	w.must(rocky("i1", ""))
	w.must(rocky("i1", ""))
	w.keepersAre("a", "c")
	w.work(1, "a", "c")
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.keepersAre("a", "b")
	if from := w.f.View().AssignmentFor("b").Images[0].Sources; !slices.Equal(from, []string{"a"}) {
		t.Errorf("b fetches it from %v", from)
	}
	w.pass(2 * model.ClosedLife)
	w.refusedWith(ErrState, ImageRetire{Recipe: "i1"})
	w.forget("a")
	w.forget("c")
	w.refusedWith(ErrState, ImageAssign{Recipe: "i1", Builder: "b"})
	if img, ok := w.f.View().ImportedImage("any", "rocky"); !ok || w.f.View().ImageLives(img, w.now) {
		t.Errorf("without its hosts the image is %+v", img)
	}
}

func TestAnImportedImageIsItsOwnersAndStaysWhileItIsUsed(t *testing.T) {
	w := formed(t)
	w.must(rocky("theirs", "rival"))
	w.refusedWith(ErrNameTaken, rocky("i2", "rival"))
	large := rocky("i2", "rival")
	large.Name, large.SizeBytes = "large", int64(api.ImportProjectMax)
	w.refusedWith(ErrImageRoom, large)
	w.refusedWith(ErrProjectUsed, ProjectRemove{Name: "rival"})
	w.refusedWith(ErrUnknownImage, w.ofImage("theirs"))
	w.refusedWith(ErrNotFound, ImageRemove{Name: "rocky"})

	w.must(rocky("i1", ""))
	book := w.ofImage("i1")
	w.must(book)
	w.refusedWith(ErrImageUsed, ImageRemove{Name: "rocky"})
	w.over(book.Reservations[0].ID)
	w.must(ImageRemove{Name: "rocky"})
	w.refusedWith(ErrUnknownImage, w.ofImage("i1"))
	if gone := w.f.View().AssignmentFor("c").Retired; !slices.Equal(gone, []string{"i1"}) {
		t.Errorf("c removes %v", gone)
	}
	w.work(1, "a", "b", "c")
	w.must(ImageRetire{Recipe: "i1"})
	w.must(rocky("i3", ""))
}

func TestANodeOfAnImportedImageLacksAChangeUntilItRestarts(t *testing.T) {
	w := formed(t)
	w.must(rocky("i1", ""))
	w.must(w.ofImage("i1"))
	w.bind()
	w.work(4, "a", "b", "c")
	w.state("r1", api.StateActive)
	oldSeed := func(o *model.Object) { o.Config = api.ConfigDeferred }
	w.reportNodes("c", oldSeed) // as after a migration
	w.configIs("current current")
	w.addUser("ben")
	w.reportNodes("a", oldSeed)
	w.reportNodes("c", oldSeed)
	w.pass(2 * model.UpdateMax)
	w.configIs("deferred deferred")
	w.work(1, "a")
	w.configIs("current deferred")
}

func TestAnImportThatNoHostReportsIsLostWithoutAnotherCommand(t *testing.T) {
	w := formed(t)
	w.must(rocky("i1", ""))
	v := w.f.View()
	img, _ := v.ImportedImage("any", "rocky")
	if soon, late := v.ImageLives(img, w.now), v.ImageLives(img, w.now.Add(2*importNews)); !soon || late {
		t.Errorf("it lives at once: %v, and when its report is overdue: %v", soon, late)
	}
}
