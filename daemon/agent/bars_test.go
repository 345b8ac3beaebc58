package agent

import (
	"context"
	"errors"
	"slices"
	"testing"

	"vcn/fsm/model"
	"vcn/hostops"
)

// oneKey is a shared store that has only the key of one volume left.
type oneKey struct {
	volume string
	barred bool
	fence  error
}

func (*oneKey) Disk(volume string, _ uint64, _, _ string) hostops.Disk {
	return hostops.Disk{RBD: &hostops.RBDDisk{Image: volume}}
}

func (s *oneKey) Barred(_ context.Context, d hostops.Disk) (bool, error) {
	if d.RBD.Image != s.volume {
		return false, context.DeadlineExceeded
	}
	return s.barred, nil
}

func (s *oneKey) CheckFence(context.Context, hostops.Disk) error { return s.fence }

func TestSharedStoreIsAskedWithAKeyThatStillWorks(t *testing.T) {
	store := &oneKey{volume: "b"}
	a := &Agent{cfg: Config{Shared: store}}
	vouches := func() bool {
		_, kept, _ := a.vouch(t.Context(), "ceph", map[string]string{"a": "", "b": ""}, []model.DiskWork{{Volume: "a"}, {Volume: "b"}})
		return slices.Contains(kept, "b")
	}
	if got := [3]bool{vouches(), vouches(), vouches()}; got != [3]bool{false, true, true} {
		t.Errorf("it vouches %v", got)
	}
	if store.barred = true; vouches() {
		t.Error("it vouches for a barred host")
	}
}

func TestNoDiskOfASharedStoreIsOpenedThatCouldNotBeFenced(t *testing.T) {
	store := &oneKey{fence: errors.New("two addresses")}
	a := &Agent{cfg: Config{Shared: store}}
	shared, own := model.DiskWork{Volume: "a", Shared: 1}, model.DiskWork{Volume: "b", Portal: "192.0.2.1:3260"}
	for _, n := range []model.NodeWork{{DiskWork: shared}, {DiskWork: own, Data: []model.DiskWork{shared}}} {
		if _, _, err := a.nodeDisks(t.Context(), n, seen{}); !errors.Is(err, store.fence) {
			t.Errorf("the disks of %+v: %v", n, err)
		}
	}
	if _, _, err := a.nodeDisks(t.Context(), model.NodeWork{DiskWork: own}, seen{}); err != nil {
		t.Errorf("a disk of another store: %v", err)
	}
}
