package httpapi

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// encodeAssignment returns a host's assignment, without what it had before, unless that is nil.
func (s *Server) encodeAssignment(ctx context.Context, host string, v, before *fsm.View) ([]byte, error) {
	// All hosts of a large cluster are woken at once. Raft's heartbeats would wait behind them, and the leader would be deposed.
	select {
	case s.encoders <- struct{}{}:
		defer func() { <-s.encoders }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	a := v.AssignmentFor(host)
	if before != nil {
		old := before.AssignmentFor(host)
		a = a.Since(old).VolumesSince(old)
	}
	a, err := new(model.AccountFolder).Fold(a)
	if err != nil {
		return nil, err
	}
	return json.Marshal(a)
}

// sentFor is how long a host may take to ask for its next assignment, and still get only the difference.
const sentFor = time.Minute

// sentViews keeps the state from which each host's last assignment was made. A busy host asks again only when
// its assignment has changed already. Without this it would get all of it each time, and be busier still.
type sentViews struct {
	mu     sync.Mutex
	byHost map[string]sentView
}

type sentView struct {
	view   *fsm.View
	expiry *time.Timer // an old state must not stay in memory for a host that is gone
}

func (s *sentViews) put(host string, v *fsm.View) {
	s.take(host)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byHost == nil {
		s.byHost = map[string]sentView{}
	}
	s.byHost[host] = sentView{v, time.AfterFunc(sentFor, func() { s.take(host) })}
}

// take returns a host's view and forgets it; nil if there is none.
func (s *sentViews) take(host string) *fsm.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	sent, ok := s.byHost[host]
	if ok {
		sent.expiry.Stop()
		delete(s.byHost, host)
	}
	return sent.view
}
