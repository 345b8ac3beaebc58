package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
)

const siteShutdown = "shutdown"

func (s *script) shutDown() bool { return s.shutDownFor(api.StartAsap, "10m") }

func (s *script) shutDownFor(start, length string) bool {
	req := api.ShutdownRequest{Slot: api.Slot{Start: start, For: length}, Reason: "work on the mains", Anyway: true}
	return s.ask("shut the site down", func(ctx context.Context, c *control.Control) error {
		return errOf(c.PlanShutdown(ctx, operator(), req, false))
	})
}

func (s *script) endShutdown() {
	s.ask("end the shutdown", func(ctx context.Context, _ *control.Control) error {
		s.endShutdowns(ctx)
		return nil
	})
}

func (s *script) awaitStage(stage api.ShutdownStage) {
	s.await(fmt.Sprintf("the stage %q of the shutdown", stage), func() bool { return shutdownStage(s.log.view) == stage })
}

// completeShutdown switches all hosts off once that is allowed, and on again. A lost host stays off, and is cordoned.
func (s *script) completeShutdown() {
	if s.log.view.Shutdown() == nil {
		return
	}
	s.cordon(slices.DeleteFunc(slices.Clone(s.hosts), func(h *host) bool { return !h.dark })...)
	if shutdownStage(s.log.view) != api.ShutdownStarting {
		s.awaitStage(api.ShutdownOff)
		for _, h := range s.hosts {
			s.cyclePower(h, 10*time.Minute)
		}
	}
	s.awaitStage("")
}

// pairsInShutdown has each way that people or faults can begin while the site is shut down.
func pairsInShutdown() (out []pair) {
	first := way{name: siteShutdown, kind: model.OpNone, begin: (*script).shutDown}
	for _, role := range []api.Role{api.RoleWorker, api.RoleFrontend} {
		for _, second := range ways {
			if second.fits(role) && !second.firstOnly {
				out = append(out, pair{role, first, second, model.AtStopping, false}, pair{role, first, second, model.AtOff, false})
			}
		}
	}
	return out
}

// meetShutdown begins the second operation during a shutdown. Only what would start or move a node is refused.
func (p pair) meetShutdown(s *script) {
	if p.stage == model.AtOff {
		s.awaitStage(api.ShutdownOff)
	}
	s.hold()
	drains := p.second.kind == model.OpMigrate || p.second.kind == model.OpEvict
	cannotPack := p.second.kind == model.OpHandover && p.stage == model.AtOff
	refused := drains || cannotPack || p.second.kind == model.OpRestart
	if granted := p.second.begin(s); granted == refused {
		s.fail("granted: %t", granted)
	}
	s.wish.notHost = ""
	if p.second.name == slotEnd {
		s.wish = wishes{parked: true}
	}
}
