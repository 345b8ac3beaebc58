package reservation

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/ownership"
)

func SeriesCommand(a *app.App) *cobra.Command {
	return app.Group("series", "Look at series of reservations, and change them",
		`Looks at series: reservations booked together, by one recurrence rule (vcnctl reserve
--repeat) or for each of several people (vcnctl reserve --each). Each of them is a
reservation of its own, NAME-YYYYMMDD or NAME-ACCOUNT, that can also be changed or
released by itself.`,
		app.Examples("All dates of one", "vcnctl series show course"),
		seriesListCommand(a), seriesShowCommand(a), seriesChangeCommand(a), seriesAddCommand(a), seriesRestoreCommand(a), seriesOpenCommand(a), seriesAccessCommand(a), seriesCancelCommand(a))
}

func seriesListCommand(a *app.App) *cobra.Command {
	return app.ListOf(a, "List series", "Lists the series that the token may see.", "vcnctl series list",
		func(ctx context.Context, c *client.Client) ([]api.Series, error) {
			return c.ListSeries(ctx, a.Flags.Output == app.OutputTable)
		},
		[]string{"NAME", "PROJECT", "REPEAT", "ZONE", "DATES", "NEXT", "ID"},
		func(s api.Series) []string {
			next := ""
			if r := nextOf(a, s); r != nil {
				next = a.ClockTime(r.Start)
			}
			dates := slices.DeleteFunc(slices.Clone(s.Reservations), func(r api.Reservation) bool { return r.State == api.StateCancelled })
			return []string{s.Name, s.Project, s.Repeat, s.Zone, strconv.Itoa(len(dates)), next, s.ID}
		})
}

// nextOf is the next date of a series that has not begun; nil if there is none.
func nextOf(a *app.App, s api.Series) (next *api.Reservation) {
	for i := range s.Reservations {
		r := &s.Reservations[i]
		if r.Start.After(a.Now()) && !app.IsOver(r.State) && (next == nil || r.Start.Before(next.Start)) {
			next = r
		}
	}
	return next
}

// completeSeries offers the names of the series for which may is true to the shell.
func completeSeries(a *app.App, may func(api.ClusterRights) bool) cobra.CompletionFunc {
	list := func(c *client.Client, ctx context.Context) ([]api.Series, error) { return c.ListSeries(ctx, true) }
	return app.CompleteIf(a, list, func(s api.Series) string { return s.Name }, func(s api.Series) bool { return may(s.May) })
}

func seriesShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show a series", Long: "Shows a series, by name or id, with its reservations.",
		Example: app.Examples("All dates of one", "vcnctl series show course"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: completeSeries(a, app.AnyCluster),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			s, err := app.Ask(ctx, a, "the series", func(c *client.Client) (api.Series, error) { return seriesToShow(ctx, a, c, args[0]) })
			if err != nil {
				return seriesGone(err)
			}
			return a.Print(s, func() { showSeries(a, s) })
		}),
	}
}

// seriesToShow gets a series. It leaves out the accounts if the output has none: a table of dates.
func seriesToShow(ctx context.Context, a *app.App, c *client.Client, ref string) (api.Series, error) {
	if a.Flags.Output == app.OutputTable {
		if s, err := c.BriefSeries(ctx, ref); err != nil || s.Repeat != "" {
			return s, err
		}
	}
	return c.Series(ctx, ref)
}

func showSeries(a *app.App, s api.Series) {
	owners := ownership.OfSeries(s)
	a.Pairs("Name", s.Name, "ID", s.ID, "Project", s.Project, "Owner", owners.OwnerInFull(), "Co-owners", owners.CoOwners(), "Repeats", s.Repeat, "Zone", s.Zone,
		"Except", strings.Join(s.Except, " "), "Address", keptAddress(s), "Created", a.ClockTime(s.Created))
	rows := make([][]string, len(s.Reservations))
	for i, r := range s.Reservations {
		r.Series = "" // known here
		rows[i] = []string{r.Name, stateText(r), a.ClockTime(r.Start), a.ClockTime(r.End), noteOf(a, r), r.ID}
	}
	header := []string{"RESERVATION", "STATE", "START", "END", "NOTE", "ID"}
	if s.Repeat == "" { // a cluster for each of several people
		header[4] = "LOG IN"
		for i, r := range s.Reservations {
			rows[i][4] = loginText(r)
		}
	}
	fmt.Fprint(a.Stdout, "\n"+app.RenderTable(header, rows))
}

// keptAddress returns the public address that is promised to all dates of a series, if there is one.
func keptAddress(s api.Series) string {
	for _, r := range s.Reservations {
		if s.Repeat != "" && r.KeptAddress != "" {
			return r.KeptAddress
		}
	}
	return ""
}

