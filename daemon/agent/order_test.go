package agent

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

func TestFrontendsDiskIsClonedBeforeThoseOfItsWorkers(t *testing.T) {
	in := diffInput{live: true, seen: seen{
		volumes: map[string]hostops.Volume{},
		images:  map[string]hostops.Image{"sha": {Digest: "sha", Root: "/images/sha/root.img"}},
	}}
	for _, v := range []struct{ id, reservation, node string }{
		{"v-1", "res-1", "compute-0"}, {"v-2", "res-1", api.FrontendName}, {"v-3", "res-2", "compute-0"},
	} {
		in.assign.Volumes = append(in.assign.Volumes, model.VolumeWork{ID: v.id, Reservation: v.reservation, Node: v.node, SizeBytes: 1, ImageDigest: "sha"})
	}
	clones := func() (ids []string) {
		for _, act := range diffVolumes(in) {
			if act.run != nil {
				ids = append(ids, act.object.ID)
			}
		}
		return ids
	}
	if got := clones(); len(got) != 2 || got[0] != "v-2" || got[1] != "v-3" {
		t.Errorf("%v are cloned first, want the frontend's and that of a cluster whose frontend's disk is elsewhere", got)
	}
	in.seen.volumes["v-2"] = hostops.Volume{ID: "v-2", SizeBytes: 1}
	if got := clones(); len(got) != 2 || got[0] != "v-1" {
		t.Errorf("once the frontend has its disk, %v are cloned, want the workers'", got)
	}
}

func TestOnlyRetiredImagesThatNothingNeedsAreRemoved(t *testing.T) {
	in := diffInput{live: true, seen: seen{images: map[string]hostops.Image{
		"old": {Digest: "old", Recipe: "worker", Root: "/r"}, "used": {Digest: "used", Recipe: "frontend", Root: "/r"}, "spare": {Digest: "spare", Recipe: "login", Root: "/r"},
	}}}
	in.assign.Images = []model.ImageWork{{Recipe: "frontend", Digest: "used"}}
	in.assign.Retired = []string{"frontend", "worker"}
	for _, live := range []bool{true, false} {
		in.live = live
		for _, act := range diffImages(in) {
			if want := live && act.object.Digest == "old"; (act.run != nil) != want {
				t.Errorf("live %t: image %s is removed: %t, want %t", live, act.object.Digest, act.run != nil, want)
			}
		}
	}
}
