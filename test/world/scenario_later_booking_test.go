package world

import (
	"context"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm/model"
)

func TestLaterBookingChangesPlacesWithALostFrontend(t *testing.T) {
	playScenario(t, func(s *scenario) {
		lab := labWith()
		lab.Slot.For, lab.Frontend.CPUs = "90d", 6
		s.startCluster(lab)
		lost := s.gateway()
		spec := labWith()
		spec.Name, spec.Frontend.CPUs = "march", 6
		spec.Slot = api.Slot{Start: time.Now().Add(4 * oneDay).UTC().Format(time.RFC3339), For: "2h"}
		var march *model.Reservation
		s.do("book for later", func(ctx context.Context, c *control.Control) (err error) {
			march, err = c.Reserve(ctx, somebody(), spec)
			return err
		})

		powerIsBack := s.inflict("power", lost)
		s.require(s.within(time.Minute, func() bool { return s.gateway() != lost }), "the frontend waits: %s", s.node().Message)
		s.wantClusterRunning()

		powerIsBack()
		s.run(10 * time.Minute)
		s.passDays(time.Until(march.Start) - 10*time.Minute)
		s.run(time.Until(march.Start) + time.Minute)
		r, _ := s.log.view.Reservation(march.ID)
		s.require(r.State == api.StateActive && r.Nodes[0].Host == lost.id, "at its start the booking is %s on %s: %s", r.State, r.Nodes[0].Host, r.Message)
		s.require(s.node().State == model.NodeReady, "beside it the frontend is %s", s.node().State)
	})
}

func TestLaterMaintenanceOfTheOnlyFreeHostDoesNotBlockAFailover(t *testing.T) {
	playScenario(t, func(s *scenario) {
		lab := labWith()
		lab.Slot.For = "90d"
		s.startCluster(lab)
		lost, free := s.gateway(), s.hosts[1]
		if free == lost {
			free = s.hosts[2]
		}
		planned := s.maintain(free, oneDay, "a new fan")
		powerIsBack := s.inflict("power", lost)
		s.require(s.within(time.Minute, func() bool { return s.gateway() == free }), "the frontend waits: %s", s.node().Message)
		s.wantEvent("reservation.maintenance", "which is under maintenance")
		powerIsBack()
		s.run(time.Until(planned.Start))
		s.require(s.gateway() == lost, "the frontend is on %s when its maintenance begins", s.gateway().id)
		s.wantClusterRunning()
	})
}
