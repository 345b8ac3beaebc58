package fsm

import (
	"time"

	"vcn/api"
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
			t.warnOfExpiry(row, "")
			continue
		}
		if users := t.usersOf(v); len(users) > 0 {
			row.Overdue = true
			t.putData(row)
			t.dataEvent(&row, "overdue", "it has expired, and is kept as long as reservation %s is there", users[0].Name)
			continue
		}
		if to, ok := t.copyOf(v); ok {
			row.Overdue = true
			t.putData(row)
			t.dataEvent(&row, "overdue", "it has expired, and is kept until it is copied to %s", to.Name)
			continue
		}
		t.deleteData(t.putData(row), expiry)
	}
}

// warnOfExpiry tells the owners of a data volume when it is deleted. preface begins the sentence.
func (t *tx) warnOfExpiry(v model.DataVolume, preface string) {
	v.Reservation = v.Last // its owner wants to be told, perhaps
	results := ""
	if run := t.resultsOn(&v); run != nil && t.has(runsByID) {
		results = resultsText(run)
		if last, err := t.reservation(v.Last); err == nil && last.Opens == run.Course() {
			v.Reservation = run.ID // its owner does not know the opening's name
		}
	}
	format := t.reworded("%sit is deleted in %s, at %s, with all that is on it; vcnctl volume keep %s --for 30d keeps it%s",
		"%sit will be deleted in %s, at %s, with all its files; vcnctl volume keep %s --for 30d keeps it%s")
	t.dataEvent(&v, "expires_soon", format,
		preface, api.FormatDuration(v.Expires.Sub(t.now).Round(time.Minute)), v.Expires.Format(time.RFC3339), v.Name, results)
}
