package control

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"vcn/fsm"
	"vcn/internal/pause"
)

// tasks returns the table of the leader's tasks, with an empty memory for one term. RunLeader, Step
// and the simulated worlds all run from this table.
func (c *Control) tasks() []*Task {
	clock := &clockwork{c: c}
	reseat := &reseatTask{c: c}
	binder := &bindTask{c: c}
	waitlist := &waitlistTask{c: c}
	hosts := &hostWatch{c: c, seen: map[string]hostSight{}}
	maintenance := &maintenanceTask{c: c}
	reboots := &rebootTask{c: c}
	builds := &buildTask{c: c, watched: map[string]*buildWatch{}, missed: map[string]time.Time{}}
	tell := newTellTask(c)
	schedules := &scheduleTask{c: c, refused: map[[2]string]time.Time{}}
	backups := &backupTask{c: c, told: map[string]bool{}, forgotten: map[string]bool{}}
	disks := &diskTask{c: c}
	losses := &lossTask{c: c}
	purges := &purgeTask{c: c, last: map[string]purged{}}
	links := &linkMailTask{c: c}
	autoscale := &autoscaleTask{c: c}
	idle := &idleTask{c: c}
	openings := &openingTask{c: c}
	updates := &updatesTask{c: c, next: map[comparison]time.Time{}}
	patching := &patchTask{c: c, refused: map[string]time.Time{}}
	all := []*Task{
		{Name: "clockwork", wakes: clock.wakes, round: clock.round, perStep: stepRoundsMax, inShutdown: true},
		{Name: "reseat", wakes: onHosts, round: reseat.round, perStep: 1},
		{Name: "binder", wakes: binder.wakes, round: binder.round, perStep: stepRoundsMax},
		{Name: "waitlist", wakes: waitlist.wakes, round: waitlist.round, perStep: 1},
		{Name: "autoscale", wakes: autoscale.wakes, round: autoscale.round, perStep: 1},
		{Name: "idle", wakes: idle.wakes, round: idle.round},
		{Name: "runs", wakes: onFinishedRuns, round: c.endFinishedRuns},
		{Name: "openings", wakes: openings.wakes, round: openings.round},
		{Name: "hostwatch", wakes: hosts.wakes, round: hosts.round, Gossip: true, inRecovery: true, inShutdown: true},
		{Name: "recovery", wakes: onRecovery, round: c.advanceRecovery, inRecovery: true, inShutdown: true},
		{Name: "rehost", wakes: onHostsOrWork, round: c.rehost},
		{Name: "maintenance", wakes: maintenance.wakes, round: maintenance.round},
		{Name: "reboots", wakes: reboots.wakes, round: reboots.round},
		{Name: "drain", wakes: onHostsOrWork, round: c.moveEvicted},
		{Name: "disks", wakes: onHostsOrWork, round: disks.round},
		{Name: "schedules", wakes: schedules.wakes, round: schedules.round},
		{Name: "backups", wakes: backups.wakes, round: backups.round},
		{Name: "losses", wakes: losses.wakes, round: losses.round},
		{Name: "purges", wakes: purges.wakes, round: purges.round},
		{Name: "reprieves", wakes: onHosts, round: c.reprieveUnreachable},
		{Name: "builds", wakes: onAnyChange, round: builds.round},
		{Name: "updates", wakes: onAnyChange, round: updates.round},
		{Name: "ageing", wakes: onNoChange, round: c.renewSoftware},
		{Name: "tokens", wakes: onNoChange, round: c.warnOfTokens},
		{Name: "sessions", wakes: onNoChange, round: c.recordSessionUses},
		{Name: "patching", wakes: patching.wakes, round: patching.round},
		{Name: "accounts", wakes: onMembers, round: c.syncAccounts, perStep: stepRoundsMax, inShutdown: true},
		{Name: "tell", wakes: tell.wakes, round: tell.round, inShutdown: true},
		{Name: "linkmail", wakes: links.wakes, round: links.round, inShutdown: true},
	}
	if c.cfg.BuildAhead != nil {
		ahead := &aheadTask{c: c, busyAt: c.now(), asked: map[string]time.Time{}}
		all = append(all, &Task{Name: "ahead", wakes: onNoChange, round: ahead.round})
	}
	for _, t := range all {
		if t.c = c; t.Gossip {
			t.changed = c.cfg.Changed
		}
	}
	return all
}

