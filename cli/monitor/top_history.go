package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

// topHistory prints what a cluster has used lately.
func topHistory(ctx context.Context, a *app.App, ref string, day bool) error {
	title, length := "LAST 30 MINUTES", api.LoadKept
	if day {
		title, length = "LAST DAY", api.LoadDayKept
	}
	q := client.UsageQuery{History: !day, Day: day}
	u, err := app.Ask(ctx, a, "the cluster's hosts", func(c *client.Client) (api.Usage, error) { return c.Usage(ctx, ref, q) })
	if err != nil {
		return err
	}
	history := cmp.Or(u.Day, u.History)
	if history == nil {
		return errors.New("the answer of the hosts has no history of the load")
	}
	return a.Print(history, func() { fmt.Fprintln(a.Stdout, strings.Join(historyLines(*history, title, length), "\n")) })
}

// historyLines is a table with a small chart in each row. All charts end at the latest sample.
func historyLines(h api.LoadHistory, title string, length time.Duration) []string {
	all := slices.Concat(h.Frontend, h.Workers)
	if len(all) == 0 {
		return []string{"There is no sample yet. The first comes within a minute of a node's start, and that of a day within ten."}
	}
	end := slices.MaxFunc(all, func(a, b api.LoadSample) int { return a.Time.Compare(b.Time) }).Time
	percent := func(v float64) string { return fmt.Sprintf("%.0f", v) }
	const row = "%-8s  %-9s  %7s  %7s  %s"
	lines := []string{fmt.Sprintf(row, "NODES", "USE", "LATEST", "PEAK", title)}
	for _, part := range []struct {
		name    string
		samples []api.LoadSample
	}{{"frontend", h.Frontend}, {"workers", h.Workers}} {
		if len(part.samples) == 0 {
			continue
		}
		for _, m := range []struct {
			name string
			of   func(api.LoadSample) float64
			text func(float64) string
			full float64 // the top of the chart, unless the peak is higher
		}{
			{"CPU%", api.LoadSample.CPUPercent, percent, 100}, {"MEMORY%", api.LoadSample.MemoryPercent, percent, 100},
			{"DISK/s", func(s api.LoadSample) float64 { return s.DiskBytes }, api.BytesText, 1},
			{"NETWORK/s", func(s api.LoadSample) float64 { return s.NetworkBytes }, api.BytesText, 1},
		} {
			latest, peak := 0.0, 0.0
			for _, s := range part.samples {
				latest, peak = m.of(s), max(peak, m.of(s))
			}
			chart := sparkline(part.samples, end, length, func(s api.LoadSample) float64 { return m.of(s) / max(peak, m.full) })
			lines = append(lines, strings.TrimRight(fmt.Sprintf(row, part.name, m.name, m.text(latest), m.text(peak), chart), " "))
		}
	}
	return lines
}

// sparkline has 30 bars for a length of time before end. Each is as high as the largest share in its part.
func sparkline(samples []api.LoadSample, end time.Time, length time.Duration, share func(api.LoadSample) float64) string {
	const parts = 30
	bars := []rune("▁▂▃▄▅▆▇█")
	out := slices.Repeat([]rune{' '}, parts)
	for _, s := range samples {
		if i := len(out) - 1 - int(end.Sub(s.Time)/(length/parts)); i >= 0 {
			out[i] = max(out[i], bars[min(max(int(share(s)*float64(len(bars))), 0), len(bars)-1)])
		}
	}
	return string(out)
}
