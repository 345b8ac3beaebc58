package world

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// otherSize has more cores and less memory than the default, so that the frontend grows and shrinks at once.
var otherSize = api.NodeShape{CPUs: 2, Memory: 256 * api.MiB}

func (s *script) resizeFrontend(size api.NodeShape) bool {
	s.resizes[s.id] = api.NodeShape{}
	return s.change("resize the frontend", api.Change{Frontend: &size})
}

// checkSize returns an error unless the frontend's guest has a size, and the calendar has some cores for it.
func (s *script) checkSize(want api.NodeShape, bookedCores int) error {
	r := s.cluster()
	guest := s.frontendGuest(r)
	if guest == nil || guest.CPUs != want.CPUs || guest.MemoryBytes != int64(want.Memory) {
		return fmt.Errorf("the frontend runs as %+v, want %+v", guest, want)
	}
	if shown := r.Nodes[0]; shown.CPUs != guest.CPUs {
		return fmt.Errorf("the frontend runs with %d cores, and its owner is shown %d", guest.CPUs, shown.CPUs)
	}
	if booked := bookedForFrontend(s.log.view, r)[calendar.Cores]; booked != int64(bookedCores) {
		return fmt.Errorf("the calendar has %d cores for the frontend, want %d", booked, bookedCores)
	}
	return nil
}

// orderOtherSize changes the size of the frontend. It returns a check for the time after any operations: the
// frontend has that size if its kernel has started since, and otherwise still awaits it.
func (s *script) orderOtherSize() (check func() error) {
	boot := func() int { return s.host(s.node().Host).machine.Boot(s.id, s.name) }
	was, firstBoot := s.cluster().Spec.Frontend, boot()
	if !s.resizeFrontend(otherSize) {
		s.fail("the other size is refused")
	}
	return func() error {
		switch n := s.node(); {
		case s.wish.ended || s.wish.off:
			return nil
		case n.FormerSize != model.GuestSize{}:
			return fmt.Errorf("the frontend still books %+v", n.FormerSize)
		case boot() == firstBoot:
			return s.checkSize(was, otherSize.CPUs)
		}
		return s.checkSize(otherSize, otherSize.CPUs)
	}
}

// withNextSize returns the pair for a frontend that awaits another size.
func (p pair) withNextSize() pair {
	begin := p.first.begin
	p.first.begin = func(s *script) bool {
		s.checkAtEnd = s.orderOtherSize()
		return begin(s)
	}
	return p
}

func TestEachOperationThatStartsAFrontendGivesItItsNextSize(t *testing.T) {
	c := oneRoll(t)
	for _, first := range ways {
		if !first.fits(api.RoleFrontend) {
			continue
		}
		p := pair{role: api.RoleFrontend, first: first, second: way{kind: model.OpNone}}.withNextSize()
		if first.name != slotEnd {
			t.Run(first.name, func(t *testing.T) { p.play(t, c, func(*script) {}) })
		}
	}
}

func TestLostFrontendStartsWithItsOldSizeIfNoHostHasRoomForTheNextOne(t *testing.T) {
	playFullSite(t, 2, 8, func(s fullSite) {
		was := s.cluster().Spec.Frontend
		s.require(s.resize(1), "the shrink is refused")
		s.wantSoon("one worker", s.hasWorkers(1))
		s.require(s.change("fill", api.Change{AddGroups: []api.WorkerGroup{{Name: "more", Count: 1, NodeShape: api.NodeShape{CPUs: 6}}}}), "the group is refused")
		s.wantSoon("two workers", s.hasWorkers(2))
		s.require(s.resizeFrontend(api.NodeShape{CPUs: 8}), "the growth is refused")
		clear(s.written)
		s.loseFrontend()
		s.wantEvent("node.resize_cancelled", "keeps 2 cores and 512MiB")
		s.wantOff(0)
		s.must("the failover", s.checkSize(was, was.CPUs))
		s.require(s.cluster().Spec.Frontend == was, "the specification still has %+v", s.cluster().Spec.Frontend)
	})
}

func TestLostFrontendNeedsRoomOnlyForItsSmallerNextSize(t *testing.T) {
	playFullSite(t, 8, 2, func(s fullSite) {
		s.require(s.resizeFrontend(api.NodeShape{CPUs: 2}), "the smaller size is refused")
		s.run(time.Minute)
		s.loseFrontend()
		s.wantOff(1)
		s.must("the failover", s.checkSize(s.cluster().Spec.Frontend, 2))
	})
}
