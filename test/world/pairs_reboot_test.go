package world

import (
	"context"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

const liveReboot = "reboot by migration"

// rebootWays reboot the node's host, or that of its disk. The node migrates, restarts elsewhere, stops, or pauses.
var rebootWays = []way{
	{name: liveReboot, kind: model.OpNone, begin: (*script).rebootHost, back: (*script).callOffReboots},
	{name: "reboot by restart", kind: model.OpNone, begin: (*script).rebootHost, back: (*script).callOffReboots},
	{name: "reboot in place", kind: model.OpNone, begin: (*script).rebootOnlyHost, back: (*script).callOffReboots},
	{name: "reboot of the store", kind: model.OpNone, only: api.RoleWorker, begin: (*script).rebootStore},
}

// pairsWithReboot has a reboot planned at each stage of each operation.
func pairsWithReboot() (out []pair) {
	for _, p := range allFirsts() {
		for stage := range strings.FieldsSeq(p.first.stages) {
			for _, second := range rebootWays {
				if second.fits(p.role) {
					out = append(out, pair{p.role, p.first, second, model.OpStage(stage), false})
				}
				if second.back != nil {
					out = append(out, pair{p.role, p.first, second, model.OpStage(stage), true})
				}
			}
			if p.first.firstOnly {
				break
			}
		}
	}
	return out
}

// pairsInReboot has owners ask for each operation while the node's host drains, and while it has its order.
func pairsInReboot() (out []pair) {
	asked := []string{"leave", "handover", "reinstall", "rollout", "stop", "restart", "park", "release", siteShutdown}
	for _, role := range []api.Role{api.RoleWorker, api.RoleFrontend} {
		for _, first := range rebootWays {
			for _, second := range ways {
				if first.fits(role) && second.fits(role) && slices.Contains(asked, second.name) {
					out = append(out, pair{role, first, second, model.AtDraining, false}, pair{role, first, second, model.AtOff, false})
				}
			}
		}
	}
	return out
}

// planRebootAtStage plans the reboot while the first operation is held. Only a host that is away may refuse it.
func (p pair) planRebootAtStage(s *script) {
	s.await("the stage", func() bool { return s.node().Stage(p.first.kind) == p.stage })
	s.hold()
	away := slices.ContainsFunc(s.hosts, func(h *host) bool { return h.dark && !h.gone })
	if granted := p.second.begin(s); granted == away {
		s.fail("a host is away: %t; the reboot is granted: %t", away, granted)
	}
	s.run(5 * time.Second)
	if p.back {
		p.second.back(s)
	}
	s.completeReboots()
}

// meetReboot asks for the second operation during the reboot.
func (p pair) meetReboot(s *script) {
	if p.stage == model.AtDraining {
		s.awaitReboot(api.RebootDraining)
	} else {
		s.awaitReboot(api.RebootRebooting)
	}
	p.second.begin(s)
	s.must("the second operation", fsm.CheckInvariants(s.log.view))
	s.completeReboots()
}

func (s *script) askForReboots(req api.RebootRequest) bool {
	return s.ask("plan reboots", func(ctx context.Context, c *control.Control) error {
		return errOf(c.PlanReboots(ctx, operator(), req, false))
	})
}

func (s *script) rebootHost() bool {
	return s.askForReboots(api.RebootRequest{Hosts: []string{s.node().Host}, Deadline: deadlineIn(time.Hour)})
}

// rebootOnlyHost leaves the node no other host.
func (s *script) rebootOnlyHost() bool {
	s.spared = slices.DeleteFunc(slices.Clone(s.hosts), func(h *host) bool { return h.id == s.node().Host || !h.has(s.node().Class()) })
	s.cordon(s.spared...)
	s.wish.notHost = ""
	return s.rebootHost()
}

func (s *script) rebootStore() bool {
	return s.askForReboots(api.RebootRequest{Hosts: []string{s.node().Storage}, Disks: api.RebootDisksPause})
}

func (s *script) callOffReboots() {
	s.ask("cancel the reboots", func(ctx context.Context, c *control.Control) error { return c.CancelReboots(ctx, operator()) })
}

// awaitReboot returns the first host whose reboot gets into a state.
func (s *script) awaitReboot(state api.RebootState) (found model.Host) {
	s.await("a reboot that is "+string(state), func() bool {
		for _, found = range s.log.view.RebootHosts() {
			if found.Reboot.State == state {
				return true
			}
		}
		return false
	})
	return found
}

// completeReboots fails unless the plan ends within an hour, and without a failure.
func (s *script) completeReboots() {
	s.goOn()
	s.await("the end of the reboots", func() bool {
		return !slices.ContainsFunc(s.log.view.RebootHosts(), func(h model.Host) bool { return h.Reboot.State.Pending() })
	})
	for _, h := range s.log.view.RebootHosts() {
		if h.Reboot.State == api.RebootFailed {
			s.fail("the reboot of %s has failed: %s", h.ID, h.Reboot.Message)
		}
	}
	s.must("the reboots", s.rebootsLeft())
	s.uncordon(s.spared...)
}
