package control_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func registerCeph(r *controltest.Rig) {
	r.Apply(fsm.HostRegister{Host: model.Host{ID: "ceph", Name: "ceph", Classes: []api.Class{api.ClassStorage}, Storage: "rbd", StorageClass: "ceph",
		StorageBytes: 1 << 40, Shared: true, Copies: 3}})
}

func TestHostThatCouldNotBeFencedGetsNoNode(t *testing.T) {
	lead(t, controltest.Options{Hosts: 3, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		registerCeph(r)
		equip(r, 1, func(h *model.Host) { h.NoFence = "two sources" })
		if got := workerHosts(*reserve(t, r, specAt("small", 5, at(time.Hour, "1h")))); strings.Contains(got, "1") {
			t.Errorf("the workers are on the hosts %s", got)
		}
		large := specAt("large", 9, at(5*time.Hour, "1h"))
		if tryReserve(t, r, large) == nil {
			t.Error("a cluster that needs all three hosts is booked")
		}
		equip(r, 1, func(h *model.Host) { h.NoFence = "" })
		reserve(t, r, large)
	})
}

func TestImageOfADiskInASharedStoreOutlivesItsBuilder(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		registerCeph(r)
		spec := specAt("lab", 1, api.Slot{Start: api.StartAsap, For: "1d"})
		spec.Storage = "ceph"
		s := &yearSite{Rig: r, t: t, lab: reserve(t, r, spec).ID}
		s.work(8)
		recipe := get(t, r, s.lab).Recipes["frontend"]
		livingHolders := func() []string {
			return slices.DeleteFunc(r.FSM.View().ImageHosts(recipe), func(id string) bool {
				h, _ := r.FSM.View().Host(id)
				return h.Shared || h.Status != model.HostAlive
			})
		}
		first := livingHolders()
		if len(first) != 3 {
			t.Fatalf("the frontend's image is on %v, want three hosts", first)
		}
		s.lose(first[0])
		if now := livingHolders(); len(now) != 3 {
			t.Errorf("after the loss of %s it is on %v, want three hosts", first[0], now)
		}
	})
}
