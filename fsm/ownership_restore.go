package fsm

import (
	"cmp"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// This file makes hand-overs, unsharing and removed co-owners survive the restore of an older state. A repetition
// shares nothing, and names no co-owner.

// volumeAccessChanges compares two versions of a volume. before is zero for a new one.
func volumeAccessChanges(before, after *model.DataVolume) []model.AccessChange {
	had, has := before.VolumeOwner(), after.VolumeOwner()
	if isNew := before.ID == ""; isNew && after.Person != "" && after.Origin == "" {
		return []model.AccessChange{has.AccessChange(false)}
	} else if isNew || had.Equal(has) { // there are many new volumes, and their stores have the records
		return nil
	}
	handedOver := had.OwnerID() != has.OwnerID()
	narrows := after.Private() && !before.Private() || handedOver && has.OwnerID() != "" || len(missingFrom(has.CoOwners, had.CoOwners)) > 0
	changes := []model.AccessChange{has.AccessChange(narrows)}
	if handedOver || !after.Named() || after.Origin != "" {
		return changes
	}
	return append(changes, grantChanges(mountGrants(before), mountGrants(after))...)
}

// mountGrants returns the rights whose end takes a volume out of bookings. Log format 9 has no such end.
func mountGrants(d *model.DataVolume) (grants []model.Grant) {
	if d.Shared != model.SharingOff {
		grants = append(grants, model.Grant{Kind: model.GrantMount, Object: d.ID})
	}
	for _, id := range d.CoOwners {
		grants = append(grants, model.Grant{Kind: model.GrantMount, Object: d.ID, Item: id})
	}
	return grants
}

// CourseOwnerChanges compares two versions of the owners of a course.
func CourseOwnerChanges(course string, before, after model.Owners) []model.AccessChange {
	if before.Equal(after) {
		return nil
	}
	narrows := before.Owner != after.Owner || len(missingFrom(after.CoOwners, before.CoOwners)) > 0
	return []model.AccessChange{{Grant: model.Grant{Kind: model.GrantCourse, Object: course}, Narrows: narrows, Owners: after}}
}

// repeatCourseOwners gives a course the owner that it had before a restore. Its volumes have grants of their own.
func (t *tx) repeatCourseOwners(course string, lost model.Owners) (none api.Difference) {
	dates := t.datesEver(course)
	if len(dates) == 0 {
		return none
	}
	had := t.OwnershipOf(dates[0])
	owners := model.Owners{Owner: lost.Owner, CoOwners: inBoth(had.CoOwners, lost.CoOwners)}
	if owners.Equal(model.Owners{Owner: had.Owner, CoOwners: had.CoOwners}) {
		return none
	}
	t.setCourseOwners(course, owners)
	found := "a co-owner was removed"
	if owners.Owner != had.Owner {
		found = t.handedOverText(owners.Owner)
	}
	return repetition("cluster", had.Project, (&View{reader: t.reader}).CourseName(course), found)
}

func (r reader) handedOverText(owner string) string {
	if !isPersonID(owner) {
		return "it was handed over to its project"
	}
	return "it was handed over to " + r.shownNames([]string{owner})[0]
}

// repeatVolumeOwner gives a volume the owner that it had before a restore.
func (t *tx) repeatVolumeOwner(c model.AccessChange) (none api.Difference) {
	if c.Home == nil {
		return none
	}
	if !t.has(Owners) {
		return t.repeatHomeOwner(*c.Home)
	}
	lost := model.VolumeOwner{HomeOwner: *c.Home, Owners: c.Owners}
	had, known := t.volumeOwnerOf(lost.Volume)
	if lost.OwnerID() == "" || !known && lost.Person == "" {
		return none
	}
	wasShared := had.Shared
	v, exists := first(t.reader, tabDataVolumes, "id", key(lost.Volume))
	if exists {
		stated := *v
		stated.Shared = model.SharingOf(!v.Private())
		had, wasShared = stated.VolumeOwner(), !v.Private()
	}
	owner := lost
	owner.Shared, owner.CoOwners = lost.Shared && wasShared, inBoth(had.CoOwners, lost.CoOwners)
	if owner.Equal(had) {
		return none
	}
	found := "a co-owner was removed"
	if owner.OwnerID() != had.OwnerID() || owner.Person != had.Person {
		found = t.handedOverText(owner.OwnerID())
	} else if owner.Shared != had.Shared {
		found = "it was made private"
	}
	if !exists {
		return t.repeatGoneOwner(owner, had.Volume, found)
	}
	t.changeWithCopies(v, func(d *model.DataVolume) {
		d.Owner, d.Person, d.CoOwners, d.Shared = owner.OwnerID(), owner.Person, owner.CoOwners, model.SharingOf(owner.Shared)
	})
	return repetition("volume", v.Project, cmp.Or(v.Name, v.ID), found)
}

// repeatGoneOwner records the owner of a volume that has no row, for its backups and for its disk if an operator adopts
// that. knownAs is the id under which the state knows the volume, if any.
func (t *tx) repeatGoneOwner(owner model.VolumeOwner, knownAs, found string) (none api.Difference) {
	isReplaced := knownAs != "" && knownAs != owner.Volume // its successor has a grant of its own
	if mayBeMerged := t.inRecovery() && !t.state.Recovery.Merged; isReplaced || mayBeMerged {
		return none
	}
	t.put(tabGoneHomes, &owner)
	return repetition("volume", "", owner.Volume, found)
}

// repeatEviction ends a right to mount a volume again, and takes the volume out of the bookings that relied on it.
func (t *tx) repeatEviction(g model.Grant) (none api.Difference) {
	v, ok := first(t.reader, tabDataVolumes, "id", key(g.Object))
	if !ok || !v.Named() {
		return none
	}
	found := ""
	if g.Item == "" && !v.Private() {
		found = "it was made private"
		t.changeWithCopies(v, func(d *model.DataVolume) { d.Shared = model.SharingOff })
	} else if slices.Contains(v.CoOwners, g.Item) {
		found = "a co-owner was removed"
		t.changeWithCopies(v, func(d *model.DataVolume) { d.CoOwners = missingFrom([]string{g.Item}, d.CoOwners) })
	}
	if t.evictVolume(v, g.Item) {
		found = "it was taken out of the bookings of people who may not mount it"
	}
	if found == "" {
		return none
	}
	return repetition("volume", v.Project, v.Name, found)
}

// repeatHomeOwner is repeatVolumeOwner for log format 9, in which only personal homes have owners.
func (t *tx) repeatHomeOwner(lost model.HomeOwner) (none api.Difference) {
	if lost.Person == "" {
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
	owner.Volume = lost.Volume
	return t.repeatGoneOwner(model.VolumeOwner{HomeOwner: owner}, had.Volume, found)
}
