package fsm

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"vcn/fsm/model"
)

// FSM is the replicated state. Raft calls Apply, ApplyBatch, Snapshot and
// Restore from one goroutine; View and the Watch methods are safe from any.
type FSM struct {
	log       *slog.Logger
	eventsMax int
	witness   func(Applied) // may be nil

	mu      sync.Mutex
	db      *store
	waiters waiters
	changes *changeLog   // of db
	meter   *recordMeter // of db
	index   uint64
	moved   chan struct{} // closed and replaced when index moves; nil if nobody waits
}

var (
	_ raft.FSM         = (*FSM)(nil)
	_ raft.BatchingFSM = (*FSM)(nil)
)

// Result is what applying a command answers.
type Result struct {
	Index uint64
	Err   error // nil, or a refusal: nothing was changed
	// Reservation is the one that the command made or changed or, for a repeated
	// idempotency key with the same request hash, had made before.
	Reservation *model.Reservation
}

// RefusalError is the error of each command that the state refuses.
type RefusalError struct {
	Command string
	// StateIndex is the index of the state that has refused. It is the command's own index if
	// another command came before it in the same log entry.
	StateIndex uint64
	Reason     error
}

func (e *RefusalError) Error() string { return e.Command + ": " + e.Reason.Error() }

func (e *RefusalError) Unwrap() error { return e.Reason }

// New returns an empty state.
func New(log *slog.Logger) *FSM {
	db := newStore()
	return &FSM{log: log, eventsMax: model.EventsMax, db: db, waiters: waiters{}, changes: &changeLog{}, meter: newRecordMeter(db)}
}

// Apply applies one log entry and returns a Result. An entry that this program
// cannot read stops the process: going on without it would fork the state.
func (f *FSM) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies many in one version of the store and wakes the watchers
// once. Commands that were packed into one log entry have one index, and come in
// one batch. What a refused command wrote is taken back, so that it makes no
// difference which others are in its batch.
func (f *FSM) ApplyBatch(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	b := &batch{reader: reader{f.version().next()}}
	b.state = b.reader.state()
	last := b.state.Index
	for i, l := range logs {
		if l.Type != raft.LogCommand {
			continue // a configuration entry: no state of ours
		}
		out[i] = f.apply(l, b)
	}
	if b.state.Index != last {
		b.db.table(tabState.name()).put(&b.state)
		f.publish(b)
	}
	for _, a := range b.applied {
		f.witness(a)
	}
	return out
}

// batch is what a transaction of many commands comes to.
type batch struct {
	reader
	state  stateRow
	moved  []hostChange
	awake  []rowKey // rows that changed and that may be watched
	writes []write  // of all accepted commands
	spare  []write  // room for the next command's list
	subs   int      // events so far of the last index: commands may share one

	applied []Applied // for the witness
}

func (f *FSM) apply(l *raft.Log, b *batch) Result {
	cmd, stamp, err := decode(l.Data)
	if err != nil {
		panic(fmt.Sprintf("fsm: cannot apply log entry %d: %v", l.Index, err))
	}
	t := &tx{reader: b.reader, index: l.Index, ruleSet: ruleSet{l.Data[0]}, now: b.state.Clock.Add(time.Nanosecond), state: b.state, previous: b.state.Index, eventsMax: f.eventsMax, writes: b.spare}
	if stamp.After(t.now) {
		t.now = stamp
	}
	if l.Index == b.state.Index {
		t.sub = b.subs
	}
	t.before, t.requester = b.state.Clock, requesterOf(cmd, l.Data)
	t.state.Index, t.state.Clock = l.Index, t.now
	if err = t.check(cmd); err == nil {
		err = cmd.apply(t)
	}
	if err == nil {
		err = t.runHooks(stageMembers, cmd)
	}
	if err == nil && !t.inRecovery() {
		err = t.runHooks(stageResources, cmd)
	}
	if err == nil {
		err = t.runHooks(stageChecks, cmd)
	}
	if t.has(storedFormat) {
		t.state.Format = max(t.state.Format, t.format)
	}
	if err == nil {
		_ = t.runHooks(stageAccepted, cmd) // from here on, no hook refuses the command
		b.state, b.subs = t.state, t.sub
		b.moved = append(b.moved, t.moved...)
		if f.witness != nil {
			b.applied = t.applied(b.applied, cmd, l.Data)
		}
		_ = t.runHooks(stageAudited, cmd)
		b.awake = t.watched(b.awake)
		b.writes = append(b.writes, t.writes...)
		b.spare = t.writes[:0]
		return Result{Index: l.Index, Reservation: t.result}
	}
	// Nothing remains of it; clock and index move all the same.
	t.undo()
	if l.Index != b.state.Index {
		b.subs = 0
	}
	err = &RefusalError{Command: registry[typeOf(cmd)].name, StateIndex: b.state.Index, Reason: err}
	b.state.Index, b.state.Clock, b.state.Format = l.Index, t.now, t.state.Format
	f.log.Debug("refused a command", "index", l.Index, "err", err)
	return Result{Index: l.Index, Err: err}
}

