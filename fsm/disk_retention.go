package fsm

import (
	"slices"
	"time"

	"vcn/fsm/model"
)

// Each copy that a schedule makes gets a retention time when it is made: the schedule's interval times the number of
// copies that it keeps. A snapshot has the end of that time in its row, and a backup has it in a tag. A schedule deletes
// a copy only after that time, whatever has become of the schedule or the volume. Package plan decides about backups.

// retention returns how long a copy that a schedule begins now is guaranteed to stay.
func (t *tx) retention(s model.Schedule) time.Duration {
	if !t.has(CopyRetention) {
		return 0
	}
	return s.Retention()
}

// retainSnapshot sets the end of the retention of a snapshot that its schedule begins now.
func (t *tx) retainSnapshot(s *model.DataVolume) {
	of, _ := get(t.reader, tabDataVolumes, key(s.Origin))
	if keep := t.retention(of.Snapshots); keep > 0 {
		s.KeptUntil = t.now.Add(keep)
	}
}

// giveEarlySnapshotsRetention gives the snapshots from before log format 10 the retention of the schedule that has
// made them. Those of an owner's schedule that has ended were promised to stay, and get none.
func (t *tx) giveEarlySnapshotsRetention() {
	for _, s := range list(scan(t.reader, tabDataVolumes, "origin", "")) {
		of, _ := get(t.reader, tabDataVolumes, key(s.Origin))
		schedule := of.Snapshots
		switch {
		case wasWrittenTo(&s), !s.KeptUntil.IsZero():
			continue
		case schedule.Every > 0 && !s.Created.Before(schedule.Since):
		case s.GivesWay():
			m, _ := t.meta()
			schedule = m.Policy.Snapshots
		default:
			continue
		}
		s.KeptUntil = s.Created.Add(schedule.Retention())
		t.putData(s)
	}
}

// wasWrittenTo reports whether a cluster may have changed a snapshot. Before log format 7, a snapshot had no Original,
// and stayed in its schedule in that case.
func wasWrittenTo(s *model.DataVolume) bool { return s.Original.ID == "" && s.Last != "" }

// noteScheduleChanges updates Schedule.Since in a row that is about to be written. This keeps a new or reduced schedule
// from deleting older copies that have no retention time.
func (t *tx) noteScheduleChanges(v *model.DataVolume) {
	if v.Snapshots.Every == 0 && v.Backups.Every == 0 {
		return
	}
	old, ok := first(t.reader, tabDataVolumes, "id", key(v.ID))
	if !ok || old.Replaces != "" || !t.has(CopyRetention) {
		return
	}
	for _, kind := range []string{model.TransferSnapshot, model.TransferBackup} {
		switch was, s := old.Schedule(kind), v.Schedule(kind); {
		case s.Every == 0:
		case was.Every == 0 || s.Every < was.Every || s.Keep < was.Keep:
			s.Since = t.now
		default:
			s.Since = later(s.Since, was.Since)
		}
	}
}

// noteEmptied records that a lost volume starts empty, so that the last backup of its files stays.
func (t *tx) noteEmptied(d *model.DataVolume) {
	if t.has(CopyRetention) {
		isOld := func(at time.Time) bool { return t.now.Sub(at) > model.LastBackupKept }
		d.Emptied = append(slices.DeleteFunc(slices.Clone(d.Emptied), isOld), t.now)
	}
}

// SnapshotOrigins returns the ids of the volumes that have scheduled snapshots, including volumes that are gone.
func (v *View) SnapshotOrigins() (ids []string) {
	for s := range scan(v.reader, tabDataVolumes, "origin", "") {
		ids = append(ids, s.Origin)
	}
	return slices.Compact(ids)
}

// HasScheduledSnapshots reports whether any volume has one.
func (v *View) HasScheduledSnapshots() bool {
	for range scan(v.reader, tabDataVolumes, "origin", "") {
		return true
	}
	return false
}

// SnapshotExpiries returns, by id, when the leader will delete the scheduled snapshots of a volume. It omits the latest
// ones that the volume's schedule keeps, and those that outlive their volume with an expiry of their own.
func (r reader) SnapshotExpiries(origin string) map[string]time.Time {
	of, exists := get(r, tabDataVolumes, key(origin))
	if exists = exists && of.GoneIndex == 0; !exists {
		of = model.DataVolume{}
	}
	expiries, newer := map[string]time.Time{}, 0
	for _, s := range slices.Backward(all(scan(r, tabDataVolumes, "origin", key(origin)))) {
		if !s.Made || wasWrittenTo(s) {
			continue
		}
		isLatest := newer < of.Snapshots.Keep
		newer++
		switch {
		case (!exists || of.Deleted != nil) && !s.Expires.IsZero():
		case s.KeptUntil.IsZero():
			if of.Snapshots.Every > 0 && !isLatest && !s.Created.Before(of.Snapshots.Since) {
				expiries[s.ID] = s.Created
			}
		case !isLatest:
			expiries[s.ID] = s.KeptUntil
		case of.Deleted != nil: // an undelete must find it
			expiries[s.ID] = later(s.KeptUntil, of.Expires)
		}
	}
	return expiries
}

// snapshotExpired reports whether the leader may delete a scheduled snapshot that has a retention time.
func (t *tx) snapshotExpired(s *model.DataVolume) bool {
	at, expires := t.SnapshotExpiries(s.Origin)[s.ID]
	return expires && !at.After(t.now) && !t.state.reprieves(s.Created)
}

// Postponed returns when a copy that was made at a time expires, given that a reprieve may protect it.
func (v *View) Postponed(made, expires time.Time) time.Time {
	if v.Reprieves(made) {
		return later(expires, v.st.Reprieve.Until)
	}
	return expires
}
