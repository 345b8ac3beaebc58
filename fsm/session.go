package fsm

import (
	"fmt"
	"strings"
	"time"

	"vcn/api"
)

const (
	// SessionsMax bounds the sessions of one person. A further one ends the oldest.
	SessionsMax = 20
	// sweptMax is how many expired rows a new session or invitation removes. So they need no
	// deadline of their own, and no entry in the log.
	sweptMax = 8
)

// Session is a token of a person. It has no rights of its own: those of the person count.
type Session struct {
	ID      string
	Person  string
	Client  string `json:",omitempty"` // the program that it was made for; empty for a browser
	Hash    []byte // SHA-256 of the token's whole text
	Created time.Time
	Expires time.Time
}

const tabSessions table[Session] = "sessions"

var _ = registerTable(tabSessions, schema[Session]{
	place: 23, since: 6, restless: true,
	id: func(s *Session) string { return key(s.ID) },
	indexes: []index[Session]{
		{"person", func(s *Session) string { return key(s.Person, s.Created, s.ID) }},
		{"due", func(s *Session) string { return key(s.Expires, s.ID) }},
	},
})

// Session returns a session by id. It may have expired.
func (v *View) Session(id string) (Session, bool) {
	return get[Session](v.reader, tabSessions, key(id))
}

func (t *tx) addSession(s Session) error {
	switch _, dup := first[Session](t.reader, tabSessions, "id", key(s.ID)); {
	case !validID(s.ID) || !strings.HasPrefix(s.ID, api.SessionPrefix):
		return invalid("session id %q", s.ID)
	case len(s.Hash) != 32:
		return invalid("session hash of %d bytes: want a SHA-256", len(s.Hash))
	case !s.Expires.After(t.now) || s.Expires.After(t.now.Add(HorizonMax)):
		return invalid("session expiry %s: want a time ahead", s.Expires)
	case dup:
		return fmt.Errorf("session %q: %w", s.ID, ErrExists)
	}
	sweep(t, tabSessions, func(s *Session) time.Time { return s.Expires })
	if own := all(scan[Session](t.reader, tabSessions, "person", key(s.Person))); len(own) >= SessionsMax {
		t.del(tabSessions, own[0])
	}
	s.Client, s.Created, s.Expires = clip(s.Client), t.now, s.Expires.UTC()
	t.put(tabSessions, &s)
	return nil
}

// endSessions ends all sessions of a person.
func (t *tx) endSessions(person string) {
	for _, s := range all(scan[Session](t.reader, tabSessions, "person", key(person))) {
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
