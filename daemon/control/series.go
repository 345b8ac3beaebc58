package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/daemon/rights"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// ReserveSeries books the dates of a recurring slot, or a cluster for each of several people,
// together: all of them or none. With partial it books those that fit. A dry run only says which
// of them fit. People who have their cluster already keep it, and only the others get one.
func (c *Control) ReserveSeries(ctx context.Context, who caller.Caller, spec api.Spec, partial, dryRun bool) (api.SeriesResult, *model.Series, error) {
	none := api.SeriesResult{}
	spec = settled(spec, who)
	if err := c.checkMounts(who, spec.Project, spec.Volumes); err != nil {
		return none, nil, err
	}
	q, done, err := c.begin(ctx, who.Key, spec.Project, spec.Defaults())
	if err != nil {
		return none, nil, err
	}
	defer done()
	_, repeated, err := c.reservationOf(q)
	if err != nil {
		return none, nil, err
	}
	a := &plan.Series{Spec: spec, Owner: who.Owner(), Partial: partial, Asked: q.Requested}
	if !repeated && len(spec.Each) > 0 {
		a.Joins, a.Spec.Each = c.newcomers(spec)
	}
	everybody := len(spec.Each) > 0 && len(a.Spec.Each) == 0
	switch {
	case everybody && dryRun:
		return api.SeriesResult{Booked: []api.SeriesDate{}}, nil, nil
	case everybody:
		return api.SeriesResult{Booked: []api.SeriesDate{}}, a.Joins, nil
	case dryRun:
		if p, err := c.preview(ctx, a); err == nil {
			a.Dates.Cost, a.Dates.Sizes = p.before.CostOf(p.after, c.now(), p.Booked()...), p.Sizes
		} else if !a.Short {
			return none, nil, err
		}
		return *a.Dates, nil, nil
	}
	r, err := c.commitAsk(ctx, q, a)
	if err != nil {
		return none, nil, err
	}
	made, row, err := c.seriesResult(r)
	if a.Dates != nil {
		made.Missing, made.Skipped, made.Unchecked = a.Dates.Missing, a.Dates.Skipped, a.Dates.Unchecked
	}
	return made, row, err
}

// newcomers returns the series in which people have clusters of a specification's name, if there
// is one, and those who have none there yet.
func (c *Control) newcomers(spec api.Spec) (*model.Series, []api.User) {
	v := c.cfg.State.View()
	var joins *model.Series
	for _, s := range v.AllSeries() {
		live := func(r model.Reservation) bool { return r.Live() }
		if s.Name == spec.Name && s.Project == spec.Project && len(s.Spec.Each) > 0 && slices.ContainsFunc(v.OfSeries(s.ID), live) {
			joins = &s
		}
	}
	if joins == nil {
		return nil, spec.Each
	}
	return joins, slices.DeleteFunc(slices.Clone(spec.Each), func(u api.User) bool {
		r, ok := v.ReservationByName(spec.Project, spec.EachName(u.Name))
		if !ok || r.Series != joins.ID {
			return false
		}
		// Whoever had no key then has no account there until a one-time code is used.
		return len(u.Keys) == 0 || !r.HasAccount(u.Name) || slices.ContainsFunc(r.Spec.Users, func(had api.User) bool {
			return had.Name == u.Name && (had.SharesKey(u) || had.Link && len(had.Keys) == 0)
		})
	})
}

// seriesResult returns the series of a reservation, and what was booked together with it.
func (c *Control) seriesResult(first *model.Reservation) (api.SeriesResult, *model.Series, error) {
	v := c.cfg.State.View()
	s, ok := v.Series(first.Series)
	if !ok {
		return api.SeriesResult{}, nil, noSeries(first.Series)
	}
	out := api.SeriesResult{Booked: []api.SeriesDate{}}
	for _, r := range v.OfSeries(s.ID) {
		if r.Live() && r.Created.Equal(first.Created) {
			out.Booked = append(out.Booked, api.SeriesDate{Name: r.Name, Start: r.Start, End: r.End})
		}
	}
	return out, &s, nil
}

func noSeries(id string) *api.Problem {
	return advise(api.CodeNotFound, "there is no series "+id, wording.Listed("series list"))
}

// ChangeSeries changes all dates of a series that have not begun, one after another. It names the
// dates that cannot change, and leaves them as they are. A new start moves each date to that time
// of day in the series' zone. A repeated request changes the dates that the first one has not
// changed.
func (c *Control) ChangeSeries(ctx context.Context, who caller.Caller, id string, ch api.Change, dryRun bool) (api.SeriesResult, error) {
	v := c.cfg.State.View()
	s, err := c.seriesToChange(who, id, ch)
	if err != nil {
		return api.SeriesResult{}, err
	}
	q, done, err := c.begin(ctx, who.Key, s.Project, changeRequest{ID: s.ID, Change: ch})
	if err != nil {
		return api.SeriesResult{}, err
	}
	defer done()
	ask, err := c.askDates(s, q)
	if err != nil {
		return api.SeriesResult{}, err
	}
	out := api.SeriesResult{Booked: []api.SeriesDate{}}
	change := func(id string, one api.Change) (*model.Reservation, error) {
		return c.change(ctx, who, ask(id), id, one, "")
	}
	cost := func() *api.Cost { return nil }
	if dryRun {
		change, cost = c.changeInTrial(ctx, who)
	}
	var invalid error // the change is at fault if no date accepts it
	for _, r := range v.OfSeries(id) {
		if r.State != api.StateBooked && !r.Lingers() {
			continue
		}
		date, err := changeDate(&r, ch, plan.Zone(s.Spec.Slot.Zone), change)
		if err == nil {
			out.Booked = append(out.Booked, date)
			continue
		}
		var p *api.Problem
		if !errors.As(err, &p) || p.Status >= 500 {
			return out, err
		}
		if p.Code == api.CodeInvalid {
			invalid = err
		}
		date.Causes, date.Reasons = whyNot(p, err)
		out.Missing = append(out.Missing, date)
	}
	out.Cost = cost()
	if invalid != nil && len(out.Booked) == 0 {
		return api.SeriesResult{}, invalid
	}
	return out, nil
}

