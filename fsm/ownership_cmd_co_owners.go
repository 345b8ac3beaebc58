package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ErrCoOwners is the ErrQuota of a course or a data volume that would have more than api.CoOwnersMax co-owners.
var ErrCoOwners = fmt.Errorf("more than %d co-owners: %w", api.CoOwnersMax, ErrQuota)

// CoOwnersChange adds and removes co-owners of a course or a data volume. To add the owner or a co-owner changes nothing,
// and nor does it to remove somebody else. Those who are removed lose the volumes in their bookings that have not begun.
type CoOwnersChange struct {
	Course, Volume string   // one of the two ids
	Add, Remove    []string // ids of people; Remove wins
	By             string
}

var _ = register[CoOwnersChange](TypeCoOwnersChange)

func (c CoOwnersChange) apply(t *tx) error {
	o, err := t.owned(c.Course, c.Volume)
	if err != nil {
		return err
	}
	for _, id := range c.Add {
		if _, isMember := t.AccountHolder(o.Project, id); !isMember {
			return fmt.Errorf("a new co-owner of %s is no member of project %s: %w", o.name, o.Project, ErrRole)
		}
	}
	now := c.applyTo(o.Owner, o.CoOwners)
	overflows := func(d *model.DataVolume) bool { return len(c.applyTo(d.Owner, d.CoOwners)) > api.CoOwnersMax }
	if len(now) > api.CoOwnersMax || slices.ContainsFunc(o.volumes, overflows) {
		return fmt.Errorf("%s would have %w", o.name, ErrCoOwners)
	}
	if c.Course != "" {
		t.setCourseOwners(c.Course, model.Owners{Owner: o.Owner, CoOwners: now})
	}
	for _, d := range o.volumes {
		coOwners := c.applyTo(d.Owner, d.CoOwners)
		t.changeWithCopies(d, func(row *model.DataVolume) { row.CoOwners = coOwners })
	}
	added, removed := missingFrom(o.CoOwners, now), missingFrom(now, o.CoOwners)
	if len(added)+len(removed) > 0 {
		change := event.CoOwnerChange{Added: t.shownNames(added), Removed: t.shownNames(removed), By: actorOf(c.By)}
		var e event.Event = event.VolumeCoOwnersChanged{Volume: o.name, Change: change}
		if c.Course != "" {
			e = event.ClusterCoOwnersChanged{Cluster: o.name, Series: o.isSeries, Change: change}
		}
		t.emitForOwners(o, removed, e)
	}
	for _, d := range o.volumes {
		for _, id := range inBoth(d.CoOwners, c.Remove) {
			t.evictVolume(d, id)
		}
	}
	return nil
}

// applyTo returns the co-owners of an object after the change.
func (c CoOwnersChange) applyTo(owner string, coOwners []string) (now []string) {
	for _, id := range slices.Concat(coOwners, c.Add) {
		if id != owner && !slices.Contains(c.Remove, id) && !slices.Contains(now, id) {
			now = append(now, id)
		}
	}
	return now
}

// missingFrom returns those of some ids that a list lacks.
func missingFrom(list, ids []string) []string {
	missing, _ := without(ids, func(id string) bool { return slices.Contains(list, id) })
	return missing
}

func (r reader) shownNames(people []string) (names []string) {
	for _, id := range people {
		p := r.personOrID(id)
		names = append(names, clip(cmp.Or(p.Shown(), id)))
	}
	return names
}

// dropFormerCoOwners runs after each command. It removes the co-owners who are no longer members or managers.
func (t *tx) dropFormerCoOwners(cmd Command) {
	isMerge := typeOf(cmd) == TypeRecoveryMerge // the rows of hosts may be older than a removal
	if !isMerge && !slices.ContainsFunc(t.writes, mayEndRole) {
		return
	}
	for _, s := range all(scan(t.reader, tabSeries, "id", "")) {
		if left := t.membersAmong(s.Project, s.CoOwners); len(left) < len(s.CoOwners) {
			t.setCourseOwners(s.ID, model.Owners{Owner: s.Owner, CoOwners: left})
		}
	}
	for _, r := range all(scan(t.reader, tabReservations, "id", "")) {
		if left := t.membersAmong(r.Project, r.CoOwners); len(left) < len(r.CoOwners) {
			t.setCourseOwners(r.ID, model.Owners{Owner: r.Owner, CoOwners: left})
		}
	}
	for _, o := range all(scan(t.reader, tabGoneHomes, "id", "")) {
		gone, _ := get(t.reader, tabGoneVolumes, key(o.Volume))
		if left := t.membersAmong(gone.Project, o.CoOwners); len(left) < len(o.CoOwners) {
			row := *o
			row.CoOwners = left
			t.put(tabGoneHomes, &row)
		}
	}
	var changed []*model.DataVolume
	for _, d := range all(scan(t.reader, tabDataVolumes, "id", "")) {
		if left := t.membersAmong(d.Project, d.CoOwners); len(left) < len(d.CoOwners) {
			t.changeOwners(d, func(row *model.DataVolume) { row.CoOwners = left })
			changed = append(changed, d)
		}
	}
	for _, d := range changed {
		for _, id := range missingFrom(t.membersAmong(d.Project, d.CoOwners), d.CoOwners) {
			t.evictVolume(d, id)
		}
	}
}

// mayEndRole reports whether a write can have taken a role from somebody.
func mayEndRole(w write) bool {
	switch old := w.old.(type) {
	case *model.Member:
		return true
	case *model.Project:
		return len(old.Groups) > 0
	case *model.Person:
		p, stays := w.row.(*model.Person)
		return !stays || p.HasLapsed() != old.HasLapsed() || !slices.Equal(p.Groups, old.Groups)
	}
	return false
}

// membersAmong returns those of some people who are members or managers of a project.
func (r reader) membersAmong(project string, people []string) []string {
	members, _ := without(people, func(id string) bool {
		_, isMember := r.AccountHolder(project, id)
		return !isMember
	})
	return members
}
