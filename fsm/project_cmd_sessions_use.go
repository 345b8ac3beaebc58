package fsm

import "time"

// SessionsUse records when some sessions were used last. The leader collects these times, so that no request makes
// an entry of its own. A session that has ended is skipped.
type SessionsUse struct{ Uses []SessionUse }

// SessionUse is the time of a session's latest request.
type SessionUse struct {
	ID   string
	Time time.Time
}

var _ = register[SessionsUse](TypeSessionsUse)

func (c SessionsUse) apply(t *tx) error {
	for _, use := range c.Uses {
		if use.Time.After(t.now) {
			use.Time = t.now
		}
		if s, ok := get(t.reader, tabSessions, key(use.ID)); ok && use.Time.After(s.LastUse) {
			s.LastUse = use.Time.UTC()
			t.put(tabSessions, &s)
		}
	}
	return nil
}
