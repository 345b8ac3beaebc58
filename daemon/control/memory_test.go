package control_test

import (
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	amounts "vcn/internal/calendar"
	"vcn/internal/caller"
)

// registerAll lets every host register again with something changed.
func registerAll(r *controltest.Rig, change func(*model.Host)) {
	for _, h := range r.FSM.View().Hosts() {
		change(&h)
		r.Apply(fsm.HostRegister{Host: h})
	}
}

func keepReserve(h *model.Host) { h.MemoryBytes, h.ReserveBytes = 64<<30, fsm.HostReserve(64<<30) }

func withMemory(spec api.Spec, memory api.Quantity) api.Spec {
	spec.Workers[0].Memory = memory
	return spec
}

func TestNodesBookTheirOverheadAndLeaveTheReserve(t *testing.T) {
	lead(t, controltest.Options{Hosts: 1}, func(t *testing.T, r *controltest.Rig) {
		registerAll(r, keepReserve) // it offers 61 GiB
		refusal := func(workers int, memory api.Quantity) string {
			_, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, withMemory(controltest.Spec("large", workers), memory))
			return strings.Join(problem(t, err, api.CodeNoFit).Reasons, "\n")
		}
		if got := refusal(1, 61*api.GiB); !strings.Contains(got, "61GiB of memory + 380MiB overhead, and no host is that large; the largest has 16 cores and 61GiB") {
			t.Errorf("a node as large as the offer: %s", got)
		}
		if got := refusal(15, 4*api.GiB); !strings.Contains(got, "1 of 15 workers (1 core, 4 GiB + 152 MiB overhead)") {
			t.Errorf("nodes that fit only without their overhead: %s", got)
		}
		res := reserve(t, r, withMemory(controltest.Spec("lab", 13), 4*api.GiB))
		settle(r, 3)
		mustChange(t, r, res.ID, api.Change{Workers: map[string]int{"compute": 14}})
		if used, want := r.FSM.View().Used(controltest.HostID(0))[amounts.Memory]>>20, int64(650+14*(4096+152)); used != want {
			t.Errorf("%d MiB are booked, want %d", used, want)
		}
		if n := r.FSM.View().AssignmentFor(controltest.HostID(0)).Nodes[1]; n.MemoryBytes != 4<<30 {
			t.Errorf("a guest gets %d bytes", n.MemoryBytes)
		}
	})
}

func TestReservationsThatFillTheirHostsOutliveAnUpgrade(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		overhead := regexp.MustCompile(`,"Overhead(Bytes)?":(\[[^\]]*\]|\w+)`)
		r.Applier.SetHook(func(entry []byte) error { // release 0.2 booked no overhead
			for _, at := range overhead.FindAllIndex(entry, -1) {
				copy(entry[at[0]:], strings.Repeat(" ", at[1]-at[0]))
			}
			return nil
		})
		registerAll(r, func(h *model.Host) { h.MemoryBytes = 65 << 30 }) // this planner counts what the old one did not
		running := reserve(t, r, withMemory(controltest.Spec("running", 4), 64*api.GiB))
		later := reserve(t, r, withMemory(specAt("later", 4, at(24*time.Hour, "4h")), 64*api.GiB))
		settle(r, 3)
		r.Applier.SetHook(nil)
		registerAll(r, keepReserve)
		settle(r, 3)
		if h, _ := r.FSM.View().Host(controltest.HostID(1)); h.OfferedMemory() != 61<<30 {
			t.Fatalf("a host offers %d bytes", h.OfferedMemory())
		}
		for _, was := range []*model.Reservation{running, later} {
			now := mustChange(t, r, was.ID, api.Change{Extend: new("1h")})
			for i, n := range now.Nodes {
				if n.Host != was.Nodes[i].Host || n.OverheadBytes != 0 || has(now, "missing_resources") {
					t.Errorf("%s: a node was %+v and is %+v, with %v", was.Name, was.Nodes[i], n, now.Conditions)
				}
			}
		}
		lost := loser(t, get(t, r, running.ID))
		if err := r.Control.Drain(t.Context(), caller.Caller{Name: "op"}, lost.Host, api.DrainRequest{Reason: "a fan"}); err != nil {
			t.Fatal(err)
		}
		settle(r, 10)
		if n := nodeOf(get(t, r, running.ID), lost.Name); n.Host == lost.Host {
			t.Errorf("a node as large as a host finds no other: %+v", n)
		}
	})
}

func TestHostWithMuchMemoryIsDrainedEarlyAndStaysSo(t *testing.T) {
	lead(t, controltest.Options{Hosts: 6}, func(t *testing.T, r *controltest.Rig) {
		registerAll(r, func(h *model.Host) { h.MemoryBytes, h.Platform = 512<<30, "epyc" })
		res := reserve(t, r, withMemory(controltest.Spec("lab", 3), 256*api.GiB)) // twice that takes 80 minutes
		settle(r, 3)
		node := loser(t, get(t, r, res.ID))
		if _, err := r.Control.Maintain(t.Context(), caller.Caller{Name: "op"}, node.Host, api.MaintenanceRequest{Slot: at(3*time.Hour, "1h"), Reason: "x"}, false); err != nil {
			t.Fatal(err)
		}
		drained := func(after time.Duration) bool {
			time.Sleep(after)
			synctest.Wait()
			h, _ := r.FSM.View().Host(node.Host)
			return h.MustBeEmpty()
		}
		if drained(80*time.Minute) || !drained(10*time.Minute) {
			t.Fatal("the drain does not begin between 100 and 90 minutes before the maintenance")
		}
		r.Apply(fsm.ReservationRelease{ID: res.ID})
		if settle(r, 3); !drained(5 * time.Minute) {
			t.Error("the host takes clusters again as soon as it is empty")
		}
	})
}