const (
	// Never is the answer of Task.Due if the state gives a task nothing to do.
	Never time.Duration = math.MaxInt64
	// idleEvery is how often a task without work in hand does a round all the same, because wall
	// clocks may be set.
	idleEvery = time.Minute
	// stepRoundsMax bounds the rounds of one task in one Step.
	stepRoundsMax = 1000
)

// Task is one task of the leader in one term. One goroutine at a time may use it.
type Task struct {
	Name string
	// Gossip says that a change of members wakes the task, too.
	Gossip bool
	// wakes returns how long from now the state v leaves until the next round. It runs after each
	// commit, so it is cheap.
	wakes func(v *fsm.View, last lastRound) time.Duration
	// round does the work that v asks for. It waits for nothing but its own commands.
	round func(ctx context.Context, v *fsm.View) (Next, error)
	// perStep bounds the task's rounds in one Step. Zero leaves the task out: it needs real hosts.
	perStep int
	// inRecovery says that the task also works during a recovery. All others rest, and are due at its end.
	inRecovery bool
	// inShutdown says the same of a shutdown of the site, in which hosts come and go.
	inShutdown bool

	c       *Control
	changed <-chan struct{} // Config.Changed for a task that listens to gossip, until it is closed
	last    lastRound
}

// Next is what a round says about the next one.
type Next struct {
	// Rest is the shortest pause, whatever wakes the task.
	Rest time.Duration
	// Poll is the longest pause while the task has work in hand. It is zero if the task has none.
	Poll time.Duration
}

// lastRound describes the latest round of a task.
type lastRound struct {
	index, hosts, members uint64 // of the state that it began with
	ended                 time.Time
	polls                 bool // it left work in hand
	rested                bool // it was skipped for a recovery or a shutdown
}

// onAnyChange wakes a task after each commit.
func onAnyChange(v *fsm.View, last lastRound) time.Duration { return nowIf(v.Index() != last.index) }

// onHosts wakes a task when a host has changed.
func onHosts(v *fsm.View, last lastRound) time.Duration { return nowIf(v.HostsIndex() != last.hosts) }

// onHostsOrWork wakes a task when a host has changed, and after each commit while it has work in hand.
func onHostsOrWork(v *fsm.View, last lastRound) time.Duration {
	if last.polls {
		return onAnyChange(v, last)
	}
	return onHosts(v, last)
}

// onNoChange is for a task that only polls.
func onNoChange(*fsm.View, lastRound) time.Duration { return Never }

func nowIf(due bool) time.Duration {
	if due {
		return 0
	}
	return Never
}

// Due returns how long from now the state v leaves until the task's next round, or Never.
func (t *Task) Due(v *fsm.View) time.Duration {
	switch {
	case t.rests(v):
		return Never
	case t.last.rested:
		return 0
	}
	return max(t.wakes(v, t.last), 0)
}

func (t *Task) rests(v *fsm.View) bool {
	if v.InRecovery() {
		return !t.inRecovery
	}
	return v.Shutdown() != nil && !t.inShutdown
}

// Round does one round on the latest state, and logs its failure.
func (t *Task) Round(ctx context.Context) Next {
	next, err := t.try(ctx)
	if err != nil && ctx.Err() == nil {
		t.c.cfg.Log.Warn("a task of the leader has failed; it is tried again", "task", t.Name, "err", err)
	}
	return next
}

