package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/vcpu"
)

var (
	unpatchedCPU = vcpu.Offer{Processor: "EPYC", Flags: "avx", QEMU: "7.2.9"}
	patchedCPU   = vcpu.Offer{Processor: "EPYC", Flags: "avx md-clear", QEMU: "10.0.2"}
	foreignCPU   = vcpu.Offer{Processor: "Xeon", Flags: "avx", QEMU: "7.2.9"}
)

// migrationSite has four unpatched hosts, and a cluster of two nodes on the first.
type migrationSite struct {
	*controltest.Rig
	t     *testing.T
	id    string
	guest vcpu.Guest // what hosts report of each node
}

func withMigrationSite(t *testing.T, f func(*testing.T, *migrationSite)) {
	lead(t, controltest.Options{Hosts: 5, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		s := &migrationSite{Rig: r, t: t, guest: vcpu.Guest{Model: unpatchedCPU.Model(), QEMU: unpatchedCPU.QEMU}}
		registerAll(r, func(h *model.Host) { h.Classes = nil })
		equip(r, 4, func(h *model.Host) { h.Classes = []api.Class{api.ClassStorage} })
		s.offer(unpatchedCPU, 0)
		s.id = reserve(t, r, controltest.Spec("lab", 1)).ID
		s.work()
		s.offer(unpatchedCPU, 1, 2, 3)
		f(t, s)
	})
}

func (s *migrationSite) offer(cpu vcpu.Offer, hosts ...int) {
	for _, n := range hosts {
		equip(s.Rig, n, func(h *model.Host) {
			h.Classes = []api.Class{api.ClassGateway, api.ClassCompute}
			h.GuestCPU, h.Platform, h.Revision = cpu, cpu.Processor+cpu.Flags, "QEMU "+cpu.QEMU
		})
	}
}

// work lets the leader and the hosts do all that is due.
func (s *migrationSite) work() {
	for range 20 {
		leaderLooks()
		for _, h := range s.FSM.View().Hosts() {
			s.ReportObjects(h.ID, func(o *model.Object) { s.amendReport(h.ID, o) })
		}
	}
}

// amendReport adds what the rig's hosts do not say of migrations.
func (s *migrationSite) amendReport(host string, o *model.Object) {
	for _, n := range get(s.t, s.Rig, s.id).Nodes {
		switch {
		case o.Kind != model.KindNode || o.Node != n.Name:
		case n.Destination() == host:
			o.State = model.ObjArrived
		default:
			o.CPU = s.guest
		}
	}
	for _, v := range s.FSM.View().AssignmentFor(host).Volumes {
		if v.ID == o.ID {
			o.Migration = v.Migration
		}
	}
}

// drain empties a host. It returns the dry run, and the hosts of the nodes afterwards.
func (s *migrationSite) drain(host int) (dryRun []api.DrainNode, hosts string) {
	h, _ := s.FSM.View().Host(controltest.HostID(host))
	dryRun = s.Control.DrainOf(h).Nodes
	s.Apply(fsm.HostDrain{Host: h.ID, Reason: "a new kernel"})
	s.work()
	for _, n := range get(s.t, s.Rig, s.id).Nodes {
		if n.Host == h.ID || n.State != model.NodeReady {
			s.t.Fatalf("after the drain of %s a node is %+v", h.Name, n)
		}
		hosts += n.Host[len(n.Host)-1:]
	}
	return dryRun, hosts
}

// wantRestarts fails unless so many nodes were stopped for a move.
func (s *migrationSite) wantRestarts(want int) {
	s.t.Helper()
	var stops []string
	for _, e := range s.FSM.View().Events(0, 1000, s.id) {
		if strings.Contains(e.Message(), "is stopped to start on another host") {
			stops = append(stops, e.Message())
		}
	}
	if len(stops) != want {
		s.t.Errorf("want %d restarts: %q", want, stops)
	}
}

func TestNoNodeRestartsWhileFourHostsAreUpdatedInTurn(t *testing.T) {
	withMigrationSite(t, func(t *testing.T, s *migrationSite) {
		for host := range 4 {
			s.drain(host)
			s.offer(patchedCPU, host)
			s.Apply(fsm.HostCordon{Host: controltest.HostID(host), Off: true})
		}
		s.wantRestarts(0)
	})
}

