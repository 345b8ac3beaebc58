package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// plan.SeriesChange decides what a change means for each occurrence. This file chooses the occurrences, and commits their
// changes. Each occurrence is a log entry of its own, because all together may be larger than an entry can be. A repeated
// request changes the occurrences that the first one has not changed.

const (
	// datesNamedMax bounds the dates that one refusal names.
	datesNamedMax = 5
	// fieldsShownMax bounds the changed fields that a dry run lists for one date.
	fieldsShownMax = 10
	// datesChangeTime bounds the writing of a change of many dates, which outlasts its request.
	datesChangeTime = 5 * time.Minute
)

// datesChange is a request that changes several occurrences of a series.
type datesChange struct {
	c       *Control
	who     caller.Caller
	q       request
	dates   []model.Reservation
	meaning *plan.SeriesChange
}

// changeFunc changes one reservation.
type changeFunc func(id string, ch api.Change) (changeOutcome, error)

// ChangeSeries changes all dates of a series that have not begun. It names the dates that refuse, and leaves them as they are.
func (c *Control) ChangeSeries(ctx context.Context, who caller.Caller, id string, ch api.Change, dryRun bool) (api.SeriesResult, error) {
	d, done, err := c.beginDatesChange(ctx, who, id, "", ch)
	if err != nil {
		return api.SeriesResult{}, err
	}
	defer done()
	change, cost := d.committing(ctx), func() *api.Cost { return nil }
	if dryRun {
		change, cost = d.inTrial(ctx)
	}
	out, refusals, err := d.changeEach(d.dates, change)
	if err != nil {
		return out, err
	}
	isInvalid := func(p *api.Problem) bool { return p.Code == api.CodeInvalid }
	if i := slices.IndexFunc(refusals, isInvalid); i >= 0 && len(out.Booked) == 0 { // the change is at fault, and not a date
		return api.SeriesResult{}, refusals[i]
	}
	out.Cost = cost()
	return out, nil
}

// ChangeSeriesFrom changes one date of a series and all that follow, also those that run or are parked. It tries the whole
// change on a copy of the state, and changes nothing if one date refuses there.
func (c *Control) ChangeSeriesFrom(ctx context.Context, who caller.Caller, id, from string, ch api.Change, dryRun bool) (api.SeriesResult, error) {
	none := api.SeriesResult{}
	d, done, err := c.beginDatesChange(ctx, who, id, from, ch)
	if err != nil {
		return none, err
	}
	defer done()
	try, cost := d.inTrial(ctx)
	out, refusals, err := d.changeEach(slices.DeleteFunc(slices.Clone(d.dates), d.isChanged), try)
	switch {
	case err != nil:
		return none, err
	case len(refusals) > 0 && refusals[0].Code == api.CodeInvalid && out.Missing[0].Name == d.dates[0].Name:
		return none, refusals[0]
	case dryRun && len(refusals) == 0:
		out.Cost = cost()
		return out, nil
	case dryRun:
		return out, nil
	case len(refusals) > 0:
		return out, refuseAll(out, refusals[0].Code)
	}
	// A caller who goes away must not leave half of the dates changed.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), datesChangeTime)
	defer cancel()
	out.Booked = out.Booked[:0]
	for i := range d.dates {
		date, err := d.changeOne(&d.dates[i], d.committing(ctx))
		if err != nil {
			return none, stoppedAt(date.Name, i, err)
		}
		out.Booked = append(out.Booked, date)
	}
	return out, nil
}

// beginDatesChange checks a request, and chooses its dates. Without from, these are the dates that have not begun.
func (c *Control) beginDatesChange(ctx context.Context, who caller.Caller, id, from string, ch api.Change) (*datesChange, func(), error) {
	s, ok := c.cfg.State.View().Series(id)
	if !ok {
		return nil, nil, noSeries(id)
	}
	if err := rights.CheckSeriesChange(c.cfg.State.View(), who, &s, ch); err != nil {
		return nil, nil, err
	}
	asked := changeRequest{ID: s.ID, Change: ch}
	if from != "" {
		asked.ID += "/" + from
	}
	q, done, err := c.begin(ctx, who.Key, s.Project, asked)
	if err != nil {
		return nil, nil, err
	}
	d := &datesChange{c: c, who: who, q: q}
	if err := d.prepare(s, from, ch); err != nil {
		done()
		return nil, nil, err
	}
	return d, done, nil
}

