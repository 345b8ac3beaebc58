package plan

import (
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// Retention decides when the backups in the repository expire. It considers only the sound backups of this site that
// have the id of a volume. One without an id may be a namesake's, and a damaged one must not displace a sound one.
type Retention struct {
	v       *fsm.View
	all     []api.Backup
	volumes map[string][]api.Backup // by the last id of their volume, the oldest first
	expires map[string]time.Time    // by the id of the backup
}

// NewRetention compares the state with a list of backups, the oldest first.
func NewRetention(v *fsm.View, all []api.Backup) *Retention {
	r := &Retention{v: v, all: all, volumes: map[string][]api.Backup{}, expires: map[string]time.Time{}}
	lastIDs, gone := map[string]string{}, map[string]model.GoneVolume{}
	for _, g := range v.GoneVolumes() {
		lastIDs[g.ID], gone[g.ID] = g.LastID, g
	}
	records := slices.DeleteFunc(v.DataRecords(), func(d model.DataVolume) bool { return d.GoneIndex != 0 })
	for _, d := range records {
		lastIDs[d.ID] = d.ID
	}
	for _, d := range records { // a content that a restore has replaced may still have its row
		for _, id := range d.Former {
			lastIDs[id] = d.ID
		}
	}
	m, _ := v.Meta()
	damage := v.RepositoryCheck().Damage
	for _, b := range all {
		if id, known := lastIDs[b.VolumeID]; known && b.Site == m.ClusterID && !damage.Hits(b.ID) {
			r.volumes[id] = append(r.volumes[id], b)
		}
	}
	for id, backups := range r.volumes {
		d, exists := v.DataVolume(id)
		switch g := gone[id]; {
		case !exists || d.GoneIndex != 0:
			if !g.Lost && !g.Removed.IsZero() {
				r.expireAfterRemoval(backups, g.Removed)
			}
			r.keepLastBefore(backups, g.Emptied...)
		case d.Deleted != nil:
			r.expireAfterRemoval(backups, d.Expires)
			r.keepLastBefore(backups, d.Emptied...)
		case d.Loss == nil && !r.lacksLatest(&d):
			r.expireBySchedule(backups, d.Backups)
			r.keepLastBefore(backups, d.Emptied...)
		}
	}
	return r
}

// expireBySchedule sets the expiries for a volume that exists. Its latest backup stays, and so do the latest ones
// that its schedule keeps.
func (r *Retention) expireBySchedule(backups []api.Backup, s model.Schedule) {
	newer := 0
	for i, b := range slices.Backward(backups) {
		if !b.Scheduled {
			continue
		}
		switch newer++; {
		case newer <= s.Keep || i == len(backups)-1:
		case b.KeptUntil != nil:
			r.expires[b.ID] = *b.KeptUntil
		case s.Every > 0 && !b.Time.Before(s.Since.Truncate(time.Second)):
			r.expires[b.ID] = b.Time
		}
	}
}

// expireAfterRemoval sets the expiries for a volume that is gone, or will be at the given time.
func (r *Retention) expireAfterRemoval(backups []api.Backup, removed time.Time) {
	for _, b := range backups {
		if b.Scheduled && b.KeptUntil != nil {
			r.expires[b.ID] = latest(*b.KeptUntil, removed)
		}
	}
	r.keepLastBefore(backups, removed)
}

// keepLastBefore keeps the last scheduled backup before each of some times for model.LastBackupKept from that time.
func (r *Retention) keepLastBefore(backups []api.Backup, times ...time.Time) {
	for _, at := range times {
		last := ""
		for _, b := range backups {
			if b.Scheduled && !b.Time.After(at) {
				last = b.ID
			}
		}
		if expires, ok := r.expires[last]; ok {
			r.expires[last] = latest(expires, at.Add(model.LastBackupKept))
		}
	}
}

// lacksLatest reports whether the repository has no sound copy of the backup that the state knows as a volume's latest.
func (r *Retention) lacksLatest(d *model.DataVolume) bool {
	i := slices.IndexFunc(r.all, func(b api.Backup) bool { return strings.HasPrefix(b.ID, d.SavedAs) }) // restic may name it by a prefix
	return d.SavedAs != "" && (i < 0 || r.v.RepositoryCheck().Damage.Hits(r.all[i].ID))
}

// Expires returns when a backup will be deleted, or nil if no such time is known.
func (r *Retention) Expires(b api.Backup) *time.Time {
	at, ok := r.expires[b.ID]
	if !ok {
		return nil
	}
	return new(r.v.Postponed(b.Time, at))
}

// expired returns the ids of those backups of a volume that are to be forgotten now.
func (r *Retention) expired(volume string, now time.Time) (ids []string) {
	if r.v.KeepsBack() { // the state may have missed a change of the schedule, or an undelete
		return nil
	}
	for _, b := range r.volumes[volume] {
		if at, ok := r.expires[b.ID]; ok && !at.After(now) && !r.v.Reprieves(b.Time) {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// Note returns what the repository shows of a volume that exists: that its latest backup is missing, or which
// backups have expired.
func (r *Retention) Note(d *model.DataVolume, now time.Time) fsm.BackupsNote {
	note := fsm.BackupsNote{Volume: d.ID, Keep: d.Backups.Keep, Surplus: r.expired(d.ID, now)}
	if r.lacksLatest(d) {
		note.Missing = d.SavedAs
	}
	if backups := r.volumes[d.ID]; len(backups) > 0 {
		last := backups[len(backups)-1]
		note.Saved, note.SavedAs = last.Time, last.ID
	}
	return note
}

// ExpiredOfGone returns the expired backups of each volume that is gone.
func (r *Retention) ExpiredOfGone(now time.Time) (out []fsm.BackupsExpire) {
	for _, g := range r.v.GoneVolumes() {
		if d, exists := r.v.DataVolume(g.ID); exists && d.GoneIndex == 0 {
			continue
		}
		if ids := r.expired(g.ID, now); len(ids) > 0 {
			backups := r.volumes[g.ID]
			out = append(out, fsm.BackupsExpire{Volume: g.ID, Name: backups[len(backups)-1].Volume, Backups: ids})
		}
	}
	return out
}

// ObsoleteRecords returns the ids of the gone volumes on whose records no copy depends. listed is false if the site
// has no repository to list. A record stays for model.LastBackupKept in any case, because a list may be incomplete
// for a while, and a backup may arrive late.
func (r *Retention) ObsoleteRecords(now time.Time, listed bool) (ids []string) {
	hasBackups, mayExpire := map[string]bool{}, map[string]bool{} // by volume id
	for _, b := range r.all {
		hasBackups[b.VolumeID] = true
		mayExpire[b.VolumeID] = mayExpire[b.VolumeID] || b.KeptUntil != nil
	}
	hasSnapshots := map[string]bool{} // by volume id; an erasure needs to know whose that volume was
	for _, d := range r.v.DataRecords() {
		hasSnapshots[d.SnapshotOf()] = true
	}
	records, needed := r.v.GoneVolumes(), map[string]bool{} // by last id
	for _, g := range records {
		_, hasRow := r.v.DataVolume(g.LastID)
		switch {
		case hasRow, now.Sub(g.Removed) < model.LastBackupKept, g.BackedUp && !listed:
		case mayExpire[g.ID] && !g.Lost:
		case g.Purged && hasBackups[g.ID], hasSnapshots[g.ID]:
		default:
			continue
		}
		needed[g.LastID] = true
	}
	for _, g := range records {
		if !needed[g.LastID] {
			ids = append(ids, g.ID)
		}
	}
	return ids
}
