package control

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// refillsMax bounds the lost volumes that the leader restores at a time.
	refillsMax = 4
	// relistEvery is how old the list of backups may be while a restore is due. Otherwise it is auditEvery.
	relistEvery = time.Minute
	// listTimeMax bounds the wait for the list of backups.
	listTimeMax = 20 * time.Second

	repositoryAway = "the repository of backups cannot be read"
	lossActor      = "vcn"
)

// lossTask restores the lost volumes for which an operator has asked. It tells the owners of the others what they can
// choose, and chooses for a running cluster whose owner does not. All that it plans is in the state.
type lossTask struct {
	c        *Control
	backups  []api.Backup
	unlisted error
	listed   time.Time
	known    map[string]bool // the volumes that were lost by then
	due      time.Time       // the next warning or end of a time for choosing; zero if there is none
}

func (t *lossTask) wakes(v *fsm.View, last lastRound) time.Duration {
	if t.due.IsZero() {
		return onHostsOrWork(v, last)
	}
	return min(onHostsOrWork(v, last), t.due.Sub(t.c.now()))
}

func (t *lossTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	lost := v.LostVolumes()
	t.due = plan.NextChoiceStep(lost, t.c.now())
	if len(lost) == 0 {
		return Next{}, nil
	}
	t.c.rebuildFrontends(ctx, v) // homes get their place that way, so only then is it true that they have none
	t.list(ctx, lost)
	v = t.c.cfg.State.View()
	turns := refillsMax
	var awaited, others []model.DataVolume
	for _, d := range v.LostVolumes() {
		x, found := v.TransferOf(&d)
		_, waits := v.WaitsFor(&d)
		switch {
		case found && x.Active() && x.Kind != model.TransferMove:
			turns--
		case !t.known[d.ID]: // the list may lack its latest backup
		case waits:
			awaited = append(awaited, d)
		default:
			others = append(others, d)
		}
	}
	for _, d := range append(awaited, others...) {
		if failed := t.advance(ctx, v, &d, &turns); !plan.Stale(failed) {
			err = errors.Join(err, failed)
		}
	}
	return Next{Rest: drainEvery, Poll: idleEvery}, err
}

// list reads the repository, unless the last list is good enough.
func (t *lossTask) list(ctx context.Context, lost []model.DataVolume) {
	now, every := t.c.now(), auditEvery
	for _, d := range lost {
		switch l := d.Loss; {
		case !t.known[d.ID]:
			every = 0
		case l != nil && (l.Restore || !l.ChooseBy.IsZero() && !l.ChooseBy.After(now)):
			every = min(every, relistEvery)
		}
	}
	if now.Sub(t.listed).Abs() < every {
		return
	}
	t.backups, t.unlisted = t.c.allBackups(ctx)
	t.listed, t.known = now, map[string]bool{}
	for _, d := range lost {
		t.known[d.ID] = true
	}
}

// allBackups lists the whole repository.
func (c *Control) allBackups(ctx context.Context) ([]api.Backup, error) {
	if !c.HasRepository() {
		return nil, noRepository()
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeMax)
	defer cancel()
	all, err := c.cfg.Backups(ctx, "")
	if err != nil {
		c.cfg.Log.Warn("cannot list the backups of lost volumes", "err", err)
	}
	return all, err
}

