package agent

import (
	"os"
	"testing"
	"testing/synctest"

	"vcn/fsm/model"
	"vcn/hostops/fake"
)

func TestFrontendHasTheImagesThatItServesAsDisks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		serve := func(generation uint64, state string, digests ...string) {
			as := r.cluster(generation, generation)
			as.Nodes[0].Serves = digests
			r.peer.set(as)
			r.await("the frontend to be "+state, func() bool {
				o := r.peer.last(model.KindNode)
				return o != nil && o.Generation == generation && (o.State == state || o.Message == state)
			})
		}
		serve(1, "the image that its workers install is being fetched", "elsewhere")
		serve(2, model.ObjReady, r.image.Digest)
		s, _ := r.host.Spec("res-1", "frontend")
		if len(s.Data) != 1 || !s.Data[0].ReadOnly || s.Data[0].Serial != "image-"+r.image.Digest[:14] {
			t.Fatalf("its disks: %+v", s.Data)
		}
		if info, err := os.Stat(s.Data[0].Disk.Path); err != nil || info.Size() != servedUnit {
			t.Errorf("the disk's file: %v, %v", info, err)
		}
		serve(3, model.ObjReady)
		if _, err := os.Stat(s.Data[0].Disk.Path); err == nil {
			t.Error("an image that is served no more keeps its file")
		}
	})
}
