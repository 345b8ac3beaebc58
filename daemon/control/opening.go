package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// OpeningIdle is how long an opening lasts without use.
	OpeningIdle = 15 * time.Minute
	// openingRenewal is how long before its end an opening is prolonged. Its people are warned later than that.
	openingRenewal = 20 * time.Minute
	// openingMax bounds one opening, because a forgotten terminal counts as use.
	openingMax = 12 * time.Hour
	// transferMax takes its place for access to files while a transfer moves. 200 GB take a day at 20 Mbit/s.
	transferMax = 7 * 24 * time.Hour
)

// Open returns the date or the opening in which a course runs, and books an opening if there is none. The course's
// owner pays for it. staff is that of plan.Opening.
func (c *Control) Open(ctx context.Context, course string, staff bool) (*model.Reservation, error) {
	if err := rights.CheckOpening(c.cfg.State.View(), course); err != nil {
		return nil, err
	}
	done, err := c.courses.Claim(ctx, course) // else the plan of one caller would take the room of the next
	if err != nil {
		return nil, unconfirmed()
	}
	defer done()
	r, err := c.commitAsk(ctx, request{}, &plan.Opening{Course: course, Staff: staff})
	if runs := c.cfg.State.View().Course(course).Running; runs != nil {
		c.NoteUse(runs)
		return runs, nil
	}
	if errors.Is(err, plan.ErrNothingToDo) {
		return nil, refuse(api.CodeConflict, "the course has closed just now", "open it again")
	}
	return r, err
}

// SetAccess says when the people of a course may open it.
func (c *Control) SetAccess(ctx context.Context, who caller.Caller, id string, ch api.AccessChange) error {
	if err := c.checkCourse(who, caller.Change, id); err != nil {
		return err
	}
	done, err := c.courses.Claim(ctx, id)
	if err != nil {
		return unconfirmed()
	}
	defer done()
	course, err := plan.Openable(c.cfg.State.View(), id)
	if err != nil {
		return problem(err)
	}
	if err := c.checkVolume(who, caller.ChangeVolume, course.Homes.ID); err != nil { // the access may keep it for longer
		return err
	}
	a := course.Last().Access
	if a.Weekly, a.After, err = ch.Over(a.Weekly, a.After); err != nil || a == course.Last().Access {
		return err
	}
	_, err = c.apply(ctx, fsm.CourseAccessSet{Course: id, Access: a, By: who.Name})
	if errors.Is(err, fsm.ErrNoCapacity) {
		return refuse(api.CodeNoFit, "there is no room to keep the homes for so long", "ask for less time after the last date")
	}
	return problem(err)
}

// AddDate books one more date of a series, or a cancelled one again.
func (c *Control) AddDate(ctx context.Context, who caller.Caller, s model.Series, when api.DateRequest) (*model.Reservation, error) {
	if err := c.checkNewDate(who, s); err != nil {
		return nil, err
	}
	q, done, err := c.begin(ctx, who.Key, s.Project, []string{s.ID, cmp.Or(when.Restore, when.Start), when.For})
	if err != nil {
		return nil, err
	}
	defer done()
	release, err := c.claimSeriesName(ctx, s.Project, s.Name, false)
	if err != nil {
		return nil, err
	}
	defer release()
	return c.commitAsk(ctx, q, &plan.ExtraDate{Series: s, When: when, Asked: q.Requested})
}

// PlanDate says what AddDate would book.
func (c *Control) PlanDate(ctx context.Context, who caller.Caller, s model.Series, when api.DateRequest) (api.Plan, error) {
	if err := c.checkNewDate(who, s); err != nil {
		return api.Plan{}, err
	}
	return c.show(ctx, &plan.ExtraDate{Series: s, When: when})
}

// openingTask ends idle openings, prolongs the others, and gives them the accounts of their courses. It does
// the same for access to files.
type openingTask struct {
	c    *Control
	seen map[string]openingSeen
}

// openingSeen says when this leader first saw an opening, and when it was last to be prolonged.
type openingSeen struct{ first, tried time.Time }

