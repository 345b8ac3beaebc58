package agent

import (
	"context"
	"slices"
	"sync"
)

// turns lets one build run at a time, and gives the next turn to the project whose last one is longest ago.
// So a project waits for at most one build of each other project. The zero value is ready for use.
type turns struct {
	mu      sync.Mutex
	busy    bool
	waiting []*turn  // in the order of arrival
	served  []string // the projects that had a turn since the host was idle, the latest last
}

type turn struct {
	project string
	begun   chan struct{}
}

// await waits for a turn of a project, and returns the function that ends it.
func (q *turns) await(ctx context.Context, project string) (end func(), err error) {
	t := &turn{project, make(chan struct{})}
	q.mu.Lock()
	if q.waiting = append(q.waiting, t); !q.busy {
		q.next()
	}
	q.mu.Unlock()
	end = func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if i := slices.Index(q.waiting, t); i >= 0 {
			q.waiting = slices.Delete(q.waiting, i, i+1)
			return
		}
		q.next()
	}
	select {
	case <-t.begun:
		return end, nil
	case <-ctx.Done():
		end()
		return nil, ctx.Err()
	}
}

// next begins the next turn. The caller holds mu.
func (q *turns) next() {
	if q.busy = len(q.waiting) > 0; !q.busy {
		q.served = nil
		return
	}
	t := slices.MinFunc(q.waiting, func(a, b *turn) int { return slices.Index(q.served, a.project) - slices.Index(q.served, b.project) })
	q.waiting = slices.DeleteFunc(q.waiting, func(o *turn) bool { return o == t })
	q.served = append(slices.DeleteFunc(q.served, func(p string) bool { return p == t.project }), t.project)
	close(t.begun)
}
