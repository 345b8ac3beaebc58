package fsm

import (
	"fmt"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

const (
	// SessionsMax bounds the sessions of one person. A further one ends the oldest.
	SessionsMax = 20
	// sweptMax is how many expired rows a new session or invitation removes. So they need no
	// deadline of their own, and no entry in the log.
	sweptMax = 8
)

const tabSessions table[model.Session] = "sessions"

var _ = registerTable(tabSessions, schema[model.Session]{
	place: 23, since: 6, restless: true,
	id: func(s *model.Session) string { return key(s.ID) },
	indexes: []index[model.Session]{
		{"person", func(s *model.Session) string { return key(s.Person, s.Created, s.ID) }},
		{"due", func(s *model.Session) string { return key(s.Expires, s.ID) }},
	},
})

// Session returns a session by id. It may have expired.
func (v *View) Session(id string) (model.Session, bool) {
	return get[model.Session](v.reader, tabSessions, key(id))
}

func (t *tx) addSession(s model.Session) error {
	switch _, dup := first[model.Session](t.reader, tabSessions, "id", key(s.ID)); {
	case !validID(s.ID) || !strings.HasPrefix(s.ID, api.SessionPrefix):
		return invalid("session id %q", s.ID)
	case len(s.Hash) != 32:
		return invalid("session hash of %d bytes: want a SHA-256", len(s.Hash))
	case !s.Expires.After(t.now) || s.Expires.After(t.now.Add(model.HorizonMax)):
		return invalid("session expiry %s: want a time ahead", s.Expires)
	case dup:
		return fmt.Errorf("session %q: %w", s.ID, ErrExists)
	}
	sweep(t, tabSessions, func(s *model.Session) time.Time { return s.Expires })
	if own := all(scan[model.Session](t.reader, tabSessions, "person", key(s.Person))); len(own) >= SessionsMax {
		t.del(tabSessions, own[0])
	}
	s.Client, s.Created, s.Expires = clip(s.Client), t.now, s.Expires.UTC()
	t.put(tabSessions, &s)
	return nil
}

// endSessions ends all sessions of a person.
func (t *tx) endSessions(person string) {
	for _, s := range all(scan[model.Session](t.reader, tabSessions, "person", key(person))) {
		t.del(tabSessions, s)
	}
}

// sweep removes up to sweptMax expired rows of a table that has the index "due".
func sweep[T any](t *tx, tab table[T], expires func(*T) time.Time) {
	n := 0
	for _, row := range all(upTo(scan[T](t.reader, tab, "due", ""), func(row *T) bool {
		n++
		return n <= sweptMax && !expires(row).After(t.now)
	})) {
		t.del(tab, row)
	}
}
