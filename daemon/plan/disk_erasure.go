package plan

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Subject is a data volume that can be erased. The state need not have its record any more.
type Subject struct{ ID, Name, Project string }

// Subjects returns the volumes that a name or an id can mean, by their records, snapshots and backups.
// The backups are this site's. A backup of release 0.3 whose volume has no record counts as a volume of its own.
func Subjects(v *fsm.View, backups []api.Backup, ref string) (out []Subject) {
	records := v.DataRecords()
	known := map[[2]string]bool{} // by project and id
	add := func(s Subject) {
		key := [2]string{s.Project, s.ID}
		if !known[key] && (s.ID == ref || s.Name == ref) {
			out, known[key] = append(out, s), true
		}
	}
	for _, d := range records {
		for _, id := range d.Former {
			known[[2]string{d.Project, id}] = id != ref // a name means the successor
		}
	}
	for _, d := range records {
		if d.Replaces == "" {
			add(Subject{d.ID, v.DataName(&d), d.Project})
		}
		known[[2]string{d.Project, d.ID}] = true // only its present name means it
	}
	for _, d := range records {
		if id := d.SnapshotOf(); id != "" && fsm.FollowsOriginal(&d, v.BackupOwnership(d.Project, id).Owner) {
			add(Subject{id, d.Original.Name, d.Project})
		}
	}
	for _, b := range slices.Backward(backups) {
		if b.Time.Before(v.ProjectSince(b.Project).Truncate(time.Second)) && b.Volume == ref {
			continue // a name means nothing of an earlier project
		}
		if b.VolumeID != "" || !slices.ContainsFunc(records, func(d model.DataVolume) bool { return isEarlyBackup(v, b, &d) }) {
			add(Subject{cmp.Or(b.VolumeID, b.ID), b.Volume, b.Project})
		}
	}
	return out
}

// OwnerOfBackup returns whose home the volume of a backup is, or was last.
func OwnerOfBackup(v *fsm.View, b api.Backup) model.HomeOwner {
	if b.VolumeID != "" {
		return v.HomeOwnerOf(b.VolumeID)
	}
	for _, d := range v.DataRecords() {
		if isEarlyBackup(v, b, &d) {
			return d.HomeOwner()
		}
	}
	return model.HomeOwner{}
}

// isEarlyBackup reports whether a backup without the id of a volume was made of this one.
func isEarlyBackup(v *fsm.View, b api.Backup, d *model.DataVolume) bool {
	if b.VolumeID != "" || b.Project != d.Project || b.Volume != v.DataName(d) {
		return false
	}
	return !b.Time.Before(d.Created.Truncate(time.Second)) && (d.Deleted == nil || !b.Time.After(d.Deleted.At))
}

// Erasure is what belongs to one volume. A copy that has another owner does not, nor do its snapshots and backups.
// It remembers the records that have gone meanwhile.
//
// The state keeps only an erasure's pending prune, so a later one must find the rest by the volume's id alone. Some copies are
// found only by way of a record: those under a former id, and those of a snapshot. Such a record goes after them.
type Erasure struct {
	Subject
	// Records are the volume, its earlier contents and its snapshots. Each comes after the one that leads to it.
	Records []model.DataVolume

	owner   string            // of the subject
	foundBy map[string]string // for each id that has the volume's data, the record that knows it; "" for the subject's
}

// NewErasure returns the erasure of a subject.
func NewErasure(v *fsm.View, s Subject) *Erasure {
	e := &Erasure{Subject: s, owner: v.BackupOwnership(s.Project, s.ID).Owner, foundBy: map[string]string{s.ID: ""}}
	if d, ok := v.DataVolume(s.ID); ok && d.Project == s.Project {
		e.addRecord(d)
	}
	e.Update(v)
	return e
}