func (d *datesChange) prepare(s model.Series, from string, ch api.Change) (err error) {
	v := d.c.cfg.State.View()
	for _, r := range v.OfSeries(s.ID) {
		if _, _, err := d.c.reservationOf(d.requestFor(r.ID)); err != nil { // the key was used for another request
			return err
		}
	}
	if d.dates, err = datesFrom(v, s, from); err != nil {
		return err
	}
	if d.meaning, err = plan.NewSeriesChange(s, d.dates, from, ch); err != nil {
		return problem(err)
	}
	if len(d.dates) == 0 || slices.ContainsFunc(d.dates, d.isChanged) {
		return nil
	}
	return checkNamedAccounts(d.dates, ch)
}

// requestFor returns the request of one date. Its key is made from that of the whole request.
func (d *datesChange) requestFor(date string) request {
	one := d.q
	if one.Key != "" {
		one.Key += "/" + date
	}
	return one
}

// isChanged reports whether the same request has changed a date before.
func (d *datesChange) isChanged(r model.Reservation) bool {
	_, ok, _ := d.c.reservationOf(d.requestFor(r.ID))
	return ok
}

// datesFrom returns the dates that a change reaches, the earliest first.
func datesFrom(v *fsm.View, s model.Series, from string) ([]model.Reservation, error) {
	dates := v.OfSeries(s.ID)
	slices.SortStableFunc(dates, func(a, b model.Reservation) int { return a.Start.Compare(b.Start) })
	if from == "" {
		return slices.DeleteFunc(dates, func(r model.Reservation) bool { return r.State != api.StateBooked && !r.Lingers() }), nil
	}
	var start time.Time
	if i := slices.IndexFunc(dates, func(r model.Reservation) bool { return r.ID == from || r.Name == from && !v.IsRebooked(&r) }); i >= 0 {
		start = dates[i].Start
	} else if from != api.FromNow {
		var err error
		if start, err = time.ParseInLocation(time.DateOnly, from, plan.Zone(s.Spec.Slot.Zone)); err != nil {
			return nil, api.Invalid("", []api.FieldError{{Field: "from", Value: from, Want: "the name of a date of " + s.Name + ", a day such as 2030-12-02, or now"}})
		}
	}
	dates = slices.DeleteFunc(dates, func(r model.Reservation) bool {
		return !r.KeepsLinks() || r.State == api.StateEnding || r.Start.Before(start)
	})
	if len(dates) == 0 {
		return nil, advise(api.CodeConflict, s.Name+" has no date left from then on", wording.See("series show "+s.Name, "lists its dates"))
	}
	return dates, nil
}

// checkNamedAccounts refuses to remove or to edit an account that none of the dates has.
func checkNamedAccounts(dates []model.Reservation, ch api.Change) error {
	var errs []api.FieldError
	check := func(field string, i int, name string) {
		if !slices.ContainsFunc(dates, func(r model.Reservation) bool { return r.HasAccount(name) }) {
			errs = append(errs, api.FieldError{Field: fmt.Sprintf(field, i), Value: name, Want: "an account of one of these dates"})
		}
	}
	for i, name := range ch.RemoveUsers {
		check("removeUsers[%d]", i, name)
	}
	for i, e := range ch.EditUsers {
		check("editUsers[%d].name", i, e.Name)
	}
	if len(errs) > 0 {
		return api.Invalid("", api.Short(errs))
	}
	return nil
}

// committing returns the function that really changes a date.
func (d *datesChange) committing(ctx context.Context) changeFunc {
	return func(id string, ch api.Change) (changeOutcome, error) {
		return d.c.change(ctx, d.who, d.requestFor(id), id, ch, "")
	}
}

