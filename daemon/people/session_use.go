package control

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// However many requests there are, the uses of sessions take one log entry in sessionUsesEvery, of a bounded size.
const (
	sessionUsesEvery  = time.Hour
	sessionUsesAtOnce = 4000
)

// sessionUses has the time of each session's latest request, until the log has it.
type sessionUses struct {
	mu     sync.Mutex
	latest map[string]time.Time // by the session's id
}

// NoteSessionUse remembers that a valid session is making a request. It writes nothing.
func (c *Control) NoteSessionUse(id string) {
	u := &c.sessionUses
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.latest == nil {
		u.latest = map[string]time.Time{}
	}
	u.latest[id] = c.now().Truncate(time.Second)
}

// lastUse returns the time of a session's latest request. It is zero if none is known.
func (u *sessionUses) lastUse(s *model.Session) time.Time {
	u.mu.Lock()
	defer u.mu.Unlock()
	if at := u.latest[s.ID]; at.After(s.LastUse) {
		return at.UTC()
	}
	return s.LastUse
}

// unrecorded returns the uses that a state lacks, by id. It forgets all others.
func (u *sessionUses) unrecorded(v *fsm.View) (uses []fsm.SessionUse) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(u.latest)) {
		if s, ok := v.Session(id); ok && u.latest[id].After(s.LastUse) {
			uses = append(uses, fsm.SessionUse{ID: id, Time: u.latest[id].UTC()})
		} else {
			delete(u.latest, id)
		}
	}
	return uses
}

// recordSessionUses writes the uses into the log, so that the next leader knows them.
func (c *Control) recordSessionUses(ctx context.Context, v *fsm.View) (Next, error) {
	next, uses := Next{Poll: sessionUsesEvery}, c.sessionUses.unrecorded(v)
	if len(uses) == 0 {
		return next, nil
	}
	if _, err := c.apply(ctx, fsm.SessionsUse{Uses: uses[:min(len(uses), sessionUsesAtOnce)]}); err != nil {
		return next, fmt.Errorf("record the uses of sessions: %w", err)
	}
	return next, nil
}
