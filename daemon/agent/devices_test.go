package agent

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// withDevices is a cluster whose node has some devices of the pool gpu.
func (r *rig) withDevices(index uint64, devices api.Devices) model.Assignment {
	as := r.cluster(index, 1)
	as.Nodes[0].Devices = devices
	return as
}

// passed returns the devices of the guests that run.
func (r *rig) passed() (addresses []string) {
	for _, spec := range r.host.Active {
		addresses = slices.Concat(append(spec.Devices, addresses)...)
	}
	return addresses
}

func (r *rig) nodeIsReady() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady }

func TestDeviceThatFailsItsCheckIsReplacedBeforeTheNodeStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		all := r.host.AddDevices("gpu", 3)
		r.host.BreakDevice(all[1])
		r.start()
		defer r.end()
		r.peer.set(r.withDevices(1, "gpu=2"))
		r.await("the node to be ready", r.nodeIsReady)
		if got := r.passed(); !slices.Equal(got, []string{all[0], all[2]}) {
			t.Errorf("the node has %v of %v", got, all)
		}
	})
}

func TestNodeWithoutAWorkingDeviceSaysSoAndDoesNotStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		only := r.host.AddDevices("gpu", 1)[0]
		r.host.BreakDevice(only)
		r.start()
		defer r.end()
		r.peer.set(r.withDevices(1, "gpu=1"))
		r.await("the lack to be reported", func() bool { o := r.peer.last(model.KindNode); return o != nil && o.Lacks })
		if n := len(r.host.Inventory().Domains); n > 0 {
			t.Errorf("%d nodes have started", n)
		}
		r.host.RepairDevice(only)
		r.await("the node to be ready", r.nodeIsReady)
	})
}

func TestLimitsChangeWhileTheNodeRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		var started time.Time
		for i, l := range []api.NodeLimits{{IOPS: 100, NetRate: api.MiB}, {IOPS: 200, DiskRate: api.GiB, NetRate: 2 * api.MiB}} {
			as := r.cluster(uint64(i+1), 1)
			as.Nodes[0].Limits = l
			r.peer.set(as)
			r.await("the limits "+l.String(), func() bool {
				d := r.host.Inventory().Domains
				return r.nodeIsReady() && d[0].Limits == hostops.DiskLimits{IOPS: int64(l.IOPS), BytesPerSecond: int64(l.DiskRate)} &&
					r.host.NetRate(leasedNode(as.Nodes[0])) == int64(l.NetRate)
			})
			if now := r.host.Inventory().Domains[0].Started; i > 0 && !now.Equal(started) {
				t.Error("the node was restarted")
			}
			started = r.host.Inventory().Domains[0].Started
		}
	})
}
