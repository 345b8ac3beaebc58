package reservation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

const fromFlagText = "change this `date` and all that follow, also one that runs, or else none: its name, a day such as 2030-12-02, or now"

func seriesChangeCommand(a *app.App) *cobra.Command {
	f := changeFlags{ofSeries: true}
	var from, start, end string
	c := &cobra.Command{
		Use: "change NAME", Short: "Change what has not begun of a series",
		Long: `Changes all reservations of a series, by name or id, that have not begun. Each gets
only what the flags name. With --dry-run it lists what would differ on each date, and
changes nothing. To change one date only: vcnctl change NAME-YYYYMMDD.

With --from it changes that date and all that follow, also one that runs. If one of
them refuses, none is changed.

--start alone moves each date, and keeps its length. A date that was moved to hours
outside the usual ones keeps its start and its end, unless --from names it.`,
		Example: app.Examples("An hour longer from now on", "vcnctl series change course --extend 1h --dry-run", "More workers", "vcnctl series change course --workers compute=12",
			"Begin later, and end as before", "vcnctl series change course --start 10:15 --end keep",
			"From a day on, all or none", "vcnctl series change course --workers compute=12 --from 2030-12-02"),
		Args: app.ExactArgs(1, "a NAME"), ValidArgsFunction: completeSeries(a, app.MayChange),
	}
	fl := c.Flags()
	f.registerLength(fl)
	f.registerOptions(fl)
	fl.StringVar(&start, "start", "", "move each date to this time of day, such as 09:30, in the series' zone")
	fl.StringVar(&end, "end", "", "end each date at this time of day; keep: each date keeps its end")
	fl.StringVar(&from, "from", "", fromFlagText)
	fl.BoolVar(&f.dryRun, "dry-run", false, "say what would differ on each date, and change nothing")
	groupFlags(c, app.CommonFlags("from", "start", "end", "extend", "for", "workers", "cpus", "rolls", "packages", "dry-run"))
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := f.check(fl); err != nil {
			return err
		}
		err := changeDates(ctx, a, args[0], from, f.dryRun, func(spec api.Spec) (api.Change, error) {
			ch, err := changeOf(a, f, spec, fl)
			ch.Start, ch.End = givenText(fl, "start", start), givenText(fl, "end", end)
			return ch, err
		})
		if p, ok := errors.AsType[*api.Problem](err); ok {
			for i, e := range p.Errors {
				if slices.Contains([]string{"start", "end", "from"}, e.Field) || strings.HasPrefix(e.Field, "atEnd.") {
					p.Errors[i].Field = flagOfChangeField(e.Field)
				}
			}
		}
		return err
	})
	return c
}

// givenText returns the value of a flag, or nil if the flag was not given.
func givenText(set *pflag.FlagSet, name, value string) *string {
	if !set.Changed(name) {
		return nil
	}
	return &value
}

// changeDates sends a change of a series, and shows the result. The hosts decide which dates it reaches, and what it means
// for each. of makes the change. It gets the specification of the last date, for the names of the worker groups.
func changeDates(ctx context.Context, a *app.App, ref, from string, dryRun bool, of func(api.Spec) (api.Change, error)) error {
	result, err := app.Ask(ctx, a, "the change", func(c *client.Client) (api.SeriesResult, error) {
		course, last, err := seriesAndLastDate(ctx, c, ref)
		if err != nil {
			return api.SeriesResult{}, err
		}
		ch, err := of(last.Spec)
		if err != nil {
			return api.SeriesResult{}, err
		}
		change := c.ChangeSeries
		if answersSeries := from == "" && !dryRun; answersSeries && a.Flags.Output == app.OutputTable {
			change = c.ChangeSeriesBriefly
		}
		result, err := change(ctx, course.ID, from, ch, dryRun)
		if err == nil && !dryRun && len(result.Booked) > 0 {
			err = settleList(ctx, a, c, course.ID, course.Name)
		}
		return result, err
	})
	if err != nil {
		if ctx.Err() != nil && !dryRun {
			a.Note("whether %s was changed is not known; see: vcnctl series show %s", ref, ref)
		}
		return err
	}
	did := "Changed"
	if dryRun {
		did = "Would change"
	}
	if err := a.Print(result, func() { showSeriesResult(a, result, did, result.Changed()); showCostChange(a, result.Cost) }); err != nil {
		return err
	}
	if (len(result.Booked) == 0 || from != "") && len(result.Missing) > 0 {
		return &app.SilentExit{Code: app.ExitNoFit}
	}
	return nil
}

// seriesAndLastDate returns a series as a course, and its last date that is not over. Each change of the series reaches that date.
func seriesAndLastDate(ctx context.Context, c *client.Client, ref string) (course api.Course, last api.Reservation, err error) {
	if course, err = c.Course(ctx, ref); err != nil || !isSeriesNamed(course, ref) {
		s, err := c.BriefSeries(ctx, ref) // the name may also be that of a reservation
		if err != nil {
			return course, last, seriesGone(err)
		}
		if course, err = c.Course(ctx, s.ID); err != nil {
			return course, last, err
		}
	}
	for _, d := range slices.Backward(course.Dates) {
		if d.Left() {
			last, _, err = c.Reservation(ctx, d.ID, 0, 0)
			return course, last, err
		}
	}
	return course, course.Current, nil
}

// changesOf says that a date needs no change, or lists the fields that a dry run has found to differ.
func changesOf(d api.SeriesDate) (phrases []string) {
	if d.Unchanged {
		return []string{"stays as it is"}
	}
	for _, f := range d.Changes {
		phrases = append(phrases, fmt.Sprintf("%s: %s → %s", f.Field, cmp.Or(f.From, "none"), cmp.Or(f.To, "none")))
	}
	if d.MoreChanges > 0 {
		phrases = append(phrases, fmt.Sprintf("and %d more", d.MoreChanges))
	}
	return phrases
}
