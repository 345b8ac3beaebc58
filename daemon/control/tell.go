package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/notice"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Notifier tells owners what happened. It queues messages, and delivers them in its own time.
type Notifier interface {
	// Check returns why a webhook or an address can never be told. It connects to nothing. An
	// empty receiver is no error.
	Check(webhook, mail string) error
	// Tell takes a message. If its id is pending or was just settled, it is the same message.
	Tell(m Telling) error
	// Pending reports whether the message is neither delivered nor given up.
	Pending(id string) bool
}

// Telling is a message to an owner.
type Telling struct {
	ID, Kind                   string
	Time                       time.Time
	Reservation, Name, Project string
	State, Text                string
	Start, End                 time.Time
	Zone                       string
	Webhook, Mail              string
}

const (
	// tellPage bounds the events that are looked at in one go.
	tellPage = 500
	// tellWait is how long the leader waits for deliveries before it counts them as told. From
	// then on, a message is lost if the leader is lost before its receiver is back.
	tellWait = time.Minute
	// tellQuiet is after how many log indexes without a message the leader records all the same
	// how far it is. So the next leader looks at no more than these.
	tellQuiet = 500
	// tellPace is the pause before the leader looks at deliveries again, or repeats what failed.
	tellPace = time.Second
	// seriesSettles is how long the leader waits for more events of a series, so that they share one mail. A request
	// changes the occurrences one by one.
	seriesSettles = 10 * time.Second
	// remindEvery is the shortest pause between two searches for reminders.
	remindEvery = 20 * time.Second
	// remindLateMax is how late a new leader still sends a reminder.
	remindLateMax = 24 * time.Hour
	// upgradeBacklog is the age of the oldest event that people get mail about after an upgrade from 0.6. That release
	// did not record its progress while it sent nothing.
	upgradeBacklog = 10 * time.Minute
)

// ErrUntellable is a Notifier's answer to a message that can never be sent. The leader leaves
// such a message out. It takes any other error for one that passes.
var ErrUntellable = errors.New("the message cannot be sent")

// untellable returns what is wrong with receivers that can never be told. So the person who
// enters one hears it now, and does not wait for messages in vain.
func (c *Control) untellable(n *api.Notify) (errs []api.FieldError) {
	if n == nil || c.cfg.Notifier == nil {
		return nil
	}
	if err := c.cfg.Notifier.Check(n.Webhook, ""); err != nil {
		errs = append(errs, api.FieldError{Field: "notify.webhook", Value: n.Webhook, Want: "one that can be told: " + err.Error()})
	}
	if err := c.cfg.Notifier.Check("", n.Mail); err != nil {
		errs = append(errs, api.FieldError{Field: "notify.mail", Value: n.Mail, Want: "one that can be told: " + err.Error()})
	}
	return errs
}

// tellTask gives the notifier the messages about events and reminders, one page after the other. It records its progress
// in the state, so that the next leader goes on from there.
type tellTask struct {
	c        *Control
	seen     uint64    // events up to this index are settled
	reminded time.Time // reminders up to this time are settled
	oldest   time.Time // earlier events go only to the receivers that notify names
	page     *tellings // nil between two pages
}

func newTellTask(c *Control) *tellTask {
	v, now := c.cfg.State.View(), c.now()
	t := &tellTask{c: c, seen: v.Notified(), reminded: v.Reminded()}
	switch {
	case t.reminded.IsZero():
		t.reminded, t.oldest = now, now.Add(-upgradeBacklog)
	case now.Sub(t.reminded) > remindLateMax:
		t.reminded = now.Add(-remindLateMax)
	}
	return t
}

// tellings are the messages of one page of events.
type tellings struct {
	done   fsm.NotifyDone // the progress after this page
	all    []Telling
	handed int       // so many went to the notifier, or were left out
	until  time.Time // the end of the wait for a busy notifier, and then for deliveries
}

// wakes ignores reminders. The rounds that each idle task does are frequent enough for them.
func (t *tellTask) wakes(v *fsm.View, _ lastRound) time.Duration {
	return nowIf(t.c.cfg.Notifier != nil && (t.page != nil || len(v.Events(t.seen, 1, "")) > 0))
}

func (t *tellTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	if t.c.cfg.Notifier == nil {
		return Next{}, nil
	}
	again := Next{Rest: tellPace}
	if t.page == nil {
		events := v.Events(t.seen, tellPage, "")
		if now := t.c.now(); awaitsSeries(v, events, now) || notice.AwaitsSequel(v, events, now) {
			return again, nil
		}
		t.page = t.nextPage(v, events)
	}
	p := t.page
	pending := func(m Telling) bool { return t.c.cfg.Notifier.Pending(m.ID) }
	if !t.handOver(p) || time.Now().Before(p.until) && slices.ContainsFunc(p.all, pending) {
		return again, nil
	}
	if p.needsRecord(v) {
		if _, err := t.c.apply(ctx, p.done); err != nil {
			return again, fmt.Errorf("note who was told: %w", err)
		}
	}
	t.seen, t.reminded, t.page = p.done.Index, p.done.Reminded, nil
	return Next{}, nil
}

// nextPage returns the messages about some events, and about the reminders that have become due.
func (t *tellTask) nextPage(v *fsm.View, events []model.Event) *tellings {
	p := &tellings{done: fsm.NotifyDone{Index: t.seen, Reminded: t.reminded}, until: time.Now().Add(tellWait)}
	if len(events) > 0 {
		p.done.Index = events[len(events)-1].Index
	}
	if now := t.c.now(); now.Sub(t.reminded) >= remindEvery {
		events, p.done.Reminded = append(events, notice.Reminders(v, t.reminded, now)...), now
	}
	p.all = t.c.messagesOf(v, events, t.oldest)
	return p
}

// needsRecord reports whether the progress is to be recorded after the page: if it had messages, after tellQuiet
// entries, and once to end the time of upgradeBacklog.
func (p *tellings) needsRecord(v *fsm.View) bool {
	isFirst := v.Reminded().IsZero() && v.Uses(fsm.EventFacts)
	return len(p.all) > 0 || p.done.Index >= v.Notified()+tellQuiet || isFirst
}

// awaitsSeries reports whether the first notice of a series among some events is too young for its mail.
func awaitsSeries(v *fsm.View, events []model.Event, now time.Time) bool {
	for _, e := range events {
		if r, _ := v.Reservation(e.Reservation); r.Series != "" && notice.MayConcern(e) {
			return now.Sub(e.Time).Abs() < seriesSettles
		}
	}
	return false
}

// handOver gives the notifier the messages that it has not taken yet. It returns false while it
// waits for a notifier that is busy.
func (t *tellTask) handOver(p *tellings) bool {
	for p.handed < len(p.all) {
		m := p.all[p.handed]
		if err := t.c.cfg.Notifier.Tell(m); err != nil {
			if !errors.Is(err, ErrUntellable) && time.Now().Before(p.until) {
				return false
			}
			t.c.cfg.Log.Warn("cannot tell an owner", "reservation", m.Reservation, "event", m.Kind, "err", err)
		}
		if p.handed++; p.handed == len(p.all) {
			p.until = time.Now().Add(tellWait)
		}
	}
	return true
}