// untilIdle returns in how long an opening ends for lack of use.
func (s openingSeen) untilIdle(r *model.Reservation, now time.Time) time.Duration {
	if r.Idle.Since.IsZero() {
		return Never
	}
	// Nobody has noted uses while no host led.
	return OpeningIdle - min(now.Sub(r.Idle.Since), now.Sub(s.first))
}

// untilRenewal returns in how long an opening is to be prolonged.
func (s openingSeen) untilRenewal(r *model.Reservation, now time.Time) time.Duration {
	if r.Nodes[0].State != model.NodeReady {
		return Never
	}
	return max(r.End.Sub(now)-openingRenewal, time.Minute-now.Sub(s.tried))
}

func (t *openingTask) wakes(v *fsm.View, last lastRound) time.Duration {
	wait := Never
	for r := range v.Openings() {
		s, now := t.seen[r.ID], t.c.now()
		wait = min(wait, onAnyChange(v, last), s.untilIdle(r, now), s.untilRenewal(r, now))
	}
	return wait
}

func (t *openingTask) round(ctx context.Context, _ *fsm.View) (next Next, err error) {
	v, err := t.c.recordUses(ctx)
	if err != nil {
		return Next{Rest: time.Second, Poll: time.Minute}, err
	}
	seen, now := map[string]openingSeen{}, t.c.now()
	for r := range v.Openings() {
		s, known := t.seen[r.ID]
		if !known {
			s.first = now
		}
		var failed error
		switch _, behind := v.AccountsBehind(r); {
		case r.IsFileAccess() && v.FileAccessFault(r, now) != "":
			_, failed = t.c.apply(ctx, fsm.OpeningEnd{ID: r.ID, Why: v.FileAccessFault(r, now)})
		case s.untilIdle(r, now) <= 0:
			_, failed = t.c.apply(ctx, fsm.OpeningEnd{ID: r.ID, Why: "nobody uses it"})
		case behind:
			_, failed = t.c.commitAsk(ctx, request{}, &plan.SyncAccounts{ID: r.ID})
		case s.untilRenewal(r, now) <= 0:
			s.tried, failed = now, t.prolong(ctx, v, r)
		}
		if failed != nil && !errors.Is(failed, plan.ErrNothingToDo) {
			err = errors.Join(err, fmt.Errorf("%s: %w", r.Name, failed))
		}
		seen[r.ID], next = s, Next{Rest: time.Second, Poll: time.Minute}
	}
	t.seen = seen
	return next, err
}

// farthestEnd returns the end that an opening or an access to files may have now, if there is room.
func farthestEnd(v *fsm.View, r *model.Reservation, now time.Time) time.Time {
	if p, _ := v.Project(r.Project); p.Suspended != "" {
		return r.End
	}
	longest := openingMax
	if r.IsFileAccess() && v.Transferring(r) {
		longest = transferMax
	}
	end := model.Earliest(now.Add(plan.OpeningLength), r.Start.Add(longest))
	if r.IsFileAccess() {
		return end
	}
	course := v.Course(r.Opens)
	if course.Homes == nil {
		return r.End
	}
	if used, _ := course.OpenedInWeek(now.In(plan.Zone(course.Last().Zone))); !r.ByStaff {
		end = model.Earliest(end, r.End.Add(course.Last().Access.Weekly-used), course.Until())
	}
	return end
}

// prolong moves the end of an opening as far as its course, its project and the calendar allow.
func (t *openingTask) prolong(ctx context.Context, v *fsm.View, r *model.Reservation) error {
	end := farthestEnd(v, r, t.c.now())
	for end.Sub(r.End) >= time.Minute {
		_, err := t.c.commitAsk(ctx, request{}, &plan.Change{ID: r.ID, By: "vcn", Prolongs: true, Sees: func(string) bool { return false },
			Change: api.Change{End: new(end.UTC().Format(time.RFC3339))}})
		if no, ok := errors.AsType[*api.Problem](err); !ok || no.Code != api.CodeNoFit {
			return err
		} else if longest, err := time.Parse(time.RFC3339, no.Until); err == nil && longest.Before(end) {
			end = longest
		} else {
			break
		}
	}
	return nil
}
