package cluster

import "github.com/hashicorp/raft"

// Raft does not store which entries are committed. After a restart the state machine has only the last
// snapshot, and the rest of the log waits until a leader confirms it.

// BehindLog reports whether the log with which this process started has a command after index applied.
// It also returns true if that log may have one, and is closed or unreadable now.
func (n *Node) BehindLog(applied uint64) bool {
	startIndex := n.startIndex.Load()
	if applied >= startIndex {
		return false
	}
	g := n.group.Load()
	if g == nil {
		return true
	}
	first, err := g.stores.Log.FirstIndex()
	if err != nil {
		return true
	}
	if first == 0 { // the log is empty
		return false
	}
	// A leader may have cut off or replaced the end of the log since the start.
	for i := min(startIndex, g.raft.LastIndex()); i >= max(first, applied+1); i-- {
		var entry raft.Log
		if err := g.stores.Log.GetLog(i, &entry); err != nil || entry.Type == raft.LogCommand {
			return true
		}
	}
	return false
}

// LastLogIndex returns the index of this host's last entry, or 0 outside the Raft group.
func (n *Node) LastLogIndex() uint64 {
	if g := n.group.Load(); g != nil {
		return g.raft.LastIndex()
	}
	return 0
}

// ReplayLog applies this host's last snapshot and its whole log to an empty state machine.
// The last entries may never have been committed.
func (n *Node) ReplayLog(into raft.FSM) error {
	g := n.group.Load()
	if g == nil {
		return ErrNoRemains
	}
	return new(Remains).replay(g.stores, newOnceFSM(into, nil))
}
