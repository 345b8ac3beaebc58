package reservation

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func ExtendCommand(a *app.App) *cobra.Command {
	var f changeFlags
	longest := false
	c := &cobra.Command{
		Use: "extend NAME {LENGTH | --longest}", Short: "Make a slot longer",
		Long: `Makes a reservation's slot longer; the short form of vcnctl change --extend. If it
does not fit, it says what blocks it and how long it could be. With --longest it takes
all that is possible now, where others are in the way of more; vcnctl explain says how
long that is.`,
		Example: app.Examples("Two hours more", "vcnctl extend mine 2h", "Would it fit?", "vcnctl extend mine 2h --dry-run",
			"Until others need the hosts", "vcnctl extend mine --longest"),
		ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	c.Args = func(cmd *cobra.Command, args []string) error {
		if longest {
			return app.ExactArgs(1, "with --longest only a NAME")(cmd, args)
		}
		return app.ExactArgs(2, "a NAME and a LENGTH")(cmd, args)
	}
	fl := c.Flags()
	f.registerHow(fl)
	fl.BoolVar(&longest, "longest", false, "as long as is possible now, instead of LENGTH")
	for name, to := range map[string]*string{"extend": &f.extend, "end": &f.slot.End} {
		fl.StringVar(to, name, "", "")
		_ = fl.MarkHidden(name)
	}
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if fl.Changed("extend") || fl.Changed("end") {
			return app.Usage("the length is given twice", "Try: vcnctl extend NAME 2h")
		}
		if longest {
			end, err := longestEnd(ctx, a, args[0])
			if err != nil {
				return err
			}
			if err := fl.Set("end", end); err != nil {
				return err
			}
			return change(ctx, a, f, args[0], fl)
		}
		if d, err := api.ParseDuration(api.NormalLength(args[1])); err != nil || d <= 0 {
			return app.Usage("invalid change", "Nothing was changed.",
				api.FieldError{Field: "LENGTH", Value: args[1], Want: "a length such as 90m, 8h, 30d or 2w"})
		}
		if err := fl.Set("extend", api.NormalLength(args[1])); err != nil {
			return err
		}
		return change(ctx, a, f, args[0], fl)
	})
	return c
}

// longestEnd returns the latest end that is possible now. Without anybody in the way that is years
// ahead, which nobody means.
func longestEnd(ctx context.Context, a *app.App, ref string) (string, error) {
	e, err := app.Ask(ctx, a, "the longest possible end", func(c *client.Client) (api.Explanation, error) { return c.Explain(ctx, ref) })
	switch {
	case err != nil:
		return "", err
	case e.Until == nil:
		return "", &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("%s is %s: its slot cannot be extended", e.Name, e.State)}
	case len(e.Blocked) == 0:
		return "", &api.Problem{Status: 409, Code: api.CodeConflict, Detail: "nothing is in the way of a longer slot of " + e.Name,
			Next: "Nothing was changed. Say how long: vcnctl extend " + e.Name + " 8h"}
	}
	return e.Until.UTC().Format(time.RFC3339), nil
}

func ShrinkCommand(a *app.App) *cobra.Command {
	f := changeFlags{shrinkOnly: true}
	c := &cobra.Command{
		Use: "shrink NAME", Short: "Give workers back",
		Long: `Gives workers of a reservation back; the short form of vcnctl change --workers and
--remove. Workers that leave are drained in the scheduler first. One that still
runs jobs is waited for, for ever or until --deadline; one whose jobs are not
known is never stopped. A worker shuts down as at any power-off: its jobs get SIGTERM.`,
		Example: app.Examples("Down to four workers", "vcnctl shrink mine --workers 4 --wait", "Without these two", "vcnctl shrink mine --remove compute-3,compute-7 --deadline 1h"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	fl := c.Flags()
	f.registerWorkers(fl)
	f.registerLeaving(fl)
	f.registerHow(fl)
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if !fl.Changed("workers") && !fl.Changed("remove") {
			return app.Usage("nothing is to be given back", "Say how many stay (--workers N) or who leaves (--remove NODE)")
		}
		return change(ctx, a, f, args[0], fl)
	})
	return c
}

func GrowCommand(a *app.App) *cobra.Command {
	f := changeFlags{grow: true}
	c := &cobra.Command{
		Use: "grow NAME --workers N", Short: "Add workers",
		Long:    "Adds workers to a reservation; the short form of vcnctl change --workers. They join the running cluster.",
		Example: app.Examples("Up to sixteen workers", "vcnctl grow mine --workers 16 --wait", "Of one group", "vcnctl grow mine --workers bigmem=4"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayChange),
	}
	fl := c.Flags()
	f.registerWorkers(fl)
	f.registerHow(fl)
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if !fl.Changed("workers") {
			return app.Usage("nothing is to be added", "Say how many there shall be: --workers N")
		}
		return change(ctx, a, f, args[0], fl)
	})
	return c
}