func TestNodesMigrateToTheOneHostThatFits(t *testing.T) {
	withMigrationSite(t, func(t *testing.T, s *migrationSite) {
		s.offer(foreignCPU, 1, 2)
		s.offer(patchedCPU, 3)
		s.offer(vcpu.Offer{}, 3) // its vcnd restarts
		if dryRun, hosts := s.drain(0); hosts != "33" || !dryRun[0].Live {
			t.Errorf("the nodes are on the hosts %s, after the dry run %+v", hosts, dryRun)
		}
		s.wantRestarts(0)
	})
}

func TestNodeWithoutACPUModelMigratesOnlyToAnEqualHost(t *testing.T) {
	withMigrationSite(t, func(t *testing.T, s *migrationSite) {
		s.guest = vcpu.Guest{}
		s.work()
		s.offer(patchedCPU, 1, 2)
		if _, hosts := s.drain(0); hosts != "33" {
			t.Errorf("the nodes are on the hosts %s", hosts)
		}
		s.wantRestarts(0)
		if dryRun, _ := s.drain(3); dryRun[0].Live || !strings.Contains(dryRun[0].Why, "QEMU 10.0.2") {
			t.Errorf("the dry run is %+v", dryRun)
		}
		s.wantRestarts(2)
	})
}

func TestNodeWithoutACPUModelRestartsAfterQEMUWasUpgradedBelowIt(t *testing.T) {
	for _, guest := range []vcpu.Guest{{QEMUReplaced: true}, {QEMU: unpatchedCPU.QEMU}} {
		withMigrationSite(t, func(t *testing.T, s *migrationSite) {
			s.guest = guest
			s.offer(patchedCPU, 0, 1, 2, 3)
			s.work()
			s.drain(0)
			s.wantRestarts(2)
		})
	}
}

func TestNodeRestartsIfTheHostsThatFitAreFull(t *testing.T) {
	withMigrationSite(t, func(t *testing.T, s *migrationSite) {
		s.offer(foreignCPU, 1, 2)
		equip(s.Rig, 3, func(h *model.Host) { h.CPUs = 1 })
		dryRun, hosts := s.drain(0)
		if hosts != "31" {
			t.Errorf("the nodes are on the hosts %s", hosts)
		}
		if !dryRun[0].Live || dryRun[1].Live || !strings.Contains(dryRun[1].Why, "no room") {
			t.Errorf("the dry run is %+v", dryRun)
		}
		s.wantRestarts(1)
		notices := get(t, s.Rig, s.id).Notices
		if !slices.ContainsFunc(notices, func(n model.NoticeWork) bool { return strings.Contains(n.Text, "compute-0 restarts") }) {
			t.Errorf("its users are told %+v", notices)
		}
	})
}

func TestNodesAvoidHostsThatAreDrainedNext(t *testing.T) {
	withMigrationSite(t, func(t *testing.T, s *migrationSite) {
		request := api.MaintenanceRequest{Slot: at(72*time.Hour, "1h"), Reason: "x"}
		if _, err := s.Control.Maintain(t.Context(), caller.Caller{Name: "op"}, controltest.HostID(1), request, false); err != nil {
			t.Fatal(err)
		}
		equip(s.Rig, 2, func(h *model.Host) { h.Boot.PendingKernel = "6.12.48" })
		if _, hosts := s.drain(0); hosts != "33" {
			t.Errorf("the nodes are on the hosts %s", hosts)
		}
		s.drain(3) // only such hosts are left
		s.wantRestarts(0)
	})
}

func TestEachPauseOfAMigrationIsOneEventOfTheCluster(t *testing.T) {
	lead(t, controltest.Options{Hosts: 1}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 1)).ID
		r.Settle()
		for i, pause := range []string{"for 2s from noon", "for 2s from noon", "for 40s from midnight"} {
			r.ReportNodes(func(o *model.Object) {
				if o.Message = fmt.Sprint("report ", i); o.Node == api.FrontendName {
					o.Pause = pause
				}
			})
		}
		var told []string
		for _, e := range r.FSM.View().Events(0, 1000, id) {
			if e.Kind == "node.migration.paused" {
				told = append(told, e.Message())
			}
		}
		if len(told) != 2 || !strings.Contains(told[1], "paused node frontend for 40s from midnight") {
			t.Errorf("the events are %q", told)
		}
	})
}
