package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
)

// overview draws what each class of hosts has free, in columns as the chart of the hosts has them.
func (a *app) overview(ctx context.Context, f calendarFlags, from, until time.Time) error {
	ch := newChart(api.Calendar{From: from, Until: until, Hosts: []api.CalendarHost{{Name: string(api.ClassCompute)}}}, a.zone, min(a.width(), api.OverviewStepsMax), a.colours(f.ascii))
	q := api.OverviewRequest{From: from, Until: from.Add(time.Duration(ch.columns) * ch.step), Project: f.project, Steps: ch.columns}
	o, err := asking(ctx, a, "the calendar", func(c *client.Client) (api.Overview, error) { return c.Overview(ctx, q) })
	if err != nil {
		return err
	}
	return a.print(o, func() { fmt.Fprint(a.stdout, ch.renderOverview(o, a.clockTime)) })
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
