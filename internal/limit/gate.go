package limit

import (
	"context"
	"errors"
	"sync"

	"golang.org/x/sync/semaphore"
)

// The errors of a Gate say which of its bounds was reached.
var (
	ErrCaller = errors.New("the caller's bound is reached")
	ErrGroup  = errors.New("the group's bound is reached")
	ErrTotal  = errors.New("the bound of all callers is reached")
)

// Share names the bounds of a Gate that a request counts against.
type Share struct {
	Group  string
	Caller string // unique within the group
	// Reserved exempts the group from the total, so that other groups cannot keep it out.
	Reserved bool
}

// Bounds are the units that one caller, one group and all groups together may hold.
type Bounds struct{ Caller, Group, Total int64 }

// Gate is a weighted semaphore that many callers share fairly. A request passes the semaphore of its caller, then
// that of its group, then that of all. So a caller with a long queue has only a few requests ahead of anybody else's.
// Callers and groups that hold nothing take no memory.
type Gate struct {
	bounds Bounds
	mu     sync.Mutex
	levels map[levelKey]*level
}

// levelKey names one semaphore of a gate. full is its error.
type levelKey struct {
	full          error
	group, caller string
}

type level struct {
	*semaphore.Weighted
	wanted int64 // units that are held or waited for
}

// NewGate returns a gate of which nothing is held.
func NewGate(b Bounds) *Gate { return &Gate{bounds: b, levels: map[levelKey]*level{}} }

// Acquire waits for n units until ctx ends. The caller calls release exactly once, unless there is an error.
func (g *Gate) Acquire(ctx context.Context, s Share, n int64) (release func(), err error) {
	return g.pass(s, n, func(l *level) bool { return l.Acquire(ctx, n) == nil })
}

// TryAcquire is Acquire without waiting.
func (g *Gate) TryAcquire(s Share, n int64) (release func(), err error) {
	return g.pass(s, n, func(l *level) bool { return l.TryAcquire(n) })
}

// pass takes n units from each semaphore of a share, or from none.
func (g *Gate) pass(s Share, n int64, take func(*level) bool) (release func(), err error) {
	keys := []levelKey{{ErrCaller, s.Group, s.Caller}, {full: ErrGroup, group: s.Group}, {full: ErrTotal}}
	sizes := []int64{g.bounds.Caller, g.bounds.Group, g.bounds.Total}
	if s.Reserved {
		keys = keys[:2]
	}
	var held []*level
	release = func() {
		for i, l := range held {
			l.Release(n)
			g.want(keys[i], sizes[i], -n)
		}
	}
	for i, key := range keys {
		l := g.want(key, sizes[i], n)
		if !take(l) {
			g.want(key, sizes[i], -n)
			release()
			return nil, key.full
		}
		held = append(held, l)
	}
	return release, nil
}

// want adds n to the units that are wanted of a semaphore, and returns it. The semaphore exists only while some are.
func (g *Gate) want(key levelKey, size, n int64) *level {
	g.mu.Lock()
	defer g.mu.Unlock()
	l := g.levels[key]
	if l == nil {
		l = &level{Weighted: semaphore.NewWeighted(size)}
		g.levels[key] = l
	}
	if l.wanted += n; l.wanted == 0 {
		delete(g.levels, key)
	}
	return l
}
