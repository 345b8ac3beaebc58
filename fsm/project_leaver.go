package fsm

import (
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// HasLeft reports whether an owner is a person who is neither a member or manager of a project, nor an operator.
func (r reader) HasLeft(project, owner string) bool {
	if (caller.Ownership{Owner: owner}).OfProject() {
		return false
	}
	s := r.Standing(project, owner)
	return !s.Role.Includes(api.RoleMember) && !s.Person.Operator
}

// OrphanedCourses returns the clusters and series that have dates left, and whose owners have left their projects.
func (r reader) OrphanedCourses() []Booked {
	return r.BookedWhere(func(res *model.Reservation) bool {
		return !res.OnDemand() && r.HasLeft(res.Project, r.OwnershipOf(res).Owner)
	})
}

// reconcileLeavers runs after each command. It handles the bookings of the people whom the command has made former members.
//
// If somebody has taken the role away, the runs that have not begun are cancelled if the person owns them, or if they need
// the person's account. If the role has lapsed, or the identity provider no longer names the group, the runs stay:
// a login can restore the role, but not a cancelled slot.
// They also stay during a recovery, when the state may not know that a run has begun or has another owner.
// The managers are notified of each booking that stays.
func (t *tx) reconcileLeavers() {
	losses := t.roleLosses()
	if losses.isEmpty() || !t.has(leaversRuns) {
		return
	}
	for _, b := range t.OrphanedCourses() {
		o := t.OwnershipOf(b.Next())
		s := t.Standing(o.Project, o.Owner)
		revoked := losses.wasRevoked(o.Project, s)
		if !revoked && !t.hadRole(o.Project, s.Added, losses.people[o.Owner]) {
			continue // the owner had left before
		}
		left := event.OwnerLeft{Name: b.Name, Project: o.Project, Series: b.Next().Series != "", Lapsed: !revoked && s.Person.HasLapsed(), Orphaned: true}
		if revoked && !t.inRecovery() {
			b.Dates = t.cancelRuns(b.Dates, "its owner is no longer a member of the project")
		}
		if len(b.Dates) == 0 {
			continue
		}
		if last := b.Dates[len(b.Dates)-1]; last.Spec.Run != nil && last.Placed() { // of a series of runs, only this one is left
			left.Name, left.Series = last.Name, false
		}
		t.emit(b.Next().ID, "", left)
	}
	if !t.inRecovery() {
		t.cancelRunsOfLeavers(losses)
	}
}

// cancelRunsOfLeavers cancels the runs that have not begun, and need the account of somebody whose role was taken away.
func (t *tx) cancelRunsOfLeavers(losses roleLosses) {
	for _, b := range t.BookedWhere(func(r *model.Reservation) bool { return r.Spec.Run != nil }) {
		project := b.Next().Project
		t.cancelRunsAs(func(u api.User) bool {
			s := t.Standing(project, u.Member)
			return u.Member != "" && !s.Role.Includes(api.RoleMember) && losses.wasRevoked(project, s)
		}, b.Dates)
	}
}

// cancelRunsAs cancels those of some reservations that are runs of a leaver's account and have not begun. It returns the others.
func (t *tx) cancelRunsAs(isLeavers func(api.User) bool, dates []*model.Reservation) (others []*model.Reservation) {
	for _, r := range dates {
		stays := []*model.Reservation{r}
		if r.Spec.Run != nil {
			if u, ok := r.Account(r.Spec.Run.User); ok && isLeavers(u) {
				stays = t.cancelRuns(stays, "it needs the account "+u.Name+", whose holder is no longer a member of the project")
			}
		}
		others = append(others, stays...)
	}
	return others
}

// cancelRuns cancels those of some reservations that are runs and have not begun. It returns the others.
func (t *tx) cancelRuns(dates []*model.Reservation, why string) (others []*model.Reservation) {
	for _, date := range dates {
		current, _ := t.reservation(date.ID) // closing one reservation may have changed another
		if current.Spec.Run == nil || current.Placed() {
			others = append(others, current)
			continue
		}
		r := clone(current)
		r.Outcome, r.Message = api.StateCancelled, clip(why)
		t.close(r)
	}
	return others
}

// roleLosses are the writes of a command that may have ended a role.
type roleLosses struct {
	members []*model.Member           // the former rows of people who are no longer added as members or managers
	rules   map[string]*model.Project // the former rows of projects whose group rules have changed
	removed []string                  // the people who were removed from the site
	people  map[string]*model.Person  // the former rows of people who have lost a group or the role operator, or have lapsed
}

func (t *tx) roleLosses() (l roleLosses) {
	for _, w := range t.writes {
		if bar, ok := w.row.(*model.PersonBar); ok {
			l.removed = append(l.removed, bar.Person)
		}
		switch old := w.old.(type) {
		case *model.Member:
			if old.Role.Includes(api.RoleMember) && !t.Standing(old.Project, old.Person).Added.Role.Includes(api.RoleMember) {
				l.members = append(l.members, old)
			}
		case *model.Project:
			if now, ok := w.row.(*model.Project); ok && !slices.Equal(old.Groups, now.Groups) {
				keepFirst(&l.rules, old.Name, old)
			}
		case *model.Person:
			if now, ok := w.row.(*model.Person); ok && mayLoseRoles(old, now) {
				keepFirst(&l.people, old.ID, old)
			}
		}
	}
	return l
}

// keepFirst adds a row to a map, unless the map has one by that id. It makes the map if necessary.
func keepFirst[T any](rows *map[string]*T, id string, row *T) {
	if *rows == nil {
		*rows = map[string]*T{}
	}
	if (*rows)[id] == nil {
		(*rows)[id] = row
	}
}

func mayLoseRoles(old, now *model.Person) bool {
	return old.Operator != now.Operator || old.HasLapsed() != now.HasLapsed() || !slices.Equal(old.Groups, now.Groups)
}

func (l roleLosses) isEmpty() bool {
	return len(l.members)+len(l.rules)+len(l.removed)+len(l.people) == 0
}

// wasRevoked reports whether the command has taken a former member's role away, or has removed them from the site.
func (l roleLosses) wasRevoked(project string, s Standing) bool {
	isTheirs := func(m *model.Member) bool { return m.Project == project && m.Person == s.Person.ID }
	if slices.Contains(l.removed, s.Person.ID) || slices.ContainsFunc(l.members, isTheirs) {
		return true
	}
	return isMemberByGroup(l.rules[project], &s.Person)
}

// hadRole reports whether the former row of a person made them a member, a manager or an operator. old may be nil.
func (t *tx) hadRole(project string, added model.Member, old *model.Person) bool {
	if old == nil || old.HasLapsed() {
		return false
	}
	row, _ := t.project(project)
	return old.Operator || added.Role.Includes(api.RoleMember) || isMemberByGroup(row, old)
}

// isMemberByGroup reports whether a rule of a project makes a person a member or a manager. project may be nil.
func isMemberByGroup(project *model.Project, p *model.Person) bool {
	if project == nil {
		return false
	}
	rule, ok := project.RuleFor(p)
	return ok && rule.Role.Includes(api.RoleMember)
}
