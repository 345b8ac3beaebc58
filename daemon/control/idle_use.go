package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// Reservation.Idle alone says whether a cluster is in use, for openings and for parking. Hosts feed it with what
// nodes tell them, and the leader with the work that people do through vcn.

// useRecordEvery bounds the log entries for a cluster whose use its nodes do not see.
const useRecordEvery = time.Minute

// notedUses has the uses that the state may lack.
type notedUses struct {
	mu   sync.Mutex
	last map[string]time.Time // by reservation
}

// NoteUse notes that somebody works in a cluster through vcn. A frontend does not see each such use: before
// base@1.5 it overlooks an open notebook.
func (c *Control) NoteUse(r *model.Reservation) {
	c.uses.mu.Lock()
	defer c.uses.mu.Unlock()
	if c.uses.last == nil {
		c.uses.last = map[string]time.Time{}
	}
	c.uses.last[r.ID] = c.now()
}

// recordUses begins the idle time of clusters anew that were used during it, and returns the state after that.
func (c *Control) recordUses(ctx context.Context) (*fsm.View, error) {
	for _, id := range c.uses.unrecorded(c.cfg.State.View(), c.now()) {
		_, err := c.apply(ctx, fsm.ReservationKeep{ID: id, By: "somebody who works in it"})
		if err != nil && !errors.Is(err, fsm.ErrState) { // it may just have ended
			return nil, fmt.Errorf("record the use of %s: %w", id, err)
		}
	}
	return c.cfg.State.View(), nil
}

// unrecorded returns the clusters whose use is to be recorded now, and forgets the uses that no longer matter.
func (u *notedUses) unrecorded(v *fsm.View, now time.Time) (ids []string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(u.last)) {
		r, _ := v.Reservation(id)
		switch used, since := u.last[id], r.Idle.Since; {
		case since.IsZero():
			if now.Sub(used) > model.QuietAfter { // an idle time that begins now is dated back by so much
				delete(u.last, id)
			}
		case !used.After(since):
			delete(u.last, id)
		case now.Sub(since) >= useRecordEvery:
			ids = append(ids, id)
		}
	}
	return ids
}
