package fsm

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// CourseAccessSet says when the people of a course may open it. Each of its dates has a copy.
type CourseAccessSet struct {
	Course string
	Access model.Access
	By     string
}

// OpeningEnd gives an opening, or an access to files, an earlier end. It ends at once if that leaves it no time.
type OpeningEnd struct {
	ID  string
	End time.Time `json:",omitzero"`
	Why string
}

var (
	_ = register[CourseAccessSet](TypeCourseAccessSet)
	_ = register[OpeningEnd](TypeOpeningEnd)
)

func (c CourseAccessSet) apply(t *tx) error {
	course, a := t.Course(c.Course), c.Access
	switch {
	case course.Homes == nil:
		return fmt.Errorf("the homes of course %q: %w", c.Course, ErrNotFound)
	case course.Last().IsFileAccess():
		return onlyFiles(course.Last())
	case a.Weekly < 0 || a.After < 0 || a.After > model.ParkMax:
		return invalid("access %+v", a)
	}
	for _, d := range course.Dates {
		r := clone(d)
		r.Access = a
		t.rewrite(r)
	}
	next := course.Current[0]
	t.emit(next.ID, "", event.CourseAccessSet{Course: next.Name, By: actorOf(c.By), Weekly: a.Weekly, After: a.After})
	return t.keepHomesAfter(t.Course(c.Course).Last())
}

func (c OpeningEnd) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if !old.OnDemand() || !old.Running() {
		return fmt.Errorf("%s is no opening that runs: %w", old.Name, ErrState)
	}
	r, soonest := clone(old), later(t.now, old.Start.Add(time.Second))
	if r.End = model.Earliest(old.End, later(c.End.UTC(), soonest)); !c.End.After(soonest) {
		outcome := api.StateEnded
		if r.State != api.StateActive {
			outcome = api.StateCancelled
		}
		t.end(r, outcome, clip(c.Why))
		return nil
	}
	t.rehold(r)
	t.rewarn(r, old.End)
	if r.IsFileAccess() { // a transfer may be under way
		r.Files.CutShort = clip(c.Why)
		t.emit(r.ID, "", event.FileAccessCutShort{Cluster: r.Name, End: r.End, Reason: api.Stored(r.Files.CutShort)})
		t.notice(r, fmt.Sprintf("%s ends at %s, because %s", r.Name, r.End.Format(time.RFC3339), r.Files.CutShort))
	} else if overtaken(old, r, t.now) {
		t.warn(r)
	}
	t.reconfigure(changedFor(old, r))
	t.touchAll(r.ID)
	t.save(r)
	t.settle(r.ID)
	return nil
}

// joinCourse checks a new opening. It gives a new date the access of its course, and both the owner of their course.
func (t *tx) joinCourse(r *model.Reservation) error {
	if owner := t.OwnershipOf(r).Owner; owner != r.Owner && t.has(Owners) {
		r.Owner = owner
	}
	r.Access, r.LingersUntil = model.Access{}, time.Time{}
	for d := range scan(t.reader, tabReservations, "series", key(r.Series)) {
		r.Access = d.Access
		break
	}
	if r.Opens == "" {
		return nil
	}
	c := t.Course(r.Opens)
	if c.Homes == nil || c.Running != nil || r.Series != "" || !r.HasHomesOn(c.Homes) {
		return fmt.Errorf("course %q runs, or has other homes: %w", r.Opens, ErrChanged)
	}
	if !t.has(fileAccess) {
		return nil
	}
	if !c.HasOpenings() {
		return fmt.Errorf("%s is no course: %w", c.Last().Name, ErrState)
	}
	return t.checkReachOnDemand(r)
}

// lingering changes the accounts of a course whose last date is over.
func (c ReservationChange) lingering(t *tx, old *model.Reservation) error {
	if old.Modified != c.Modified {
		return fmt.Errorf("reservation %q: %w", c.ID, ErrChanged)
	}
	r := clone(old)
	if r.Spec.Users = c.Spec.Users; c.Accounts != nil {
		r.Spec.Users = c.Accounts.applyTo(old.Spec.Users)
	}
	if r.Left, r.Users = leftAfter(old, r.Spec), accountsAfter(r.Users, r.Spec); len(r.Users) > accountsEverMax(t.ruleSet) {
		return fmt.Errorf("reservation %q has had %d accounts: %w", r.ID, len(r.Users), ErrTooLarge)
	}
	t.recordAccounts(old, r)
	t.emit(r.ID, "", event.AccountsChanged{Cluster: r.Name, Changes: accountChanges(old, r), By: actorOf(c.By)})
	t.remember(r.Project, c.Requested, r.ID)
	t.rewrite(r)
	t.result = r
	return nil
}