func seriesCancelCommand(a *app.App) *cobra.Command {
	var consent app.Consent
	c := &cobra.Command{
		Use: "cancel NAME", Short: "Cancel what has not begun of a series",
		Long: `Cancels all reservations of a series, by name or id, that have not begun. One that runs
goes on; end it with vcnctl release. At a terminal it asks before, unless --yes is given;
a script is not asked.`,
		Example: app.Examples("No more of it", "vcnctl series cancel course"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: completeSeries(a, app.MayRelease),
		RunE: a.Run(func(ctx context.Context, args []string) error { return cancelSeries(ctx, a, args[0], consent) }),
	}
	consent.Register(c.Flags())
	return c
}

func cancelSeries(ctx context.Context, a *app.App, ref string, consent app.Consent) error {
	s, err := app.Ask(ctx, a, "the series", func(c *client.Client) (api.Series, error) { return c.Series(ctx, ref) })
	if err != nil {
		return seriesGone(err)
	}
	question, done := cancelQuestion(a, s), "Cancelled what had not begun"
	if question == "" {
		done = "Nothing was left to cancel"
	}
	cancel := app.Request[api.Series](func(ctx context.Context, c *client.Client) (api.Series, error) { return c.CancelSeries(ctx, s.ID) })
	if err := consent.Obtain(ctx, a, s, question, s.Name+" was not cancelled", cancel.Change); err != nil {
		return err
	}
	s, err = cancel.Send(ctx, a, "the cancellation")
	if err != nil {
		return seriesGone(err)
	}
	return a.Print(s, func() {
		going := 0
		for _, r := range s.Reservations {
			if !app.IsOver(r.State) && r.State != api.StateParked {
				going++
			}
		}
		fmt.Fprintf(a.Stdout, "%s of %s (%s); %d of %d reservations go on.\n", done, s.Name, s.ID, going, len(s.Reservations))
	})
}

// cancelQuestion names what the cancellation of a series ends. It is empty if all has begun.
func cancelQuestion(a *app.App, s api.Series) string {
	waiting := slices.DeleteFunc(slices.Clone(s.Reservations), func(r api.Reservation) bool {
		return r.State != api.StateBooked && r.State != api.StateWaitlisted
	})
	if len(waiting) == 0 {
		return ""
	}
	first := slices.MinFunc(waiting, func(x, y api.Reservation) int { return x.Start.Compare(y.Start) })
	last := slices.MaxFunc(waiting, func(x, y api.Reservation) int { return x.End.Compare(y.End) })
	question := fmt.Sprintf("Cancel %s of %s, from %s to %s? Others may then take that time.",
		wording.Count(len(waiting), "reservation"), s.Name, a.ClockTime(first.Start), a.ClockTime(last.End))
	if i := slices.IndexFunc(waiting, func(r api.Reservation) bool { return r.ParkedUntil != nil }); i >= 0 {
		question += " The parked disks of " + waiting[i].Name + ", with all data on them, are deleted."
	}
	return question
}

// showSeriesResult says what became of each date. did applies to count of them.
func showSeriesResult(a *app.App, r api.SeriesResult, did string, count int) {
	all := len(r.Booked) + len(r.Missing)
	of := ""
	if r.Series != nil {
		of = fmt.Sprintf(" of %s (%s)", r.Series.Name, r.Series.ID)
	}
	fmt.Fprintf(a.Stdout, "%s %d of %d dates%s.\n", did, count, all, app.Printable(of))
	if r.Series != nil {
		showAddress(a, api.Reservation{KeptAddress: keptAddress(*r.Series)})
	}
	var rows [][]string
	for _, d := range r.Booked {
		rows = append(rows, []string{d.Name, a.ClockTime(d.Start), a.ClockTime(d.End), a.InReaderZone(strings.Join(append(changesOf(d), d.Reasons...), "; "))})
	}
	for _, d := range r.Missing {
		why := a.InReaderZone(strings.Join(d.Reasons, "; "))
		if why == "" {
			why = "no reason was given"
		}
		rows = append(rows, []string{d.Name, a.ClockTime(d.Start), a.ClockTime(d.End), "MISSING: " + why})
	}
	if len(rows) > 0 {
		fmt.Fprint(a.Stdout, app.RenderTable([]string{"RESERVATION", "START", "END", "NOTE"}, rows))
	}
	for _, local := range r.Skipped {
		fmt.Fprintln(a.Stdout, app.Printable(wording.SkippedOccurrence(local)))
	}
}

// seriesGone says where to look for a series, instead of for a reservation.
func seriesGone(err error) error {
	if p, ok := err.(*api.Problem); ok && p.Code == api.CodeNotFound && p.Next == "" {
		p.Next = "See what there is: vcnctl series list"
	}
	return err
}
