package cluster

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// errCatchingUp keeps raft from taking a snapshot that is newer than it thinks.
var errCatchingUp = errors.New("cluster: state machine is ahead of raft, no snapshot now")

// onceFSM lets one state machine outlive several Raft instances of the same
// group in one process (peer, follower, peer again). The committed prefix of a
// group's log is one and the same, so entries already applied are skipped when an
// instance with an empty directory replays them. While it replays, no snapshot is
// taken: it would hold more than its index says.
type onceFSM struct {
	inner  raft.FSM
	batch  raft.BatchingFSM // inner, if it can
	format func() byte      // of inner's state

	recording atomic.Pointer[recording] // nil unless the leader is comparing states

	mu      sync.Mutex
	applied uint64 // highest index ever given to inner; 0 after Restore
	seen    uint64 // highest index the current instance has given us
	apart   bool   // the current instance has not caught up yet
	commit  func(index uint64)

	restored bool         // the current instance has restored a snapshot
	oldest   oldestFormat // of the current instance's storage
}

// newOnceFSM wraps a state machine. format is Config.Format, and may be nil.
func newOnceFSM(inner raft.FSM, format func() byte) *onceFSM {
	f := &onceFSM{inner: inner, format: format}
	if format == nil {
		f.format = func() byte { return 0 }
	}
	f.batch, _ = inner.(raft.BatchingFSM)
	return f
}

// begin is called before a new Raft instance starts. warm says that it goes on with the storage of the last one.
func (f *onceFSM) begin(warm bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.seen, f.apart, f.restored = 0, f.applied > 0, false
	if !warm {
		f.oldest = oldestFormat{known: f.apart} // entries that are skipped do not show their format
	}
}

// onCommit sets what is called before entries are applied; it must not block.
func (f *onceFSM) onCommit(call func(index uint64)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.commit = call
}

func (f *onceFSM) Apply(l *raft.Log) any { return f.ApplyBatch([]*raft.Log{l})[0] }

func (f *onceFSM) ApplyBatch(logs []*raft.Log) []any {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.commit != nil && len(logs) > 0 {
		f.commit(logs[len(logs)-1].Index)
	}
	skip := 0
	for skip < len(logs) && logs[skip].Index <= f.applied {
		skip++
	}
	out := make([]any, len(logs))
	rest := logs[skip:]
	if len(rest) > 0 {
		copy(out[skip:], f.giveAndNoteFormat(rest))
	}
	if len(logs) > 0 {
		f.seen = max(f.seen, logs[len(logs)-1].Index)
		f.applied = max(f.applied, f.seen)
		f.apart = f.seen < f.applied
	}
	return out
}

// giveAndRecord is give. During a recording it takes the batch apart, so that there is a state at each index.
func (f *onceFSM) giveAndRecord(entries []*raft.Log) []any {
	r := f.recording.Load()
	if r == nil {
		return f.give(entries)
	}
	answers := make([]any, 0, len(entries))
	for i := range entries {
		answers = append(answers, f.give(entries[i:i+1])...)
		r.addCurrentView()
	}
	return answers
}

// give hands entries to inner, the commands of a pack each as a log of its own
// with the index of the pack. The answer of a pack is []any.
func (f *onceFSM) give(entries []*raft.Log) []any {
	logs := make([]*raft.Log, 0, len(entries))
	packs := map[int]int{} // entry to how many commands are in it
	for i, l := range entries {
		if l.Type != raft.LogCommand || !isPack(l.Data) {
			logs = append(logs, l)
			continue
		}
		cmds, err := unpack(l.Data)
		if err != nil {
			panic(fmt.Sprintf("cluster: log entry %d: %v", l.Index, err)) // to skip it would fork the state
		}
		packs[i] = len(cmds)
		for _, cmd := range cmds {
			one := *l
			one.Data = cmd
			logs = append(logs, &one)
		}
	}
	answers := f.each(logs)
	if len(packs) == 0 {
		return answers
	}
	out := make([]any, len(entries))
	for i := range out {
		if n, packed := packs[i]; packed {
			out[i], answers = answers[:n:n], answers[n:]
		} else {
			out[i], answers = answers[0], answers[1:]
		}
	}
	return out
}

func (f *onceFSM) each(logs []*raft.Log) []any {
	if f.batch != nil {
		return f.batch.ApplyBatch(logs)
	}
	out := make([]any, len(logs))
	for i, l := range logs {
		if l.Type == raft.LogCommand {
			out[i] = f.inner.Apply(l)
		}
	}
	return out
}

func (f *onceFSM) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.apart {
		return nil, errCatchingUp
	}
	return f.inner.Snapshot()
}

// Restore replaces everything, so nothing counts as seen any more. Raft does
// not say which index a snapshot has, but every entry that follows is newer.
func (f *onceFSM) Restore(r io.ReadCloser) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.inner.Restore(r); err != nil {
		return err
	}
	f.applied, f.seen, f.apart = 0, 0, false
	f.restored, f.oldest.known = true, true // after a snapshot from the leader, the log still has its old entries
	if active := f.recording.Load(); active != nil {
		active.addCurrentView()
	}
	return nil
}
