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
	// siteCopiesMax is how many of them the site's default schedules may make. Owners need not wait for these.
	siteCopiesMax = 3
	// scheduleAgain is the pause after a copy was refused.
	scheduleAgain = 10 * time.Minute
	scheduleActor = "its schedule"
)

// scheduleTask gives volumes the site's default schedules, makes the snapshots and backups that are due, and
// deletes the scheduled snapshots that have expired.
type scheduleTask struct {
	c       *Control
	refused map[[2]string]time.Time // by volume and kind
}

func (t *scheduleTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	if !usesSchedules(v) {
		return Next{}, nil
	}
	now := t.c.now()
	for _, cmd := range plan.Inheritances(v, now) {
		if _, failed := t.c.apply(ctx, cmd); !plan.Stale(failed) && !errors.Is(failed, fsm.ErrNotFound) {
			err = errors.Join(err, failed)
		}
	}
	t.deleteExpired(ctx, v, now)
	volumes := v.Scheduled()
	maps.DeleteFunc(t.refused, func(_ [2]string, at time.Time) bool { return now.Sub(at) >= scheduleAgain })
	turns := turnsLeft(v)
	// Backups that wait longest come first.
	slices.SortStableFunc(volumes, func(a, b model.DataVolume) int { return a.Saved.Compare(b.Saved) })
	for i := range volumes {
		d := &volumes[i]
		for _, kind := range plan.DueCopies(v, d, now) {
			if _, waits := t.refused[[2]string{d.ID, kind}]; waits || !turns.allow(d.Schedule(kind).Site) {
				continue
			}
			if failed := t.begin(ctx, v, d, kind, now); failed != nil {
				err = errors.Join(err, t.miss(ctx, d, kind, failed))
				continue
			}
			turns.take(d.Schedule(kind).Site)
			break // a disk has one transfer at a time
		}
	}
	return Next{Rest: drainEvery, Poll: idleEvery}, err
}

// deleteExpired deletes the expired snapshots of all schedules, including those that have ended.
func (t *scheduleTask) deleteExpired(ctx context.Context, v *fsm.View, now time.Time) {
	for _, origin := range v.SnapshotOrigins() {
		expired := plan.ExpiredSnapshots(v, origin, now)
		for _, old := range expired {
			// Several expire at once after a change of the schedule, which may have been a mistake. These can be undeleted.
			cmd := fsm.VolumeDelete{ID: old.ID, Cause: api.CauseSurplus, Purge: len(expired) == 1, By: scheduleActor}
			_, _ = t.c.apply(ctx, cmd) // one that somebody has just taken stays
		}
	}
}

func usesSchedules(v *fsm.View) bool {
	m, _ := v.Meta()
	return m.Policy.HasSchedules() || v.HasSchedules() || v.HasScheduledSnapshots()
}

// copyTurns counts the copies that may still begin: by any schedule, and by those of the site.
type copyTurns struct{ all, site int }

func turnsLeft(v *fsm.View) copyTurns {
	turns := copyTurns{scheduledMax, siteCopiesMax}
	for _, x := range v.Transfers() {
		if x.Automatic && x.Kind != model.TransferMove && x.Active() && x.Stage != model.StageWaiting {
			turns.take(x.Spare)
		}
	}
	return turns
}

func (t *copyTurns) allow(site bool) bool { return t.all > 0 && (!site || t.site > 0) }

func (t *copyTurns) take(site bool) {
	if t.all--; site {
		t.site--
	}
}

func (t *scheduleTask) begin(ctx context.Context, v *fsm.View, d *model.DataVolume, kind string, now time.Time) error {
	var ask plan.Ask
	switch {
	case d.Schedule(kind).Site:
		ask = &plan.SiteCopy{Volume: d.ID, Kind: kind, Name: t.snapshotName(v, d, now), By: "the site's schedule"}
	case kind == model.TransferBackup:
		ask = &plan.NewBackup{Volume: d.ID, Scheduled: true, By: scheduleActor}
	default:
		ask = &plan.NewVolume{Request: api.VolumeRequest{Name: t.snapshotName(v, d, now), Project: d.Project}, Owner: d.Owner, By: scheduleActor, Schedule: d.ID}
	}
	_, err := commit(t.c, request{}, nil, func() (fsm.Result, error) { return t.c.carryOut(ctx, ask) })
	if errors.Is(err, plan.ErrNothingToDo) {
		return nil
	}
	return err
}

func (t *scheduleTask) snapshotName(v *fsm.View, d *model.DataVolume, now time.Time) string {
	for at := now; ; at = at.Add(time.Second) { // a namesake may have had its snapshot in this very second
		if name := api.SnapshotName(v.DataName(d), at); plan.VolumeNameFree(t.c.cfg.State.View(), d.Project, name) == nil {
			return name
		}
	}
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
	_, err := t.c.apply(ctx, fsm.VolumeSchedule{ID: d.ID, Kind: kind, Missed: p.Detail, Notify: p.Code == api.CodeNoFit})
	return err
}

// wakes lets each commit wake the task while there is a schedule. Its rest bounds the work.
func (*scheduleTask) wakes(v *fsm.View, last lastRound) time.Duration {
	return nowIf(v.Index() != last.index && usesSchedules(v))
}
