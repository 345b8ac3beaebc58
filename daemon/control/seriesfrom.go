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
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// datesNamedMax bounds the dates that one refusal names.
	datesNamedMax = 5
	// datesChangeTime bounds the writing of a change of many dates, which outlasts its request.
	datesChangeTime = 5 * time.Minute
)

// ChangeSeriesFrom changes one date of a series and all that follow, also those that run or are parked.
// It tries the whole change on a copy of the state, and changes nothing if one date refuses there. An
// account is removed from the dates that have it.
//
// Each date is a log entry of its own, because all together may be larger than an entry can be. A
// repeated request changes the dates that the first one has not changed.
func (c *Control) ChangeSeriesFrom(ctx context.Context, who caller.Caller, id, from string, ch api.Change, dryRun bool) (api.SeriesResult, error) {
	none := api.SeriesResult{}
	s, err := c.seriesToChange(who, id, ch)
	if err != nil {
		return none, err
	}
	q, done, err := c.begin(ctx, who.Key, s.Project, changeRequest{ID: s.ID + "/" + from, Change: ch})
	if err != nil {
		return none, err
	}
	defer done()
	ask, err := c.askDates(s, q)
	if err != nil {
		return none, err
	}
	dates, err := datesFrom(c.cfg.State.View(), s, from)
	if err != nil {
		return none, err
	}
	changed := func(r model.Reservation) bool { _, ok, _ := c.reservationOf(ask(r.ID)); return ok }
	if !slices.ContainsFunc(dates, changed) {
		if err := checkLeavers(dates, ch); err != nil {
			return none, err
		}
	}
	zone := plan.Zone(s.Spec.Slot.Zone)
	try, cost := c.changeInTrial(ctx, who)
	out, err := tryDates(slices.DeleteFunc(slices.Clone(dates), changed), ch, zone, try)
	if dryRun && err == nil {
		out.Cost = cost()
	}
	if dryRun && len(out.Missing) > 0 {
		return out, nil
	}
	if dryRun || err != nil {
		return out, err
	}
	// A caller who goes away must not leave half of the dates changed.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), datesChangeTime)
	defer cancel()
	out.Booked = out.Booked[:0]
	for i, r := range dates {
		date, err := changeDate(&r, forAccountsOf(&r, ch), zone, func(id string, one api.Change) (*model.Reservation, error) {
			return c.change(ctx, who, ask(id), id, one, "")
		})
		if err != nil {
			return none, stoppedAt(r.Name, i, err)
		}
		out.Booked = append(out.Booked, date)
	}
	return out, nil
}

// datesFrom returns the dates that can still be changed, from one on and by their start.
func datesFrom(v *fsm.View, s model.Series, from string) ([]model.Reservation, error) {
	dates := v.OfSeries(s.ID)
	var start time.Time
	if i := slices.IndexFunc(dates, func(r model.Reservation) bool { return r.ID == from || r.Name == from }); i >= 0 {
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
	slices.SortStableFunc(dates, func(a, b model.Reservation) int { return a.Start.Compare(b.Start) })
	return dates, nil
}

// checkLeavers refuses to remove an account that none of the dates has.
func checkLeavers(dates []model.Reservation, ch api.Change) error {
	for i, name := range ch.RemoveUsers {
		if !slices.ContainsFunc(dates, func(r model.Reservation) bool { return r.HasAccount(name) }) {
			return api.Invalid("", []api.FieldError{{Field: fmt.Sprintf("removeUsers[%d]", i), Value: name, Want: "an account of one of these dates"}})
		}
	}
	return nil
}

// forAccountsOf returns the change without the removal of accounts that a date does not have.
func forAccountsOf(r *model.Reservation, ch api.Change) api.Change {
	ch.RemoveUsers = slices.DeleteFunc(slices.Clone(ch.RemoveUsers), func(name string) bool { return !r.HasAccount(name) })
	return ch
}

// tryDates says which dates take a change. If some do not, it also returns the refusal of the whole.
func tryDates(dates []model.Reservation, ch api.Change, zone *time.Location, try changeFunc) (api.SeriesResult, error) {
	out := api.SeriesResult{Booked: []api.SeriesDate{}}
	var first *api.Problem
	for i, r := range dates {
		date, err := changeDate(&r, forAccountsOf(&r, ch), zone, try)
		var p *api.Problem
		switch {
		case err == nil:
			out.Booked = append(out.Booked, date)
			continue
		case !errors.As(err, &p) || p.Status >= 500 || p.Code == api.CodeInvalid && i == 0:
			return api.SeriesResult{}, err
		case first == nil:
			first = p
		}
		date.Causes, date.Reasons = whyNot(p, err)
		out.Missing = append(out.Missing, date)
	}
	if first == nil {
		return out, nil
	}
	all := refuse(first.Code, fmt.Sprintf("%d of %d dates cannot take this change, so none was changed", len(out.Missing), len(dates)),
		"ask for less, begin at a later date, or change single dates")
	for _, d := range out.Missing[:min(len(out.Missing), datesNamedMax)] {
		for _, why := range d.Causes {
			if why.Name != d.Name {
				why.Date = d.Name
			}
			all.Causes = append(all.Causes, why)
		}
	}
	all.Reasons = wording.Reasons(all.Causes)
	return out, all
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
