package monitor

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/pause"
)

// eventsLastMax is how many of the latest events the hosts answer with.
const eventsLastMax = 1000

func EventsCommand(a *app.App) *cobra.Command {
	var follow bool
	var after uint64
	var only client.EventFilter
	c := &cobra.Command{
		Use: "events [NAME]", Short: "Show what happened", Long: "Shows what happened, on the whole or to one reservation; with --follow also what happens from now on, until Ctrl-C.\nWithout --last it begins with the oldest event that is kept, and shows 1000 at most.",
		Example: app.Examples("What happened to it", "vcnctl events mine", "All that happens", "vcnctl events --follow", "What happened to hosts lately", "vcnctl events --last 20 --kind host",
			"What failed on one host", "vcnctl events --last 20 --failures --on h3", "Which clusters had an address", "vcnctl events --address 192.0.2.17"),
		Args: app.MaxArgs(1, "at most a NAME"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			ref := ""
			if len(args) == 1 {
				ref = args[0]
			}
			if only.Last > 0 || only.Kind != "" || only.Host != "" || only.Address != "" || only.Failures {
				only.Reservation, only.Last = ref, cmp.Or(only.Last, eventsLastMax)
				return lastEvents(ctx, a, only, follow)
			}
			return events(ctx, a, ref, after, follow)
		}),
	}
	c.Flags().BoolVarP(&follow, "follow", "F", false, "go on with what happens")
	c.Flags().Uint64Var(&after, "after", 0, "only what came after this index")
	c.Flags().IntVar(&only.Last, "last", 0, "only so many of the latest, 1-1000")
	c.Flags().StringVar(&only.Kind, "kind", "", "only those whose kind begins so, such as host or reservation.failed")
	c.Flags().StringVar(&only.Host, "on", "", "only those of the host with this name")
	c.Flags().StringVar(&only.Address, "address", "", "only those in which the frontend of a cluster gets this IP address")
	c.Flags().BoolVar(&only.Failures, "failures", false, "only what has failed, is lost, or has run full")
	c.MarkFlagsMutuallyExclusive("last", "after")
	c.MarkFlagsMutuallyExclusive("follow", "on")
	c.MarkFlagsMutuallyExclusive("follow", "address")
	c.MarkFlagsMutuallyExclusive("follow", "failures")
	return c
}

func lastEvents(ctx context.Context, a *app.App, only client.EventFilter, follow bool) error {
	if only.Last < 1 || only.Last > eventsLastMax {
		return app.Usage("invalid flag value", "", api.FieldError{Field: "--last", Value: strconv.Itoa(only.Last), Want: fmt.Sprintf("a number from 1 to %d", eventsLastMax)})
	}
	if follow && only.Kind != "" {
		return app.Usage("--follow shows all kinds", "Leave out --kind, or --follow.")
	}
	page, err := app.Ask(ctx, a, "the events", func(c *client.Client) (api.EventList, error) { return c.FindEvents(ctx, only) })
	switch {
	case err != nil:
		return err
	case !follow:
		return a.Print(page, func() { eventLines(a, page.Items) })
	}
	streamEvents(a, page.Items)
	return events(ctx, a, only.Reservation, page.Index, true)
}

func events(ctx context.Context, a *app.App, ref string, after uint64, follow bool) error {
	return a.WithClient(ctx, func(c *client.Client) error {
		done := a.Patience("the events")
		page, err := c.Events(ctx, ref, after, 0)
		done()
		if err != nil {
			return err
		}
		if !follow {
			if page.Items == nil {
				page.Items = []api.Event{}
			}
			return a.Print(page, func() { eventLines(a, page.Items) })
		}
		for {
			streamEvents(a, page.Items)
			after = max(after, page.Index)
			empty := len(page.Items) == 0
			if page, err = c.Events(ctx, ref, after, app.PollWait); err != nil {
				return err
			}
			if empty && len(page.Items) == 0 && !pause.For(ctx, 200*time.Millisecond) {
				return context.Cause(ctx)
			}
		}
	})
}

// streamEvents writes events as they come: lines, or a document each.
func streamEvents(a *app.App, items []api.Event) {
	if a.Flags.Output == app.OutputTable {
		eventLines(a, items)
		return
	}
	for _, e := range items {
		a.PrintNext(e)
	}
}

func eventLines(a *app.App, items []api.Event) {
	for _, e := range items {
		about := strings.TrimSpace(e.Reservation + " " + e.Host)
		line := fmt.Sprintf("%s  %-24s  %s%s", e.Time.In(a.Zone).Format("2006-01-02T15:04:05Z07:00"), e.Kind, a.Reader().Event(e), bracket(about))
		fmt.Fprintln(a.Stdout, app.OneLine(line))
	}
}

func bracket(s string) string {
	if s == "" {
		return ""
	}
	return " [" + s + "]"
}
