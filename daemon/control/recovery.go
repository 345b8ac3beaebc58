package control

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/daemon/recovery"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// The leader's part of a recovery; see fsm/recovery.go.

const (
	recoveryEvery = time.Second
	// differencesMax bounds the list that the state stores.
	differencesMax = 500
)

// answers is what hosts have sent to this leader. They repeat it for the next one.
type answers struct {
	mu        sync.Mutex
	byHost    map[string]model.Holdings
	confirmed []string // hosts that may get leases
}

func (a *answers) reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.byHost, a.confirmed = nil, nil
}

func (a *answers) add(h model.Holdings) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byHost == nil {
		a.byHost = map[string]model.Holdings{}
	}
	a.byHost[h.Host] = h
}

// list returns the answers of the hosts that a state has registered, by host.
func (a *answers) list(v *fsm.View) (held []model.Holdings) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(a.byHost)) {
		if h, known := v.Host(id); known && h.Status != model.HostForgotten {
			held = append(held, a.byHost[id])
		}
	}
	return held
}

func (a *answers) confirm(hosts []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.confirmed = hosts
}

func (a *answers) isConfirmed(host string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Contains(a.confirmed, host)
}

// TakeHoldings takes a host's answer to a restored state. It ignores one that comes after the recovery.
func (c *Control) TakeHoldings(_ context.Context, h model.Holdings) error {
	v := c.cfg.State.View()
	if err := forgotten(v, h.Host); err != nil {
		return err
	}
	for _, record := range h.Assignment.Records.Clusters {
		if len(record.Reservation.Nodes) == 0 {
			return api.Invalid("the record of reservation "+record.Reservation.ID+" has no nodes", nil)
		}
	}
	if v.InRecovery() && h.Era == v.Era() {
		c.answers.add(h)
	}
	return nil
}

// onRecovery wakes a task during a recovery, and afterwards when a host may have returned with its audit trail.
func onRecovery(v *fsm.View, last lastRound) time.Duration {
	if !v.InRecovery() && len(v.LostLog()) > 0 {
		return onHosts(v, last)
	}
	if v.InRecovery() && last.polls {
		return onAnyChange(v, last) // an operator may have allowed the merge
	}
	return nowIf(v.InRecovery())
}

// advanceRecovery compares the restored state with the hosts' answers, and merges them once it may.
func (c *Control) advanceRecovery(ctx context.Context, v *fsm.View) (Next, error) {
	if !v.InRecovery() {
		c.answers.reset()
		if err := c.repeatLateRevocations(ctx, v); err != nil {
			return Next{Poll: 10 * recoveryEvery}, err
		}
		return Next{}, nil
	}
	next, held := Next{Poll: recoveryEvery}, c.answers.list(v)
	noted, allowed, merged := v.RecoveryProgress()
	if merged {
		return next, c.endRecovery(ctx, held)
	}
	access, accessErr := c.repeatRevocations(ctx, held)
	v = c.cfg.State.View()
	began := time.Now()
	result := recovery.Merge(v, held, c.now())
	next.Rest = 4 * time.Since(began) // a large site may wait for its operator for hours
	awaited, absent := c.unanswered(v, result)
	if len(awaited)+len(absent) == 0 {
		c.answers.confirm(result.Confirmed)
	}
	note := fsm.RecoveryNote{Awaited: hostNames(v, awaited), Absent: hostNames(v, absent), Differences: slices.Concat(result.Differences, access)}
	if accessErr != nil {
		note.Problem = "revocations may still be missing: " + accessErr.Error()
	} else if len(awaited) == 0 && mayMerge(v, allowed, absent, note.Differences) {
		err := c.commitMerge(ctx, &result.Merge)
		if err == nil {
			return next, c.endRecovery(ctx, held)
		}
		note.Problem, next.Rest = "the merge has failed, and is tried again: "+err.Error(), 10*recoveryEvery
	}
	if more := len(note.Differences) - differencesMax; more > 0 {
		note.Differences, note.More = note.Differences[:differencesMax], more
	}
	if reflect.DeepEqual(note, noted) {
		return next, nil
	}
	_, err := c.apply(ctx, note)
	return next, err
}

