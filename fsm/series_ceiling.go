package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// An added occurrence is a copy of the last one. When the last one is cancelled or moved, an earlier one takes its place,
// and that one may have a guest, a replaced key or an open network. So the series keeps the access of the former last
// occurrence as a ceiling. The ceiling is lowered to what the present last occurrence has, and it is removed when a new
// last occurrence is booked. It rises only by the accounts of people who join the series.

// updateCeilings runs after each command, before occurrences are trimmed.
func (t *tx) updateCeilings() {
	var series []string
	before := map[string]*model.Reservation{} // by id; nil for a new occurrence
	for _, w := range t.writes {
		r, ok := w.row.(*model.Reservation)
		if !ok || r.Series == "" {
			continue
		}
		old, _ := w.old.(*model.Reservation)
		if _, seen := before[r.ID]; !seen {
			before[r.ID] = old
		}
		if !slices.Contains(series, r.Series) && affectsCeiling(old, r) {
			series = append(series, r.Series)
		}
	}
	for _, id := range series {
		t.updateCeiling(id, before)
	}
}

// updateCeiling updates the ceiling of one series. before has the earlier versions of the rows that the command has written.
func (t *tx) updateCeiling(series string, before map[string]*model.Reservation) {
	s, _ := get(t.reader, tabSeries, key(series))
	if s.Spec.Slot.Repeat == "" {
		return // it has a cluster for each person, and no occurrences
	}
	if ceiling := ceilingAfter(s.Ceiling, t.Course(series), before); !equalCeilings(ceiling, s.Ceiling) && t.has(accessCeilings) {
		s.Ceiling = ceiling
		t.put(tabSeries, &s)
	}
}

// affectsCeiling reports whether a write can change which occurrence is the last, or what access it gives.
func affectsCeiling(old, r *model.Reservation) bool {
	if old == nil || old.State != r.State || !old.Start.Equal(r.Start) {
		return true
	}
	return !equalCeilings(ceilingOf(old), ceilingOf(r))
}

// ceilingAfter returns the ceiling of a series after a command.
func ceilingAfter(ceiling *model.Ceiling, c Course, before map[string]*model.Reservation) *model.Ceiling {
	earlierVersion := func(r *model.Reservation) *model.Reservation {
		if old, written := before[r.ID]; written {
			return old
		}
		return r
	}
	last := c.Last()
	lastBefore := earlierVersion(last)
	if lastBefore == nil {
		return nil
	}
	if ceiling == nil {
		formerLast := lastBefore
		for _, d := range c.Dates {
			if old := earlierVersion(d); old != nil && isCurrent(old) && old.Start.After(formerLast.Start) {
				formerLast = old
			}
		}
		if formerLast == lastBefore {
			return nil
		}
		ceiling = ceilingOf(formerLast)
	}
	lowered := lowerCeiling(*ceiling, &lastBefore.Spec, &last.Spec)
	lowered.Users = append(lowered.Users, joiners(c, &lastBefore.Spec, lowered)...)
	return lowered
}

// joiners returns the accounts that a command has added to the last occurrence, and that the one before it has too. A
// guest of a single occurrence is none of them. was is the specification of the last occurrence before the command.
func joiners(c Course, was *api.Spec, ceiling *model.Ceiling) []api.User {
	if len(c.Current) < 2 {
		return nil
	}
	last, had, known := &c.Last().Spec, byName(was.Users), byName(ceiling.Users)
	onBoth := lowerCeiling(*ceilingOf(c.Current[len(c.Current)-2]), last, last).Users
	return slices.DeleteFunc(onBoth, func(u api.User) bool {
		_, isOld := had[u.Name]
		_, isKnown := known[u.Name]
		return isOld || isKnown
	})
}

// ceilingOf returns the access that an occurrence gives. Shares are not part of it, because they never change.
func ceilingOf(r *model.Reservation) *model.Ceiling {
	s := &r.Spec
	return &model.Ceiling{From: r.Name, Users: s.Users, AllMembers: s.AllMembers, Reach: s.Reach, ReachFrom: s.ReachFrom, Expose: s.Expose, Volumes: s.Volumes}
}

