package fsm

import (
	"iter"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// An opening is a reservation of a course's frontend alone, with its homes. It is no date, and so in no series.
// Its accounts follow those of the dates.
//
// When the last date of a course with Access.After is closed, its record lingers: it keeps the accounts, the
// links and the series until LingersUntil.

// Course is what the state has of a course. Its reservations are constants.
type Course struct {
	Dates, Openings []*model.Reservation // by start, also those that are over
	// Current are the dates that have not begun to end, or else the one that has ended last. It is empty only
	// if the course is unknown.
	Current []*model.Reservation
	Running *model.Reservation // the date or the opening that runs or starts, or nil
	Homes   *model.DataVolume  // nil if there are none that could be opened
}

// Course returns a course by its id.
func (r reader) Course(id string) (c Course) {
	c.Dates, c.Openings = r.datesEver(id), r.openingsEver(id)
	if len(c.Dates) == 0 {
		return c
	}
	last := c.Dates[0]
	for _, d := range c.Dates {
		if isCurrent(d) {
			c.Current = append(c.Current, d)
		} else if d.Live() || !last.Live() && !d.Closed.Before(last.Closed) {
			last = d
		}
	}
	if len(c.Current) == 0 {
		c.Current = append(c.Current, last)
	}
	for _, d := range slices.Concat(c.Dates, c.Openings) {
		if d.Running() {
			c.Running = d
		}
	}
	next := c.Current[0]
	series, _ := get(r, tabSeries, key(id))
	// A volume that is younger than the course's end only has the name of its homes.
	if v, ok := r.dataVolume(next.Project, next.Spec.HomeVolume()); ok && len(series.Spec.Each) == 0 && (next.Live() || v.Created.Before(next.Closed)) {
		c.Homes = v
	}
	return c
}

// LiveSeries returns the series of a project that has this name, and a reservation that is not over.
func (v *View) LiveSeries(project, name string) (model.Series, bool) {
	for s := range scan[model.Series](v.reader, tabSeries, "id", "") {
		if s.Project == project && s.Name == name && slices.ContainsFunc(v.datesEver(s.ID), (*model.Reservation).Live) {
			return *s, true
		}
	}
	return model.Series{}, false
}

// isCurrent reports whether a date has not begun to end.
func isCurrent(r *model.Reservation) bool { return r.Live() && r.State != api.StateEnding }

func (r reader) datesEver(course string) []*model.Reservation {
	out := all(scan(r, tabReservations, "series", key(course)))
	if one, ok := first(r, tabReservations, "id", key(course)); ok && one.Series+one.Opens == "" {
		out = append(out, one)
	}
	return out
}

func (r reader) openingsEver(course string) []*model.Reservation {
	return all(scan(r, tabReservations, "opens", key(course)))
}

func reservationByOpens(r *model.Reservation) string {
	if r.Opens == "" {
		return ""
	}
	return key(r.Opens, r.Start, r.ID)
}

func reservationIfOpen(r *model.Reservation) string {
	if !r.OnDemand() || !r.Running() {
		return ""
	}
	return key(r.ID)
}

// Openings yields the openings and the accesses to files that run or start.
func (v *View) Openings() iter.Seq[*model.Reservation] {
	return scan(v.reader, tabReservations, "open", "")
}

// Last returns the last date of a course that is known.
func (c Course) Last() *model.Reservation { return c.Current[len(c.Current)-1] }

// HasOpenings reports whether it is opened with the accounts of its dates. Otherwise each member has only access to files.
// A single cluster with a class list has openings, so that its teacher can collect the work after its end.
func (c Course) HasOpenings() bool {
	if len(c.Dates) == 0 {
		return false
	}
	onPersonalHome := c.Homes != nil && c.Homes.Person != ""
	return c.Last().IsDate() || c.Last().HasStudents() && !onPersonalHome
}

// Until returns when the time after the last date is over.
func (c Course) Until() time.Time {
	end := c.Last().Over()
	until := end.Add(c.Last().Access.After)
	switch {
	case c.Homes == nil:
		return end
	case c.Homes.Expires.IsZero():
		return until
	}
	return later(end, model.Earliest(until, c.Homes.Expires))
}

// OpenedInWeek returns for how long the people of a course have booked it in the week of now, and when the next week begins.
// now is in the course's zone.
func (c Course) OpenedInWeek(now time.Time) (used time.Duration, next time.Time) {
	monday := time.Date(now.Year(), now.Month(), now.Day()-(int(now.Weekday())+6)%7, 0, 0, 0, 0, now.Location())
	for _, o := range c.Openings {
		if !o.ByStaff && (o.Running() || !o.ReadyAt.IsZero()) {
			used += max(o.Over().Sub(later(o.Start, monday)), 0)
		}
	}
	return used, monday.AddDate(0, 0, 7)
}

// accountsOfOpening returns the accounts that the dates of a course have. Of namesakes it returns the one
// who has the link, or else the earlier one.
func (r reader) accountsOfOpening(opening *model.Reservation) (users []api.User) {
	dates, seen := r.Course(opening.Opens).Current, map[string]bool{}
	if len(dates) == 0 {
		return opening.Spec.Users
	}
	for _, d := range dates {
		for _, u := range d.Spec.Users {
			if seen[u.Name] {
				continue
			}
			if l, linked := first(r, tabLinks, "id", key(opening.Opens, u.Name)); !linked || l.Holder == HolderOf(u) {
				seen[u.Name], users = true, append(users, u)
			}
		}
	}
	return users
}

// AccountsLike returns the accounts of a specification after those that another date has had.
func AccountsLike(date *model.Reservation, spec api.Spec) []model.User {
	return accountsAfter(date.Users, spec)
}

// reconcileLingering runs after each command. It lets the last date of a course linger, and no other.
func (t *tx) reconcileLingering() {
	var courses []string
	for _, w := range t.writes {
		old, had := w.old.(*model.Reservation)
		if r, ok := w.row.(*model.Reservation); ok && (had && old.Access != r.Access || r.Access.After > 0 && (!had || old.Live() != r.Live())) {
			courses = append(courses, r.Course())
		}
		was, had := w.old.(*model.DataVolume)
		if v, ok := w.row.(*model.DataVolume); had && was.Named() && (!ok || !v.Named() || !v.Expires.Equal(was.Expires)) {
			for r := range scan(t.reader, tabReservations, "id", "") {
				if r.Lingers() && r.Project == was.Project {
					courses = append(courses, r.Course())
				}
			}
		}
	}
	for _, id := range slices.Compact(courses) {
		c := t.Course(id)
		for _, d := range c.Dates {
			var until time.Time
			if d == c.Last() && !d.Live() && c.Until().After(t.now) && c.Homes.Last != "" {
				until = c.Until()
			}
			if !until.Equal(d.LingersUntil) {
				r := clone(d)
				r.LingersUntil = until
				t.rewrite(r)
			}
		}
	}
}

// rewrite saves a record that may be closed. The ledger is done with a closed one.
func (t *tx) rewrite(r *model.Reservation) {
	if r.Live() {
		t.save(r)
		return
	}
	r.Modified = t.index
	t.putReservation(r)
}

// keepHomesAfter moves the expiry of a date's homes behind the time in which its course can be opened, or its results
// can be fetched.
func (t *tx) keepHomesAfter(r *model.Reservation) error {
	v, ok := t.dataVolume(r.Project, r.Spec.HomeVolume())
	after := max(r.Access.After, timeToFetch(r))
	until := r.Over().Add(after)
	expiresTooSoon := ok && !v.Expires.IsZero() && until.After(later(v.Expires, t.now))
	if after == 0 || !expiresTooSoon {
		return nil
	}
	t.dataEvent(v, event.VolumeKeptForHomes{Volume: v.Name, Cluster: r.Name, Expires: until})
	return t.sizeData(new(*v), v.SizeBytes, until)
}
