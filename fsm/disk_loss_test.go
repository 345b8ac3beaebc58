package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// losses returns the texts of the events that say "lost", without those of a degraded cluster.
func (w *world) losses() (texts []string) {
	for _, e := range w.f.View().Events(0, 10000, "") {
		if (e.Kind == "node.disk_lost" || e.Kind == "volume.lost") && strings.Contains(e.Message(), " is lost") {
			texts = append(texts, strings.SplitN(e.Message(), " is lost", 2)[0])
		}
	}
	slices.Sort(texts)
	return texts
}

func TestEachLossOfAForgottenHostIsToldOnce(t *testing.T) {
	w := formed(t)
	w.must(VolumeCreate{ID: "d", Name: "course", Project: "studio", Owner: "op", Host: "b", SizeBytes: gib})
	runs := w.booked(want{name: "runs", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 8 * time.Hour})
	kept := w.booked(want{name: "kept", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 8 * time.Hour})
	w.booked(want{name: "fails", front: "a", workers: []string{"c"}, disks: []string{"b", "a"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	w.must(ReservationPark{ID: kept, For: 24 * time.Hour})
	w.work(4, "a", "b", "c")
	w.forget("b")
	w.must(ReservationPark{ID: runs, For: 24 * time.Hour})
	w.work(4, "a", "c")
	w.state(runs, api.StateParked)
	want := []string{"Data volume course", "The disk of node compute-0 of cluster kept", "The disk of node compute-0 of cluster runs", "The disk of node frontend of cluster fails"}
	if got := w.losses(); !slices.Equal(got, want) {
		t.Errorf("lost are %q, want %q", got, want)
	}
}

func TestVolumesThatTheirHostDoesNotFindAreToldAsLost(t *testing.T) {
	w := formed(t)
	w.must(VolumeCreate{ID: "d", Name: "course", Project: "studio", Owner: "op", Host: "b", SizeBytes: gib})
	id := w.booked(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a", "b"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	report := HostReport{Host: "b", Applied: w.f.View().Index()}
	for _, volume := range []string{"d", w.state(id, api.StateActive).Nodes[1].Volume} {
		report.Objects = append(report.Objects, model.Object{Kind: model.KindVolume, ID: volume, Generation: 1, State: model.ObjFailed, Message: model.DataGone})
	}
	w.must(report)
	w.must(report)
	if got, want := w.losses(), []string{"Data volume course", "The disk of node compute-0 of cluster lab"}; !slices.Equal(got, want) {
		t.Errorf("lost are %q, want %q", got, want)
	}
	if d, _ := w.f.View().DataVolume("d"); w.f.View().DataLost(d) == "" {
		t.Error("the data volume does not count as lost")
	}
}

func TestOwnerOfAMissingVolumeIsToldOfItsBackup(t *testing.T) {
	w := formed(t)
	w.must(VolumeCreate{ID: "d", Name: "course", Project: "studio", Owner: "op", Host: "b", SizeBytes: gib})
	w.work(2, "b")
	w.must(VolumeBackup{ID: "copy", Volume: "d", Host: "b"})
	for _, kind := range []string{model.KindOutgoing, model.KindIncoming, model.KindBackup} {
		x, _ := w.f.View().Transfer("copy")
		id := map[string]string{model.KindOutgoing: "d", model.KindIncoming: "copy", model.KindBackup: "copy"}[kind]
		w.reportWith("b", model.Object{Kind: kind, ID: id, State: model.ObjReady, Migration: x.Try.Index, SizeBytes: gib, Digest: "4f2a91c7"})
	}
	w.reportWith("b", model.Object{Kind: model.KindVolume, ID: "d", Generation: 1, State: model.ObjFailed, Message: model.DataGone})
	w.wantEvent("volume.lost", "before the loss (vcnctl volume restore course)")
}

func TestMissingHomesAreToldAsALostVolume(t *testing.T) {
	w := withHomes(t, nil)
	homes, _ := w.f.View().HomesOf(new(w.get("r1")))
	w.reportWith(homes.Location().Server(), model.Object{Kind: model.KindVolume, ID: homes.ID, Generation: homes.Generation, State: model.ObjFailed, Message: model.DataGone})
	w.wantEvent("volume.lost", "the homes of cluster")
}

func TestLostVolumeIsRefilledAlthoughItsStoreWasCopyingIt(t *testing.T) {
	w := formed(t)
	w.must(VolumeCreate{ID: "d", Name: "course", Project: "studio", Owner: "op", Host: "b", SizeBytes: gib})
	w.work(2, "b")
	w.must(VolumeCreate{ID: "e", Name: "copy", Project: "studio", Owner: "op", Host: "b", SizeBytes: gib, From: "d"})
	w.must(HostStatusSet{Host: "b", Status: model.HostDead})
	w.must(HostForget{Host: "b", Notice: "signed", KeepsClusters: true})
	w.must(VolumeRefill{Volume: "d", Host: "a"})
	if lost := w.f.View().LostVolumes(); len(lost) != 1 || lost[0].Name != "copy" {
		t.Errorf("lost are %+v, want the copy", lost)
	}
}