// seriesToChange returns a series. It refuses a change that the caller may not make, or that its dates cannot have in common.
func (c *Control) seriesToChange(who caller.Caller, id string, ch api.Change) (model.Series, error) {
	v := c.cfg.State.View()
	s, ok := v.Series(id)
	if !ok {
		return s, noSeries(id)
	}
	if err := rights.CheckSeriesChange(v, who, &s, ch); err != nil {
		return s, err
	}
	if ch.Name != nil {
		return s, api.Invalid("", []api.FieldError{api.UnusableField("name", *ch.Name, api.Words("each date keeps its name"))})
	}
	if ch.Zone != nil {
		return s, api.Invalid("", []api.FieldError{api.UnusableField("zone", *ch.Zone, api.Words("a series keeps its zone"))})
	}
	if ch.End != nil {
		return s, api.Invalid("", []api.FieldError{{Field: "end", Want: "for, extend or shorten: the dates differ"}})
	}
	if errs := ch.Validate(); len(errs) > 0 && ch.Start == nil {
		return s, api.Invalid("", errs)
	}
	return s, nil
}

// whyNot returns why a date refuses a change. p is the problem in err.
func whyNot(p *api.Problem, err error) (causes []api.Cause, reasons []string) {
	causes = wording.Plain(p.Detail)
	if refused, ok := errors.AsType[*plan.Refusal](err); ok {
		causes = refused.Why()
	}
	return causes, wording.Reasons(causes)
}

// askDates returns a function that gives each date a request of its own, whose key is made from
// the key of q. It fails if one of these keys was used for another request.
func (c *Control) askDates(s model.Series, q request) (func(date string) request, error) {
	ask := func(date string) request {
		one := q
		if q.Key != "" {
			one.Key += "/" + date
		}
		return one
	}
	for _, r := range c.cfg.State.View().OfSeries(s.ID) {
		if _, _, err := c.reservationOf(ask(r.ID)); err != nil {
			return nil, err
		}
	}
	return ask, nil
}

// changeFunc changes the reservation with this id.
type changeFunc func(id string, ch api.Change) (*model.Reservation, error)

// changeInTrial returns a function that changes reservations in one copy of the state. So each
// change of a dry run finds what those before it have taken. cost returns what all changes so far add.
func (c *Control) changeInTrial(ctx context.Context, who caller.Caller) (change changeFunc, cost func() *api.Cost) {
	before := c.cfg.State.View()
	trial := before.DryRun()
	var changed []string
	cost = func() *api.Cost { return before.CostOf(trial.View(), c.now(), changed...) }
	planner := c.planner.On(trial)
	return func(id string, ch api.Change) (*model.Reservation, error) {
		if err := c.checkChange(who, id, ch); err != nil {
			return nil, err
		}
		a := &plan.Change{ID: id, Change: ch, Person: who.Person, Sees: who.Sees}
		p, err := planner.Preview(ctx, a, c.now())
		if err == nil && a.Show().LosesData {
			return nil, refuse(api.CodeDataLoss, "this change deletes what is on its disks", "change this date alone, and confirm the loss there")
		}
		if err == nil {
			err = c.try(trial, p)
		}
		if err != nil && !errors.Is(err, plan.ErrNothingToDo) {
			return nil, c.problem(err)
		}
		now, _ := trial.View().Reservation(id)
		changed = append(changed, id)
		return &now, nil
	}, cost
}

// changeDate changes one date.
func changeDate(r *model.Reservation, ch api.Change, zone *time.Location, change changeFunc) (api.SeriesDate, error) {
	date := api.SeriesDate{Name: r.Name, Start: r.Start, End: r.End}
	one, err := ofDate(ch, r, zone)
	if err != nil {
		return date, err
	}
	now, err := change(r.ID, one)
	if err == nil {
		date.Start, date.End = now.Start, now.End
	}
	return date, err
}

// ofDate returns the change of one date. A new time of day becomes a time on that date's day; it
// is refused if the clocks skip it on that day.
func ofDate(ch api.Change, r *model.Reservation, zone *time.Location) (api.Change, error) {
	if ch.Start == nil {
		return ch, nil
	}
	clock, err := time.Parse("15:04", *ch.Start)
	if err != nil {
		return ch, api.Invalid("", []api.FieldError{{Field: "start", Value: *ch.Start, Want: "a time of day, such as 09:30, in the series' zone"}})
	}
	at, err := api.ParseTimeIn(r.Start.In(zone).Format(time.DateOnly)+"T"+clock.Format("15:04"), zone)
	if err != nil {
		return ch, problem(plan.SlotRefusal(err))
	}
	text := at.Format(time.RFC3339)
	ch.Start = &text
	return ch, nil
}

// CancelSeries cancels all dates of a series that have not begun.
func (c *Control) CancelSeries(ctx context.Context, who caller.Caller, id string) error {
	if err := c.checkCourse(who, caller.Release, id); err != nil {
		return err
	}
	v := c.cfg.State.View()
	if _, ok := v.Series(id); !ok {
		return noSeries(id)
	}
	for _, r := range v.OfSeries(id) {
		if r.State == api.StateBooked || r.State == api.StateWaitlisted {
			if _, err := c.Release(ctx, who, r.ID); err != nil {
				return err
			}
		}
	}
	return nil
}
