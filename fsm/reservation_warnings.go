package fsm

import (
	"cmp"
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// Warnings before the end of a slot: an event, for whoever is to be told, and a
// notice inside the cluster.

// passedWarnings counts the warnings whose time is over.
func passedWarnings(r *model.Reservation, now time.Time) int {
	n := 0
	for _, w := range r.Spec.Warnings() {
		if !r.End.Add(-w).After(now) {
			n++
		}
	}
	return n
}

// wasWarned reports whether the users of a running cluster have had a warning of its end.
func wasWarned(r *model.Reservation) bool {
	return r.Warned > 0 && r.End.Add(-r.Spec.Warnings()[r.Warned-1]).After(r.ReadyAt)
}

// nextWarning is when the next one is due.
func nextWarning(r *model.Reservation) (time.Time, bool) {
	list := r.Spec.Warnings()
	if r.Warned >= len(list) {
		return time.Time{}, false
	}
	return r.End.Add(-list[r.Warned]), true
}

// warn gives the warnings that are due, as one.
func (t *tx) warn(r *model.Reservation) {
	r.Warned = passedWarnings(r, t.now)
	t.emit(r.ID, "", t.endWarning(r))
	t.noticeEnd(r)
}

// timeLeft returns the rest of a slot in minutes, or in seconds if it is shorter than half a minute.
func (t *tx) timeLeft(r *model.Reservation) time.Duration {
	return cmp.Or(r.End.Sub(t.now).Round(time.Minute), r.End.Sub(t.now).Round(time.Second))
}

// endWarning returns the event that says when the slot ends, and what happens to the disks and the homes then.
func (t *tx) endWarning(r *model.Reservation) event.Event {
	if r.Reprieved() || model.Parks(r) {
		e := event.ClusterParkWarning{Cluster: r.Name, Left: t.timeLeft(r), End: r.End}
		if r.Reprieved() {
			e.KeptUntil = r.Reprieve.Until
		}
		return e
	}
	e := event.ClusterReleaseWarning{Cluster: r.Name, Left: t.timeLeft(r), End: r.End, Homes: event.ReleaseDeletesHomes, HasVolumes: len(r.Spec.Volumes) > 0}
	switch volume, expires := t.expiringHomes(r); {
	case t.homesExpireWith(r):
		e.Homes, e.Volume, e.Expires = event.ReleaseExpiresHomes, volume.Name, volume.Expires
	case expires:
		e.Homes, e.Volume, e.Expires = event.ReleaseKeepsHomes, volume.Name, volume.Expires
	case r.Spec.HomeVolume() != "":
		e.Homes = event.ReleaseKeepsHomes
	case r.OwnsHomes():
		e.Undelete, e.Unbooked = t.keepDeleted(), r.UndeletePeriod == 0 // before log format 10 their capacity was not booked
	}
	return e
}

// noticeEnd shows the users of a cluster when its slot ends, and what happens then.
func (t *tx) noticeEnd(r *model.Reservation) {
	left := t.timeLeft(r)
	if !t.has(exactEndTexts) {
		left = r.End.Sub(t.now).Round(time.Minute)
	}
	what := "it is released, with all that is on its disks"
	if r.Reprieved() {
		what = "it is parked: its disks are kept until " + r.Reprieve.Until.Format(time.RFC3339)
	} else if model.Parks(r) {
		what = "it is parked: its disks are kept"
	} else if t.has(exactEndTexts) {
		what = "it is released: " + r.Spec.Fate(false)
	}
	when := fmt.Sprintf("in %s, at %s", api.FormatDuration(left), r.End.Format(time.RFC3339))
	former := r.Name + " ends " + when + ": then " + what
	t.notice(r, t.endNotice(r, when+". Save your work", model.Parks(r) || r.Reprieved(), former))
}

// expiringHomes returns the data volume of a cluster's homes, if it has an expiry and no other reservation keeps it.
func (t *tx) expiringHomes(r *model.Reservation) (*model.DataVolume, bool) {
	v, ok := t.dataVolume(r.Project, r.Spec.HomeVolume())
	if !ok || v.Expires.IsZero() {
		return nil, false
	}
	_, kept := t.otherUser(v, r.ID)
	return v, !kept
}

// homesExpireWith reports whether the data volume of the homes has expired when the cluster stops, and so goes with it.
func (t *tx) homesExpireWith(r *model.Reservation) bool {
	stops := r.End.Add(r.Grace)
	if r.State == api.StateEnding && !r.InGrace() {
		stops = t.now
	}
	v, expires := t.expiringHomes(r)
	return expires && !v.Expires.After(stops)
}

// endNotice tells people who know nothing of vcn when their cluster ends, and what becomes of their files.
// Entries of earlier formats get the former text.
func (t *tx) endNotice(r *model.Reservation, when string, parks bool, former string) string {
	files := "The files in your home are deleted."
	switch {
	case !t.has(noticesForUsers):
		return former
	case parks && r.Reprieved():
		files = "Your files are kept until " + r.Reprieve.Until.Format(time.RFC3339) + "."
	case parks:
		files = "Your files are kept."
	case t.homesExpireWith(r) && t.has(homesInEndTexts):
	case r.Spec.HomeVolume() != "" || r.Spec.KeptHomes() != "":
		files = "The files in your home are kept."
	}
	return cmp.Or(r.Spec.Title, r.Name) + " ends " + when + ". " + files
}

// notice shows a text inside the cluster, in place of those before it.
func (t *tx) notice(r *model.Reservation, text string) {
	r.Notices = []model.NoticeWork{{ID: fmt.Sprintf("%s-%d", r.ID, t.index), Text: clip(text)}}
	if t.has(noticesForUsers) {
		r.Notices[0].Zone = r.Zone
	}
	for _, h := range noticeHosts(r) {
		if t.has(loginNodeNotices) || h == r.Nodes[0].Host {
			t.touch(h)
		}
	}
}

// noticeHosts are the hosts of the nodes on which people work: the frontend and login nodes.
func noticeHosts(r *model.Reservation) []string {
	var hosts []string
	for i, n := range r.Nodes {
		if n.Host != "" && (i == 0 || n.Appliance == api.LoginAppliance) {
			hosts = append(hosts, n.Host)
		}
	}
	return hosts
}

// rewarn follows a change of the end: the warnings of the new one are to come,
// and who was warned of the old one is told.
func (t *tx) rewarn(r *model.Reservation, old time.Time) {
	r.Warned = passedWarnings(r, t.now)
	if r.Placed() {
		t.touch(r.Nodes[0].Host) // its scheduler plans with the end
	}
	t.emit(r.ID, "", event.ClusterEndMoved{Cluster: r.Name, From: old, To: r.End})
	if len(r.Notices) > 0 {
		t.notice(r, fmt.Sprintf("%s ends at %s, not at %s", r.Name, r.End.Format(time.RFC3339), old.Format(time.RFC3339)))
	}
}

// overtaken reports whether a change makes a warning due at once: the time of a warning is over, and people
// have less time than they were told, or have not been told, or were told of another end.
func overtaken(old, r *model.Reservation, now time.Time) bool {
	if passedWarnings(r, now) == 0 {
		return false
	}
	last := func(x *model.Reservation) time.Duration { return x.Spec.Warnings()[passedWarnings(x, now)-1] }
	return r.End.Before(old.End) || model.Parks(r) != model.Parks(old) || passedWarnings(old, now) == 0 || last(r) < last(old)
}

// due is when time will next change the reservation.
func due(r *model.Reservation) (time.Time, bool) {
	switch r.State {
	case api.StateWaitlisted:
		return r.Wait.Latest, true
	case api.StateBooked:
		return r.End, true
	case api.StateReady:
		return model.Earliest(r.Start, runningDue(r)), true
	case api.StateProvisioning, api.StateActive:
		return runningDue(r), true
	case api.StateEnding:
		return r.StopAt, !r.StopAt.IsZero()
	case api.StateParked:
		return r.ParkedUntil, true
	}
	if r.Lingers() {
		return r.LingersUntil, true
	}
	return r.Closed.Add(model.ClosedLife), true
}

func runningDue(r *model.Reservation) time.Time {
	at := r.End
	if !r.StallAt.IsZero() {
		at = model.Earliest(at, r.StallAt)
	}
	if w, ok := nextWarning(r); ok {
		at = model.Earliest(at, w)
	}
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Drains() && !n.LeaveDue && !n.LeaveBy.IsZero() {
			at = model.Earliest(at, n.LeaveBy)
		}
		if n.AwaitsEnd() {
			at = model.Earliest(at, n.Until)
		}
		if !n.Power.BackBy.IsZero() {
			at = model.Earliest(at, n.Power.BackBy)
		}
		if !n.Lag.Due.IsZero() {
			at = model.Earliest(at, n.Lag.Due)
		}
	}
	return at
}
