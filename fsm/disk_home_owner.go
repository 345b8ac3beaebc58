package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// A home is a data volume with a person. All that has its files has the same person and the same sharing:
//
//	its snapshots, and the disks that restores have replaced   have them in their own rows, which setHomeOwner writes
//	its backups                                                name a volume, of which HomeOwnerOf tells them
//
// Backups outlive their volume. So a home whose row goes leaves a row in tabGoneHomes.
// Package daemon/homeguard says what other people may do with a home.

const tabGoneHomes table[model.HomeOwner] = "gonehomes"

var _ = registerTable(tabGoneHomes, schema[model.HomeOwner]{
	place: 40, since: 8,
	id:     func(o *model.HomeOwner) string { return key(o.Volume) },
	checks: []func(*View) error{(*View).checkHomeOwners},
})

// HomeOwnerOf returns whose home the volume with an id is, or was last. Person is empty if it is nobody's.
func (r reader) HomeOwnerOf(id string) model.HomeOwner {
	if v, ok := first(r, tabDataVolumes, "id", key(id)); ok {
		return v.HomeOwner()
	}
	for v := range scan(r, tabDataVolumes, "id", "") {
		if slices.Contains(v.Former, id) {
			return v.HomeOwner()
		}
	}
	gone, _ := get(r, tabGoneHomes, key(id))
	return gone
}

// withCopies returns a volume, its earlier contents, the disk that is to replace it, and the snapshots of all these.
func (r reader) withCopies(v *model.DataVolume) []*model.DataVolume {
	rest := slices.DeleteFunc(all(scan(r, tabDataVolumes, "id", "")), func(o *model.DataVolume) bool { return o.Project != v.Project || o.ID == v.ID })
	found := []*model.DataVolume{v}
	for i := 0; i < len(found); i++ {
		ids := append([]string{found[i].ID}, found[i].Former...)
		rest = slices.DeleteFunc(rest, func(o *model.DataVolume) bool {
			belongs := o.Replaces == found[i].ID
			if o.Replaces == "" { // a disk that restores another volume is that volume's
				belongs = slices.Contains(ids, o.ID) || slices.Contains(ids, o.SnapshotOf())
			}
			if belongs {
				found = append(found, o)
			}
			return belongs
		})
	}
	return found
}

// setHomeOwner gives a volume and its copies a person and a sharing.
func (t *tx) setHomeOwner(v *model.DataVolume, owner model.HomeOwner) {
	for _, d := range t.withCopies(v) {
		row := *d
		if row.Follow(owner); row.HomeOwner() != d.HomeOwner() {
			t.putData(row)
		}
	}
}

// firstHomeOwner returns whose home a new volume is.
func (t *tx) firstHomeOwner(c VolumeCreate) model.HomeOwner {
	for _, original := range []string{c.Replaces, c.From, c.BackupOf} {
		if original != "" {
			return t.HomeOwnerOf(original)
		}
	}
	return model.HomeOwner{Person: c.Person}
}

// giveApprovedHome makes the kept homes of a new reservation the asker's home, if the request for approval says so.
func (t *tx) giveApprovedHome(approval string, r *model.Reservation) {
	a, _ := get(t.reader, tabApprovals, key(approval))
	if v, ok := t.dataVolume(r.Project, r.HomeVolume); ok && a.Home {
		t.setHomeOwner(v, model.HomeOwner{Person: a.Owner})
	}
}

// rememberHomeOwner notes whose backups those of a volume are, before its row goes.
func (t *tx) rememberHomeOwner(v *model.DataVolume) {
	isTemporary := v.Of != "" || v.Deleted != nil && v.Deleted.Of != "" // each access to files may have one
	neverBackedUp := v.SavedAs == "" && (v.Unused || v.SnapshotOf() != "" || isTemporary)
	for _, id := range append([]string{v.ID}, v.Former...) {
		if v.Person != "" && !neverBackedUp {
			t.put(tabGoneHomes, &model.HomeOwner{Volume: id, Person: v.Person, Shared: v.Shared})
		} else if old, ok := first(t.reader, tabGoneHomes, "id", key(id)); ok {
			t.del(tabGoneHomes, old)
		}
	}
}

// OpenIn names the live reservations in which somebody other than its person has sudo over a private home or a copy of it.
func (v *View) OpenIn(d *model.DataVolume) (names []string) {
	if !d.Private() {
		return nil
	}
	isOtherAdmin := func(u api.User) bool { return u.Admin && u.Member != d.Person }
	for _, part := range v.withCopies(d) {
		for _, r := range v.usersOf(part) {
			if slices.ContainsFunc(r.Spec.Users, isOtherAdmin) && !slices.Contains(names, r.Name) {
				names = append(names, r.Name)
			}
		}
	}
	return names
}

// homeAccessChanges compares two versions of a volume. before is zero for a new one.
func homeAccessChanges(before, after *model.DataVolume) []model.AccessChange {
	unchanged := before.Person == after.Person && before.Shared == after.Shared
	bySchedule := before.ID == "" && after.Origin != "" // there are many, and their stores have the records
	if unchanged || bySchedule {
		return nil
	}
	narrows := before.ID != "" && after.Private()
	return []model.AccessChange{after.HomeOwner().AccessChange(narrows)}
}

// repeatHomeOwner gives a home the person that it had before a restore. It shares nothing, and gives nothing to the project.
func (t *tx) repeatHomeOwner(lost *model.HomeOwner) (none api.Difference) {
	if lost == nil || lost.Person == "" {
		return none
	}
	had := t.HomeOwnerOf(lost.Volume)
	owner := model.HomeOwner{Volume: had.Volume, Person: lost.Person, Shared: lost.Shared && (had.Shared || had.Person == "")}
	if owner == had {
		return none
	}
	found := "it was made private"
	if p, _ := get(t.reader, tabPeople, key(owner.Person)); owner.Person != had.Person {
		found = "it became the home of " + p.Shown()
	}
	if v, ok := first(t.reader, tabDataVolumes, "id", key(lost.Volume)); ok {
		t.setHomeOwner(v, owner)
		return repetition("volume", v.Project, v.Name, found)
	}
	isReplaced := had.Volume != "" && had.Volume != lost.Volume // its successor has a grant of its own
	if mayBeMerged := t.inRecovery() && !t.state.Recovery.Merged; isReplaced || mayBeMerged {
		return none
	}
	owner.Volume = lost.Volume
	t.put(tabGoneHomes, &owner) // for its backups, and for its disk if an operator adopts that
	return repetition("volume", "", lost.Volume, found)
}

func (v *View) checkHomeOwners() error {
	for d := range scan(v.reader, tabDataVolumes, "id", "") {
		if d.Person == "" && d.Shared {
			return fmt.Errorf("data volume %s is shared, and is nobody's home", d.ID)
		}
	}
	for o := range scan(v.reader, tabGoneHomes, "id", "") {
		if o.Person == "" {
			return fmt.Errorf("the gone home %s has no person", o.Volume)
		}
	}
	return nil
}
