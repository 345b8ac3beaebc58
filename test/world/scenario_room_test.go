package world

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// fullSite is a scenario on three hosts of 8 cores that can carry any node.
type fullSite struct {
	*scenario
	home *host // of the frontend
}

// playFullSite starts a cluster whose frontend is alone on a host that does not lead. Its workers fill the other two.
func playFullSite(t *testing.T, frontendCPUs, workerCPUs int, steps func(fullSite)) {
	t.Helper()
	both := []api.Class{api.ClassGateway, api.ClassCompute}
	playScenarioOn(t, fsm.FormatReads, [][]api.Class{both, both, both}, func(s *scenario) {
		spec := labWith()
		spec.Frontend.CPUs, spec.Workers[0].Count, spec.Workers[0].CPUs = frontendCPUs, 16/workerCPUs, workerCPUs
		home, others := s.hosts[2], s.hosts[:2]
		s.platform = "alike"
		home.classes = []api.Class{api.ClassGateway}
		others[0].classes, others[1].classes = []api.Class{api.ClassCompute}, []api.Class{api.ClassCompute}
		s.registerAll()
		s.startCluster(spec)
		for _, h := range s.hosts[:3] {
			h.classes = both
		}
		s.registerAll()
		steps(fullSite{s, home})
	})
}

func (s *scenario) registerAll() {
	for _, h := range s.hosts {
		s.mustApply(fsm.HostRegister{Host: h.describe()}, time.Now())
	}
}

// off returns the names of the workers of which no guest runs.
func (s fullSite) off() (names []string) {
	for _, n := range s.cluster().Nodes[1:] {
		if s.countHeardGuests(n.Name) == 0 {
			names = append(names, n.Name)
		}
	}
	return names
}

// loseFrontend cuts the frontend's host off until the frontend is ready elsewhere. No host may run more than its cores meanwhile.
func (s fullSite) loseFrontend() (reconnect func()) {
	reconnect = s.inflict("cut", s.home)
	s.wantSoon("a frontend on another host", func() bool {
		s.wantNoHostOverloaded()
		return s.gateway() != s.home && s.node().State == model.NodeReady
	})
	return reconnect
}

func (s fullSite) wantNoHostOverloaded() {
	for _, h := range s.hosts {
		cores := 0
		for _, spec := range h.machine.Active {
			cores += spec.CPUs
		}
		s.require(cores <= h.describe().CPUs, "%s runs guests with %d cores", h.id, cores)
	}
}

func (s fullSite) wantOff(count int) {
	s.run(time.Minute)
	s.require(len(s.off()) == count, "these workers are off: %v, want %d", s.off(), count)
}

func (s *scenario) wantFinding(kind, text string) {
	found, _ := s.findings()
	has := slices.ContainsFunc(found, func(f api.Finding) bool { return f.Kind == kind && strings.Contains(f.Problem+"; "+f.Remedy, text) })
	s.require(has, "the doctor finds %+v, want %q", found, text)
}

func (s *scenario) wantEvent(kind, text string) {
	last := s.log.view.LastEvents(1, func(e *model.Event) bool { return e.Kind == kind })
	s.require(len(last) == 1 && strings.Contains(last[0].Message(), text), "the last event %s is %+v, want %q", kind, last, text)
}

func TestFrontendTakesTheRoomOfAWorkerThatReturnsWithTheHost(t *testing.T) {
	playFullSite(t, 8, 8, func(s fullSite) {
		reconnect := s.loseFrontend()
		s.wantOff(1)
		worker := s.off()[0]
		s.wantEvent("node.room_lent", "vcn powers off node "+worker)
		s.wantFinding(api.FindingStranded, "runs without "+worker)
		degraded := s.cluster().Conditions
		s.require(len(degraded) == 1 && strings.Contains(degraded[0].Message, "waits for room"), "the conditions are %+v", degraded)
		generation := s.node().Generation
		reconnect()
		s.wantClusterRunning()
		s.require(s.node().Generation == generation, "the frontend has moved again")
	})
}

func TestFrontendTakesAsFewWorkersAsItNeeds(t *testing.T) {
	playFullSite(t, 3, 2, func(s fullSite) {
		reconnect := s.loseFrontend()
		s.wantOff(2)
		reconnect()
		s.wantClusterRunning()
	})
}

func TestFrontendTakesTheRoomOfAStoppedWorkerWhichStaysStopped(t *testing.T) {
	playFullSite(t, 4, 4, func(s fullSite) {
		s.powerNode(api.PowerRequest{Action: api.PowerStop, Nodes: []string{"compute-1"}})
		reconnect := s.loseFrontend()
		s.wantOff(1)
		s.wantEvent("node.room_lent", "in place of node compute-1.")
		s.wantEvent("node.room_lent", "No job ends")
		reconnect()
		s.wantSoon("the end of the loan", func() bool { return !s.cluster().Borrows() })
		s.wantOff(1)
		s.powerNode(api.PowerRequest{Action: api.PowerStart, Nodes: []string{"compute-1"}})
		s.wantClusterRunning()
	})
}

