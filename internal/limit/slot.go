package limit

import (
	"context"
	"sync"
)

// Slot is one unit of a Gate that a request holds while it computes, and gives up while it waits. See Yield.
type Slot struct {
	gate  *Gate
	share Share

	mu      sync.Mutex
	release func() // nil while the unit is not held
	yields  int    // calls of Yield that have not resumed
	ended   bool
}

// Enter waits for a slot until ctx ends. The errors are those of Acquire.
func (g *Gate) Enter(ctx context.Context, s Share) (*Slot, error) {
	release, err := g.Acquire(ctx, s, 1)
	if err != nil {
		return nil, err
	}
	return &Slot{gate: g, share: s, release: release}, nil
}

// End gives the slot up for good. Further calls do nothing.
func (s *Slot) End() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	s.giveUp()
}

func (s *Slot) giveUp() {
	if s.release != nil {
		s.release()
		s.release = nil
	}
}

type slotKey struct{}

// WithSlot returns a context in which Yield finds a slot.
func WithSlot(ctx context.Context, s *Slot) context.Context {
	return context.WithValue(ctx, slotKey{}, s)
}

// Yield gives up the slot of a request before it waits for something else, such as a change, a host or a program.
// Without a slot in ctx it does nothing. Several goroutines of a request may yield at once.
//
//	defer limit.Yield(ctx)()
//
// resume waits for a slot again, even if ctx has ended, because the request goes on computing. So do not
// call it under a mutex that other requests take.
func Yield(ctx context.Context) (resume func()) {
	s, ok := ctx.Value(slotKey{}).(*Slot)
	if !ok {
		return func() {}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.yields++
	s.giveUp()
	return s.resume
}

func (s *Slot) resume() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.yields--; s.yields == 0 && !s.ended {
		s.release, _ = s.gate.Acquire(context.Background(), s.share, 1) // only the end of a context fails it
	}
}
