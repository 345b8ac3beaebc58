package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// A restore in place fills a new disk, which nobody sees. Once that is whole it takes the place of the data volume, and
// the old disk is deleted as any volume is. So a restore that fails changes nothing, and a wrong one can be undone.

// formerMax bounds DataVolume.Former. The backups of older ids count as those of a volume that is gone.
const formerMax = 50

func dataVolumeByReplaced(v *model.DataVolume) string {
	if v.Replaces == "" || v.GoneIndex != 0 {
		return ""
	}
	return key(v.Replaces)
}

// restoring reports whether a data volume is being restored. No cluster gets it meanwhile.
func (r reader) restoring(v *model.DataVolume) bool {
	_, is := first[model.DataVolume](r, tabDataVolumes, "replaces", key(v.ID))
	return is
}

// irreplaceable says why a disk of this size cannot take the place of a data volume now, or returns "".
func (r reader) irreplaceable(id string, size int64) string {
	v, ok := first[model.DataVolume](r, tabDataVolumes, "id", key(id))
	switch {
	case !ok || !v.Named():
		return "the volume was deleted"
	case v.SizeBytes != size:
		return "the volume has grown meanwhile"
	case v.Reservation != "" && r.dataLost(v) == "" && !v.Filling:
		return "a cluster uses the volume"
	}
	return ""
}

// checkReplace returns an error if a restore in place cannot begin.
func (t *tx) checkReplace(c VolumeCreate) error {
	if why := t.irreplaceable(c.Replaces, c.SizeBytes); why != "" {
		return fmt.Errorf("%s: %w", why, ErrChanged)
	}
	v := &View{reader: t.reader}
	old, _ := v.DataVolume(c.Replaces)
	if old.Project != c.Project || c.From+c.Backup == "" || c.From == old.ID || c.Scheduled {
		return invalid("restore of data volume %s: want its project, and a backup or another volume", old.Name)
	}
	return t.makeWay(v.TransferOf(&old))
}

// filled puts a data volume to use whose content is complete. unfrozen is the result of tx.unfrozen, or empty.
func (t *tx) filled(v model.DataVolume, unfrozen string) {
	v.Filling, v.Made = false, true
	if v.Replaces != "" {
		t.replaceData(v)
		return
	}
	t.dataEvent(t.putData(v), event.VolumeReady{Volume: v.Name, Host: t.locationName(v.Location()), Unfrozen: unfrozenWarning(unfrozen)})
	t.missed(v.Origin, model.TransferSnapshot, "")
	t.noteSiteSnapshot(&v)
	t.touchAll(v.Reservation)
	t.settle(v.Reservation)
}

// replaceData gives a restored disk all that its data volume has but the content.
func (t *tx) replaceData(restored model.DataVolume) {
	old, _ := get[model.DataVolume](t.reader, tabDataVolumes, key(restored.Replaces))
	v := old
	takeRecords(&v, &restored)
	v.Disk, v.ServedBytes, v.From, v.Filling, v.Unused, v.Origin, v.Original = restored.Disk, 0, "", false, false, "", api.Original{}
	v.Rests, v.Loss = time.Time{}, nil
	v.Former = slices.Concat(old.Former[max(len(old.Former)+1-formerMax, 0):], []string{old.ID})
	if v.Reservation != "" {
		v.Disk = v.HandedTo(0, old.User, old.Secret)
	}
	needsRestart := v.Reservation != "" && old.Loss == nil
	for _, s := range list(scan[model.DataVolume](t.reader, tabDataVolumes, "origin", key(old.ID))) {
		s.Origin = v.ID
		t.putData(s)
	}
	old.Reservation, old.Node, old.User, old.Secret = "", 0, "", ""
	old.Snapshots, old.Backups, old.Former = model.Schedule{}, model.Schedule{}, nil
	t.deleteData(&old, model.Deletion{Cause: api.CauseReplaced, Why: "a restore has replaced this content"})
	t.dataEvent(t.holdData(v), event.VolumeRestored{Volume: v.Name, Host: t.locationName(v.Location()), NeedsRestart: needsRestart})
	t.noteShort(v.Location().Server())
	if old.Loss != nil {
		t.restartUser(&v)
	}
	t.settleUsers(v.ID)
}

// takeRecords adds what is known of the homes and the clusters of some content to the volume that gets it.
func takeRecords(v, content *model.DataVolume) {
	if v.LastUse != nil || content.LastUse != nil {
		v.LastUse = LastUseOf(v).Restored(content.LastUse)
	}
	v.Homes, v.HomesKnown = mergeHomes(v.Homes, content.Homes), false
}

// abandonRestore deletes the disk of a restore in place that has failed.
func (t *tx) abandonRestore(x *model.Transfer) {
	if x.Replaces != "" {
		t.dropBlankCopy(x)
		t.settleUsers(x.Replaces)
	}
}

// settleUsers brings the reservations that name a data volume up to it.
func (t *tx) settleUsers(volume string) {
	for _, id := range t.concerned(volume) {
		t.touchAll(id)
		t.settle(id)
	}
}