func TestFrontendTakesTheRoomOfAWorkerThatHasLostItsStore(t *testing.T) {
	playFullSite(t, 4, 4, func(s fullSite) {
		useless := s.cluster().Nodes[1] // the last to be chosen otherwise
		kept := slices.DeleteFunc(slices.Clone(s.stores), func(h *host) bool { return useless.Location().On(h.id) })[0]
		for _, n := range s.cluster().Nodes {
			if n.Name != useless.Name && !n.Location().On(kept.id) {
				s.mustApply(fsm.DiskMove{ID: "move-" + n.Name, Reservation: s.id, Node: n.Name, To: kept.id}, time.Now())
			}
		}
		s.run(10 * time.Minute)
		s.switchOff(s.host(useless.Location().Server()))
		s.run(10 * time.Minute)
		s.loseFrontend()
		s.wantEvent("node.room_lent", "in place of node "+useless.Name+".")
	})
}

func (s fullSite) makeHomeAGateway() {
	s.home.classes = []api.Class{api.ClassGateway}
	s.registerAll()
}

func TestFrontendMigratesBackIfItsWorkerDoesNotFitItsFormerHost(t *testing.T) {
	playFullSite(t, 2, 8, func(s fullSite) {
		s.makeHomeAGateway()
		reconnect := s.loseFrontend()
		s.wantOff(1)
		reconnect()
		s.wantSoon("the frontend on its former host", func() bool {
			s.wantNoHostOverloaded()
			return s.gateway() == s.home
		})
		s.wantEvent("node.moved", "It goes on there from its memory")
		s.wantClusterRunning()
	})
}

func TestFrontendThatCannotMigrateMovesBackWhenItsOwnerStopsIt(t *testing.T) {
	playFullSite(t, 2, 8, func(s fullSite) {
		s.makeHomeAGateway()
		reconnect := s.loseFrontend()
		s.home.machine.Fail("Domains.Receive", -1, errDriver)
		reconnect()
		s.run(time.Hour)
		s.wantOff(1)
		s.require(s.node().State == model.NodeReady && s.gateway() != s.home, "the frontend was restarted")
		s.wantFinding(api.FindingStranded, "let the frontend move back")
		s.require(s.stop(), "the stop is refused")
		s.wantSoon("the frontend on its former host", func() bool { return s.gateway() == s.home })
		s.start()
		s.wantClusterRunning()
	})
}

func TestNoOtherClusterGetsTheRoomOfALenderOrOfItsFrontend(t *testing.T) {
	playFullSite(t, 4, 8, func(s fullSite) {
		s.makeHomeAGateway()
		reconnect := s.loseFrontend()
		s.home.machine.Fail("Domains.Receive", -1, errDriver)
		reconnect()
		s.run(10 * time.Minute)
		books := func(frontendCPUs int, workers api.WorkerGroup) bool {
			other := labWith()
			other.Name, other.Slot = "other", api.Slot{Start: time.Now().Add(time.Hour).Format(time.RFC3339), For: "1h"}
			other.Frontend.CPUs, other.Workers[0] = frontendCPUs, workers
			return s.ask("reserve", func(ctx context.Context, c *control.Control) error { return errOf(c.Reserve(ctx, somebody(), other)) })
		}
		oneWorker, noWorker := api.WorkerGroup{Count: 1}, api.WorkerGroup{UpTo: 1}
		oneWorker.CPUs = 1
		s.require(!books(1, oneWorker), "a worker is booked in the rest of the lender's room")
		s.require(!books(5, noWorker), "a frontend is booked in the frontend's former room")
		s.require(books(4, noWorker), "what is free beside that room is not booked")
	})
}

func TestClusterWithALenderCanBeChanged(t *testing.T) {
	for name, change := range map[string]func(fullSite, string){
		"extend": func(s fullSite, _ string) {
			s.require(s.change("extend", api.Change{End: new(s.cluster().End.Add(time.Hour).Format(time.RFC3339))}), "the extension is refused")
		},
		"remove the lender": func(s fullSite, lender string) {
			s.require(s.change("remove", api.Change{Remove: []string{lender}}), "the removal is refused")
			s.wantSoon("one worker", s.hasWorkers(1))
		},
		"reinstall the lender": func(s fullSite, lender string) {
			s.require(s.reinstallInTurn(lender, 0), "the reinstall is refused")
			s.wantOff(1)
		},
		"shut the site down": func(s fullSite, _ string) {
			s.require(s.shutDown(), "the shutdown is refused")
			s.run(10 * time.Minute)
			s.endShutdown()
			s.run(5 * time.Minute)
			s.wantOff(1)
		},
	} {
		t.Run(name, func(t *testing.T) {
			playFullSite(t, 8, 8, func(s fullSite) {
				reconnect := s.loseFrontend()
				change(s, s.off()[0])
				s.wantNoHostOverloaded()
				clear(s.written) // a new disk is blank
				reconnect()
				s.wantClusterRunning()
			})
		})
	}
}

func TestFrontendWithoutRoomSaysWhatWouldHelp(t *testing.T) {
	playScenario(t, func(s *scenario) {
		s.strandFrontend(s.switchOff) // its workers' host is no gateway
		const help = "when a gateway host has"
		s.require(strings.Contains(s.node().Message, help), "it says %q", s.node().Message)
		s.wantFinding(api.FindingStranded, help)
		s.require(s.countHeardGuests("compute-0")+s.countHeardGuests("compute-1") == 2, "a worker was powered off in vain")
	})
}