// Update adds the records that are new. It drops the snapshots that were handed over, and those that have become
// volumes of their own, as the copy does with which another volume is restored in place.
func (e *Erasure) Update(v *fsm.View) {
	all := v.DataRecords()
	for _, d := range all {
		if e.IsSnapshot(&d) && (!d.IsSnapshot() || !fsm.FollowsOriginal(&d, e.owner)) {
			delete(e.foundBy, d.ID)
		}
	}
	e.Records = slices.DeleteFunc(e.Records, func(d model.DataVolume) bool { return !e.Has(d.ID) })
	for found := true; found; {
		found = false
		for _, d := range all {
			isOwnSnapshot := e.Has(d.SnapshotOf()) && fsm.FollowsOriginal(&d, e.owner)
			if d.Project != e.Project || !e.Has(d.ID) && !isOwnSnapshot {
				continue
			}
			if slices.ContainsFunc(e.Records, func(o model.DataVolume) bool { return o.ID == d.ID }) {
				continue
			}
			e.addRecord(d)
			found = true
		}
	}
}

func (e *Erasure) addRecord(d model.DataVolume) {
	e.Records = append(e.Records, d)
	for _, id := range append([]string{d.ID}, d.Former...) {
		if !e.Has(id) {
			e.foundBy[id] = d.ID
		}
	}
}

// Has reports whether the volume with an id has, or had, data of the subject.
func (e *Erasure) Has(id string) bool {
	_, has := e.foundBy[id]
	return has
}

// IsSnapshot reports whether one of the records is a snapshot, and no content of the subject itself.
func (e *Erasure) IsSnapshot(d *model.DataVolume) bool { return e.foundBy[d.ID] == d.ID }

// Backups returns those among the site's backups that have data of the subject.
func (e *Erasure) Backups(v *fsm.View, all []api.Backup) []api.Backup {
	return slices.DeleteFunc(slices.Clone(all), func(b api.Backup) bool {
		_, ours := e.leadsTo(v, b)
		return !ours
	})
}

// leadsTo returns the record by way of which a backup is found.
func (e *Erasure) leadsTo(v *fsm.View, b api.Backup) (record string, ours bool) {
	for _, d := range e.Records {
		if isEarlyBackup(v, b, &d) {
			return d.ID, true
		}
	}
	record, ours = e.foundBy[cmp.Or(b.VolumeID, b.ID)]
	return record, ours && b.Project == fsm.ProjectName(e.Project)
}

// Needed returns the records that must stay, so that a later erasure finds these backups, and the records that stay.
// unlisted says that there may be any other backups.
func (e *Erasure) Needed(v *fsm.View, backups []api.Backup, unlisted bool, stays func(*model.DataVolume) bool) map[string]bool {
	needed := map[string]bool{}
	for _, b := range backups {
		record, _ := e.leadsTo(v, b)
		needed[record] = true
	}
	for _, d := range slices.Backward(e.Records) {
		snapshot := e.IsSnapshot(&d)
		if unlisted && (len(d.Former) > 0 || snapshot && d.SavedAs != "") {
			needed[d.ID] = true
		}
		switch {
		case !needed[d.ID] && !stays(&d):
		case snapshot:
			needed[e.foundBy[d.SnapshotOf()]] = true
		default:
			needed[e.foundBy[d.ID]] = true
		}
	}
	return needed
}

// Transfers returns the snapshots, backups and restores that read or write data of the subject, also failed ones.
func (e *Erasure) Transfers(v *fsm.View, backups []api.Backup) []model.Transfer {
	return slices.DeleteFunc(v.Transfers(), func(x model.Transfer) bool {
		if x.Kind == model.TransferMove || x.Project != e.Project { // a move ends with its disk
			return true
		}
		restoresOurs := slices.ContainsFunc(backups, func(b api.Backup) bool { return b.ID == x.Backup })
		return !restoresOurs && !slices.ContainsFunc([]string{x.Volume, x.Into, x.Replaces}, e.Has)
	})
}
