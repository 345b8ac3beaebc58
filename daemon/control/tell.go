package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/internal/pause"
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

const diskLost = "node.disk_lost"

// told has the kinds of events that owners are told about.
var told = map[string]bool{
	"reservation.waitlisted": true, "reservation.booked": true, "reservation.changed": true, "reservation.provisioning": true,
	"reservation.ready": true, "reservation.active": true, "reservation.ends_soon": true, "reservation.end_moved": true,
	"reservation.image_failed": true, "reservation.ending": true, "reservation.ended": true, "reservation.failed": true, "reservation.cancelled": true, "reservation.parked": true,
	"reservation.degraded": true, "reservation.degraded.cleared": true, "reservation.missing_resources": true,
	"reservation.missing_resources.cleared": true, "reservation.resources_changed": true, "reservation.shrunk": true, "reservation.maintenance": true,
	"reservation.disk_full": true, "reservation.disk_full.cleared": true,
	"node.joined": true, "node.left": true, "node.reinstalled": true, "volume.damaged": true, "volume.expires_soon": true, "volume.overdue": true,
	diskLost: true, "volume.lost": true,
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

// runTell gives the notifier the events of reservations whose owners want to be told. It records
// in the state how far it is, so that the next leader goes on from there.
func (c *Control) runTell(ctx context.Context) error {
	if c.cfg.Notifier == nil {
		<-ctx.Done()
		return ctx.Err()
	}
	seen := c.cfg.State.View().Notified() // events up to this index were looked at
	for ctx.Err() == nil {
		v := c.cfg.State.View()
		page := v.Events(seen, tellPage, "")
		if len(page) == 0 {
			c.watch(ctx, v.Index(), clockSleepMax)
			continue
		}
		last := page[len(page)-1].Index
		ids := c.tellOwners(ctx, v, page)
		for end := time.Now().Add(tellWait); slices.ContainsFunc(ids, c.cfg.Notifier.Pending) && time.Now().Before(end) && ctx.Err() == nil; {
			pause.For(ctx, tellPace)
		}
		if ctx.Err() != nil {
			break
		}
		// Without messages, the log does not need an entry each time.
		if len(ids) > 0 || last-v.Notified() >= tellQuiet {
			c.noteTold(ctx, last)
		}
		seen = last
	}
	return ctx.Err()
}

// noteTold records in the state that the events up to an index are told. It tries until that
// succeeds.
func (c *Control) noteTold(ctx context.Context, index uint64) {
	for ctx.Err() == nil {
		_, err := c.apply(ctx, fsm.NotifyDone{Index: index})
		if err == nil || ctx.Err() != nil {
			return
		}
		c.cfg.Log.Warn("note who was told", "err", err)
		pause.For(ctx, tellPace)
	}
}

// wanted returns the reservation of an event if its owner wants to be told about it, or else nil.
func wanted(v *fsm.View, e fsm.Event) *fsm.Reservation {
	if e.Reservation == "" || !told[e.Kind] {
		return nil
	}
	r, ok := v.Reservation(e.Reservation)
	if !ok || r.Spec.Notify == nil || *r.Spec.Notify == (api.Notify{}) {
		return nil
	}
	return &r
}

// joinLosses makes one event of those about the disks that a cluster has lost together. A cluster
// may lose hundreds with one host.
func joinLosses(page []fsm.Event) (out []fsm.Event) {
	for _, e := range page {
		if n := len(out) - 1; n >= 0 && e.Kind == diskLost && out[n].Kind == diskLost && out[n].Index == e.Index && out[n].Reservation == e.Reservation {
			out[n].Message += "\n" + e.Message
			continue
		}
		out = append(out, e)
	}
	return out
}

// tellOwners gives the notifier the events that owners want to know, and returns the ids of the
// messages. It waits for a notifier that is busy.
func (c *Control) tellOwners(ctx context.Context, v *fsm.View, page []fsm.Event) []string {
	var ids []string
	end := time.Now().Add(tellWait)
	for _, e := range joinLosses(page) {
		r := wanted(v, e)
		if r == nil {
			continue
		}
		m := Telling{ID: fmt.Sprintf("%d-%d", e.Index, e.Sub), Kind: e.Kind, Time: e.Time, Reservation: r.ID, Name: r.Name, Project: r.Project,
			State: string(r.State), Text: e.Message, Start: r.Start, End: r.End, Zone: r.Zone, Webhook: r.Spec.Notify.Webhook, Mail: r.Spec.Notify.Mail}
		err := c.cfg.Notifier.Tell(m)
		for err != nil && !errors.Is(err, ErrUntellable) && time.Now().Before(end) && ctx.Err() == nil {
			pause.For(ctx, tellPace)
			err = c.cfg.Notifier.Tell(m)
		}
		if err != nil {
			c.cfg.Log.Warn("tell an owner", "reservation", r.ID, "event", e.Kind, "err", err)
		}
		ids = append(ids, m.ID) // also if it is left out: it is not tried again
	}
	return ids
}
