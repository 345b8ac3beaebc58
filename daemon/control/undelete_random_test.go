package control_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/test/seed"
)

// TestPlannerAndStateAgreeOnBusyStores_Slow sends random requests with large homes. The planner must foresee each
// refusal of the state, and no store may ever be overbooked.
func TestPlannerAndStateAgreeOnBusyStores_Slow(t *testing.T) {
	rng := rand.New(rand.NewPCG(seed.Value(t), 0))
	for range 4 {
		withData(t, "6h", func(t *testing.T, s *dataSite) {
			granted, refused := 0, 0
			for i := range 150 {
				what, err := s.randomRequest(rng, fmt.Sprint("c", i))
				if errors.Is(err, fsm.ErrNoCapacity) && what != "park" { // only the state decides about parking
					t.Fatalf("request %d, %s: the planner has not foreseen: %v", i, what, err)
				}
				if p, ok := errors.AsType[*api.Problem](err); err == nil {
					granted++
				} else if ok && p.Code == api.CodeNoFit {
					refused++
				}
				s.pass(1 + rng.IntN(8))
				s.wantNoStoreOverbooked()
			}
			if granted < 20 || refused < 10 {
				t.Errorf("%d requests were granted and %d lacked capacity, so the stores were not busy", granted, refused)
			}
		})
	}
}

func (s *dataSite) randomRequest(rng *rand.Rand, name string) (what string, err error) {
	ctx := s.t.Context()
	hours := func(most int) time.Duration { return time.Duration(rng.IntN(most)) * time.Hour }
	size := api.Quantity(1+rng.IntN(12)) * 100 * api.GiB
	spec := specWithHomes(name, size, hours(2)*time.Duration(rng.IntN(20)))
	if rng.IntN(4) == 0 {
		spec.AtEnd = &api.AtEnd{Action: api.EndPark, ParkFor: "3h"}
	}
	var r model.Reservation
	if live := s.FSM.View().Reservations(fsm.ReservationFilter{}); len(live) > 0 {
		r = live[rng.IntN(len(live))]
	}
	switch n := rng.IntN(11); {
	case n < 3 || r.ID == "":
		_, err = s.Control.Reserve(ctx, op, spec)
		return "reserve", err
	case n == 3:
		list, err := s.Control.Offers(ctx, op, api.OfferRequest{Spec: spec})
		if err == nil && len(list.Items) > 0 {
			_, err = s.Control.TakeOffer(ctx, op, list.Items[rng.IntN(len(list.Items))].ID, "")
		}
		return "take an offer", err
	case n == 4:
		_, err = s.Control.Change(ctx, op, r.ID, api.Change{Extend: new(api.FormatDuration(time.Hour + hours(6)))}, "")
		return "extend", err
	case n == 5:
		_, err = s.Control.Change(ctx, op, r.ID, api.Change{Home: new(r.Spec.HomeSize() + 200*api.GiB)}, "")
		return "enlarge the homes", err
	case n == 6:
		_, err = s.Control.Change(ctx, op, r.ID, api.Change{AtEnd: &api.AtEnd{Action: api.EndPark, ParkFor: api.FormatDuration(time.Hour + hours(12))}}, "")
		return "keep the disks", err
	case n == 7 && r.State == api.StateParked:
		_, err = s.Control.Resume(ctx, op, r.ID, spec.Slot)
		return "resume", err
	case n == 7:
		_, err = s.Control.Park(ctx, op, r.ID, api.ParkRequest{For: "2h"})
		return "park", err
	case n == 8:
		_, err = s.Control.CreateVolume(ctx, studio, api.VolumeRequest{Name: name, Size: size, For: "2h"})
		return "create a volume", err
	case n == 9:
		_, err = s.Control.Change(ctx, op, r.ID, api.Change{AtEnd: &api.AtEnd{Action: api.EndRelease}}, "")
		return "release at the end", err
	}
	_, err = s.Control.Release(ctx, op, r.ID)
	return "release", err
}
