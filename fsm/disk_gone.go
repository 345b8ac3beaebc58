package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// Backups expire only if the state has a record that their volume is gone. A volume that the state merely does not know
// may exist, for example after a restore of an older state. A record has one row for each id that the volume has had.
// The leader deletes the rows when no copy depends on them any more.

const tabGoneVolumes table[model.GoneVolume] = "gonevolumes"

var _ = registerTable(tabGoneVolumes, schema[model.GoneVolume]{
	place: 45, since: 9,
	id: func(g *model.GoneVolume) string { return key(g.ID) },
})

// GoneVolumes returns all rows by id.
func (v *View) GoneVolumes() []model.GoneVolume {
	return list(scan(v.reader, tabGoneVolumes, "id", ""))
}

// Purged reports whether somebody has deleted the volume with this id for good.
func (r reader) Purged(id string) bool {
	if g, ok := first(r, tabGoneVolumes, "id", key(id)); !ok || !g.Purged {
		return false
	}
	for d := range scan(r, tabDataVolumes, "id", "") {
		adopted := d.ID == id && d.Present()
		succeeds := slices.Contains(d.Former, id) && d.GoneIndex == 0 && (d.Deleted == nil || !d.Deleted.Purge)
		if adopted || succeeds {
			return false
		}
	}
	return true
}

// notePurge records a deletion if somebody has asked for it with --purge.
func (t *tx) notePurge(v *model.DataVolume, d model.Deletion) {
	if d.Purge && d.Cause == api.CauseAsked {
		t.putGone(v, model.GoneVolume{Purged: true})
	}
}

// noteGone records that a volume can no longer be undeleted.
func (t *tx) noteGone(v *model.DataVolume) {
	old, _ := get(t.reader, tabGoneVolumes, key(v.ID))
	t.putGone(v, model.GoneVolume{Removed: t.now, Purged: old.Purged && old.Removed.IsZero(), Lost: t.dataLost(v) != ""})
}

// putGone writes the rows of a volume that has copies.
func (t *tx) putGone(v *model.DataVolume, g model.GoneVolume) {
	g.LastID, g.Project, g.Emptied = v.ID, v.Project, v.Emptied
	g.BackedUp = v.SavedAs != "" || v.BackupMissing != ""
	old, known := first(t.reader, tabGoneVolumes, "id", key(v.ID))
	switch {
	case known && old.LastID != v.ID: // a restore has replaced this content, and the record is its successor's
		return
	case !known && !g.BackedUp && !(g.Purged && t.BeingRead(v)) && !t.hasSnapshots(v):
		return
	case !t.has(CopyRetention):
		return
	}
	for _, id := range append([]string{v.ID}, v.Former...) {
		g.ID = id
		t.put(tabGoneVolumes, new(g))
	}
}

// hasSnapshots reports whether a volume has a snapshot, also one of an earlier content.
func (r reader) hasSnapshots(v *model.DataVolume) bool {
	for d := range scan(r, tabDataVolumes, "id", "") {
		if v.HasID(d.SnapshotOf()) {
			return true
		}
	}
	return false
}

// forgetGone deletes the row with an id, if there is one.
func (t *tx) forgetGone(id string) {
	if g, ok := first(t.reader, tabGoneVolumes, "id", key(id)); ok {
		t.del(tabGoneVolumes, g)
	}
}

// GoneVolumesForget deletes the rows of gone volumes on which no copy depends any more.
type GoneVolumesForget struct{ IDs []string }

var _ = register[GoneVolumesForget](TypeGoneVolumesForget)

func (c GoneVolumesForget) apply(t *tx) error {
	for _, id := range c.IDs {
		t.forgetGone(id)
		t.forgetOwner(id)
	}
	return nil
}

// BackupsExpire announces that the leader is about to forget backups of a volume that is gone.
type BackupsExpire struct {
	Volume  string // its last id
	Name    string // as the backups have it
	Backups []string
}

var _ = register[BackupsExpire](TypeBackupsExpire)

func (c BackupsExpire) apply(t *tx) error {
	g, gone := get(t.reader, tabGoneVolumes, key(c.Volume))
	d, exists := get(t.reader, tabDataVolumes, key(c.Volume))
	if !gone || g.Lost || exists && d.GoneIndex == 0 || t.keepsBack() {
		return fmt.Errorf("backups of the deleted volume %q: %w", c.Volume, ErrChanged)
	}
	for _, id := range c.Backups {
		t.emitForProject(g.Project, event.BackupExpired{Volume: clip(c.Name), Backup: clip(id)})
	}
	return nil
}
