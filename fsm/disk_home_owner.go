package fsm

import (
	"errors"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// The rows of a volume's snapshots, and of the disks that restores have replaced, have their own owners and sharing.
// Backups only name a volume, and outlive it. So a volume whose row is deleted may leave a row in tabGoneHomes.

const tabGoneHomes table[model.VolumeOwner] = "gonehomes"

var _ = registerTable(tabGoneHomes, schema[model.VolumeOwner]{
	place: 40, since: 8,
	id:     func(o *model.VolumeOwner) string { return key(o.Volume) },
	checks: []func(*View) error{(*View).checkOwners},
})

// volumeByAnyID returns the volume that has an id, or had it before a restore in place.
func (r reader) volumeByAnyID(id string) (*model.DataVolume, bool) {
	if v, ok := first(r, tabDataVolumes, "id", key(id)); ok || id == "" {
		return v, ok
	}
	for v := range scan(r, tabDataVolumes, "id", "") {
		if v.HasID(id) {
			return v, true
		}
	}
	return nil, false
}

// volumeOwnerOf returns the record of whose the volume with an id is, or was last.
func (r reader) volumeOwnerOf(id string) (model.VolumeOwner, bool) {
	if v, ok := r.volumeByAnyID(id); ok {
		return v.VolumeOwner(), true
	}
	return get(r, tabGoneHomes, key(id))
}

// HomeOwnerOf returns whose home the volume with an id is, or was last. Person is empty if it is nobody's.
func (r reader) HomeOwnerOf(id string) model.HomeOwner {
	o, _ := r.volumeOwnerOf(id)
	return o.HomeOwner
}

// withCopies returns a volume, its earlier contents, the disk that is to replace it, and the snapshots of all these.
func (r reader) withCopies(v *model.DataVolume) []*model.DataVolume {
	return r.withCopiesWhere(v, func(*model.DataVolume) bool { return true })
}

// withOwnCopies is like withCopies, but leaves out the copies of other owners, and their snapshots.
func (r reader) withOwnCopies(v *model.DataVolume) []*model.DataVolume {
	return r.withCopiesWhere(v, func(d *model.DataVolume) bool { return FollowsOriginal(d, ownerOf(v)) })
}

func (r reader) withCopiesWhere(v *model.DataVolume, counts func(*model.DataVolume) bool) []*model.DataVolume {
	rest := slices.DeleteFunc(all(scan(r, tabDataVolumes, "id", "")), func(o *model.DataVolume) bool {
		return o.Project != v.Project || o.ID == v.ID || !counts(o)
	})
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

// setHomeOwner gives a volume and all its copies a person and a sharing, as log format 9 does.
func (t *tx) setHomeOwner(v *model.DataVolume, owner model.HomeOwner) {
	for _, d := range t.withCopies(v) {
		row := *d
		if row.Follow(owner); row.HomeOwner() != d.HomeOwner() {
			t.putData(row)
		}
	}
}

// firstHomeOwner returns whose home a new volume is in log format 9.
func (t *tx) firstHomeOwner(c VolumeCreate) model.HomeOwner {
	if source := c.source(); source != "" {
		return t.HomeOwnerOf(source)
	}
	return model.HomeOwner{Person: c.Person}
}

// giveApprovedHome makes the kept homes of a new reservation the asker's home, if the request for approval says so.
func (t *tx) giveApprovedHome(approval string, r *model.Reservation) {
	a, _ := get(t.reader, tabApprovals, key(approval))
	if v, ok := t.dataVolume(r.Project, r.HomeVolume); ok && a.Home {
		t.changeOwners(v, func(d *model.DataVolume) { d.Person = a.Owner }) // the asker owns the reservation
	}
}

// rememberOwner notes whose a volume was before its row is deleted, if it may have left backups or snapshots.
func (t *tx) rememberOwner(v *model.DataVolume) {
	owner := v.VolumeOwner()
	isTemporary := v.Of != "" || v.Deleted != nil && v.Deleted.Of != "" // each access to files may have one
	neverBackedUp := v.SavedAs == "" && (v.Unused || v.SnapshotOf() != "" || isTemporary)
	gone, hasCopies := get(t.reader, tabGoneVolumes, key(v.ID))
	needed := v.Person != "" && !neverBackedUp || owner.OwnerID() != "" && (hasCopies || v.SavedAs != "")
	owner.Shared = owner.Shared && !gone.Purged
	for _, id := range append([]string{v.ID}, v.Former...) {
		if owner.Volume = id; needed {
			t.put(tabGoneHomes, new(owner))
		} else if old, ok := first(t.reader, tabGoneHomes, "id", key(id)); ok {
			t.del(tabGoneHomes, old)
		}
	}
}

// forgetOwner deletes the record of a gone volume. That of a personal home stays, because an operator may adopt its disk.
func (t *tx) forgetOwner(id string) {
	if o, ok := first(t.reader, tabGoneHomes, "id", key(id)); ok && o.Person == "" {
		t.del(tabGoneHomes, o)
	}
}

// checkOwners checks the owners and co-owners of all rows.
func (v *View) checkOwners() error {
	var errs []error
	check := func(id, project, owner string, coOwners []string) {
		distinct := CoOwnersChange{}.applyTo(owner, v.membersAmong(project, coOwners))
		if len(coOwners) > api.CoOwnersMax || len(distinct) != len(coOwners) {
			errs = append(errs, fmt.Errorf("%s of %s has the co-owners %v", id, owner, coOwners))
		}
	}
	for d := range scan(v.reader, tabDataVolumes, "id", "") {
		check(d.ID, d.Project, d.Owner, d.CoOwners)
		if d.Shared == model.SharingOff && d.Person != "" && d.Person != d.Owner {
			errs = append(errs, fmt.Errorf("the home %s of %s has the owner %s", d.ID, d.Person, d.Owner))
		}
	}
	for s := range scan(v.reader, tabSeries, "id", "") {
		check(s.ID, s.Project, s.Owner, s.CoOwners)
	}
	for r := range scan(v.reader, tabReservations, "id", "") {
		check(r.ID, r.Project, r.Owner, r.CoOwners)
		if r.Course() != r.ID && len(r.CoOwners) > 0 {
			errs = append(errs, fmt.Errorf("reservation %s has co-owners apart from its course", r.ID))
		}
	}
	for o := range scan(v.reader, tabGoneHomes, "id", "") {
		if o.OwnerID() == "" {
			errs = append(errs, fmt.Errorf("the gone volume %s has no owner", o.Volume))
		}
	}
	return errors.Join(errs...)
}
