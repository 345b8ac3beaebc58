package snapshots

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

// counting is a fleet that may be watched while the keeper runs.
type counting struct {
	fleet
	saved atomic.Int32
}

func (c *counting) Send(ctx context.Context, host string, file []byte) error {
	c.saved.Add(1)
	return c.fleet.Send(ctx, host, file)
}

func TestAMoveOrARotationIsSavedSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rig, ctx, op := controltest.New(t, controltest.Options{}), t.Context(), caller.Caller{Name: "op"}
		for _, h := range rig.FSM.View().Hosts() {
			h.Classes, h.Storage, h.StorageBytes = []api.Class{api.ClassStorage}, "192.0.2.1:3260", 1<<40
			rig.Apply(fsm.HostRegister{Host: h})
		}
		m, _ := rig.FSM.View().Meta()
		hosts := &counting{fleet: fleet{peers: []Peer{{HostID: controltest.HostID(0), InGroup: true}}, stores: map[string]*Store{controltest.HostID(0): NewStore(t.TempDir(), m.ClusterID)}}}
		go (&Keeper{State: rig.FSM.View, Hosts: hosts, Log: slog.New(slog.DiscardHandler)}).Run(ctx)
		after := func(what string, err error, wait time.Duration, want int32) {
			t.Helper()
			rig.Settle()
			time.Sleep(wait)
			synctest.Wait()
			if got := hosts.saved.Swap(0); err != nil || got != want {
				t.Fatalf("%s (%v): %d snapshots, want %d", what, err, got, want)
			}
		}
		after("the start", nil, firstAfter, 1)
		d, err := rig.Control.CreateVolume(ctx, op, api.VolumeRequest{Project: "studio", Name: "course", Size: api.GiB})
		after("a new volume", err, 2*gapMin, 0)
		after("a move", rig.Control.MoveVolume(ctx, op, d.ID, api.VolumeMove{To: otherHost(rig, d.ID)}), lookEvery, 1)
		after("the next move", rig.Control.MoveVolume(ctx, op, d.ID, api.VolumeMove{To: otherHost(rig, d.ID)}), gapMin/2, 0)
		after("the gap", nil, gapMin/2, 1)
		for _, h := range rig.FSM.View().Hosts() {
			rig.Apply(fsm.HostPinSet{Host: h.ID, Key: h.Name})
		}
		after("a rotation", rig.Control.RotateCA(ctx, op), lookEvery, 1)
	})
}

// otherHost returns the name of a host that does not have a volume.
func otherHost(rig *controltest.Rig, volume string) string {
	v := rig.FSM.View()
	if d, _ := v.DataVolume(volume); d.Location().On(v.Hosts()[0].ID) {
		return v.Hosts()[1].Name
	}
	return v.Hosts()[0].Name
}

func TestNoSnapshotIsSavedInRecoveryAndOneRightAfterIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newKeeperRig(t)
		held := r.Holdings()
		r.Restore(r.FSM.View())
		r.setKey()
		r.keeper.NoteRevocation(r.FSM.View().Index())
		passTime(2 * every)
		r.wantSaved("in recovery", 1, 0)
		r.Merge(held)
		passTime(lookEvery)
		r.wantSaved("after it", 2, 1)
	})
}
