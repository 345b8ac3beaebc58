package fsm

import (
	"fmt"
	"slices"

	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// This file writes owners, co-owners and sharing. docs/design/storage.md says which rows follow which.

// owned is a course or a data volume as it was before a command changed its owners.
type owned struct {
	caller.Ownership
	name     string
	isSeries bool
	date     *model.Reservation  // of a course: the date that its events are about
	volumes  []*model.DataVolume // the volume itself, or those that go with the course
}

// owned finds the object of a command, which names either a course or a volume.
func (t *tx) owned(course, volume string) (owned, error) {
	if (course == "") == (volume == "") {
		return owned{}, invalid("course %q and data volume %q: want one of them", course, volume)
	}
	if volume != "" {
		d, ok := first(t.reader, tabDataVolumes, "id", key(volume))
		if !ok || !d.Named() {
			return owned{}, fmt.Errorf("data volume %q: %w", volume, ErrNotFound)
		}
		return owned{Ownership: t.VolumeOwnership(d), name: d.Name, volumes: []*model.DataVolume{d}}, nil
	}
	c := t.Course(course)
	if len(c.Dates) == 0 {
		return owned{}, fmt.Errorf("course %q: %w", course, ErrNotFound)
	}
	date := c.Current[0]
	if date.IsFileAccess() {
		return owned{}, onlyFiles(date)
	}
	o := owned{Ownership: t.OwnershipOf(date), name: date.Name, date: date}
	if s, ok := first(t.reader, tabSeries, "id", key(course)); ok {
		o.name, o.isSeries = s.Name, true
	}
	reservations := slices.Concat(c.Dates, c.Openings)
	for d := range scan(t.reader, tabDataVolumes, "id", "") {
		if slices.ContainsFunc(reservations, func(r *model.Reservation) bool { return t.GoesWith(r, d) }) {
			o.volumes = append(o.volumes, d)
		}
	}
	return o, nil
}

// emitForOwners records a change of an object's owners. former are the ids of those who have lost it.
func (t *tx) emitForOwners(o owned, former []string, e event.Event) {
	subject := model.Event{Concerns: former}
	if o.date != nil {
		subject.Reservation = o.date.ID
	} else {
		d, _ := get(t.reader, tabDataVolumes, key(o.volumes[0].ID))
		subject.Project, subject.Host, subject.Volume = d.Project, d.Location().Server(), d.ForEvent()
	}
	t.emitAbout(subject, e)
}

// setCourseOwners writes the owners of a course. Its live dates and openings get the owner too, because it pays for them.
func (t *tx) setCourseOwners(course string, owners model.Owners) {
	if s, ok := get(t.reader, tabSeries, key(course)); ok && !owners.Equal(s.Owners()) {
		s.Owner, s.CoOwners = owners.Owner, owners.CoOwners
		t.put(tabSeries, &s)
	}
	for _, old := range slices.Concat(t.datesEver(course), t.openingsEver(course)) {
		r := clone(old)
		if r.ID == course {
			r.Owner, r.CoOwners = owners.Owner, owners.CoOwners
		} else if r.Live() {
			r.Owner = owners.Owner
		}
		if r.Owner != old.Owner {
			countPeriod(r, t.now) // the hours that were used so far are the former owner's
		}
		if !r.Owners().Equal(old.Owners()) {
			t.rewrite(r)
		}
		if r.Placed() {
			t.touchAll(r.ID) // its hosts also keep the row of the series, for a restore
		}
	}
}

// changeOwners applies a change of the owners or the sharing to the present row of one volume.
func (t *tx) changeOwners(d *model.DataVolume, change func(*model.DataVolume)) {
	old, _ := get(t.reader, tabDataVolumes, key(d.ID))
	row := old
	change(&row)
	same := row.Owner == old.Owner && row.Shared == old.Shared
	if !same || !row.VolumeOwner().Equal(old.VolumeOwner()) {
		t.putData(row)
	}
}

// changeWithCopies applies such a change to a volume, and to those of its copies that have the same owner.
func (t *tx) changeWithCopies(v *model.DataVolume, change func(*model.DataVolume)) {
	for _, d := range t.withOwnCopies(v) {
		if sameOwner(ownerOf(d), ownerOf(v)) {
			t.changeOwners(d, change)
		}
	}
}

// newSharing returns the sharing of a new volume: private, if the log's format can say so.
func (t *tx) newSharing() model.Sharing {
	if t.has(Owners) {
		return model.SharingOff
	}
	return model.SharingUnstated
}

// ownAsCluster gives a new disk of a cluster the owners of that cluster, and makes it private.
func (t *tx) ownAsCluster(d *model.DataVolume, r *model.Reservation) {
	d.Owner, d.Shared = r.Owner, t.newSharing()
	if d.Shared != model.SharingUnstated {
		o := t.OwnershipOf(r)
		d.Owner, d.CoOwners = o.Owner, o.CoOwners
	}
}

// ownAsCreated gives a new volume its owners and its sharing. A copy follows its source if the leader has given it the
// same owner. Any other copy is private, and is an independent volume.
func (t *tx) ownAsCreated(v *model.DataVolume, c VolumeCreate) (independent bool) {
	sourceID := c.source()
	if v.Shared = t.newSharing(); v.Shared == model.SharingUnstated {
		v.Follow(t.firstHomeOwner(c))
		return false
	}
	if sourceID == "" {
		if v.Person = c.Person; c.Person != "" {
			v.Owner = c.Person
		}
		return true
	}
	o, known := t.ownershipByID(c.Project, sourceID)
	follows := c.Scheduled || c.Replaces != "" || known && sameOwner(c.Owner, o.Owner)
	if follows {
		v.Owner, v.CoOwners, v.Shared = o.Owner, t.membersAmong(c.Project, o.CoOwners), model.SharingOf(o.Shared)
		v.Person = t.HomeOwnerOf(sourceID).Person
	}
	return !follows
}