// advance takes one lost volume a step further. A restore that it begins takes one of the turns.
func (t *lossTask) advance(ctx context.Context, v *fsm.View, d *model.DataVolume, turns *int) error {
	loss := plan.LossOfVolume(v, d)
	var latest api.Backup
	if t.unlisted == nil {
		latest = plan.LatestBackup(v, d, t.backups, loss.Failed)
		if loss.Backup == "" || !strings.HasPrefix(latest.ID, loss.Backup) {
			loss.Backup, loss.Saved = latest.ID, latest.Time.UTC()
		}
	}
	loss.Restore = loss.Restore && loss.Backup != ""
	loss, overdue := plan.WithDeadline(v, d, loss, t.c.now())
	loss.Waits = ""
	ask := &plan.Refill{Volume: d.ID, By: lossActor}
	switch {
	case d.Loss == nil: // it gets its record first
		return t.note(ctx, d, loss)
	case !loss.Restore && !overdue && (loss.Backup != "" || !v.NothingToLose(d)):
		return t.note(ctx, d, loss)
	case t.unlisted != nil && (loss.Backup != "" || t.c.HasRepository()):
		loss.Waits = repositoryAway
		return t.note(ctx, d, loss)
	case loss.Backup == "":
	case *turns <= 0:
		return t.note(ctx, d, loss)
	default:
		ask.Source, ask.BackupOf = api.VolumeRequest{Backup: latest.ID, Size: latest.Size}, d.ID
	}
	if loss.Backup != d.Loss.Backup { // the owners hear first that it is another one
		return t.note(ctx, d, loss)
	}
	_, err := t.c.carryOut(ctx, ask)
	if no, refused := errors.AsType[*plan.Refusal](err); refused {
		loss.Waits = no.Detail
		return t.note(ctx, d, loss)
	}
	*turns--
	return err
}

// note records a loss if it has changed.
func (t *lossTask) note(ctx context.Context, d *model.DataVolume, loss model.Loss) error {
	if d.Loss != nil && reflect.DeepEqual(*d.Loss, loss) {
		return nil
	}
	quiet := d.Loss == nil && loss.ChooseBy.IsZero()
	if was := d.Loss; was != nil {
		newDeadline := !loss.ChooseBy.IsZero() && (!loss.ChooseBy.Equal(was.ChooseBy) || loss.Warned != was.Warned)
		newHindrance := loss.Waits != "" && loss.Waits != was.Waits
		quiet = !newDeadline && !newHindrance && loss.Backup == was.Backup
	}
	_, err := t.c.apply(ctx, fsm.LossNote{Volume: d.ID, Modified: d.Modified, Loss: loss, Quiet: quiet})
	return err
}

// rebuildFrontends gives new disks to the frontends that have lost theirs. Those without room wait, and their
// clusters say so.
func (c *Control) rebuildFrontends(ctx context.Context, v *fsm.View) {
	for _, r := range plan.FrontendsWithoutDisk(v) {
		_, err := commit(c, request{}, nil, func() (fsm.Result, error) { return c.carryOut(ctx, &plan.NewFrontendDisk{ID: r.ID}) })
		if p, _ := errors.AsType[*api.Problem](err); err != nil && (p == nil || p.Code != api.CodeNoFit) && !errors.Is(err, plan.ErrNothingToDo) && ctx.Err() == nil {
			c.cfg.Log.Warn("cannot give a frontend a new disk; it is tried again", "reservation", r.ID, "err", err)
		}
	}
}

// serveLostFirst gives free room to the clusters of forgotten hosts. The waitlist gets what they leave.
func (c *Control) serveLostFirst(ctx context.Context, v *fsm.View) {
	forgotten := func(h model.Host) bool { return h.Status == model.HostForgotten }
	if !slices.ContainsFunc(v.Hosts(), forgotten) {
		return
	}
	c.rebuildFrontends(ctx, v)
	v = c.cfg.State.View()
	c.moveLost(ctx, v, plan.LostNodes(v, c.now()))
}

// restoreLost has the leader restore all volumes that were lost with a forgotten host, and have a backup. It also
// tries the backups again that have failed.
func (c *Control) restoreLost(ctx context.Context, host string, backups []fsm.LatestBackup) error {
	for _, b := range backups {
		_, err := commit(c, request{}, nil, func() (fsm.Result, error) {
			v := c.cfg.State.View()
			d, _ := v.DataVolume(b.Volume)
			loss := plan.LossOfVolume(v, &d)
			if !d.Present() || loss.Host != host || loss.Restore || b.Backup == "" {
				return fsm.Result{}, nil
			}
			loss.Restore, loss.Failed, loss.Backup, loss.Saved = true, nil, b.Backup, b.Saved
			return c.apply(ctx, fsm.LossNote{Volume: d.ID, Modified: d.Modified, Loss: loss})
		})
		if err != nil {
			return err
		}
	}
	return nil
}
