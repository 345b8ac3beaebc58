package monitor

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/ical"
	"vcn/cli/app"
)

const calendarLong = `Shows who holds what of the hosts, and what is free, over time: a row for each
host and one for what is free of all of them. On a terminal the colour of a cell
says who holds most of the host then, and its height how much of the host is
held in all, of whichever of cores, memory and storage is scarcest. Otherwise,
with --ascii or NO_COLOR, a letter says who; a capital one, that half of the
host or more is held. Others' reservations have no names. It fits the terminal's
width, or COLUMNS, or 100.

--classes shows what each class of hosts has free instead: all the time of a
column, of whichever resource is scarcest.

--slots lists the reservations instead. --ical writes them as text for other
programs (RFC 5545), from 30 days back to a year ahead unless --from, --until or
--days say otherwise; vcnctl calendar feed makes an address of it.`

// Bounds of the chart.
const (
	calendarDays    = 7
	calendarDaysMax = 3660
	widthDefault    = 100
	widthMin        = 40
	widthMax        = 500
)

// calendarFlags are those of calendar.
type calendarFlags struct {
	from, until, zone, project string
	days                       int
	hosts, slots, ascii, ical  bool
	classes                    bool
	ranged                     bool // somebody said from when or until when
}

func CalendarCommand(a *app.App) *cobra.Command {
	var f calendarFlags
	c := &cobra.Command{
		Use: "calendar", Short: "Show who holds what, and what is free", Long: calendarLong,
		Example: app.Examples(
			"The next seven days", "vcnctl calendar",
			"December, of one project", "vcnctl calendar --from 2030-12-01T00:00 --until 2031-01-01T00:00 --project studio",
			"The reservations by their start", "vcnctl calendar --slots --days 30",
			"For a program", "vcnctl calendar -o json | jq '.free[0]'"),
		Args: func(cmd *cobra.Command, args []string) error { return app.UnknownCommand(cmd, args) },
	}
	fl := c.Flags()
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		f.ranged = slices.ContainsFunc([]string{"from", "until", "days"}, fl.Changed)
		return calendar(ctx, a, f)
	})
	fl.StringVar(&f.from, "from", "", "first moment, as 2030-12-01T09:00 in your zone (default: this hour)")
	fl.StringVar(&f.until, "until", "", "last moment, as for --from")
	fl.IntVar(&f.days, "days", calendarDays, "how many days, instead of --until")
	fl.StringVar(&f.zone, "zone", "", "IANA time zone of times without an offset (default: TZ, or this machine's)")
	fl.StringVar(&f.project, "project", "", "list this project's reservations only")
	fl.BoolVar(&f.hosts, "hosts", false, "show hosts by time (the default)")
	fl.BoolVar(&f.classes, "classes", false, "show what each class of hosts has free instead; quick where there are thousands of hosts")
	fl.BoolVar(&f.slots, "slots", false, "list reservations by their start instead")
	fl.BoolVar(&f.ascii, "ascii", false, "letters instead of blocks and colours")
	fl.BoolVar(&f.ical, "ical", false, "write the project's calendar as iCalendar text")
	c.MarkFlagsMutuallyExclusive("hosts", "classes", "slots", "ical")
	c.MarkFlagsMutuallyExclusive("until", "days")
	c.AddCommand(calendarFeedCommand(a))
	return c
}

func calendar(ctx context.Context, a *app.App, f calendarFlags) error {
	if f.ical && a.Flags.Output != app.OutputTable {
		return app.Usage("--ical has a form of its own", "Leave out --output")
	}
	if f.ical && !f.ranged {
		text, err := app.Ask(ctx, a, "the calendar", func(c *client.Client) (string, error) { return c.ICalendar(ctx, f.project) })
		if err == nil {
			fmt.Fprint(a.Stdout, text)
		}
		return err
	}
	from, until, err := calendarRange(a, f)
	if err != nil {
		return err
	}
	if f.classes {
		return overview(ctx, a, f, from, until)
	}
	cal, err := app.Ask(ctx, a, "the calendar", func(c *client.Client) (api.Calendar, error) { return c.Calendar(ctx, from, until, f.project) })
	if err != nil {
		return err
	}
	if f.ical { // as the hosts write it, which know no range
		name := strings.TrimSuffix("vcn: "+f.project, ": ")
		return ical.Write(a.Stdout, ical.Calendar{Name: name, Stamp: a.Now(), Slots: cal.Slots})
	}
	return a.Print(cal, func() {
		if f.slots {
			showSlots(a, cal)
			return
		}
		if cal.From.IsZero() || !cal.Until.After(cal.From) {
			cal.From, cal.Until = from, until
		}
		ch := newChart(cal, a.Zone, width(a), colours(a, f.ascii))
		fmt.Fprint(a.Stdout, ch.render(a.ClockTime))
	})
}

// calendarRange is from when until when to look.
func calendarRange(a *app.App, f calendarFlags) (from, until time.Time, err error) {
	zone, err := a.NamedZone(f.zone)
	if err != nil {
		return from, until, err
	}
	if from, err = app.Moment("--from", f.from, zone); err != nil {
		return from, until, err
	}
	if from.IsZero() {
		now := a.Now().In(a.Zone)
		from = now.Add(-time.Duration(now.Minute())*time.Minute - time.Duration(now.Second())*time.Second).Truncate(time.Second)
	}
	if until, err = app.Moment("--until", f.until, zone); err != nil {
		return from, until, err
	}
	if f.days < 1 || f.days > calendarDaysMax {
		return from, until, app.Usage("invalid flag value", "", api.FieldError{Field: "--days", Value: strconv.Itoa(f.days), Want: fmt.Sprintf("1 to %d", calendarDaysMax)})
	}
	if until.IsZero() {
		until = from.In(zone).AddDate(0, 0, f.days)
	}
	if !until.After(from) {
		return from, until, app.Usage("invalid flag value", "", api.FieldError{Field: "--until", Value: f.until, Want: "a time after " + a.ClockTime(from)})
	}
	return from, until, nil
}

