package notice

import (
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
	"vcn/internal/lack"
)

const (
	day   = 24 * time.Hour
	week  = 7 * day
	month = 30 * day

	// endGrace is how long the notice of deleted homes waits for the notice of their cluster's end.
	endGrace = 2 * time.Minute
)

// IsReminder reports whether the notice comes from Reminders, and not from the state's events.
func (n *Notice) IsReminder() bool { return n.Index == 0 }

// period is the time after from, up to and including to.
type period struct{ from, to time.Time }

func (p period) has(t time.Time) bool { return t.After(p.from) && !t.After(p.to) }

// warning returns the time of the last warning that is due in the period, of something that lasts from start to end.
// A warning applies only if the thing lasts at least twice as long as the warning is ahead.
func (p period) warning(start, end time.Time, ahead ...time.Duration) (at time.Time, due bool) {
	for _, d := range ahead {
		if end.Sub(start) >= 2*d && p.has(end.Add(-d)) {
			at, due = end.Add(-d), true
		}
	}
	return at, due
}

// Reminders returns the notices that become due after from and up to to, only because time passes. They have the form of
// events, with the index 0. The state itself warns of an end a day ahead, and of an expiry a week ahead.
func Reminders(v *fsm.View, from, to time.Time) (out []model.Event) {
	p := period{from, to}
	out = p.shorterUndelete(v)
	for r := range v.EachReservation() {
		out = append(out, p.remindersOf(r)...)
		if r.State == api.StateEnding {
			out = append(out, p.deletedHomes(v, r)...)
		}
	}
	out = append(out, p.furtherOutages(v)...)
	for d := range v.EachDataVolume("") {
		if at, due := p.warning(d.Created, d.Expires, month); due && d.GoneIndex == 0 {
			subject := model.Event{Time: at, Project: d.Project, Reservation: d.Reservation, Volume: d.ForEvent()}
			out = append(out, subject.With(event.VolumeExpiryReminder{Volume: d.Name, Expires: d.Expires}))
		}
	}
	return out
}

func (p period) remindersOf(r *model.Reservation) (out []model.Event) {
	add := func(at time.Time, e event.Event) {
		out = append(out, model.Event{Time: at, Reservation: r.ID}.With(e))
	}
	for _, c := range r.Conditions {
		if at := lack.Alarm(c.Since, r.Provision); c.Type == model.CondMissing && p.has(at) {
			add(at, event.ShortageReminder{Cluster: r.Name, Missing: api.Stored(c.Message)})
		}
	}
	if at, ok := bootRefundEnd(r); ok && p.has(at) {
		add(at, notReady(r))
	}
	switch {
	case r.Running():
		if at, due := p.warning(r.Start, r.End, month, week); due && hasDefaultWarnings(r) {
			add(at, event.ClusterEndReminder{Cluster: r.Name, End: r.End, Parks: model.Parks(r), Fate: r.Spec.Fate(false)})
		}
	case r.State == api.StateParked:
		if at, due := p.warning(r.ParkedAt, r.ParkedUntil, month, week, day); due {
			add(at, event.ParkingEndReminder{Cluster: r.Name, Until: r.ParkedUntil})
		}
	}
	return out
}

// bootRefundEnd returns when the first node of a provisioning cluster has used up the refund for its boot, or the start of
// the slot if that is later. The refund of the last node would be more exact, but that time can jump into the past when
// the node becomes ready, and the reminder would then be lost.
func bootRefundEnd(r *model.Reservation) (at time.Time, ok bool) {
	if r.State != api.StateProvisioning || r.IsFileAccess() {
		return at, false
	}
	at = model.Forever
	for i := range r.Nodes {
		if owed := r.Nodes[i].Owed; !owed.IsZero() {
			at = model.Earliest(at, owed)
		}
	}
	return model.Latest(at, r.Start), at.Before(r.End)
}

func notReady(r *model.Reservation) event.NotReadyReminder {
	e := event.NotReadyReminder{Cluster: r.Name, Project: r.Project, Refunded: model.BootOwedMax, End: r.End}
	var waiting []string
	for i := range r.Nodes {
		n := &r.Nodes[i]
		e.Cores += n.CPUs
		if n.State != model.NodeReady {
			waiting = append(waiting, n.Name)
		}
	}
	e.Nodes = event.NodeSet{Names: hostlist.Fold(waiting), Count: len(waiting)}
	return e
}

// deletedByEnd reports whether an event is about the deletion of a volume by the end of a cluster. Homes that a release
// purges have the cause "asked". No other volume has a reservation when somebody deletes it.
func deletedByEnd(e model.Event) bool {
	return e.Kind == kindDeleting && (e.Volume.Deleted == api.CauseEnded || e.Volume.Deleted == api.CauseAsked && e.Reservation != "")
}

// deletedHomes repeats the event about the deletion of a cluster's homes, if the cluster is slow to end. A host that is
// away can hold up the notice of the end for longer than the homes can be taken back.
func (p period) deletedHomes(v *fsm.View, r *model.Reservation) (out []model.Event) {
	for _, e := range v.Events(0, math.MaxInt, r.ID) {
		if deletedByEnd(e) && p.has(e.Time.Add(endGrace)) {
			e.Index, e.Sub, e.Time = 0, 0, e.Time.Add(endGrace)
			out = append(out, e)
		}
	}
	return out
}

func hasDefaultWarnings(r *model.Reservation) bool {
	return slices.Equal(r.Spec.Warnings(), api.Spec{}.Warnings())
}
