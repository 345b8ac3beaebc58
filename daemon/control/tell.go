package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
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
)

const (
	diskLost = "node.disk_lost"
	cutOff   = "node.cut_off"
)

// told has the kinds of events that owners are told about.
var told = map[string]bool{
	"reservation.waitlisted": true, "reservation.booked": true, "reservation.changed": true, "reservation.provisioning": true,
	"reservation.ready": true, "reservation.active": true, "reservation.ends_soon": true, "reservation.end_moved": true,
	"reservation.image_failed": true, "reservation.ending": true, "reservation.ended": true, "reservation.failed": true, "reservation.cancelled": true, "reservation.parked": true,
	"reservation.degraded": true, "reservation.degraded.cleared": true, "reservation.missing_resources": true,
	"reservation.missing_resources.cleared": true, "reservation.resources_changed": true, "reservation.shrunk": true, "reservation.maintenance": true,
	"reservation.disk_full": true, "reservation.disk_full.cleared": true, "reservation.address_changed": true, "reservation.host_shutting_down": true,
	"node.room_lent": true, "node.disk_replaced": true, "node.disk_kept": true, "node.joined": true, "node.left": true, "node.reinstalled": true, "volume.damaged": true, "volume.expires_soon": true, "volume.overdue": true,
	"reservation.rollout.waiting": true, "reservation.rollout.failed": true, "reservation.rollout.done": true, "node.reinstall_failed": true,
	diskLost: true, cutOff: true, "volume.lost": true, "reservation.idle": true, "reservation.idle.cleared": true, "reservation.reprieved": true,
	"volume.still_lost": true, "volume.recovered": true, "reservation.restarted": true,
	"reservation.recovered": true, "run.finished": true, "reservation.person_left": true,
	"volume.backup_failed": true, "volume.snapshot_failed": true, "volume.restore_failed": true, "volume.schedule_missed": true, "volume.backup_missing": true,
	"node.image_damaged": true, fsm.EventWritesLost: true, "node.resize_cancelled": true, fsm.EventPatchAnnounced: true, "reservation.patch.moved": true, "reservation.patch.called_off": true,
	fsm.EventPatchDrops: true, "reservation.patch.warning": true, fsm.EventPatchStopped: true, fsm.EventPatchOverdue: true,
}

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

// tellTask gives the notifier the events of reservations whose owners want to be told, one page of
// events after the other. It records in the state how far it is, so that the next leader goes on
// from there.
type tellTask struct {
	c    *Control
	seen uint64    // events up to this index are settled
	page *tellings // nil between two pages
}

// tellings are the messages of one page of events.
type tellings struct {
	last   uint64 // index of the page's last event
	all    []Telling
	handed int       // so many went to the notifier, or were left out
	until  time.Time // the end of the wait for a busy notifier, and then for deliveries
}

func (t *tellTask) wakes(v *fsm.View, _ lastRound) time.Duration {
	return nowIf(t.c.cfg.Notifier != nil && (t.page != nil || len(v.Events(t.seen, 1, "")) > 0))
}

func (t *tellTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	if t.wakes(v, lastRound{}) == Never {
		return Next{}, nil
	}
	if t.page == nil {
		events := v.Events(t.seen, tellPage, "")
		if awaitsReseating(v, events, t.c.now()) {
			return Next{Rest: tellPace}, nil
		}
		t.page = &tellings{last: events[len(events)-1].Index, all: spareMails(v, t.c.messagesOf(v, events)), until: time.Now().Add(tellWait)}
	}
	p, again := t.page, Next{Rest: tellPace}
	pending := func(m Telling) bool { return t.c.cfg.Notifier.Pending(m.ID) }
	if !t.handOver(p) || time.Now().Before(p.until) && slices.ContainsFunc(p.all, pending) {
		return again, nil
	}
	// Record progress only if there were messages, or after tellQuiet entries.
	if len(p.all) > 0 || p.last-v.Notified() >= tellQuiet {
		if _, err := t.c.apply(ctx, fsm.NotifyDone{Index: p.last}); err != nil {
			return again, fmt.Errorf("note who was told: %w", err)
		}
	}
	t.seen, t.page = p.last, nil
	return Next{}, nil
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

// wanted returns the reservation of an event if its owner wants to be told about it, or else nil.
// Of an opening only the homes matter.
func wanted(v *fsm.View, e model.Event) *model.Reservation {
	if e.Reservation == "" || !told[e.Kind] {
		return nil
	}
	r, ok := v.Reservation(e.Reservation)
	if !ok || r.Spec.Notify == nil || *r.Spec.Notify == (api.Notify{}) || r.Opens != "" && !strings.HasPrefix(e.Kind, "volume.") {
		return nil
	}
	return &r
}

// joinLosses makes one event of those about the disks that a cluster has lost together, and one of those about
// the nodes that a host has cut off together. There may be hundreds.
func joinLosses(page []model.Event) (out []model.Event) {
	for _, e := range page {
		if n := len(out) - 1; n >= 0 && sameLoss(out[n], e) {
			out[n].Message += "\n" + e.Message
			continue
		}
		out = append(out, e)
	}
	return out
}

func sameLoss(a, b model.Event) bool {
	if a.Kind != diskLost && a.Kind != cutOff {
		return false
	}
	return a.Kind == b.Kind && a.Index == b.Index && a.Reservation == b.Reservation
}

func messageID(e model.Event) string { return fmt.Sprintf("%d-%d", e.Index, e.Sub) }

// messagesOf returns a message for each event that an owner wants to know, or that a person must know.
func (c *Control) messagesOf(v *fsm.View, events []model.Event) (out []Telling) {
	for _, e := range joinLosses(events) {
		if m, ok := c.lapseMessage(v, e); ok {
			out = append(out, m)
		}
		if m, ok := lossMessage(v, e); ok {
			out = append(out, m)
		}
		out = append(out, c.operatorMessages(v, e)...)
		out = append(out, c.tokenMessages(v, e)...)
		out = append(out, restartMessages(v, e)...)
		if r := wanted(v, e); r != nil {
			m := messageAbout(r, e)
			m.Webhook, m.Mail = r.Spec.Notify.Webhook, r.Spec.Notify.Mail
			out = append(out, m)
		}
	}
	return out
}

// messageAbout returns the message about an event of a reservation, without a receiver.
func messageAbout(r *model.Reservation, e model.Event) Telling {
	return Telling{ID: messageID(e), Kind: e.Kind, Time: e.Time, Reservation: r.ID, Name: r.Name, Project: fsm.ProjectName(r.Project),
		State: string(r.State), Text: fsm.MessageWithDrops(r, e), Start: r.Start, End: r.End, Zone: r.Zone}
}

// lossMessage returns the mail about a loss of which no reservation tells: a booking that a restore has lost, or a
// private home. Without an address in the event, it goes to its person.
func lossMessage(v *fsm.View, e model.Event) (m Telling, ok bool) {
	aboutHome := e.Person != "" && strings.HasPrefix(e.Kind, "volume.") && told[e.Kind]
	if e.Kind != fsm.EventBookingLost && !aboutHome {
		return m, false
	}
	p, _ := v.Person(e.Person)
	m = Telling{ID: messageID(e), Kind: e.Kind, Time: e.Time, Project: fsm.ProjectName(e.Project), Text: e.Message, Mail: cmp.Or(e.Mail, addressOf(&p))}
	return m, m.Mail != ""
}
