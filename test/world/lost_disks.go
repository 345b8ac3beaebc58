package world

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// checkLosses judges what an entry tells owners of disks that went with their host, and notes what they then expect.
func (w *World) checkLosses(before, v *fsm.View) error {
	if !slices.ContainsFunc(w.hosts, func(h *host) bool { return h.gone }) {
		return nil
	}
	events := v.Events(before.Index(), math.MaxInt, "")
	forgets := slices.ContainsFunc(events, func(e model.Event) bool { return e.Kind == "host.forgotten" })
	for _, e := range events {
		ends := slices.Contains([]string{"reservation.ending", "reservation.failed", "reservation.cancelled"}, e.Kind)
		was, _ := before.Reservation(e.Reservation)
		if forgets && ends && was.State != api.StateEnding && w.forgetsKindly {
			return fmt.Errorf("the loss of a host ends a reservation: %s", e.Message())
		}
	}
	for _, d := range v.LostVolumes() {
		w.disks.lost[d.ID] = true
	}
	for _, was := range before.LostVolumes() {
		if d, ok := v.DataVolume(was.ID); ok && was.Loss != nil && d.Loss == nil {
			if err := w.noteRecovered(&d, v.DataName(&d), events); err != nil {
				return err
			}
		}
	}
	return nil
}

// noteRecovered has guests expect of a volume what its owner is told: nothing, or the records of a backup.
func (w *World) noteRecovered(d *model.DataVolume, name string, events []model.Event) error {
	says := func(text string) bool {
		return slices.ContainsFunc(events, func(e model.Event) bool {
			return e.Kind == "volume.recovered" && strings.Contains(e.Message(), name) && strings.Contains(e.Message(), text)
		})
	}
	switch store := w.host(d.Location().Server()); {
	case says("starts empty"):
		delete(w.disks.used, d.ID)
		delete(w.disks.records, d.ID)
		w.disks.lost[d.ID] = false
	case !says("is restored from"):
		return fmt.Errorf("%s is not lost any more, and nobody is told what it has", name)
	case store.holds(d.ID):
		w.disks.records[d.ID] = store.machine.Records(d.ID)
		w.disks.lost[d.ID] = w.disks.records[d.ID] < 0 // its source was lost while it was saved
	}
	return nil
}

// chooseForLost has the owners of lost volumes choose, until none is lost: the latest backup, or else an empty volume.
func (w *World) chooseForLost() {
	lost := w.log.view.LostVolumes()
	for _, d := range lost {
		req := api.VolumeRestore{Empty: true}
		if d.SavedAs != "" && w.rng.IntN(3) > 0 {
			req = api.VolumeRestore{Backup: d.SavedAs}
		}
		w.operator("choose for "+d.ID, func(ctx context.Context, c *control.Control) error {
			return c.RestoreVolume(ctx, operator(), d.ID, req)
		})
	}
	if len(lost) > 0 && time.Since(w.began) < 2*busyFor {
		w.sched.after(5*time.Minute+w.some(10*time.Minute), "choose for lost volumes", w.chooseForLost)
	}
}

// lossDebts lists the new disks and the restores that the leader has promised, and could begin now.
func (w *World) lossDebts(v *fsm.View, now time.Time) (out []debt) {
	possible := func(a plan.Ask) bool {
		_, err := w.planner().Preview(context.Background(), a, now)
		return err == nil
	}
	for _, r := range plan.FrontendsWithoutDisk(v) {
		if possible(&plan.NewFrontendDisk{ID: r.ID}) {
			out = append(out, debt{"the frontend of " + r.Name + " has no disk, and a store has room", pollsWithin})
		}
	}
	for _, d := range v.LostVolumes() {
		promised := d.Loss != nil && d.Loss.Restore && !w.repositoryAway
		if promised && possible(&plan.Refill{Volume: d.ID, Source: api.VolumeRequest{Backup: d.Loss.Backup}}) {
			out = append(out, debt{d.ID + " is to be restored, and a store has room", pollsWithin})
		}
	}
	return out
}