// inTrial returns a function that changes dates in one copy of the state. So each change finds what those before it have
// taken. cost returns what all changes so far add.
func (d *datesChange) inTrial(ctx context.Context) (change changeFunc, cost func() *api.Cost) {
	c, before := d.c, d.c.cfg.State.View()
	trial := before.DryRun()
	var changed []string
	cost = func() *api.Cost { return before.CostOf(trial.View(), c.now(), changed...) }
	planner := c.planner.On(trial)
	return func(id string, ch api.Change) (changeOutcome, error) {
		if err := c.checkChange(d.who, id, ch); err != nil {
			return changeOutcome{}, err
		}
		a := &plan.Change{ID: id, Change: ch, Person: d.who.Person, Sees: d.who.Sees}
		p, err := planner.Preview(ctx, a, c.now())
		var shown api.ChangePlan
		if err == nil {
			if shown = a.Show(); shown.LosesData {
				return changeOutcome{}, refuse(api.CodeDataLoss, "this change deletes what is on its disks", "change this date alone, and confirm the loss there")
			}
			err = c.try(trial, p)
		}
		unchanged := errors.Is(err, plan.ErrNothingToDo)
		if err != nil && !unchanged {
			return changeOutcome{}, c.problem(err)
		}
		now, _ := trial.View().Reservation(id)
		changed = append(changed, id)
		return changeOutcome{reservation: &now, unchanged: unchanged, fields: shown.Fields}, nil
	}, cost
}

// changeEach changes some dates, one after another. It returns a refusal for each date in Missing. Its error is a failure
// that is no refusal.
func (d *datesChange) changeEach(dates []model.Reservation, change changeFunc) (out api.SeriesResult, refusals []*api.Problem, _ error) {
	out.Booked = []api.SeriesDate{}
	for i := range dates {
		date, err := d.changeOne(&dates[i], change)
		if err == nil {
			out.Booked = append(out.Booked, date)
			continue
		}
		p, ok := errors.AsType[*api.Problem](err)
		if !ok || p.Status >= 500 {
			return out, nil, err
		}
		date.Causes = wording.Plain(p.Detail)
		if refused, ok := errors.AsType[*plan.Refusal](err); ok {
			date.Causes = refused.Why()
		}
		date.Reasons = wording.Reasons(date.Causes)
		out.Missing, refusals = append(out.Missing, date), append(refusals, p)
	}
	return out, refusals, nil
}

func (d *datesChange) changeOne(r *model.Reservation, change changeFunc) (api.SeriesDate, error) {
	date := api.SeriesDate{Name: r.Name, Start: r.Start, End: r.End}
	one, err := d.meaning.Of(r)
	if err != nil {
		return date, problem(err)
	}
	outcome, err := change(r.ID, one)
	if err != nil {
		return date, err
	}
	date.Start, date.End, date.Unchanged = outcome.reservation.Start, outcome.reservation.End, outcome.unchanged
	fields := outcome.fields
	date.Changes, date.MoreChanges = fields[:min(len(fields), fieldsShownMax)], max(len(fields)-fieldsShownMax, 0)
	if d.meaning.KeepsOwnHours(r) {
		date.Causes = wording.Plain("it keeps its own hours, which lie outside the usual ones")
		date.Reasons = wording.Reasons(date.Causes)
	}
	return date, nil
}

// refuseAll returns the refusal of a change that some of its dates do not take.
func refuseAll(tried api.SeriesResult, code api.Code) *api.Problem {
	all := refuse(code, fmt.Sprintf("%d of %d dates cannot take this change, so none was changed", len(tried.Missing), len(tried.Missing)+len(tried.Booked)),
		"ask for less, begin at a later date, or change single dates")
	for _, d := range tried.Missing[:min(len(tried.Missing), datesNamedMax)] {
		for _, why := range d.Causes {
			if why.Name != d.Name {
				why.Date = d.Name
			}
			all.Causes = append(all.Causes, why)
		}
	}
	all.Reasons = wording.Reasons(all.Causes)
	return all
}

// stoppedAt returns the error of a date that refused after the trial, and says what is changed already.
func stoppedAt(date string, before int, err error) error {
	var p *api.Problem
	if before == 0 || !errors.As(err, &p) || p.Status >= 500 { // clients repeat the request after a 5xx
		return err
	}
	told := *p
	told.Kind = ""
	told.Describe(api.Textf("the dates before %s were changed, and then it refused: %s", date, p.Description()))
	return &told
}
