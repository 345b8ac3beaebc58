package plan

import (
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// deletedBytes returns the size of the deleted volumes of each store.
func deletedBytes(v *fsm.View) map[string]int64 {
	out := map[string]int64{}
	for _, d := range v.DeletedVolumes("") {
		out[d.Location().Server()] += d.SizeBytes
	}
	return out
}

// Purges returns the deleted volumes that have to go now. They give way to what their store has promised, the oldest
// first, and those that owe a last copy after all others. Nobody knows how much a thin one takes. So a store that is full
// loses one at a time, and only if measured says that it has measured since it lost the last. The site's snapshots go before them.
func Purges(v *fsm.View, now time.Time, measured func(host string) bool) (out []fsm.VolumeDelete) {
	out, eased := sparePurges(v, measured)
	all, kept := v.DeletedVolumes(""), deletedBytes(v)
	slices.SortStableFunc(all, func(a, b model.DataVolume) int { return min(len(a.Deleted.Owes), 1) - min(len(b.Deleted.Owes), 1) })
	for _, d := range all {
		h, _ := v.Host(d.Location().Server())
		purge := fsm.VolumeDelete{ID: d.ID, Purge: true, Cause: api.CauseRoom, Modified: d.Modified}
		switch size := h.Capacity()[calendar.Storage]; {
		case v.BeingRead(&d) || h.Status != model.HostAlive:
			continue
		case d.Overdue && now.Sub(d.Deleted.At) >= fsm.LastCopyWait && !v.Reprieves(d.Deleted.At):
			purge.Cause = api.CauseExpired
		case size > 0 && v.Used(h.ID)[calendar.Storage]+kept[h.ID] > size: // a store that cannot say its size offers 0
		case storeFull(h) != "" && !eased[h.ID] && measured(h.ID):
		default:
			continue
		}
		out, eased[h.ID] = append(out, purge), true
		kept[h.ID] -= d.SizeBytes
	}
	return out
}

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

// expiryKeptMin keeps a volume that is taken back from expiring before its owner can use it.
const expiryKeptMin = 24 * time.Hour

// Undelete asks that a deleted volume is taken back.
type Undelete struct{ ID, Name, By string }

func (a *Undelete) propose(r *round) (*Proposal, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.state.View()
	d, ok := v.DataVolume(a.ID)
	if !ok || !d.Recoverable() {
		return nil, &Refusal{Code: api.CodeNotFound, Detail: "the volume cannot be taken back any more", Next: advice{wording.See("events", "says why, and vcnctl volume backups lists its backups")}}
	}
	if err := VolumeNameFree(v, d.Project, a.Name); err != nil {
		return nil, err
	}
	// Its store may be promised to others later. Then it comes back for as long as there is room, so that it can be copied.
	cmd, inv := fsm.VolumeUndelete{ID: d.ID, Name: a.Name, By: a.By}, r.inv.sync(v)
	life := api.VolumeLifeMax
	if left := d.Deleted.Expires.Sub(r.now); left > expiryKeptMin {
		cmd.Expires, life = d.Deleted.Expires, left
	}
	for life /= 2; ; life /= 2 {
		if free, _ := inv.Free(d.Location().Server(), r.now, heldUntil(cmd.Expires)); free[calendar.Storage] >= d.SizeBytes {
			break
		} else if life < api.VolumeLifeMin {
			return nil, &Refusal{Code: api.CodeNoFit, Detail: "the room of " + d.Name + " is promised to others", Next: advice{wording.Do("ask an operator at once to make room on its store")}}
		}
		cmd.Expires = r.now.Add(life).Truncate(time.Minute)
	}
	return r.keep(nil, nil).with(cmd), nil
}
