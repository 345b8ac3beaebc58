package people

import (
	"context"
	"slices"

	"vcn/api"
)

// Absence is an account of a course that some of its dates lack.
type Absence struct {
	User  api.User
	Dates int // how many dates lack the account
}

// SeriesHosts are the calls of the API that [Absences] makes. *client.Client has them.
type SeriesHosts interface {
	Series(ctx context.Context, ref string) (api.Series, error)
	ChangeSeries(ctx context.Context, id, from string, ch api.Change, dryRun bool) (api.SeriesResult, error)
}

// Absences returns those of the named accounts that a change of a series would add to further dates. It counts only
// the dates that the change reaches, and learns these from a dry run. from is the first date, as for ChangeSeries.
func Absences(ctx context.Context, hosts SeriesHosts, c api.Course, from string, names []string) ([]Absence, error) {
	accounts := slices.DeleteFunc(slices.Clone(c.Users), func(u api.User) bool {
		return !slices.Contains(c.OnSomeDates, u.Name) || !slices.Contains(names, u.Name)
	})
	if len(accounts) == 0 {
		return nil, nil
	}
	plan, err := hosts.ChangeSeries(ctx, c.ID, from, api.Change{AddUsers: accounts}, true)
	if err != nil || plan.Changed()+len(plan.Missing) == 0 {
		return nil, err
	}
	series, err := hosts.Series(ctx, c.ID)
	if err != nil {
		return nil, err
	}
	reached := reachedDates(c, plan)
	dates := slices.DeleteFunc(series.Reservations, func(r api.Reservation) bool { return !reached[r.ID] })
	return AbsencesOn(dates, accounts, names), nil
}

// reachedDates returns the ids of the dates that a plan names. A name alone would also match a cancelled date that was
// booked again.
func reachedDates(c api.Course, plan api.SeriesResult) map[string]bool {
	ids, reached := map[string]string{}, map[string]bool{}
	for _, d := range c.Dates {
		ids[d.Name] = d.ID
	}
	for _, d := range slices.Concat(plan.Booked, plan.Missing) {
		reached[ids[d.Name]] = true
	}
	return reached
}

// AbsencesOn returns those of the named accounts that at least one of the dates lacks.
func AbsencesOn(dates []api.Reservation, accounts []api.User, names []string) (absences []Absence) {
	datesWith := map[string]int{}
	for _, r := range dates {
		for _, u := range r.Spec.Users {
			datesWith[u.Name]++
		}
	}
	for _, u := range accounts {
		if n := len(dates) - datesWith[u.Name]; n > 0 && slices.Contains(names, u.Name) {
			absences = append(absences, Absence{User: u, Dates: n})
		}
	}
	return absences
}