// width is how many columns there are.
func width(a *app.App) int {
	n, err := strconv.Atoi(a.Getenv("COLUMNS"))
	if err != nil || n <= 0 {
		n = widthDefault
		if fd, ok := app.Terminal(a.Stdout); ok {
			if w, _, err := term.GetSize(fd); err == nil && w > 0 {
				n = w
			}
		}
	}
	return min(max(n, widthMin), widthMax)
}

// colours are for a terminal that shows UTF-8, if nobody minds.
func colours(a *app.App, ascii bool) bool {
	if ascii || a.Getenv("NO_COLOR") != "" || a.Getenv("TERM") == "dumb" {
		return false
	}
	if _, ok := app.Terminal(a.Stdout); !ok {
		return false
	}
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		if v := strings.ToUpper(a.Getenv(name)); v != "" {
			return strings.Contains(v, "UTF-8") || strings.Contains(v, "UTF8")
		}
	}
	return false
}

func showSlots(a *app.App, cal api.Calendar) {
	slots := slices.Clone(cal.Slots)
	slices.SortStableFunc(slots, func(x, y api.CalendarSlot) int { return x.Start.Compare(y.Start) })
	rows := make([][]string, len(slots))
	for i, s := range slots {
		rows[i] = []string{a.ClockTime(s.Start), a.ClockTime(s.End), a.ClockTime(s.Provision), string(s.State), s.Name, s.Project, strconv.Itoa(s.Workers), s.Zone, s.Series}
	}
	fmt.Fprint(a.Stdout, app.RenderTable([]string{"START", "END", "PROVISION", "STATE", "NAME", "PROJECT", "WORKERS", "ZONE", "SERIES"}, rows))
}

func calendarFeedCommand(a *app.App) *cobra.Command {
	var req api.FeedRequest
	c := &cobra.Command{
		Use: "feed", Short: "Make the address of a calendar feed",
		Long: `Makes an address that shows a project's calendar, and nothing else, to calendar
programs. It needs no token and is a secret by itself: whoever has it sees the
names, times and states of the project's reservations. It is shown this once;
vcnctl token revoke ID makes it worthless. The program has to trust the
certificate of the hosts.`,
		Example: app.Examples("For a calendar program", "vcnctl calendar feed --project studio --for 1y"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			if errs := req.Defaults().Validate(); len(errs) > 0 {
				for i := range errs {
					errs[i].Field = "--" + errs[i].Field
				}
				return app.Usage("invalid request", "Try: vcnctl calendar feed --help", errs...)
			}
			return app.Show(ctx, a, "the feed", func(c *client.Client) (api.Feed, error) {
				feed, err := c.CreateFeed(ctx, req)
				feed.URL = c.Current() + "/" + strings.TrimPrefix(feed.URL, "/")
				return feed, err
			}, func(feed api.Feed) {
				a.Note("feed %s of project %s, until %s; its address is a secret and is shown this once:", feed.ID, app.OneLine(feed.Project), a.ClockTime(feed.Expires))
				fmt.Fprintln(a.Stdout, app.OneLine(feed.URL))
			})
		}),
	}
	c.Flags().StringVar(&req.Project, "project", "", "project (default: the token's)")
	app.LengthVar(c.Flags(), &req.For, "for", "", "its life, 1d-10y (default 1y)")
	return c
}

// overview draws what each class of hosts has free, in columns as the chart of the hosts has them.
func overview(ctx context.Context, a *app.App, f calendarFlags, from, until time.Time) error {
	ch := newChart(api.Calendar{From: from, Until: until, Hosts: []api.CalendarHost{{Name: string(api.ClassCompute)}}}, a.Zone, min(width(a), api.OverviewStepsMax), colours(a, f.ascii))
	q := api.OverviewRequest{From: from, Until: from.Add(time.Duration(ch.columns) * ch.step), Project: f.project, Steps: ch.columns}
	ask := func(c *client.Client) (api.Overview, error) { return c.Overview(ctx, q) }
	return app.Show(ctx, a, "the calendar", ask, func(o api.Overview) { fmt.Fprint(a.Stdout, ch.renderOverview(o, a.ClockTime)) })
}

func (c *chart) renderOverview(o api.Overview, clock func(time.Time) string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s to %s, %s a column\n\n", clock(o.From), clock(o.Until), stepText(c.step))
	for _, r := range o.Rows {
		c.label = max(c.label, len(r.Name))
	}
	labels, ticks := c.axis()
	c.line(&b, "", labels)
	c.line(&b, "", ticks)
	for _, r := range o.Rows {
		var row strings.Builder
		for _, s := range r.Steps {
			least, _ := r.Share(s)
			row.WriteString(c.freeText(least))
		}
		c.line(&b, r.Name, row.String())
	}
	b.WriteString("\n")
	if c.colours {
		b.WriteString("Height: how much is free all the time of a column.\n")
	} else {
		b.WriteString("Tenths that are free all the time of a column; * is all.\n")
	}
	return b.String()
}
