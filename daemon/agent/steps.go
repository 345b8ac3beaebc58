package agent

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"vcn/hostops"
)

// pool names steps that share slots: what waits for one kind of thing must not
// keep others from their work, least of all what waits for a guest, whose owner
// may let it wait.
type pool int

const (
	shortSteps  pool = iota // make or remove a thing
	longSteps               // move an image, or clone a volume: wait for disks and networks
	buildSteps              // build an image: one at a time, and those that wait must keep no clone waiting
	guestSteps              // change a running node
	askSteps                // ask a running node, or tell it something
	stopSteps               // wait until a node has powered off
	moveSteps               // copy the memory of a node from another host
	deviceSteps             // reset and check the devices of a node
	copySteps               // copy a disk at rest
	holdSteps               // mirror or freeze the disk of a node; the leader bounds them, and a paused guest must not wait
	backupSteps             // save a backup
	labelSteps              // label a volume; a full store may let that hang
	haltSteps               // warn or stop a node at the host's shutdown; none waits for another
	poolsEnd
)

// poolLimits are how many steps of a pool run at once on one host, and for how
// long each may.
var poolLimits = [poolsEnd]struct {
	running int
	timeMax time.Duration
}{
	shortSteps:  {8, 5 * time.Minute},
	longSteps:   {4, 60 * time.Minute},
	buildSteps:  {1, 60 * time.Minute},
	guestSteps:  {8, 3 * time.Minute},
	askSteps:    {8, time.Minute},
	stopSteps:   {256, stopStepMax},
	moveSteps:   {2, 12 * time.Hour}, // a terabyte takes three hours at 1 Gbit/s, and may be copied four times
	deviceSteps: {16, 5 * time.Hour}, // each check has a bound of its own
	copySteps:   {4, copyTimeMax},
	holdSteps:   {256, copyTimeMax},
	backupSteps: {2, copyTimeMax},
	labelSteps:  {4, time.Minute},
	haltSteps:   {1024, stopStepMax},
}

// quickStartBytes is the most memory that a host surely gives to a node within the time of shortSteps: at 1 GiB a second.
const quickStartBytes = 256 << 30

// copyTimeMax is enough for the largest volume at 10 MiB a second.
const copyTimeMax = 90 * 24 * time.Hour

// errLater ends a step that has to wait for other hosts. Its pause grows no more after laterTriesMax.
var errLater = errors.New("later")

const laterTriesMax = 3

// start runs one action beside the loop. The caller holds a.mu.
func (a *Agent) start(ctx context.Context, s *step, act action) {
	if time.Since(s.next) > 2*retryMax {
		s.tries = 0 // it was due long ago and not wanted: this is another matter
	}
	sctx, cancel := context.WithCancel(ctx)
	s.running, s.removes, s.cancel, s.object, s.what = true, act.removes, cancel, act.object, act.what
	a.cfg.Go(sctx, func(sctx context.Context) {
		defer cancel()
		err := sctx.Err()
		if err == nil {
			err = a.carryOut(sctx, s, act)
		}
		a.mu.Lock()
		s.running, s.lasting, s.damaged, s.output = false, false, false, ""
		s.endedInLook = true
		s.unchanged = errors.Is(err, hostops.ErrUnchanged)
		switch {
		case errors.Is(sctx.Err(), context.Canceled):
			s.tries, s.failed, s.next = 0, "", time.Time{}
		case s.unchanged:
			s.failed, s.next = "", time.Now().Add(retryLasting)
		case errors.Is(err, errLater):
			s.failed, s.tries = "", min(s.tries, laterTriesMax)
			s.retry()
		case err != nil:
			s.fail(err)
			s.unanswered = unanswered(err)
			a.log.Warn(stepName(act.what)+": failed, will retry", "step", act.what, "object", act.key, "err", err, "try", s.tries)
		default:
			// Should the same step be wanted again at once, it did not help.
			s.failed = ""
			if s.retry(); act.paced {
				s.tries, s.next = 0, time.Time{}
			}
		}
		a.mu.Unlock()
		a.poke()
	})
}

// fail notes why a step has failed, and when it may run again.
func (s *step) fail(err error) {
	s.failed = err.Error()
	s.retry()
	if s.damaged = errors.Is(err, hostops.ErrDamaged); s.damaged {
		s.next = time.Now().Add(retryLasting)
	}
	if build, ok := errors.AsType[*hostops.BuildError](err); ok {
		if s.failed, s.lasting, s.output = build.Cause, build.Lasting, build.Output; s.lasting {
			s.next = time.Now().Add(retryLasting)
		}
	}
}

// carryOut runs one action as soon as its pool has a slot for it.
func (a *Agent) carryOut(ctx context.Context, s *step, act action) error {
	progress := func(msg string) {
		a.mu.Lock()
		s.object.Message = msg
		a.mu.Unlock()
		a.poke()
	}
	if act.pool == buildSteps {
		progress(hostops.BuildWaits)
		end, err := a.builds.await(ctx, act.project)
		if err != nil {
			return err
		}
		defer end()
	}
	if err := a.takeSlot(ctx, s, act.pool); err != nil {
		return err
	}
	defer func() { <-a.slots[act.pool] }()
	if act.pool == buildSteps {
		progress(act.object.Message)
	}
	began := time.Now()
	ctx, done := context.WithTimeout(ctx, poolLimits[act.pool].timeMax)
	defer done()
	err := act.run(ctx, a, progress)
	if err == nil {
		a.log.Info(stepName(act.what)+": done", "step", act.what, "object", act.key, "took", time.Since(began).Round(time.Millisecond).String())
	}
	return err
}

// takeSlot waits for a free slot of a pool. A transfer is reported as queued meanwhile, so that it does not time out.
func (a *Agent) takeSlot(ctx context.Context, s *step, p pool) error {
	select {
	case a.slots[p] <- struct{}{}:
		return nil
	default:
	}
	if p == copySteps || p == backupSteps {
		a.setQueued(s, true)
		defer a.setQueued(s, false)
	}
	select {
	case a.slots[p] <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (a *Agent) setQueued(s *step, queued bool) {
	a.mu.Lock()
	s.object.Queued = queued
	a.mu.Unlock()
	a.poke()
}

// stepName returns the fixed words that begin what a step does. A bug report keeps the messages of the log, so these
// must have no name or label.
func stepName(what string) string {
	what, _, _ = strings.Cut(what, ",")
	words := strings.Fields(what)
	for i, word := range words {
		if slices.Contains([]string{"as", "to", "from", "for"}, word) || strings.ContainsAny(word, "0123456789") {
			return strings.Join(words[:i], " ")
		}
	}
	return what
}
