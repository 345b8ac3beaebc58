package control

import (
	"context"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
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
	release, err := c.claimSeriesName(ctx, spec.Project, spec.Name, dryRun)
	if err != nil {
		return none, nil, err
	}
	defer release()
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

// claimSeriesName makes requests for a series of one name wait for each other, so that the planner sees a name that is taken.
func (c *Control) claimSeriesName(ctx context.Context, project, name string, dryRun bool) (release func(), err error) {
	if dryRun {
		return func() {}, nil
	}
	if release, err = c.courses.Claim(ctx, project+"/"+name); err != nil {
		return nil, unconfirmed()
	}
	return release, nil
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
