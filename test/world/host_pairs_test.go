package world

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
)

// hostOperation is a way to take a host out of service.
type hostOperation struct {
	name string
	// begin returns how the operation is ended, or nil if the operator is refused.
	begin func(s *scenario, h *host) (end func())
	// empties says that the operator is promised an empty host, and halts that no node can move meanwhile.
	empties, halts bool
	// alsoEnds names the operations that end with this one: the operator has one cordon, and a boot starts vcnd.
	alsoEnds []string
}

var hostOperations = []hostOperation{
	{name: "cordon", alsoEnds: []string{"drain"}, begin: func(s *scenario, h *host) func() {
		s.cordon(h)
		return func() { s.uncordon(h) }
	}},
	{name: "drain", alsoEnds: []string{"cordon"}, empties: true, begin: func(s *scenario, h *host) func() {
		if !s.ask("drain", func(ctx context.Context, c *control.Control) error { return h.drain(ctx, c, "bad memory") }) {
			return nil
		}
		return func() { s.uncordon(h) }
	}},
	{name: "maintenance", empties: true, begin: func(s *scenario, h *host) func() {
		m := s.maintain(h, time.Minute, "a new fan")
		return func() {
			s.do("end the maintenance", func(ctx context.Context, c *control.Control) error {
				return c.EndMaintenance(ctx, operator(), h.id, m.ID)
			})
		}
	}},
	{name: "reboot", alsoEnds: []string{"power cut"}, begin: beginSlowReboot},
	{name: "shutdown", halts: true, begin: func(s *scenario, _ *host) func() {
		s.require(s.shutDownFor(api.StartAsap, "3h"), "the shutdown is refused")
		return s.endShutdown
	}},
	{name: "power cut", halts: true, alsoEnds: []string{"reboot", "stopped vcnd"}, begin: func(s *scenario, h *host) func() {
		s.switchOff(h)
		return func() { h.powerOn(false) }
	}},
	{name: "stopped vcnd", halts: true, begin: func(s *scenario, h *host) func() {
		if h.proc == nil {
			return nil
		}
		return s.inflict("stop", h)
	}},
}

// beginSlowReboot has a host reboot with a boot that outlasts the other steps of a pair. A reboot that has to wait for the
// other operation is cancelled at once: it keeps nothing from the host.
func beginSlowReboot(s *scenario, h *host) (end func()) {
	h.boot.takes = 15 * time.Minute
	s.ask("plan a reboot", func(ctx context.Context, c *control.Control) error {
		return errOf(c.PlanReboots(ctx, operator(), api.RebootRequest{Hosts: []string{h.id}, Start: api.RebootStartNow, Deadline: deadlineIn(time.Hour)}, false))
	})
	s.run(2 * time.Minute)
	if !h.boot.down {
		s.do("cancel the reboot", func(ctx context.Context, c *control.Control) error { return c.CancelReboots(ctx, operator()) })
		return nil
	}
	return func() { s.run(h.boot.takes) }
}

func (s *scenario) maintain(h *host, in time.Duration, reason string) (made api.Maintenance) {
	req := api.MaintenanceRequest{Slot: api.Slot{Start: startIn(in), For: "2h"}, Reason: reason, Anyway: true}
	s.do("plan a maintenance", func(ctx context.Context, c *control.Control) error {
		plan, err := c.Maintain(ctx, operator(), h.id, req, false)
		made = plan.Maintenance
		return err
	})
	return made
}

// takesACluster reports whether a gateway would get a new frontend now, if the other gateway could not.
func (s *scenario) takesACluster(h *host) bool {
	others := slices.DeleteFunc(slices.Clone(s.hosts[1:3]), func(other *host) bool { return other == h })
	s.cordon(others...)
	defer s.uncordon(others...)
	probe := labWith()
	probe.Name, probe.Slot = "probe", api.Slot{Start: startIn(3 * time.Minute), For: "10m"}
	return s.ask("try a booking", func(ctx context.Context, c *control.Control) error { return errOf(c.DryRun(ctx, somebody(), probe)) })
}

// wantHostAsPromised judges a host by the operations that were accepted, and have not been ended.
func (s *scenario) wantHostAsPromised(h *host, inForce []hostOperation) {
	s.run(3 * time.Minute)
	var names []string
	empties, halts := false, false
	for _, op := range inForce {
		names, empties, halts = append(names, op.name), empties || op.empties, halts || op.halts
	}
	takes := s.takesACluster(h)
	s.require(takes == (len(inForce) == 0), "with %q in force, %s takes a cluster: %t", names, h.id, takes)
	if empties && !halts {
		for d := range h.machine.Active {
			s.require(false, "with %q in force, %s still runs on %s", names, d.Node, h.id)
		}
	}
}

func TestEachPairOfOperationsOnAHostKeepsBothPromises(t *testing.T) {
	for _, first := range hostOperations {
		for _, second := range hostOperations {
			for endsFirst := range 2 {
				if first.name != second.name {
					name := fmt.Sprintf("%s, %s, %s ends", first.name, second.name, []string{first.name, second.name}[endsFirst])
					t.Run(name, func(t *testing.T) {
						playScenario(t, func(s *scenario) { s.playHostPair([]hostOperation{first, second}, endsFirst) })
					})
				}
			}
		}
	}
}

func (s *scenario) playHostPair(ops []hostOperation, endsFirst int) {
	s.startCluster(labWith())
	h := s.gateway()
	var inForce []hostOperation
	ends := map[string]func(){}
	for _, op := range ops {
		if ends[op.name] = op.begin(s, h); ends[op.name] != nil {
			inForce = append(inForce, op)
		}
		s.wantHostAsPromised(h, inForce)
	}
	for _, op := range []hostOperation{ops[endsFirst], ops[1-endsFirst]} {
		if !slices.ContainsFunc(inForce, func(other hostOperation) bool { return other.name == op.name }) {
			continue
		}
		ends[op.name]()
		inForce = slices.DeleteFunc(inForce, func(other hostOperation) bool {
			return other.name == op.name || slices.Contains(op.alsoEnds, other.name)
		})
		s.wantHostAsPromised(h, inForce)
	}
	s.wantClusterRunning()
}

func TestEarlierCordonDoesNotSayThatASilentHostIsOff(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		h := s.gateway()
		s.cordon(h)
		s.run(10 * time.Minute)
		s.inflict("stop", h)
		s.run(10 * time.Second)
		s.shutDown()
		s.run(3 * time.Minute)
		s.wantShutdownHeldBy("frontend of studio/lab")
		s.switchOff(h)
		s.cordon(h) // with the same reason
		s.awaitStage(api.ShutdownOff)
	})
}

func TestOwnersReadTheReasonOfAMaintenanceAsItWasTyped(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.startCluster(labWith())
		s.maintain(s.gateway(), time.Hour, "disk is 95% full")
		told := s.log.view.LastEvents(1, func(e *model.Event) bool { return e.Kind == "reservation.maintenance" })
		s.require(strings.Contains(told[0].Message(), " Reason: disk is 95% full. Before then, "), "the owner reads %q", told[0].Message())
	})
}
