package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"vcn/internal/pause"
)

// A checkpoint is a snapshot that a peer takes because its log has entries of an older format than its state. The
// peer also drops these entries, so it neither replays them at its next start nor sends them to a new peer.
const (
	checkpointEvery    = 2 * time.Second
	checkpointRetryMax = 5 * time.Minute
)

// oldestFormat is the oldest format of the entries that a Raft storage may hold.
type oldestFormat struct {
	known  bool // false until the state machine has got something from this storage
	format byte // 0 if any format is possible
}

// checkpointDue returns the format of the state, and whether the storage may hold entries of an older one.
func (f *onceFSM) checkpointDue() (format byte, due bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	format = f.format()
	return format, f.oldest.known && f.oldest.format < format
}

// noteCheckpoint records that the storage holds no entry that is older than format.
func (f *onceFSM) noteCheckpoint(format byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.oldest = oldestFormat{known: true, format: format}
}

// giveAndNoteFormat is giveAndRecord. The first command of a storage without a snapshot is given alone, because the
// state then has the format in which the log begins.
func (f *onceFSM) giveAndNoteFormat(entries []*raft.Log) []any {
	if f.oldest.known {
		return f.giveAndRecord(entries)
	}
	first := slices.IndexFunc(entries, func(l *raft.Log) bool { return l.Type == raft.LogCommand })
	if first < 0 {
		return f.giveAndRecord(entries)
	}
	answers := f.giveAndRecord(entries[:first+1])
	f.oldest = oldestFormat{known: true, format: f.format()}
	if rest := entries[first+1:]; len(rest) > 0 {
		answers = append(answers, f.giveAndRecord(rest)...)
	}
	return answers
}

// started is called when a new Raft instance has read its storage. If it has restored a snapshot, all entries that it
// replays follow that snapshot.
func (f *onceFSM) started() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.restored {
		f.oldest = oldestFormat{known: true, format: f.format()}
	}
}

// takeCheckpoints takes each checkpoint that is due until ctx ends, and repeats one that fails.
func (n *Node) takeCheckpoints(ctx context.Context) {
	retry := pause.Backoff{First: checkpointEvery, Max: checkpointRetryMax}
	for pause.For(ctx, checkpointEvery) {
		if err := n.checkpoint(ctx); err != nil {
			n.log.Warn("cannot take a raft snapshot in the new log format, and will try again", "err", err)
			pause.For(ctx, retry.Next())
		} else {
			retry.Reset()
		}
	}
}

// checkpoint takes a checkpoint if one is due.
func (n *Node) checkpoint(ctx context.Context) error {
	g := n.group.Load()
	format, due := n.fsm.checkpointDue()
	// The leader may still commit entries that it has encoded just before the raise.
	if g == nil || !due || !pause.For(ctx, checkpointEvery) {
		return nil
	}
	lastToDrop := g.raft.AppliedIndex()
	// A follower that lacked one of the dropped entries would need the whole snapshot.
	if !pause.For(ctx, checkpointEvery) {
		return nil
	}
	n.groupMu.Lock()
	defer n.groupMu.Unlock()
	if n.group.Load() != g {
		return nil
	}
	if err := g.snapshotAndDrop(lastToDrop); err != nil {
		return err
	}
	n.fsm.noteCheckpoint(format)
	n.log.Info("took a raft snapshot, and dropped the entries of older log formats", "format", format)
	return nil
}

// snapshotAndDrop takes a snapshot, and drops the entries up to an index. Raft would keep thousands of them.
func (g *group) snapshotAndDrop(index uint64) error {
	usual := g.raft.ReloadableConfig()
	short := usual
	short.TrailingLogs = max(g.raft.LastIndex(), index) - index
	if err := g.raft.ReloadConfig(short); err != nil {
		return fmt.Errorf("shorten the raft log: %w", err)
	}
	return errors.Join(g.raft.Snapshot().Error(), g.raft.ReloadConfig(usual))
}