func equalCeilings(a, b *model.Ceiling) bool {
	if a == nil || b == nil {
		return a == b
	}
	sameAccounts := a.AllMembers == b.AllMembers && SameAccounts(a.Users, b.Users)
	sameNetwork := slices.Equal(a.Reach, b.Reach) && slices.Equal(a.ReachFrom, b.ReachFrom) && slices.Equal(a.Expose, b.Expose)
	return a.From == b.From && sameAccounts && sameNetwork && slices.Equal(a.Volumes, b.Volumes)
}

// lowerCeiling returns what both c and the last occurrence allow. was and last are the specifications of that occurrence
// before and after the command.
func lowerCeiling(c model.Ceiling, was, last *api.Spec) *model.Ceiling {
	var users []api.User
	had, has := byName(was.Users), byName(last.Users)
	for _, u := range c.Users {
		i, stays := has[u.Name]
		if !stays || !sameHolder(u, last.Users[i]) {
			continue
		}
		now := last.Users[i]
		if j, ok := had[u.Name]; ok {
			u = afterKeyChange(u, was.Users[j], now)
		}
		u.Admin, u.Link = u.Admin && now.Admin, u.Link && now.Link
		if canLogIn := len(u.Keys) > 0 || u.Link || hasProfileKeys(u); canLogIn {
			users = append(users, u)
		}
	}
	c.Users, c.AllMembers = users, c.AllMembers && last.AllMembers
	c.Expose, c.Volumes = inBoth(c.Expose, last.Expose), inBoth(c.Volumes, last.Volumes)
	if !slices.Equal(c.Reach, last.Reach) || !slices.Equal(c.ReachFrom, last.ReachFrom) {
		var open *api.Perimeter
		c.Reach, c.ReachFrom = open.Narrow(c.Reach, c.ReachFrom).Narrow(last.Reach, last.ReachFrom).Texts()
	}
	return &c
}

// afterKeyChange returns the account u of a ceiling after the last occurrence has changed it from was to now. A key that
// replaces another one is taken over. A key that is only added may be meant for that occurrence alone, so it is not.
func afterKeyChange(u, was, now api.User) api.User {
	if hasProfileKeys(was) != hasProfileKeys(now) {
		u.Keys, u.OwnKeys = now.Keys, now.OwnKeys
		return u
	}
	if hasProfileKeys(now) || slices.Equal(was.Keys, now.Keys) {
		return u
	}
	replaces := len(was.Keys) == 0 || len(inBoth(was.Keys, now.Keys)) < len(was.Keys)
	var keys []string
	for _, k := range now.Keys {
		if isNew := !slices.Contains(was.Keys, k); slices.Contains(u.Keys, k) || replaces && isNew {
			keys = append(keys, k)
		}
	}
	u.Keys, u.OwnKeys = keys, now.OwnKeys
	return u
}

func hasProfileKeys(u api.User) bool { return u.Member != "" && !u.OwnKeys }

// inBoth returns the elements of a that b has too.
func inBoth[T comparable](a, b []T) (both []T) {
	for _, x := range a {
		if slices.Contains(b, x) {
			both = append(both, x)
		}
	}
	return both
}

// OccurrenceTemplate returns the reservation that an added occurrence of a series copies, and says where its accounts
// come from. The reservation is nil if the series has no occurrences.
func (v *View) OccurrenceTemplate(series string) (*model.Reservation, api.Inherited) {
	course := v.Course(series)
	if len(course.Dates) == 0 {
		return nil, api.Inherited{}
	}
	last := course.Last()
	r, inherited := *last, api.Inherited{From: last.Name}
	if s, _ := v.Series(series); s.Ceiling != nil {
		c := s.Ceiling
		r.Spec.Users, r.Spec.AllMembers, r.Spec.Volumes = c.Users, c.AllMembers, c.Volumes
		r.Spec.Reach, r.Spec.ReachFrom, r.Spec.Expose = c.Reach, c.ReachFrom, c.Expose
		r.Users, inherited.LimitedBy = accountsAfter(r.Users, r.Spec), c.From
	}
	r.Spec.Users, _ = v.AccountsDue(&r)
	index := byName(r.Spec.Users)
	for _, u := range last.Spec.Users {
		switch i, stays := index[u.Name]; {
		case !stays:
			inherited.LeftOut = append(inherited.LeftOut, u.Name)
		case u.Admin && !r.Spec.Users[i].Admin:
			inherited.WithoutSudo = append(inherited.WithoutSudo, u.Name)
		}
	}
	return &r, inherited
}
