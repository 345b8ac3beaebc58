package agent

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

const homesID = "v-homes"

// blank is an assignment of a data volume that no cluster uses.
func blank(version uint64, size int64) model.Assignment {
	return model.Assignment{Version: version, Host: "h1", Volumes: []model.VolumeWork{{ID: homesID, Blank: true, SizeBytes: size, Generation: version}}}
}

// volume is the data volume as its host has it.
func (r *rig) volume() (hostops.Volume, bool) {
	r.t.Helper()
	all, err := r.host.Volumes().List(r.t.Context())
	if err != nil {
		r.t.Fatal(err)
	}
	i := slices.IndexFunc(all, func(v hostops.Volume) bool { return v.ID == homesID })
	if i < 0 {
		return hostops.Volume{}, false
	}
	return all[i], true
}

func (r *rig) exports() []hostops.ExportStatus {
	r.t.Helper()
	all, err := r.host.Targets().List(r.t.Context())
	if err != nil {
		r.t.Fatal(err)
	}
	return all
}

// serveDataVolume has the host make the data volume with 1 GiB, and serve it to another host.
func (r *rig) serveDataVolume() {
	r.t.Helper()
	as := blank(1, 1<<30)
	as.Volumes[0].Access = []model.AccessWork{{Host: "h2", Addr: "192.0.2.2", User: "h2", Secret: secretOf(1)}}
	r.peer.set(as)
	r.await("it to be served", func() bool { return len(r.exports()) == 1 })
}

func TestDataVolumeIsMadeServedGrownAndKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.peer.set(blank(1, 1<<30))
		r.await("the volume to be ready", func() bool { return r.peer.stateOf(model.KindVolume) == model.ObjReady })
		if v, ok := r.volume(); !ok || v.SizeBytes != 1<<30 || len(r.exports()) != 0 {
			t.Fatalf("%+v, served %+v", v, r.exports())
		}

		as := blank(2, 1<<30)
		as.Volumes[0].Made = true
		as.Volumes[0].Access = []model.AccessWork{{Host: "h2", Addr: "192.0.2.2", User: "h2", Secret: secretOf(2)}}
		r.peer.set(as)
		r.await("it to be served", func() bool { x := r.exports(); return len(x) == 1 && x[0].Generation == 2 })

		sizes := r.calls("Targets.Resize")
		grown := as
		grown.Version, grown.Volumes = 3, slices.Clone(as.Volumes)
		grown.Volumes[0].SizeBytes = 2 << 30
		r.host.Fail("Targets.Resize", 1, hostops.ErrBusy)
		r.peer.set(grown)
		r.await("it to grow and its initiators to be told", func() bool {
			v, _ := r.volume()
			return v.SizeBytes == 2<<30 && r.calls("Targets.Resize") >= sizes+2
		})

		idle := blank(4, 2<<30)
		idle.Volumes[0].Made = true
		r.peer.set(idle)
		r.await("it to be withdrawn", func() bool { return len(r.exports()) == 0 })
		if _, ok := r.volume(); !ok {
			t.Error("it is gone with the cluster that used it")
		}
		r.await("it to be ready", func() bool { return r.peer.stateOf(model.KindVolume) == model.ObjReady })

		if err := r.host.Volumes().Remove(t.Context(), homesID); err != nil {
			t.Fatal(err)
		}
		r.await("its loss to be reported", func() bool {
			o := r.peer.last(model.KindVolume)
			return o != nil && o.State == model.ObjFailed && strings.Contains(o.Message, "gone")
		})
		if _, ok := r.volume(); ok {
			t.Error("a lost volume was made anew")
		}
		r.peer.set(model.Assignment{Version: 5, Host: "h1"})
		r.await("everything to go", r.nothingLeft)
	})
}

// TestDataVolumeIsCopiedWhenNobodyIsServedTheOther: who is served it may still write.
func TestDataVolumeIsCopiedWhenNobodyIsServedTheOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.serveDataVolume()

		const copyID = "v-copy"
		made := func() bool {
			all, err := r.host.Volumes().List(t.Context())
			return err == nil && slices.ContainsFunc(all, func(v hostops.Volume) bool { return v.ID == copyID })
		}
		as := blank(2, 1<<30)
		as.Volumes[0].Made = true
		as.Volumes = append(as.Volumes, model.VolumeWork{ID: copyID, Blank: true, Copy: homesID, SizeBytes: 1 << 30, Generation: 1})
		r.host.Fail("Targets.Withdraw", 3, hostops.ErrBusy)
		r.peer.set(as)
		r.await("the copy", func() bool {
			if made() && len(r.exports()) != 0 {
				t.Fatal("it was copied while it was served")
			}
			return made()
		})
	})
}

