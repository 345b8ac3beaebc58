package fsm

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// LinkUsed notes that a link was opened for the first time. Like LinkMailed it writes no event,
// because a large course would push out all other events.
type LinkUsed struct {
	Course, Account string
	Created         time.Time // of the link
}

// LinkMailed notes what became of one try to mail a link.
type LinkMailed struct {
	Course, Account string
	Asked           time.Time // of the mail
	Why             string    `json:",omitempty"` // it has failed; empty: the mail system has the mail
	Later           bool      `json:",omitempty"` // another try may work
}

// linkMailTries bounds the tries of one mail. The pauses between them double from a minute on, and
// are about an hour together.
const linkMailTries = 7

var (
	_ = register[LinkUsed](TypeLinkUsed)
	_ = register[LinkMailed](TypeLinkMailed)
)

func (c LinkUsed) apply(t *tx) error {
	l, _ := get[model.Link](t.reader, tabLinks, key(c.Course, c.Account))
	if l.Code == "" || l.Used || !l.Created.Equal(c.Created) {
		return fmt.Errorf("the link of %q was used, or has ended: %w", c.Account, ErrChanged)
	}
	l.Used = true
	t.put(tabLinks, &l)
	return nil
}

func (c LinkMailed) apply(t *tx) error {
	l, _ := get[model.Link](t.reader, tabLinks, key(c.Course, c.Account))
	m := &l.Mail
	if m.State != api.LinkMailing || !m.Asked.Equal(c.Asked) {
		return fmt.Errorf("the mail to %q is not under way: %w", c.Account, ErrChanged)
	}
	m.Tries, m.Why, m.Due = m.Tries+1, clip(c.Why), time.Time{}
	switch {
	case c.Why == "":
		m.State = api.LinkMailed
	case c.Later && m.Tries < linkMailTries:
		m.Due = t.now.Add(time.Minute << (m.Tries - 1))
	default:
		m.State = api.LinkMailFailed
	}
	t.put(tabLinks, &l)
	return nil
}
