package agent

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops/fake"
	"vcn/hostops/hosttest"
)

// imported makes an assignment of the rig one of an imported image.
func imported(as model.Assignment, restarts uint64) model.Assignment {
	c := as.Clusters[res]
	c.Imported, c.UserData, c.Secrets = true, "#!/bin/true", map[string][]byte{"base/hostkey/frontend.pub": []byte("ssh-ed25519 AAAA")}
	c.Notices = []model.NoticeWork{{ID: "end", Text: "it ends"}}
	as.Clusters[res], as.Nodes[0].Imported, as.Nodes[0].Restarts = c, true, restarts
	as.Nodes[0].UEFI = true
	return as
}

func TestANodeOfAnImportedImageGetsNoCommandsAndANewSeedAtEachStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		var err error
		if r.image, err = r.host.Images().TakeDisk(t.Context(), hosttest.DiskOf(bytes.NewReader(hosttest.RawDisk(4096)))); err != nil {
			t.Fatal(err)
		}
		seedHas := func(text string) bool {
			iso, _ := os.ReadFile(filepath.Join(r.agent.nodesDir(), res, "frontend", "seed-1.iso"))
			return bytes.Contains(iso, []byte(text))
		}
		r.spaceEvery, r.inUseEvery = time.Minute, InUseEvery
		r.peer.set(imported(r.cluster(1, 1), 0))
		r.start()
		defer r.end()
		r.awaitNode(model.ObjReady)
		if spec, _ := r.host.Spec(res, "frontend"); !spec.UEFI {
			t.Error("the machine has no UEFI")
		}
		if r.node().Config != "" || !seedHas("#!/bin/true") {
			t.Errorf("the node is %+v, or its seed lacks the user data", r.node())
		}
		r.peer.set(imported(r.draining(2, "compute-2"), 0))
		r.await("the node to lack the change", func() bool { return r.node().Config == api.ConfigDeferred })
		time.Sleep(10 * time.Minute)
		if o := r.drained("compute-2"); o.State != model.ObjReady || seedHas("compute-1") {
			t.Errorf("the drain is %+v, or the seed has changed under the node", o)
		}
		r.peer.set(imported(r.grown(3, 1, 3), 1))
		r.await("the node to have the change", func() bool { return r.node().State == model.ObjReady && r.node().Config == "" })
		if n := r.calls("Guests."); n > 0 || !seedHas("compute-1") {
			t.Errorf("%d commands were run in it, or its seed is old", n)
		}
	})
}
