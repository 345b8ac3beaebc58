package fsm

import (
	"cmp"
	"maps"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// Homes go by the names of accounts, and outlive them: on the frontend, and on a data volume. The
// state records whose each home is, so that a list of people does not give it to a namesake.

// homesMax bounds the records of a data volume. Beyond it the oldest ones are forgotten.
const homesMax = 10_000

// leftAfter returns Left of a reservation whose accounts become those of a specification.
func leftAfter(old *model.Reservation, spec api.Spec) map[string]api.Identity {
	left := map[string]api.Identity{}
	maps.Copy(left, old.Left)
	differing, _ := DifferingAccounts(old.Spec.Users, spec.Users)
	for _, u := range differing {
		if u.Person != (api.Identity{}) {
			left[u.Name] = u.Person
		}
	}
	for _, u := range spec.Users {
		delete(left, u.Name)
	}
	if len(left) == 0 {
		return nil
	}
	return left
}

// leftMembersAfter returns LeftMembers of a reservation whose accounts become those of a specification.
func leftMembersAfter(old *model.Reservation, spec api.Spec) map[string]string {
	left := map[string]string{}
	maps.Copy(left, old.LeftMembers)
	for _, u := range old.Spec.Users {
		if u.Member != "" {
			left[u.Name] = u.Member
		}
	}
	for _, u := range spec.Users {
		delete(left, u.Name)
	}
	if len(left) == 0 {
		return nil
	}
	return left
}

// withHomesOf returns homes, with those of a reservation last. An account without a person does
// not erase the person that its home had, and no account takes a home from its member.
func withHomesOf(homes []api.Home, r *model.Reservation) []api.Home {
	add := r.Removed()
	for _, u := range r.Spec.Users {
		add = append(add, u.Home())
	}
	for _, k := range r.Codes {
		add = append(add, api.Home{Account: k.Account, Admin: k.Admin, Person: k.Person})
	}
	return mergeHomes(homes, add)
}

func mergeHomes(homes, add []api.Home) []api.Home {
	at := map[string]int{}
	var fresh []api.Home
	for _, h := range add {
		if _, twice := at[h.Account]; !twice {
			at[h.Account], fresh = len(fresh), append(fresh, h)
		}
	}
	var out []api.Home
	for _, h := range homes {
		if i, again := at[h.Account]; again {
			f := &fresh[i]
			f.Member = cmp.Or(h.Member, f.Member)
			if f.Person == (api.Identity{}) {
				f.Person, f.PersonUntil, f.Erased = h.Person, h.PersonUntil, h.Erased
			}
		} else {
			out = append(out, h)
		}
	}
	return append(out, fresh...)
}

// recordHomes notes on a data volume whose homes a reservation leaves on it.
func (t *tx) recordHomes(v *model.DataVolume, r *model.Reservation) {
	if !t.has(homeRecords) {
		return
	}
	ran := *r
	ran.Codes = nil // an unused code has made no home
	v.Homes = t.withErasure(withHomesOf(v.Homes, &ran))
	if !t.has(homeMembers) {
		for i := range v.Homes {
			v.Homes[i].Member = ""
		}
	}
	if more := len(v.Homes) - homesMax; more > 0 {
		v.Homes, v.HomesKnown = v.Homes[more:], false
	}
}

// firstHomes gives a new data volume its records: none, or those of the volume that it copies. That of a backup counts
// only in its own project.
func (t *tx) firstHomes(v *model.DataVolume, backupOf string) {
	if !t.has(homeRecords) {
		return
	}
	v.HomesKnown = true
	if from, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(v.From)); ok && v.From != "" {
		v.HomesKnown = from.HomesKnown
		t.copyHomes(v, from)
	} else if saved, ok := first(t.reader, tabDataVolumes, "id", key(backupOf)); ok && saved.Project == v.Project {
		t.copyHomes(v, saved)
	}
}

// copyHomes gives a copy the records of its original. A cluster that has the original has not left its homes there yet.
func (t *tx) copyHomes(v, original *model.DataVolume) {
	v.Homes = original.Homes
	r, inUse := first(t.reader, tabReservations, "id", key(original.Reservation))
	if inUse && (r.HasHomesOn(original) || original.Of == r.ID) && t.has(homeMembers) {
		t.recordHomes(v, r)
	}
}

// Homes returns the homes that a data volume has, and those that live reservations will make on it.
// Reservations that ended before the volume kept records count as long as the state has them.
func (r reader) Homes(d model.DataVolume) []api.Home {
	homes, live := r.homesLeftOn(&d)
	for _, res := range withoutRepeatedAccounts(live) {
		homes = withHomesOf(homes, res)
	}
	return homes
}

// homesLeftOn returns the homes that clusters have left on a data volume, and the live reservations that have their
// homes there. The caller may change the homes.
func (r reader) homesLeftOn(d *model.DataVolume) (homes []api.Home, live []*model.Reservation) {
	var ended []*model.Reservation
	for res := range scan(r, tabReservations, "mounting", key(d.Project)) {
		switch {
		case !res.HasHomesOn(d) || res.Created.Before(d.Created) && d.ID != homeDiskID(res.ID):
		case res.Live():
			live = append(live, res)
		case !res.ReadyAt.IsZero() || len(res.Periods) > 0:
			ended = append(ended, res)
		}
	}
	slices.SortStableFunc(ended, func(a, b *model.Reservation) int { return a.Closed.Compare(b.Closed) })
	members := map[string]string{} // the records of release 0.5 lack them
	for _, res := range withoutRepeatedAccounts(ended) {
		if !d.HomesKnown {
			homes = withHomesOf(homes, res)
		}
		for _, u := range res.Spec.Users {
			members[u.Name] = cmp.Or(members[u.Name], u.Member)
		}
	}
	recorded := slices.Clone(d.Homes)
	for i, h := range recorded {
		recorded[i].Member = cmp.Or(h.Member, members[h.Account])
	}
	return mergeHomes(homes, recorded), live
}

// HomesOf returns the disk that has the homes of a cluster.
func (v *View) HomesOf(r *model.Reservation) (model.DataVolume, bool) {
	if name := r.Spec.HomeVolume(); name != "" {
		return v.DataVolumeByName(r.Project, name)
	}
	return v.HomeDisk(r)
}
