package reservation

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/progress"
)

// booksOne gives a command the flags for waiting, and has it book one reservation of the course that it names.
func booksOne(a *app.App, cmd *cobra.Command, call func(ctx context.Context, c *client.Client, course, key string) (api.Reservation, error)) *cobra.Command {
	var f reserveFlags
	waitFlags(cmd.Flags(), &f.wait, &f.waitMax)
	cmd.Args, cmd.ValidArgsFunction = app.ExactArgs(1, "a NAME"), completeSeries(a)
	cmd.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := progress.CheckWait(cmd.Flags(), f.wait, false); err != nil {
			return err
		}
		return book(ctx, a, f, args[0], func(ctx context.Context, c *client.Client, key string) (api.Reservation, error) {
			return call(ctx, c, args[0], key)
		})
	})
	return cmd
}

func seriesOpenCommand(a *app.App) *cobra.Command {
	return booksOne(a, &cobra.Command{
		Use: "open NAME", Short: "Open a course outside its dates",
		Long: `Books the frontend of a course alone, with its homes and accounts, as NAME-open. It is
prolonged while somebody works there, and ends when it is idle or a date needs the homes.
If the course runs already, nothing is booked.`,
		Example: app.Examples("To prepare the next date", "vcnctl series open course --wait", "Close it at once", "vcnctl release course-open"),
	}, func(ctx context.Context, c *client.Client, course, _ string) (api.Reservation, error) {
		return c.OpenCourse(ctx, course)
	})
}

func seriesAddCommand(a *app.App) *cobra.Command {
	var when api.DateRequest
	cmd := booksOne(a, &cobra.Command{
		Use: "add NAME", Short: "Add a date to a series",
		Long: `Books one more date like the last one, with the same people, homes and links. Links that
have ended do not come back; vcnctl series access keeps them after the last date.`,
		Example: app.Examples("A date for questions", "vcnctl series add course --start 2031-01-14T10:00 --for 90m", "Now", "vcnctl series add course --start asap --wait"),
	}, func(ctx context.Context, c *client.Client, course, key string) (api.Reservation, error) {
		r, err := c.AddDate(ctx, course, when, key)
		return r, inFlags(a, specFlags{}, err)
	})
	cmd.Flags().StringVar(&when.Start, "start", "", "asap, or a time, such as 2030-12-01T09:00 in the series' zone")
	app.LengthVar(cmd.Flags(), &when.For, "for", "", "length of the date, such as 90m (default: that of the last one)")
	return cmd
}

func seriesAccessCommand(a *app.App) *cobra.Command {
	var ch api.AccessChange
	cmd := &cobra.Command{
		Use: "access NAME", Short: "Let the people of a course open it outside its dates",
		Long: `Says for how long the people of a course may open it from their own pages, between its
dates and after the last. Without flags it shows the settings, and the use of this week.`,
		Example: app.Examples("For homework", "vcnctl series access course --weekly 20h --after 4w", "Only teachers open it", "vcnctl series access course --weekly 0s"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: completeSeries(a),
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
