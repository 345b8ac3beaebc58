package agent

import (
	"context"
	"slices"
	"testing"

	"vcn/fsm/model"
	"vcn/hostops"
)

// oneKey is a shared store that has only the key of one volume left.
type oneKey struct {
	volume string
	barred bool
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
