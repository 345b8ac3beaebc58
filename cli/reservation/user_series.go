package reservation

import (
	"context"
	"errors"
	"net/http"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/people"
	"vcn/api/wording"
	"vcn/cli/app"
)

// seriesInstead returns the series named ref, if err says that no reservation was found and such a series exists.
func seriesInstead(ctx context.Context, a *app.App, ref string, err error) (api.Course, bool) {
	if p, ok := errors.AsType[*api.Problem](err); !ok || p.Code != api.CodeNotFound {
		return api.Course{}, false
	}
	course, err := app.Ask(ctx, a, "the series", func(c *client.Client) (api.Course, error) { return c.Course(ctx, ref) })
	return course, err == nil && isSeriesNamed(course, ref)
}

// isSeriesNamed reports whether ref names a whole series, and not one of its dates or a single reservation.
func isSeriesNamed(course api.Course, ref string) bool {
	return course.Current.Series != "" && (ref == course.ID || ref == course.Name)
}

// adviseSeriesFlag returns err, or says which flag is missing if the command failed because ref is a series.
func adviseSeriesFlag(ctx context.Context, a *app.App, f userFlags, ref string, err error) error {
	if f.series {
		return err
	}
	course, ok := seriesInstead(ctx, a, ref, err)
	if !ok {
		return err
	}
	next := "To change all dates that have not begun, add --series. To include one that runs, add --from now\n" +
		"To change one date only, give its name, such as " + course.Current.Name
	if f.codes || f.newCodes {
		next = "Codes are for one date, and the account is then on the later dates, too. Give its name, such as " + course.Current.Name
	}
	return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Detail: ref + " is a series, not a single reservation", Next: next}
}

// listSeriesUsers prints the accounts of all dates that are not over.
func listSeriesUsers(ctx context.Context, a *app.App, course api.Course) error {
	if len(course.OnSomeDates) > 0 {
		a.Note("only some dates have these accounts: %s", app.SomeOf(course.OnSomeDates))
	}
	return listUsers(ctx, a, course.Current, course.Users)
}

// absentAccounts returns the existing accounts of the given list that the change adds to further dates of a series.
// It says so in the notes of their people.
func absentAccounts(ctx context.Context, a *app.App, course api.Course, from string) (accounts []api.User, err error) {
	if len(course.OnSomeDates) == 0 {
		return nil, nil
	}
	var names []string
	rows := map[string]*listed{}
	for i := range givenList(a).people {
		if p := &givenList(a).people[i]; p.existing {
			names, rows[p.Account] = append(names, p.Account), p
		}
	}
	absences, err := app.Ask(ctx, a, "the dates", func(c *client.Client) ([]people.Absence, error) { return people.Absences(ctx, c, course, from, names) })
	for _, absence := range absences {
		p, note := rows[absence.User.Name], "is added to "+wording.Count(absence.Dates, "date")
		if p.Note != hasAccount { // the list also corrects the person
			note += "; " + p.Note
		}
		p.Note, accounts = note, append(accounts, absence.User)
	}
	return accounts, err
}
