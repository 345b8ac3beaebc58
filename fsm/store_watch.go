package fsm

import "context"

// rowKey names a row of a table by its id.
type rowKey struct{ table, id string }

// waiters are those who wait for a row to change. Rows that nobody waits for
// are not in it.
type waiters map[rowKey]*waiter

type waiter struct {
	changed chan struct{}
	n       int // how many wait
}

// join returns what is closed when the row changes.
func (w waiters) join(k rowKey) *waiter {
	if w[k] == nil {
		w[k] = &waiter{changed: make(chan struct{})}
	}
	w[k].n++
	return w[k]
}

// leave is for those who stop waiting before it changed.
func (w waiters) leave(k rowKey, one *waiter) {
	if one.n--; one.n == 0 && w[k] == one {
		delete(w, k)
	}
}

func (w waiters) wake(keys []rowKey) {
	if len(w) == 0 {
		return
	}
	for _, k := range keys {
		if one := w[k]; one != nil {
			close(one.changed)
			delete(w, k)
		}
	}
}

func (w waiters) wakeAll() {
	for k, one := range w {
		close(one.changed)
		delete(w, k)
	}
}

// watch waits until done says so of the state, asking again whenever the row has
// changed, or until ctx ends.
func (f *FSM) watch(ctx context.Context, k rowKey, done func(*View) bool) *View {
	for {
		f.mu.Lock()
		db, changes, one := f.db, f.changes, f.waiters.join(k)
		f.mu.Unlock()
		v := newView(db, changes)
		over := done(v)
		if !over {
			select {
			case <-one.changed:
			case <-ctx.Done():
				over = true
			}
		}
		if over {
			f.mu.Lock()
			f.waiters.leave(k, one)
			f.mu.Unlock()
			return v
		}
	}
}