// try does one round on the latest state.
func (t *Task) try(ctx context.Context) (Next, error) {
	v := t.c.cfg.State.View()
	if t.rests(v) {
		t.last = lastRound{ended: time.Now(), rested: true}
		return Next{}, nil
	}
	next, err := t.round(ctx, v)
	t.last = lastRound{index: v.Index(), hosts: v.HostsIndex(), members: v.MembersIndex(), ended: time.Now(), polls: next.Poll > 0}
	return next, err
}

// Begin begins a term and returns its tasks, each of which is due for a first round. All entries of
// earlier terms must be applied. Only a caller that drives time itself uses Begin instead of RunLeader.
// Such a caller skips idle time, so only the gap before the term can be an outage.
func (c *Control) Begin(ctx context.Context) []*Task {
	c.termIsNew.Store(true)
	return c.beginTerm(ctx)
}

func (c *Control) beginTerm(ctx context.Context) []*Task {
	c.planner.Reset()
	c.scaler.Reset()
	c.heartbeats.reset()
	c.answers.reset()
	c.reporters.begin(time.Now())
	c.leases.begin(time.Now())
	c.awaitJointRestart(ctx)
	if _, err := c.stampCommand(ctx); err != nil {
		c.cfg.Log.Warn("cannot record an outage; the next command tries again", "err", err)
	}
	c.registerRolls(ctx)
	return c.tasks()
}

// RunLeader does the leader's work until ctx ends, which is when the term does. It returns when
// all its goroutines have ended.
func (c *Control) RunLeader(ctx context.Context) {
	defer c.leases.end()
	var wg sync.WaitGroup
	for _, t := range c.beginTerm(ctx) {
		wg.Go(func() { t.run(ctx) })
	}
	wg.Wait()
}

// run does a round whenever the task is woken, until ctx ends.
func (t *Task) run(ctx context.Context) {
	for ctx.Err() == nil {
		next := t.Round(ctx)
		poll := cmp.Or(next.Poll, idleEvery)
		if t.Gossip && t.changed == nil {
			poll = min(poll, hostWatchEvery)
		}
		pause.For(ctx, next.Rest)
		t.sleep(ctx, t.last.ended.Add(poll))
	}
}

// sleep waits until the task is due or gossip has news for it, at most until a time.
func (t *Task) sleep(ctx context.Context, until time.Time) {
	var listener sync.WaitGroup
	defer listener.Wait()
	ctx, wake := context.WithDeadline(ctx, until)
	defer wake()
	if t.changed != nil {
		listener.Go(func() {
			select {
			case _, open := <-t.changed:
				if !open {
					t.changed = nil
				}
				wake()
			case <-ctx.Done():
			}
		})
	}
	for ctx.Err() == nil {
		v := t.c.cfg.State.View()
		wait := t.Due(v)
		if wait == 0 {
			break
		}
		t.c.watch(ctx, v.Index(), wait)
	}
}

// watch waits until the state has moved on from index, for at most d.
func (c *Control) watch(ctx context.Context, index uint64, d time.Duration) {
	if d != Never {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d)
		defer cancel()
	}
	c.cfg.State.WatchIndex(ctx, index)
}

// Step does at once what the tasks of the calendar would do now: deadlines pass, promises in danger
// move, provisioning begins, and the waitlist is served. It returns the latest time for the next
// step. It is for callers that drive time themselves, and not to be used beside RunLeader.
func (c *Control) Step(ctx context.Context) (next time.Time, err error) {
	now := c.now()
	for _, t := range c.tasks() {
		for n := 0; n < t.perStep && (n == 0 || t.Due(c.cfg.State.View()) == 0); n++ {
			if _, err := t.try(ctx); err != nil {
				return next, fmt.Errorf("%s: %w", t.Name, err)
			}
		}
	}
	v := c.cfg.State.View()
	next, ok := v.NextDeadline()
	if at, bind := v.NextBind(now); bind && (!ok || at.Before(next)) {
		next = at
	}
	return next, nil
}
