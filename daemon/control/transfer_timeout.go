package control

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// stallMax is how long a transfer may make no progress. It exceeds pruneTimeMax, because backups wait for a prune.
	stallMax = 2 * time.Hour
	// transferWaitMax is how long a transfer may wait for its disk, for example while that disk's host is down.
	transferWaitMax = 24 * time.Hour
	// cloneRateMin is the speed, in bytes a second, that is assumed for a copy within one store, which reports no progress.
	cloneRateMin = 1 << 20
	// progressBytesMax is the most that a host copies between two reports of progress.
	progressBytesMax = 64 << 20
	// stallStepMax bounds the time that one round counts. The task does not run during a shutdown of the site, and
	// that time is no lack of progress.
	stallStepMax = 2 * idleEvery
)

// diskTask moves the disks of drained hosts, and fails the transfers that make no progress. A new leader measures
// that time from the start.
type diskTask struct {
	c      *Control
	stalls map[string]stall // by transfer
	looked time.Time
}

// stall is the last progress of a transfer, and how long ago that was.
type stall struct {
	stage   uint64 // Transfer.Index
	reports []model.Object
	lasts   time.Duration
}

func (t *diskTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	next, err := t.c.moveDisks(ctx, v)
	for _, cmd := range t.timeouts(v, t.c.now()) {
		if _, failed := t.c.apply(ctx, cmd); !plan.Stale(failed) {
			err = errors.Join(err, failed)
		}
	}
	if len(t.stalls) > 0 && next.Poll == 0 {
		next = Next{Rest: drainEvery, Poll: idleEvery}
	}
	return next, err
}

// timeouts compares the active transfers with the last round, and returns the commands that fail the stalled ones.
func (t *diskTask) timeouts(v *fsm.View, now time.Time) (out []fsm.TransferTimeout) {
	if !v.Uses(fsm.CopyRetention) { // hosts of release 0.6 report too little
		return nil
	}
	active := slices.DeleteFunc(v.Transfers(), func(x model.Transfer) bool { return !x.Active() })
	before, elapsed := t.stalls, min(max(now.Sub(t.looked), 0), stallStepMax)
	t.stalls, t.looked = map[string]stall{}, now
	for _, x := range active {
		s := stall{stage: x.Index, reports: v.StepReports(&x)}
		if old, seen := before[x.ID]; seen && old.stage == s.stage && slices.Equal(old.reports, s.reports) {
			if s.lasts = old.lasts; !waitsForAnother(v, &x, active) {
				s.lasts += elapsed
			}
		}
		t.stalls[x.ID] = s
		if limit := stallLimit(&x); s.lasts >= limit {
			out = append(out, fsm.TransferTimeout{ID: x.ID, Index: x.Index, After: limit.Truncate(time.Minute)})
		}
	}
	return out
}

// stallLimit returns how long a transfer's present stage may show no progress.
func stallLimit(x *model.Transfer) time.Duration {
	withinStore := x.Try.Way == model.WayClone || x.Try.Way == model.WayFreeze
	switch {
	case x.Stage == model.StageWaiting:
		return transferWaitMax
	case x.Stage == model.StageCopying && withinStore:
		return stallMax + time.Duration(x.Try.Disks[0].SizeBytes/cloneRateMin)*time.Second
	case x.Rate > 0:
		return stallMax + time.Duration(progressBytesMax/x.Rate)*time.Second
	}
	return stallMax
}

// waitsForAnother reports whether a transfer waits for other work, which has a deadline of its own.
func waitsForAnother(v *fsm.View, x *model.Transfer, active []model.Transfer) bool {
	isQueued := func(o *model.Transfer) bool {
		return slices.ContainsFunc(v.StepReports(o), func(r model.Object) bool { return r.Queued })
	}
	var isAhead func(o *model.Transfer) bool
	switch {
	case x.Stage == model.StageWaiting:
		d, _ := v.DataVolume(x.Volume)
		if _, copied := v.DataCopy(d); copied && d.ID != "" {
			return true
		}
		cluster := clusterOfTransfer(v, x)
		isAhead = func(o *model.Transfer) bool {
			return x.Volume != "" && o.Volume == x.Volume || cluster != "" && clusterOfTransfer(v, o) == cluster
		}
	case isQueued(x):
		isAhead = func(o *model.Transfer) bool { return o.To == x.To && !isQueued(o) }
	default:
		return false
	}
	return slices.ContainsFunc(active, func(o model.Transfer) bool { return o.Stage != model.StageWaiting && isAhead(&o) })
}

// clusterOfTransfer returns the id of the reservation that has the disk which a transfer reads, or "".
func clusterOfTransfer(v *fsm.View, x *model.Transfer) string {
	d, _ := v.DataVolume(x.Volume)
	return cmp.Or(x.Reservation, d.Reservation, d.Of)
}
