package fsm

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// After a long outage, a shutdown of the site or a restore, owners get time to act: the reprieve. It moves the expiries in the rows, so that
// whatever shows, books or warns of an expiry needs no rule of its own. It asks neither for room nor for quota.
// Data that nobody can reach gets one, too: see disk_cmd_reprieve.go.

const reprieveCause = "the site was out of service"

// reprieveText returns what owners are told of a model.Reprieve's cause.
func reprieveText(cause string) string { return cmp.Or(cause, reprieveCause) }

// postponeExpiries lets nothing that exists now expire for model.ReprieveLength.
func (t *tx) postponeExpiries() {
	until := t.reprieveEnd()
	t.state.Reprieve = model.Reprieve{From: t.now, Until: until}
	for _, r := range all(scan(t.reader, tabReservations, "name", "")) {
		if losesDisksBefore(r, until, t.now) {
			t.reprieveCluster(clone(r), until, "")
		}
	}
	// Volumes come second, because they are booked for as long as the clusters that name them.
	for _, v := range list(scan(t.reader, tabDataVolumes, "id", "")) {
		switch {
		case v.Recoverable():
			t.reprieveDeleted(v, until)
		case v.Named() && !v.Expires.IsZero():
			t.reprieveVolume(v, until, "")
		}
	}
	t.noteOverbooking()
	t.emit("", "", event.ExpiriesPostponed{Until: until})
}

// noteOverbooking notes the stores and the pools of addresses that a reprieve has overbooked.
func (t *tx) noteOverbooking() {
	for _, h := range all(scan(t.reader, tabHosts, "id", "")) {
		if slices.Contains(h.Classes, api.ClassStorage) {
			t.noteShort(h.ID)
		}
	}
	t.notePoolShortage()
}

// reprieveEnd returns the end of a reprieve that begins now. The days count from the end of a shutdown, and no reprieve
// shortens an earlier one.
func (t *tx) reprieveEnd() time.Time {
	from := t.now
	if t.inShutdown() {
		from = later(from, t.state.Shutdown.End)
	}
	return later(from.Add(model.ReprieveLength), t.state.Reprieve.Until)
}

// losesDisksBefore reports whether time alone may delete the disks of a cluster before until.
func losesDisksBefore(r *model.Reservation, until, now time.Time) bool {
	switch {
	case r.IsFileAccess(): // its files are on the volume
		return false
	case r.State == api.StateBooked && len(r.Vacated) > 0: // an absent store may have its homes
	case !r.KeepsDisks() && !r.InGrace():
		return false
	case r.State == api.StateParked:
		return r.ParkedUntil.Before(until)
	case r.Kept || model.Resumed(r): // a failure would park it again
		return r.AskedUntil().Before(until) || keptUntil(r, now).Before(until)
	}
	return r.AskedUntil().Before(until) && !handsHomesOn(r)
}

// handsHomesOn reports whether a cluster is a date or an opening that leaves its homes to the next one on a data
// volume. To park it would save no home, and the course would take it for its current date.
func handsHomesOn(r *model.Reservation) bool {
	inCourse := r.IsDate() || r.Opens != ""
	return inCourse && r.Spec.HomeVolume() != "" && !model.Parks(r)
}

// reprieveCluster keeps the disks of a cluster until a time, and tells its owner and its users.
func (t *tx) reprieveCluster(r *model.Reservation, until time.Time, cause string) {
	renewed := r.Reprieve.Renews(cause, t.now)
	mayParkAgain := r.Kept || model.Resumed(r)
	if r.State == api.StateParked || mayParkAgain && keptUntil(r, t.now).Before(until) {
		r.Reprieve = r.Reprieve.Extended(r.ParkedUntil, until, cause)
		r.ParkedUntil = until
	} else {
		r.Reprieve = model.Reprieve{From: r.AskedUntil(), Until: until, Cause: cause}
	}
	if r.InGrace() {
		r.Outcome = api.StateParked
	}
	if !renewed {
		t.announceReprieve(r)
	}
	t.rehold(r)
	t.save(r)
	t.touchAll(r.ID)
	keeper, _ := t.keeper(r)
	if a, ok := get(t.reader, tabAddresses, key(keeper)); ok && a.Promised() {
		t.holdAddress(a)
	}
}

// announceReprieve tells the owner and the users of a cluster until when its disks are kept.
func (t *tx) announceReprieve(r *model.Reservation) {
	if r.InGrace() {
		t.noticeGrace(r)
	} else if r.Running() && wasWarned(r) && r.End.After(t.now) {
		t.noticeEnd(r)
	}
	t.emit(r.ID, "", event.ClusterDisksKeptLonger{Cluster: r.Name, Until: r.Reprieve.Until, Cause: api.Stored(r.Reprieve.Cause), Parks: r.Reprieved()})
}

// reprieveVolume keeps a data volume until a time at least, and tells its owner.
func (t *tx) reprieveVolume(v model.DataVolume, until time.Time, cause string) {
	postponed := v.Expires.Before(until)
	if postponed {
		v.Expires, v.Warned, v.Overdue = until, passedExpiryWarnings(until, t.now), false
	}
	if postponed && !v.Reprieve.Renews(cause, t.now) {
		t.warnOfExpiry(v, event.VolumeExpiresSoon{Postponed: true, Cause: api.Stored(cause)})
	}
	if booked := t.keepUntil(&v); booked.After(v.Until) {
		v.Reprieve = v.Reprieve.Extended(v.Until, booked, cause)
		v.Until = booked
	} else if !postponed {
		return
	}
	t.holdData(v)
	t.touchDisk(v.Location())
}

// reprieveDeleted lets a deleted volume be taken back until a time, unless its time was over already.
func (t *tx) reprieveDeleted(v model.DataVolume, until time.Time) {
	if v.Overdue || !v.Expires.Before(until) {
		return
	}
	v.Expires = until
	t.dataEvent(t.holdDeleted(v), event.DeletedVolumeKept{Volume: v.Name, Cause: event.UndeleteSiteOutage, Undelete: undeleteOffer(&v)})
	t.touchDisk(v.Location())
}

// Reprieves reports whether a reprieve lasts that began after a time. A snapshot or backup of that time is not pruned.
func (v *View) Reprieves(made time.Time) bool { return v.st.reprieves(made) }

func (s *stateRow) reprieves(made time.Time) bool {
	return s.Clock.Before(s.Reprieve.Until) && !made.After(s.Reprieve.From)
}
