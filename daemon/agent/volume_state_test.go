package agent

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/hostops"
	"vcn/hostops/fake"
	"vcn/internal/caller"
)

// TestDataVolumeGoesFromClusterToCluster has an agent and the state agree on a data volume: it is made
// once, each cluster has it, and it stays when they end. The second cluster is reserved before the
// first one has given it back.
func TestDataVolumeGoesFromClusterToCluster(t *testing.T) {
	besideState(t, func(ctx context.Context, t *testing.T, s stateSource, host *fake.Host) {
		await := func(what string, ok func() bool) {
			t.Helper()
			for range 3000 {
				synctest.Wait()
				if ok() {
					return
				}
				time.Sleep(100 * time.Millisecond)
			}
			t.Fatalf("in vain for %s: %+v", what, s.FSM.View().Reservations(fsm.ReservationFilter{Closed: true}))
		}

		who := caller.Caller{Project: "studio", Token: "op", Name: "op"}
		d, err := s.Control.CreateVolume(ctx, who, api.VolumeRequest{Name: "course", Size: api.GiB})
		if err != nil {
			t.Fatal(err)
		}
		sized := func(size int64) bool {
			list, _ := host.Volumes().List(ctx)
			return slices.ContainsFunc(list, func(v hostops.Volume) bool { return v.ID == d.ID && v.SizeBytes >= size })
		}
		here := func() bool { return sized(0) }
		await("the volume", here)
		var classes []string
		for _, name := range []string{"first", "second"} {
			spec := controltest.Spec(name, 1)
			spec.Rolls, spec.Volumes = []string{"base"}, []api.VolumeMount{{Name: "course", Mount: "/home"}}
			res, err := s.Control.Reserve(ctx, who, spec)
			if err != nil {
				t.Fatal(err)
			}
			classes = append(classes, res.ID)
			await(name+" to be usable", func() bool {
				r, _ := s.FSM.View().Reservation(res.ID)
				return r.ReadyAt != (time.Time{})
			})
			if now, _ := s.FSM.View().DataVolume(d.ID); now.Reservation != res.ID {
				t.Errorf("%s is usable, and the volume is of %q", name, now.Reservation)
			}
			size := api.Quantity(len(classes)+1) * api.GiB
			if err := s.Control.ChangeVolume(ctx, who, d.ID, api.VolumeChange{Size: &size}); err != nil {
				t.Fatal(err)
			}
			await("it to grow while "+name+" uses it", func() bool { return sized(int64(size)) })
			if _, err := s.Control.Release(ctx, who, res.ID); err != nil {
				t.Fatal(err)
			}
		}
		await("all to end", func() bool {
			return !slices.ContainsFunc(classes, func(id string) bool { r, _ := s.FSM.View().Reservation(id); return r.Live() })
		})
		if now, ok := s.FSM.View().DataVolume(d.ID); !ok || !here() || now.Reservation != "" {
			t.Errorf("after both clusters it is %+v, here: %v", now, here())
		}
		for _, e := range s.FSM.View().Events(0, 1000, "") {
			if e.Kind == "volume.damaged" || e.Kind == "volume.failed" {
				t.Errorf("nothing was wrong with it, and an event says: %s", e.Message())
			}
		}
		if err := s.Control.DeleteVolume(ctx, who, d.ID); err != nil {
			t.Fatal(err)
		}
		await("it to be deleted", func() bool { _, ok := s.FSM.View().DataVolume(d.ID); return !ok && !here() })
	})
}
