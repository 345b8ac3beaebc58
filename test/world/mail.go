package world

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// mail follows the messages to owners, from their events to their delivery.
type mail struct {
	used bool              // owners of this world want to be told
	owed []model.Event     // not delivered yet, oldest first
	read []control.Telling // for a script: the mails that were delivered
	announcements
	forewarnings
}

// mailed has kinds of events that an owner must hear of. Owners are told of more.
var mailed = []string{"reservation.waitlisted", "reservation.booked", "reservation.host_shutting_down", "reservation.ready", "reservation.active", "reservation.maintenance",
	"reservation.ending", "reservation.ended", "reservation.failed", "reservation.parked", "node.room_lent", "node.disk_replaced",
	"node.writes_lost"}

func messageID(e model.Event) string { return fmt.Sprintf("%d-%d", e.Index, e.Sub) }

// covers reports whether a message tells a subscriber of an event. The occurrences of a series share their mails.
func covers(v *fsm.View, m control.Telling, e model.Event) bool {
	return messageID(e) == m.ID || m.Mail == subscriberAddress && m.Kind == e.Kind && !e.Time.Before(m.Time) && sameSeries(v, m.Reservation, e.Reservation)
}

func sameSeries(v *fsm.View, a, b string) bool {
	x, _ := v.Reservation(a)
	y, _ := v.Reservation(b)
	return x.Series != "" && x.Series == y.Series
}

// subscriberAddress is what owners put into notify.mail.
const subscriberAddress = "alice@example.org"

// check notes the events of the last entry. It returns an error if the state calls an event told that
// no owner has got.
func (m *mail) check(before, v *fsm.View) error {
	if !m.used {
		return nil
	}
	for _, e := range v.Events(before.Index(), math.MaxInt, "") {
		if r, _ := v.Reservation(e.Reservation); r.Spec.Notify != nil && slices.Contains(mailed, e.Kind) {
			m.owed = append(m.owed, e)
		}
	}
	if err := m.announcements.check(before, v); err != nil {
		return err
	}
	if len(m.owed) > 0 && m.owed[0].Index <= v.Notified() {
		return fmt.Errorf("the state says that owners were told, and nobody got %s of entry %d", m.owed[0].Kind, m.owed[0].Index)
	}
	return nil
}

// debts lists the oldest message that is not delivered, and the oldest deletion that is not announced.
func (m *mail) debts() []debt {
	out := m.announcements.debts()
	if len(m.owed) > 0 {
		out = append(out, debt{fmt.Sprintf("no owner is told of %s of entry %d", m.owed[0].Kind, m.owed[0].Index), examineEvery})
	}
	return out
}

// outbox is the control.Notifier of one process. Its messages are lost with the process.
type outbox struct {
	p       *process
	pending map[string]bool
}

// Check accepts every receiver.
func (*outbox) Check(string, string) error { return nil }

// Tell delivers a message within seconds. Now and then the outbox is busy.
func (o *outbox) Tell(m control.Telling) error {
	w := o.p.h.w
	if w.rng.IntN(16) == 0 {
		return errors.New("the outbox is busy")
	}
	if w.tamper.unwarned && strings.HasSuffix(m.Kind, "_soon") {
		return nil
	}
	o.pending[m.ID] = true
	w.sched.after(w.some(time.Second), "deliver "+m.Kind, func() {
		if delete(o.pending, m.ID); !o.p.over {
			if w.calm && m.Mail != "" {
				w.mail.read = append(w.mail.read, m)
			}
			w.mail.owed = slices.DeleteFunc(w.mail.owed, func(e model.Event) bool { return covers(w.log.view, m, e) })
			w.mail.announcements.deliver(w.log.view, m)
			w.receiveWarning(m)
		}
	})
	return nil
}

// Pending reports whether a message is still under way.
func (o *outbox) Pending(id string) bool { return o.pending[id] && !o.p.h.w.tamper.posted }