// unanswered splits the hosts that have not answered into those that are up, and those that are down.
func (c *Control) unanswered(v *fsm.View, result *recovery.Result) (awaited, absent []string) {
	up := map[string]bool{}
	for _, m := range c.cfg.Members.Members() {
		_, known := v.Host(m.HostID)
		up[m.HostID] = m.Status == model.HostAlive && forgotten(v, m.HostID) == nil
		if up[m.HostID] && !known && !slices.Contains(result.Absent, m.HostID) { // it has joined since, and registers soon
			awaited = append(awaited, m.HostID)
		}
	}
	for h := range v.SharedStores() {
		up[h.ID] = h.Status == model.HostAlive
	}
	for _, id := range result.Absent {
		if up[id] {
			awaited = append(awaited, id)
		} else {
			absent = append(absent, id)
		}
	}
	return awaited, absent
}

// mayMerge reports whether nothing differs, or an operator has agreed. A host is left out only once it counts as dead.
func mayMerge(v *fsm.View, allowed *fsm.RecoveryAllow, absent []string, differences []api.Difference) bool {
	if allowed == nil {
		return len(absent)+len(differences) == 0
	}
	return !slices.ContainsFunc(absent, func(id string) bool {
		h, _ := v.Host(id)
		return h.Status == model.HostAlive || !slices.Contains(allowed.Without, id)
	})
}

func hostNames(v *fsm.View, ids []string) (names []string) {
	for _, id := range ids {
		h, _ := v.Host(id)
		names = append(names, cmp.Or(h.Name, id))
	}
	slices.Sort(names)
	return names
}

func (c *Control) commitMerge(ctx context.Context, m *model.Merge) error {
	if _, err := c.clock.now(); err != nil { // the time in which nothing expires counts from the merge
		return err
	}
	v := c.cfg.State.View()
	m.LeasesEnd = v.Gap().To.Add(awayLasts + awayMargin)
	audited, err := c.commandsAfter(v.LostLog().From())
	if err != nil {
		return fmt.Errorf("read the audit trail: %w", err)
	}
	m.Events = append(m.Events, recovery.LostBookings(v, m, audited, c.now())...)
	commands, err := fsm.MergeCommands(m)
	if err != nil {
		return err
	}
	if err := tryMerge(v.DryRun(), commands, c.now()); err != nil {
		return err
	}
	for _, cmd := range commands {
		if _, err := c.apply(ctx, cmd); err != nil {
			return err
		}
	}
	return nil
}

// tryMerge applies a merge to a copy of the state. Its rows come from the hosts' files, and an entry that Apply
// cannot take would stop every peer for good.
func tryMerge(trial fsm.DryRun, commands []fsm.RecoveryMerge, now time.Time) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the hosts' records do not make a valid state: %v", p)
		}
	}()
	for _, cmd := range commands {
		if err := trial.Apply(cmd, now); err != nil {
			return err
		}
	}
	return trial.Apply(fsm.RecoveryEnd{}, now)
}

// endRecovery narrows the merged rows before any host gets them. A new leader first waits for the hosts' answers.
func (c *Control) endRecovery(ctx context.Context, held []model.Holdings) error {
	if _, err := c.repeatRevocations(ctx, held); err != nil || !allHaveAnswered(c.cfg.State.View(), held) {
		return err
	}
	if _, err := c.apply(ctx, fsm.RecoveryEnd{}); err != nil {
		return fmt.Errorf("end the recovery: %w", err)
	}
	c.reporters.begin(time.Now()) // hosts have sent no reports meanwhile
	return nil
}

// allowMerge records that an operator lets the recovery go on without the hosts that are down now.
func (c *Control) allowMerge(ctx context.Context, v *fsm.View, who caller.Caller) error {
	_, absent := c.unanswered(v, recovery.Merge(v, c.answers.list(v), c.now()))
	_, err := c.apply(ctx, fsm.RecoveryAllow{By: who.Name, Without: absent})
	return err
}
