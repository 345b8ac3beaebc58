package daemon

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"vcn/cluster"
	"vcn/fsm"
)

// logState is the state that the API reads. It is the replicated state, except on a host that has
// restarted and found no leader: there it is a copy to which the host's whole log was applied.
type logState struct {
	*fsm.FSM
	node *cluster.Node

	replayed  atomic.Pointer[fsm.View] // nil until Replay, and once the state has caught up
	replaying sync.Mutex               // guards lastIndex
	lastIndex uint64                   // of the log at the last replay
}

// Behind implements httpapi.RaftLog. A leader has applied all that is left of its earlier log.
func (s *logState) Behind() bool { return s.node.BehindLog(s.FSM.View().Index()) && !s.node.Leading() }

// Replay implements httpapi.RaftLog. It reads the log again only if that has changed.
func (s *logState) Replay() error {
	s.replaying.Lock()
	defer s.replaying.Unlock()
	lastIndex := s.node.LastLogIndex()
	if s.replayed.Load() != nil && lastIndex == s.lastIndex {
		return nil
	}
	state := fsm.New(slog.New(slog.DiscardHandler))
	if err := s.node.ReplayLog(state); err != nil {
		return err
	}
	s.lastIndex = lastIndex
	s.replayed.Store(state.View())
	return nil
}

// View implements httpapi.State.
func (s *logState) View() *fsm.View {
	if replayed := s.replayed.Load(); replayed != nil {
		if s.Behind() {
			return replayed
		}
		s.replayed.Store(nil)
	}
	return s.FSM.View()
}