// A snapshot has the size that its original had when it was asked for.
func TestDataVolumeGrowsOnlyAfterItIsCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		r.serveDataVolume() // that delays the copy

		const copyID = "v-copy"
		as := blank(2, 2<<30)
		as.Volumes[0].Made = true
		as.Volumes = append(as.Volumes, model.VolumeWork{ID: copyID, Blank: true, Copy: homesID, SizeBytes: 1 << 30, Generation: 1})
		r.peer.set(as)
		r.await("it to grow", func() bool {
			v, _ := r.volume()
			return v.SizeBytes == 2<<30
		})
		all, err := r.host.Volumes().List(t.Context())
		if !slices.ContainsFunc(all, func(v hostops.Volume) bool { return v.ID == copyID && v.SizeBytes == 1<<30 }) {
			t.Errorf("volumes %+v, %v; want a copy of 1 GiB", all, err)
		}
	})
}

// withData gives the rig's node two data volumes: one of its own host, one of the storage host.
func (r *remoteRig) withData(version, generation uint64) model.Assignment {
	r.t.Helper()
	as := r.cluster(version, generation)
	as.Volumes = append(as.Volumes, model.VolumeWork{ID: "v-local", Blank: true, SizeBytes: 1 << 30, Generation: generation})
	as.Nodes[0].Data = []model.DiskWork{{Volume: "v-local"}, {Volume: homesID, Portal: "192.0.2.5:3260", User: "h1", Secret: secretOf(generation)}}
	if err := r.storage.Targets().Publish(r.t.Context(), hostops.Export{
		Volume: homesID, Path: "/fake/storage/" + homesID, IQN: hostops.TargetIQN(homesID), Generation: generation,
		Access: []hostops.Access{{Initiator: hostops.InitiatorIQN("h1"), Addr: netip.MustParseAddr("192.0.2.1"), User: "h1", Secret: secretOf(generation)}},
	}); err != nil {
		r.t.Fatal(err)
	}
	return as
}

func TestNodeHasItsDataVolumesBehindItsOwnDisk(t *testing.T) {
	for name, kernel := range map[string]bool{"attached by the kernel": true, "by the hypervisor's own initiator": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRemoteRig(t)
				if !kernel {
					r.initiators = nil
				}
				r.start()
				defer r.end()
				r.peer.set(r.withData(1, 1))
				r.await("the node to be ready", r.ready)
				s, _ := r.host.Spec("res-1", "frontend")
				if len(s.Data) != 2 || s.Data[0].Serial != "v-local" || !strings.HasSuffix(s.Data[0].Disk.Path, "/v-local") || s.Data[1].Serial != homesID {
					t.Fatalf("data disks %+v", s.Data)
				}
				if far := s.Data[1].Disk; (far.ISCSI == nil) != kernel || kernel && far.Path != r.attached()[0].Path {
					t.Errorf("the remote one: %+v", far)
				}
				// Another generation has another secret; the old session goes.
				r.peer.set(r.withData(2, 2))
				r.await("generation 2 to run", r.running(2))
				r.await("it to be ready", r.ready)
				r.peer.set(model.Assignment{Version: 3, Host: "h1"})
				r.await("everything to go", r.clean)
			})
		})
	}
}

func TestNodeThatLosesADataVolumeStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteRig(t)
		r.initiators = nil
		r.start()
		defer r.end()
		r.peer.set(r.withData(1, 1))
		r.await("the node to be ready", r.ready)
		if err := r.storage.Targets().Withdraw(t.Context(), homesID); err != nil {
			t.Fatal(err)
		}
		r.await("the node to stop", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjPaused })
	})
}

func TestBootingNodesMessageIsWhatItWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{ReadyAfter: -1})
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		r.await("the node to boot", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjBooting })
		_, console := r.agent.nodeFiles("res-1", "frontend")
		if err := os.WriteFile(console, []byte("[ 6.2] vcn: waiting for volume homes at /home: it is damaged\r\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		r.await("its message", func() bool {
			return r.peer.last(model.KindNode).Message == "waiting for volume homes at /home: it is damaged"
		})
	})
}
