package agent

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// mounting is withData, with the cluster's word that the volumes of that size are mounted.
func (r *remoteRig) mounting(version uint64, size int64) model.Assignment {
	as := r.withData(version, 1)
	c := as.Clusters["res-1"]
	c.Mounts = []model.MountWork{{Volume: "v-local", Name: "near", Path: "/near", SizeBytes: 1 << 30}, {Volume: homesID, Name: "far", Path: "/far", SizeBytes: size}}
	as.Clusters["res-1"] = c
	return as
}

func (r *rig) awaitDisks(config string, serials ...string) {
	r.t.Helper()
	synctest.Wait()
	r.await("the node's disks", func() bool {
		return slices.Equal(slices.Sorted(slices.Values(r.domain().Data)), slices.Sorted(slices.Values(serials))) && r.peer.last(model.KindNode).Config == config
	})
}

func TestDisksComeGrowAndGoWhileTheNodeRuns(t *testing.T) {
	for name, kernel := range map[string]bool{"attached by the kernel": true, "by the hypervisor's own initiator": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRemoteRig(t)
				if !kernel {
					r.initiators = nil
				}
				r.start()
				defer r.end()
				r.peer.set(r.cluster(1, 1))
				r.await("the node to be ready", r.ready)
				attached := len(r.host.Inventory().Attached)
				r.peer.set(r.mounting(2, 1<<30))
				r.awaitDisks("", "v-local", homesID)

				grown := r.calls("Domains.Grow")
				r.host.Fail("Domains.Grow", 2, hostops.ErrBusy)
				r.peer.set(r.mounting(3, 2<<30))
				r.await("the guest to be told again after a failure", func() bool { return r.calls("Domains.Grow") == grown+4 })
				r.awaitDisks("", "v-local", homesID)

				var busy atomic.Bool
				busy.Store(true)
				r.host.Handle(liveProgram, func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult {
					if busy.Load() {
						return hostops.GuestResult{Exit: 1}
					}
					return hostops.GuestResult{}
				})
				without := r.cluster(4, 1)
				without.Volumes = r.withData(4, 1).Volumes
				r.peer.set(without)
				time.Sleep(time.Minute)
				r.awaitDisks(api.ConfigFailed, "v-local", homesID)
				busy.Store(false)
				r.awaitDisks("")
				if n, now := r.calls("Domains.Ensure"), len(r.host.Inventory().Attached); n != 1 || now != attached {
					t.Errorf("the node was started %d times, and %d disks are attached, want %d", n, now, attached)
				}
			})
		})
	}
}

func TestSessionThatCannotBeRenewedHoldsUpNoDiskThatIsLargeEnough(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteRig(t)
		r.start()
		defer r.end()
		r.peer.set(r.mounting(1, 1<<30))
		r.await("the node to be ready", r.ready)
		r.host.Fail("Initiators.Attach", -1, hostops.ErrBusy)
		as := r.mounting(2, 1<<30)
		as.Clusters["res-1"].Mounts[0].SizeBytes *= 2
		grown := r.calls("Domains.Grow")
		r.peer.set(as)
		time.Sleep(10 * time.Minute)
		if n, node := r.calls("Domains.Grow")-grown, r.peer.last(model.KindNode); n != 2 || node.Config != "" {
			t.Errorf("two disks were told their sizes %d times, and the node is %+v", n, node)
		}
	})
}

func TestNodeGetsItsDisksBeforeItsMemoryIsOffered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemoteRig(t)
		r.start()
		defer r.end()
		r.peer.set(r.cluster(1, 1))
		r.await("the node to be ready", r.ready)
		as := r.mounting(2, 1<<30)
		as.Nodes[0].Migration = &outward
		r.peer.set(as)
		r.await("the offer", func() bool { return r.send(outward) == nil })
		r.awaitDisks(api.ConfigUpdating, "v-local", homesID)
	})
}

func TestNodeThatHasMigratedGetsItsFilesAgainAfterABoot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		dir, _ := r.agent.nodeFiles("res-1", "frontend")
		if err := writeLive(hostFiles{}, dir, liveState{Arrived: true}); err != nil {
			t.Fatal(err)
		}
		var pushes atomic.Int32
		r.host.Handle(liveProgram, func(context.Context, string, string, hostops.GuestCommand) hostops.GuestResult {
			pushes.Add(1)
			return hostops.GuestResult{}
		})
		for _, silent := range []bool{false, true, false} {
			r.host.Silence("res-1", "frontend", silent)
			time.Sleep(time.Minute)
		}
		if n := pushes.Load(); n != 2 {
			t.Errorf("it got its files %d times, want after its arrival and after its boot", n)
		}
	})
}

func TestReadOnlyVolumeIsSoAtTheStartAndWhenItIsPluggedIn(t *testing.T) {
	for _, plugged := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			r := newRemoteRig(t)
			r.start()
			defer r.end()
			if plugged {
				r.peer.set(r.cluster(1, 1))
				r.await("the node to be ready", r.ready)
			}
			as := r.mounting(2, 1<<30)
			for i := range as.Nodes[0].Data {
				as.Nodes[0].Data[i].ReadOnly, as.Clusters["res-1"].Mounts[i].ReadOnly = true, true
			}
			r.peer.set(as)
			r.await("the node to be ready", r.ready)
			r.awaitDisks("", "v-local", homesID)
			spec, _ := r.host.Spec("res-1", "frontend")
			if grown := r.calls("Domains.Grow"); grown > 0 || slices.ContainsFunc(spec.Data, func(d hostops.DataDisk) bool { return !d.ReadOnly }) {
				t.Errorf("plugged in: %v. It has %+v, which were grown %d times", plugged, spec.Data, grown)
			}
		})
	}
}
