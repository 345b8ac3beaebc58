package control

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// scheduledMax bounds the copies that schedules make at a time.
	scheduledMax = 8
	// scheduleAgain is the pause after a copy was refused.
	scheduleAgain = 10 * time.Minute
	scheduleActor = "its schedule"
)

// scheduleTask makes the snapshots and backups that are due, and deletes the snapshots that are too many.
type scheduleTask struct {
	c       *Control
	refused map[[2]string]time.Time // by volume and kind
}

func (t *scheduleTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	now, volumes := t.c.now(), v.Scheduled()
	if len(volumes) == 0 {
		return Next{}, nil
	}
	maps.DeleteFunc(t.refused, func(_ [2]string, at time.Time) bool { return now.Sub(at) >= scheduleAgain })
	turns := scheduledMax
	for _, x := range v.Transfers() {
		if x.Automatic && x.Kind != model.TransferMove && x.Active() && x.Stage != model.StageWaiting {
			turns--
		}
	}
	// Backups that wait longest come first.
	slices.SortStableFunc(volumes, func(a, b model.DataVolume) int { return a.Saved.Compare(b.Saved) })
	for i := range volumes {
		d := &volumes[i]
		// Several are surplus after a change of the schedule, which may have been a mistake.
		surplus := plan.SurplusSnapshots(v, d)
		for _, old := range surplus {
			cmd := fsm.VolumeDelete{ID: old.ID, Cause: api.CauseSurplus, Purge: len(surplus) == 1, By: scheduleActor}
			_, _ = t.c.apply(ctx, cmd) // one that somebody has just taken stays
		}
		for _, kind := range plan.DueCopies(v, d, now) {
			if _, waits := t.refused[[2]string{d.ID, kind}]; waits || turns <= 0 {
				continue
			}
			if failed := t.begin(ctx, v, d, kind, now); failed != nil {
				err = errors.Join(err, t.miss(ctx, d, kind, failed))
				continue
			}
			turns--
			break // a disk has one transfer at a time
		}
	}
	return Next{Rest: drainEvery, Poll: idleEvery}, err
}

func (t *scheduleTask) begin(ctx context.Context, v *fsm.View, d *model.DataVolume, kind string, now time.Time) error {
	var ask plan.Ask = &plan.NewBackup{Volume: d.ID, Scheduled: true, By: scheduleActor}
	if kind == model.TransferSnapshot {
		name := api.SnapshotName(v.DataName(d), now)
		for at := now; plan.VolumeNameFree(t.c.cfg.State.View(), d.Project, name) != nil; name = api.SnapshotName(v.DataName(d), at) {
			at = at.Add(time.Second) // a namesake has had its snapshot in this very second
		}
		ask = &plan.NewVolume{Request: api.VolumeRequest{Name: name, Project: d.Project}, Owner: d.Owner, By: scheduleActor, Schedule: d.ID}
	}
	_, err := commit(t.c, request{}, nil, func() (fsm.Result, error) { return t.c.carryOut(ctx, ask) })
	return err
}

// miss tells the volume's project why its schedule is not kept, once for each reason.
func (t *scheduleTask) miss(ctx context.Context, d *model.DataVolume, kind string, failed error) error {
	t.refused[[2]string{d.ID, kind}] = t.c.now()
	p, ok := errors.AsType[*api.Problem](failed)
	if !ok {
		return failed
	}
	if known := map[string]string{model.TransferSnapshot: d.Snapshots.Missed, model.TransferBackup: d.Backups.Missed}[kind]; known == p.Detail {
		return nil
	}
	_, err := t.c.apply(ctx, fsm.VolumeSchedule{ID: d.ID, Kind: kind, Missed: p.Detail})
	return err
}

// wakes lets each commit wake the task while there is a schedule. Its rest bounds the work.
func (*scheduleTask) wakes(v *fsm.View, last lastRound) time.Duration {
	return nowIf(v.Index() != last.index && v.HasSchedules())
}
