package monitor

import (
	"context"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/pause"
)

// topFlags are those of vcnctl top.
type topFlags struct {
	sort         string
	every        app.SpanValue
	once         bool
	history, day bool
}

const (
	topEvery    = 2 * time.Second
	topEveryMin = time.Second // hosts read their counters no more often
	topEveryMax = time.Hour
)

func TopCommand(a *app.App) *cobra.Command {
	f := topFlags{sort: "cpu", every: app.SpanValue(topEvery)}
	c := &cobra.Command{
		Use: "top CLUSTER", Short: "Show what a cluster's nodes use, as top does",
		Long: `Shows what each node of a running cluster uses, and the sum: CPU (percent of
its cores), memory, disks and network. The hosts count this; nothing is needed in
the nodes. On a terminal the view is renewed until q or Ctrl-C; < and > sort it by
another column. Anywhere else, and with --once, it is printed once, as a mean of the
time that --every gives.

Memory in use is what a node's kernel and programs hold, without caches. A node says
so itself, some seconds after it has started; before that there is a dash.

FULL% is how full the fullest file system of a node is. The frontend has the homes,
the data volumes and /scratch. Disks that are nearly full are named beside the table.

--history prints the last 30 minutes instead, of the frontend and of all workers
together, with a bar for each minute.`,
		Example: app.Examples("Is it busy?", "vcnctl top mine", "The node that writes most, over a minute", "vcnctl top mine --once --every 1m --sort write",
			"Was it busy lately?", "vcnctl top mine --history", "Idle workers, for a script", `vcnctl top mine -o json | jq -r '.nodes[] | select(.cpuPercent != null and .cpuPercent < 5).name'`),
		Args: app.ExactArgs(1, "a CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if err := f.check(); err != nil {
				return err
			}
			if f.history || f.day {
				return topHistory(ctx, a, args[0], f.day)
			}
			return top(ctx, a, args[0], f)
		}),
	}
	fl := c.Flags()
	fl.StringVar(&f.sort, "sort", f.sort, "column to sort by: "+strings.Join(topSorts(), ", "))
	fl.Var(&f.every, "every", "time between two looks, 1s to 1h")
	fl.BoolVar(&f.once, "once", false, "print once, also on a terminal")
	fl.BoolVar(&f.history, "history", false, "print the load of the last 30 minutes")
	fl.BoolVar(&f.day, "day", false, "print the load of the last day")
	c.MarkFlagsMutuallyExclusive("history", "day", "sort")
	c.MarkFlagsMutuallyExclusive("history", "day", "every")
	_ = c.RegisterFlagCompletionFunc("sort", cobra.FixedCompletions(topSorts(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

func (f topFlags) check() error {
	var errs []api.FieldError
	if topColumnOf(f.sort) < 0 {
		errs = append(errs, api.FieldError{Field: "--sort", Value: f.sort, Want: strings.Join(topSorts(), ", ")})
	}
	if every := time.Duration(f.every); every < topEveryMin || every > topEveryMax {
		errs = append(errs, api.FieldError{Field: "--every", Value: f.every.String(), Want: "1s to 1h"})
	}
	if len(errs) > 0 {
		return app.Usage("invalid flag value", "Try: vcnctl top --help", errs...)
	}
	return nil
}

func top(ctx context.Context, a *app.App, ref string, f topFlags) error {
	return a.WithClient(ctx, func(c *client.Client) error {
		done := a.Patience("the cluster's hosts")
		first, err := c.Usage(ctx, ref, client.UsageQuery{})
		done()
		if err != nil {
			return err
		}
		var m topMeter
		view := m.take(first)
		if _, live := app.Terminal(a.Stdout); live && !f.once && a.Flags.Output == app.OutputTable {
			return topLive(ctx, a, c, &m, view, f)
		}
		if !pause.For(ctx, time.Duration(f.every)) {
			return context.Cause(ctx)
		}
		second, err := c.Usage(ctx, first.ID, client.UsageQuery{})
		if err != nil {
			return err
		}
		view = m.take(second)
		view.sort(f.sort)
		return a.Print(view, func() {
			width := 0
			if fd, ok := app.Terminal(a.Stdout); ok {
				width, _ = app.ScreenSize(fd)
			}
			fmt.Fprintln(a.Stdout, strings.Join(append(view.lines(width), view.warnings()...), "\n"))
		})
	})
}

// topView is what the nodes of a cluster use.
type topView struct {
	ID    string    `json:"id"`
	Name  string    `json:"name"`
	Total topNode   `json:"total"`
	Nodes []topNode `json:"nodes"`

	FileSystems []api.FileSystem `json:"fileSystems,omitempty"`
}

// topNode is what one node uses, or all. Without rates nothing is known yet.
type topNode struct {
	Name            string `json:"name,omitempty"`
	Host            string `json:"host,omitempty"`
	State           string `json:"state,omitempty"`
	Message         string `json:"message,omitempty"`
	CPUs            int    `json:"cpus,omitempty"`
	MemoryBytes     int64  `json:"memoryBytes,omitempty"`
	MemoryUsedBytes *int64 `json:"memoryUsedBytes,omitempty"`
	*api.Rates
	Fullest     *api.FileSystem `json:"fullest,omitempty"`
	DiskWarning string          `json:"diskWarning,omitempty"`
	place       int             // in the cluster
}

// topMeter makes rates of counters. It remembers the last look at each node.
type topMeter struct{ last map[string]topLook }

type topLook struct {
	api.Counters
	rates *api.Rates
}

// take returns what the nodes used since the last look.
func (m *topMeter) take(u api.Usage) topView {
	v := topView{ID: u.ID, Name: u.Name, Nodes: make([]topNode, len(u.Nodes)), FileSystems: u.FileSystems}
	looks := make(map[string]topLook, len(u.Nodes))
	fullest := u.Fullest()
	for i, n := range u.Nodes {
		out := topNode{Name: n.Name, Host: n.Host, State: n.State, Message: n.Message, Fullest: fullest[n.Name], DiskWarning: n.DiskWarning, place: i}
		if c := n.Counters; c != nil {
			out.CPUs, out.MemoryBytes, out.MemoryUsedBytes = c.CPUs, c.MemoryBytes, c.MemoryUsedBytes
			before := m.last[n.Name]
			out.Rates = c.Since(before.Counters)
			if c.Time.Equal(before.Time) {
				out.Rates = before.rates // the host has not read them anew
			}
			looks[n.Name] = topLook{*c, out.Rates}
		}
		v.Nodes[i] = out
	}
	m.last = looks
	v.Total = totalOf(v.Nodes)
	return v
}

// totalOf sums up what is known. Its percentage is of the cores of the nodes that have one.
func totalOf(nodes []topNode) topNode {
	var t topNode
	cores := 0
	for _, n := range nodes {
		t.CPUs += n.CPUs
		t.MemoryBytes += n.MemoryBytes
		if n.MemoryUsedBytes != nil {
			if t.MemoryUsedBytes == nil {
				t.MemoryUsedBytes = new(int64)
			}
			*t.MemoryUsedBytes += *n.MemoryUsedBytes
		}
		r := n.Rates
		if r == nil {
			continue
		}
		if t.Rates == nil {
			t.Rates = &api.Rates{}
		}
		cores += n.CPUs
		t.CPUPercent += r.CPUPercent * float64(n.CPUs)
		t.CPUWaitPercent += r.CPUWaitPercent * float64(n.CPUs)
		t.DiskReadBytes += r.DiskReadBytes
		t.DiskWrittenBytes += r.DiskWrittenBytes
		t.DiskReads += r.DiskReads
		t.DiskWrites += r.DiskWrites
		t.ReceivedBytes += r.ReceivedBytes
		t.SentBytes += r.SentBytes
	}
	if cores > 0 {
		t.CPUPercent /= float64(cores)
		t.CPUWaitPercent /= float64(cores)
		for _, v := range []*float64{&t.CPUPercent, &t.CPUWaitPercent, &t.DiskReadBytes, &t.DiskWrittenBytes, &t.DiskReads, &t.DiskWrites, &t.ReceivedBytes, &t.SentBytes} {
			*v = math.Round(*v*100) / 100
		}
	}
	return t
}
