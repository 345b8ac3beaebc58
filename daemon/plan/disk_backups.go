package plan

import (
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// BackupsOf compares a data volume with all backups in the repository, the oldest first. A backup without the id of a
// volume may be a namesake's, so it is never surplus. A damaged one counts as missing, so it displaces no sound one.
func BackupsOf(v *fsm.View, d *model.DataVolume, all []api.Backup) fsm.BackupsNote {
	m, _ := v.Meta()
	note := fsm.BackupsNote{Volume: d.ID, Keep: d.Backups.Keep, Missing: d.SavedAs}
	var scheduled []api.Backup
	damage := v.RepositoryCheck().Damage
	for _, b := range all {
		if damage.Hits(b.ID) {
			continue
		}
		if strings.HasPrefix(b.ID, d.SavedAs) { // restic may name a new one by the beginning of its id
			note.Missing = ""
		}
		if b.Site != m.ClusterID || b.VolumeID != d.ID && !slices.Contains(d.Former, b.VolumeID) {
			continue
		}
		if note.Saved, note.SavedAs = b.Time, b.ID; b.Scheduled && !b.Time.Before(d.Backups.Since.Truncate(time.Second)) {
			scheduled = append(scheduled, b)
		}
	}
	if d.Backups.Every > 0 && note.Missing == "" && !v.KeepsBack() {
		for _, b := range scheduled[:max(len(scheduled)-d.Backups.Keep, 0)] {
			if !v.Reprieves(b.Time) {
				note.Surplus = append(note.Surplus, b.ID)
			}
		}
	}
	return note
}