// check refuses everything but ClusterInit before ClusterInit, and most commands during a recovery.
func (t *tx) check(cmd Command) error {
	if typeOf(cmd) == TypeClusterInit {
		return nil
	}
	if t.inRecovery() && !t.allowsInRecovery(cmd) {
		return ErrRecovery
	}
	if t.inShutdown() && refusedInShutdown(cmd) {
		return ErrShutdown
	}
	_, err := t.meta()
	return err
}

func (f *FSM) version() *store {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.db
}

// publish makes a batch the state that everybody sees, and wakes who waits for it.
func (f *FSM) publish(b *batch) {
	f.changes.add(b.moved) // before anybody can see them
	f.meter.note(b.writes)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.db = b.db
	f.waiters.wake(b.awake)
	f.announce(b.state.Index)
}

// announce says how far the state is. The caller holds mu.
func (f *FSM) announce(index uint64) {
	f.index = index
	if f.moved != nil {
		close(f.moved)
		f.moved = nil
	}
}

// View returns the state as it is now; it never changes. It costs nothing to
// make and holds memory only while it is kept.
func (f *FSM) View() *View {
	f.mu.Lock()
	db, changes := f.db, f.changes
	f.mu.Unlock()
	return newView(db, changes)
}

func newView(db *store, changes *changeLog) *View {
	v := &View{reader: reader{db}, changes: changes}
	v.st = v.reader.state()
	return v
}

// Index is the index of the last applied command.
func (f *FSM) Index() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.index
}

// WatchIndex waits until the applied index is above after, or ctx ends, and
// returns the index. All waiters share one channel. Watch a host or a
// reservation instead where that is what is meant: it wakes for that only.
func (f *FSM) WatchIndex(ctx context.Context, after uint64) uint64 {
	for {
		f.mu.Lock()
		index := f.index
		if index > after {
			f.mu.Unlock()
			return index
		}
		if f.moved == nil {
			f.moved = make(chan struct{})
		}
		moved := f.moved
		f.mu.Unlock()
		select {
		case <-moved:
		case <-ctx.Done():
			return index
		}
	}
}

// WatchHost waits until the version of the host's assignment is above after, or
// ctx ends, and returns a view that was current then. Versions only rise, so a
// state that lags behind what the asker has seen waits until it has caught up.
func (f *FSM) WatchHost(ctx context.Context, host string, after uint64) *View {
	return f.watch(ctx, rowKey{tabTouched.name(), key(host)}, func(v *View) bool {
		row, ok := first[touchedRow](v.reader, tabTouched, "id", key(host))
		return ok && row.Index > after
	})
}

// WatchReservation waits until the reservation's Modified is above after or it
// is no more, or ctx ends, and returns a view that was current then.
func (f *FSM) WatchReservation(ctx context.Context, id string, after uint64) *View {
	return f.watch(ctx, rowKey{tabReservations.name(), key(id)}, func(v *View) bool {
		r, ok := first[model.Reservation](v.reader, tabReservations, "id", key(id))
		return !ok || r.Modified > after
	})
}
