package fsm

import (
	"vcn/fsm/model"
)

// stateOwnersAndSharing brings the data volumes up to the rule Owners. A personal home belongs to its person. Volumes
// that hold homes become private with their copies, and all others are shared.
//
// A row of format 10 states its sharing, and stays as it is. The exception is a shared personal home, which looks the
// same in both formats, and so becomes private.
func (t *tx) stateOwnersAndSharing() {
	var early []*model.DataVolume
	private := map[string]bool{}
	for _, d := range all(scan(t.reader, tabDataVolumes, "id", "")) {
		if d.Shared == model.SharingUnstated || d.Person != "" && d.Shared == model.SharingOn {
			early = append(early, d)
		}
		if !private[d.ID] && t.mayHoldHomes(d) {
			for _, part := range t.withCopies(d) {
				private[part.ID] = true
			}
		}
	}
	for _, d := range early {
		owner := t.earlyOwner(d)
		t.changeOwners(d, func(row *model.DataVolume) {
			row.Owner, row.Shared = owner, model.SharingOf(!private[d.ID])
		})
	}
	for _, o := range list(scan(t.reader, tabGoneHomes, "id", "")) {
		if o.Person != "" && o.Shared {
			o.Shared = false
			t.put(tabGoneHomes, &o)
		}
	}
}

// mayHoldHomes reports whether a volume has home directories or the secrets of a cluster, or is about to get them.
func (r reader) mayHoldHomes(d *model.DataVolume) bool {
	wasMadeForHomes := d.Of != "" || d.Deleted != nil && d.Deleted.Of != "" || isHomeDiskID(d.ID)
	if d.Person != "" || d.SystemOf != "" || wasMadeForHomes || len(r.Homes(*d)) > 0 {
		return true
	}
	for _, res := range r.usersOf(d) {
		if res.HasHomesOn(d) {
			return true
		}
	}
	return d.LastUse.HasHomes()
}

// earlyOwner returns the owner of a volume of log format 9. That of a scheduled snapshot is its original's.
func (r reader) earlyOwner(d *model.DataVolume) string {
	original, ok := r.volumeByAnyID(d.SnapshotOf())
	if ok && d.Origin != "" && d.Person == "" && !sameOwner(d.Owner, ownerOf(original)) {
		return ownerOf(original)
	}
	return ownerOf(d)
}
