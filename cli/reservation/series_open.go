package reservation

import (
	"context"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/progress"
)

func seriesOpenCommand(a *app.App) *cobra.Command {
	var f reserveFlags
	cmd := &cobra.Command{
		Use: "open NAME", Short: "Open a course outside its dates",
		Long: `Books the frontend of a course alone, with its homes and accounts, as NAME-open. It is
prolonged while somebody works there, and ends when it is idle or a date needs the homes.
If the course runs already, nothing is booked. A course is a series, or a cluster for which
vcnctl series access was set. Of any other cluster you get your own account alone, as with
vcnctl volume open.`,
		Example: app.Examples("To prepare the next date", "vcnctl series open course --wait", "Close it at once", "vcnctl release course-open"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: completeSeries(a, app.AnyCluster),
	}
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := progress.CheckWait(cmd.Flags(), f.wait, false); err != nil {
			return err
		}
		return book(ctx, a, f, args[0], func(ctx context.Context, c *client.Client, _ string) (api.Reservation, error) {
			return c.OpenCourse(ctx, args[0])
		})
	})
	waitFlags(cmd.Flags(), &f.wait, &f.waitMax)
	return cmd
}

func seriesAddCommand(a *app.App) *cobra.Command {
	var f reserveFlags
	var when api.DateRequest
	cmd := &cobra.Command{
		Use: "add NAME", Short: "Add a date to a series",
		Long: `Books one more date like the last one, with the same people, homes and links. If the
last date was cancelled, the new one has its keys, and no account, sudo, reach, port or
volume that it lacked. The answer says who is left out. Links that have ended do not come
back; vcnctl series access keeps them after the last date.`,
		Example: app.Examples("A date for questions", "vcnctl series add course --start 2031-01-14T10:00 --for 90m", "Now", "vcnctl series add course --start asap --wait"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: completeSeries(a, app.MayChange),
	}
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		return addDate(ctx, a, f, args[0], when, cmd.Flags())
	})
	waitFlags(cmd.Flags(), &f.wait, &f.waitMax)
	cmd.Flags().StringVar(&when.Start, "start", "", "asap, or a time, such as 2030-12-01T09:00 in the series' zone")
	app.LengthVar(cmd.Flags(), &when.For, "for", "", "length of the date, such as 90m (default: that of the last one)")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "say what would be booked and what it costs, and book nothing")
	return cmd
}

func seriesRestoreCommand(a *app.App) *cobra.Command {
	var f reserveFlags
	cmd := &cobra.Command{
		Use: "restore NAME DATE", Short: "Book a cancelled date of a series again",
		Long: `Books a cancelled date again, with its former hours, nodes and software. DATE is its
name or its day. It gets the people who stay until the last date, but no guest of a single
date. Their links stay. It gets no sudo, reach, port or volume that the series has lost since.`,
		Example: app.Examples("It takes place after all", "vcnctl series restore course 2030-11-05"),
		Args:    app.ExactArgs(2, "a NAME and a DATE"), ValidArgsFunction: completeSeries(a, app.MayChange),
	}
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		return addDate(ctx, a, f, args[0], api.DateRequest{Restore: args[1]}, cmd.Flags())
	})
	waitFlags(cmd.Flags(), &f.wait, &f.waitMax)
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "say what would be booked and what it costs, and book nothing")
	return cmd
}

// addDate books one more date of a series, or shows its plan.
func addDate(ctx context.Context, a *app.App, f reserveFlags, series string, when api.DateRequest, set *pflag.FlagSet) error {
	if err := progress.CheckWait(set, f.wait, f.dryRun); err != nil {
		return err
	}
	if f.dryRun {
		return app.Show(ctx, a, "the plan", func(c *client.Client) (api.Plan, error) {
			plan, err := c.PlanDate(ctx, series, when)
			return plan, inFlags(a, specFlags{}, err)
		}, func(plan api.Plan) { showPlan(a, "The date", plan) })
	}
	return book(ctx, a, f, series, func(ctx context.Context, c *client.Client, key string) (api.Reservation, error) {
		r, err := c.AddDate(ctx, series, when, key)
		return r, inFlags(a, specFlags{}, err)
	})
}

func seriesAccessCommand(a *app.App) *cobra.Command {
	var ch api.AccessChange
	cmd := &cobra.Command{
		Use: "access NAME", Short: "Let the people of a course open it outside its dates",
		Long: `Says for how long the people of a course may open it from their own pages, between its
dates and after the last. Without flags it shows the settings, and the use of this week.`,
		Example: app.Examples("For homework", "vcnctl series access course --weekly 20h --after 4w", "Only teachers open it", "vcnctl series access course --weekly 0s"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: completeSeries(a, app.MayChange),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return app.Show(ctx, a, "the course", func(c *client.Client) (api.CourseAccess, error) {
				course, err := c.SetCourseAccess(ctx, args[0], ch)
				return course.Access, err
			}, func(x api.CourseAccess) {
				length := func(seconds int64) string { return api.FormatDuration(time.Duration(seconds) * time.Second) }
				a.Pairs("Each week", length(x.WeeklySeconds), "Used this week", length(x.UsedSeconds), "After the last date", length(x.AfterSeconds), "Links end", a.ClockTime(x.Until))
			})
		}),
	}
	app.LengthVar(cmd.Flags(), &ch.Weekly, "weekly", "", "how long they may have it open in a week, all together; 0s: only teachers open it")
	app.LengthVar(cmd.Flags(), &ch.After, "after", "", "how long links and homes last after the last date, at most 12w (at first 4w)")
	return cmd
}
