package control_test

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestDryRunOfADrainKnowsWhichNodesFindRoom_Slow(t *testing.T) {
	const hosts, cores, clusters = 4, 6, 4
	moved, stayed := 0, 0
	for host := range hosts {
		for _, workers := range []int{2, 4, 5} { // the hosts are half full, nearly full, and full
			lead(t, controltest.Options{Hosts: hosts, CPUs: cores}, func(t *testing.T, r *controltest.Rig) {
				for i := range clusters {
					spec := controltest.Spec(fmt.Sprint("lab", i), workers)
					spec.Frontend.CPUs, spec.Workers[0].CPUs = 1, 1
					reserve(t, r, spec)
				}
				r.Settle()
				h, _ := r.FSM.View().Host(controltest.HostID(host))
				dry := r.Control.DrainOf(h)
				if err := r.Control.Drain(t.Context(), caller.Caller{Name: "op"}, h.ID, api.DrainRequest{Reason: "new memory"}); err != nil {
					t.Fatal(err)
				}
				for range 20 {
					r.Settle()
					time.Sleep(2 * time.Second)
				}
				h, _ = r.FSM.View().Host(h.ID)
				if done := r.Control.DrainOf(h); len(done.Nodes) != dry.Stay {
					t.Errorf("with %d workers each, the dry run said %+v, and there are still %+v", workers, dry.Nodes, done.Nodes)
				}
				moved += len(dry.Nodes) - dry.Stay
				for _, n := range dry.Nodes {
					if n.Why == "no other host has room for it" {
						stayed++
					}
				}
			})
		}
	}
	if moved == 0 || stayed == 0 {
		t.Errorf("%d nodes moved and %d found no room: the test shows nothing", moved, stayed)
	}
}

func TestHostIsNotDrainedWhileADiskIsArriving(t *testing.T) {
	lead(t, controltest.Options{Hosts: 3}, func(t *testing.T, r *controltest.Rig) {
		d := createVolume(t, r, "course", api.GiB, "")
		r.Settle()
		target := controltest.HostID(1)
		if d.Location().On(target) {
			target = controltest.HostID(2)
		}
		r.Apply(fsm.DiskMove{ID: "x1", Volume: d.ID, To: target})
		if err := r.Control.Drain(t.Context(), caller.Caller{Name: "op"}, target, api.DrainRequest{Reason: "it is retired"}); err != nil {
			t.Fatal(err)
		}
		h, _ := r.FSM.View().Host(target)
		if got := r.Control.DrainOf(h); got.State != api.DrainRunning || got.Blocked || len(got.Disks) != 1 || got.Disks[0].Name != "course" {
			t.Errorf("while a disk arrives the drain is %+v", got)
		}
		for range 20 {
			r.Settle()
			time.Sleep(2 * time.Second)
		}
		if d, _ = r.FSM.View().DataVolume(d.ID); d.Location().On(target) || r.Control.DrainOf(h).State != api.DrainDone {
			t.Errorf("in the end the disk is on %s, and the drain is %+v", d.Location().Server(), r.Control.DrainOf(h))
		}
	})
}

func TestLocalDiskOfAWorkerDoesNotKeepItsFrontendOnADrainedHost(t *testing.T) {
	lead(t, controltest.Options{Hosts: 2}, func(t *testing.T, r *controltest.Rig) {
		all := []api.Class{api.ClassCompute, api.ClassGateway, api.ClassStorage}
		equip(r, 1, func(h *model.Host) { h.Classes = all })
		equip(r, 0, func(h *model.Host) { h.Classes, h.StorageBytes = []api.Class{api.ClassStorage}, 1 })
		spec := controltest.Spec("lab", 1)
		spec.Workers[0].Disks = api.DisksLocal
		reserve(t, r, spec)
		r.Settle()
		equip(r, 0, func(h *model.Host) { h.Classes, h.StorageBytes = all, 2<<40 })
		h, _ := r.FSM.View().Host(controltest.HostID(1))
		if dry := r.Control.DrainOf(h); len(dry.Nodes) != 2 || dry.Stay != 0 || dry.Nodes[0].Why != "its disks move first" {
			t.Errorf("the dry run says %+v", dry)
		}
		equip(r, 0, func(h *model.Host) { h.StorageClass = "other" })
		if dry := r.Control.DrainOf(h); dry.Nodes[0].Moves {
			t.Errorf("without a store for the frontend's disk, the dry run says %+v", dry)
		}
	})
}
