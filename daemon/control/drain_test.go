package control_test

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

func TestDryRunOfADrainKnowsWhichNodesFindRoom(t *testing.T) {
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
