package people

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

// However many requests there are, the uses of sessions take one log entry in SessionUsesEvery, of a bounded size.
const (
	SessionUsesEvery  = time.Hour
	sessionUsesAtOnce = 4000
)

// sessionUses has the time of each session's latest request, until the log has it.
type sessionUses struct {
	mu     sync.Mutex
	latest map[string]time.Time // by the session's id
}

// NoteSessionUse remembers that a valid session is making a request. It writes nothing.
func (svc *Service) NoteSessionUse(id string) {
	u := &svc.sessionUses
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.latest == nil {
		u.latest = map[string]time.Time{}
	}
	u.latest[id] = svc.leader.Now().Truncate(time.Second)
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

// RecordSessionUses writes the uses into the log, so that the next leader knows them.
func (svc *Service) RecordSessionUses(ctx context.Context, v *fsm.View) error {
	uses := svc.sessionUses.unrecorded(v)
	if len(uses) == 0 {
		return nil
	}
	if err := svc.leader.Apply(ctx, fsm.SessionsUse{Uses: uses[:min(len(uses), sessionUsesAtOnce)]}); err != nil {
		return fmt.Errorf("record the uses of sessions: %w", err)
	}
	return nil
}
