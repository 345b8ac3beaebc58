package fsm

import (
	"time"

	"vcn/api/event"
	"vcn/fsm/model"
)

// expireData gives the warnings that are due, and deletes data volumes that have expired and that no
// reservation names.
func (t *tx) expireData() {
	for _, v := range all(upTo(scan[model.DataVolume](t.reader, tabDataVolumes, "due", ""), func(v *model.DataVolume) bool {
		at, ok := dataVolumeDue(v)
		return ok && !at.After(t.now)
	})) {
		row := *v
		if t.awaitsStore(v) {
			t.keepOldDisk(row, t.now.Add(t.keepDeleted()))
			continue
		}
		if v.Deleted != nil {
			row.Overdue = true // see reconcileDeleted
			t.holdDeleted(row)
			continue
		}
		row.Warned = passedExpiryWarnings(v.Expires, t.now)
		if v.Expires.After(t.now) {
			t.putData(row)
			t.warnOfExpiry(row, event.VolumeExpiresSoon{})
			continue
		}
		if users := t.usersOf(v); len(users) > 0 {
			row.Overdue = true
			t.putData(row)
			t.dataEvent(&row, event.VolumeOverdueInUse{Volume: row.Name, Cluster: users[0].Name})
			continue
		}
		if to, ok := t.copyOf(v); ok {
			row.Overdue = true
			t.putData(row)
			t.dataEvent(&row, event.VolumeOverdueInCopy{Volume: row.Name, Copy: to.Name})
			continue
		}
		t.deleteData(t.putData(row), expiry)
	}
}

// warnOfExpiry tells the owners of a data volume when it is deleted. The caller says in warning whether the expiry
// was postponed.
func (t *tx) warnOfExpiry(v model.DataVolume, warning event.VolumeExpiresSoon) {
	v.Reservation = v.Last // its owner wants to be told, perhaps
	warning.Volume, warning.Expires, warning.Left = v.Name, v.Expires, v.Expires.Sub(t.now).Round(time.Minute)
	if run := t.resultsOn(&v); run != nil {
		warning.Results = event.RunOnVolume{ID: run.ID, Name: run.Name, State: string(run.Run.Status.State)}
		if last, err := t.reservation(v.Last); err == nil && last.Opens == run.Course() {
			v.Reservation = run.ID // its owner does not know the opening's name
		}
	}
	t.dataEvent(&v, warning)
}
