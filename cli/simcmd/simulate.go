package simcmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/simulate"
	"vcn/cli/simulate/swf"
)

const simulateLong = `Answers "what if": replays requests against hosts and a policy of asking, with the
code that decides on the hosts, in virtual time. It says how many are accepted,
how long they wait, and how much of the hosts is used. Nothing is reserved.

The requests are the reservations there are and were, and those that were refused
for lack of room, each made when it was made (this wants an operator's token: a
project's shows only that project's, so that the hosts look emptier than they are).
With --trace they are the jobs of a trace in the Standard Workload Format, each a
cluster of a frontend and as many workers as its processors need. A trace that does
not say when it began begins at 2001-01-01T00:00Z, unless it has Unix times. Slurm
writes a trace, whose accounts are the groups and whose times count as UTC, with
  ` + swf.SacctCommand + `

With --clusters fixed the jobs of one group and day share a cluster that is as large
as the largest of them, and is released after the last. With --clusters elastic its
workers autoscale up to that size. Both count jobs, and print the core hours
that were booked beside those that jobs used.

With --clusters standing each group has one cluster for the whole trace, whose extra
workers may fill the site. Groups share them by --weights, within --extra-for and
--keep-free. With --clusters split each group has a fixed part of the site instead,
chosen with knowledge of the whole trace so that jobs wait little. A job that is wider
than that part runs on it for longer, which counts as waiting. Both also print the
waits and the core hours of each group.

The hosts are those there are, or those of --hosts, a file such as
  hosts:
  - {name: big, count: 20, classes: [compute], cpus: 64, memory: 256GiB}
  - {name: front, count: 2, classes: [gateway, storage], cpus: 16, memory: 64GiB, storage: 20TiB}
With --trace and --hosts nothing is asked over the network.

Policies: book asks once and takes no for an answer; wait books the first start
within --wait, or joins the waitlist; when takes the earliest offer within --wait.

--compare shows one more case beside the first, and may be repeated: it is made of
policy=, clusters=, weights=, extra-for=, keep-free=, scale=, hosts=, add= and name=,
with semicolons, and is otherwise as the flags say. A cluster that is held still runs
until its job ends or its slot does; one of the calendar until its slot does. Waiting
is what comes on top of provisioning, but for a job in a shared cluster.`

// simulateFlags are the flags of vcnctl simulate.
type simulateFlags struct {
	trace, hosts, policy string
	clusters, weights    string
	extraFor, keepFree   string
	scale                float64
	add, compare         []string
	wait, lead           time.Duration
	cpus, jobs           int
	memory               api.Quantity
	from, until, zone    string
	days                 bool
}

// Bounds and defaults of vcnctl simulate.
const (
	simulateWait = 24 * time.Hour
	// simulateTraceLead is the lead time of a trace's jobs, whose slots are made
	// longer by it.
	simulateTraceLead = 2 * time.Minute
	simulateCasesMax  = 16
	simulateFileMax   = 4 << 20
	// simulateGCPercent trades memory for time while a simulation runs. Nearly all that it
	// allocates is either short-lived or stays for simulated weeks.
	simulateGCPercent = 300
)

func Command(a *app.App) *cobra.Command {
	f := simulateFlags{wait: simulateWait}
	c := &cobra.Command{
		Use: "simulate", Short: "What if: replay a calendar or a trace against other hosts or policies", Long: simulateLong,
		Example: app.Examples(
			"The calendar, with half as many hosts again", "vcnctl simulate --compare scale=1.5",
			"Ten more machines, or a waitlist of two days", "vcnctl simulate --compare 'add=10:cpus=64,memory=256GiB,classes=compute' --compare policy=wait --wait 2d",
			"A trace on hosts that one might buy, offline", "vcnctl simulate --trace centre.swf.gz --hosts hosts.yaml --cpus-per-worker 16 --policy wait",
			"What autoscaling would save", "vcnctl simulate --trace centre.swf --hosts hosts.yaml --policy wait --clusters fixed --compare clusters=elastic",
			"A standing queue for each group, or a fixed part of the hosts", "vcnctl simulate --trace centre.swf --hosts hosts.yaml --clusters standing --compare clusters=split",
			"For a program", "vcnctl simulate --trace centre.swf --hosts hosts.yaml -o json | jq '.items[0].acceptance'"),
		Args: app.ExactArgs(0, "no arguments"),
	}
	fl := c.Flags()
	fl.StringVar(&f.trace, "trace", "", "replay this trace (SWF or sacct -P, also with gzip; - for stdin) instead of the calendar")
	fl.StringVar(&f.hosts, "hosts", "", "hosts from this file, YAML or JSON, instead of those there are")
	fl.Float64Var(&f.scale, "scale", 1, "so many times the hosts of each set of classes")
	fl.StringArrayVar(&f.add, "add", nil, "more hosts, as 10:cpus=64,memory=256GiB,classes=compute+storage,storage=4TiB; may be repeated")
	fl.StringVar(&f.policy, "policy", "book", "how requests are asked: book, wait or when")
	fl.StringVar(&f.clusters, "clusters", string(simulate.ClustersPerJob), "clusters for a trace: job, one for each; fixed or elastic, one for each group and day; standing or split, one for each group")
	fl.StringVar(&f.weights, "weights", "", "weights of groups that compete for extra workers, as group-6=3,group-75=2 (default: all alike)")
	app.LengthVar(fl, &f.extraFor, "extra-for", api.FormatDuration(simulate.ExtraForDefault), "the site's policy: how far ahead extra workers are booked, 10m-1y; 0s: until their slots end")
	fl.StringVar(&f.keepFree, "keep-free", api.FormatPercent(simulate.KeepFreeDefault), "the site's policy: part of the cores and memory that extra workers leave free, 0%-90%")
	fl.Var((*app.SpanValue)(&f.wait), "wait", "how long after its best start each request may begin, up to 1y")
	fl.Var((*app.SpanValue)(&f.lead), "lead", "lead time of every reservation (default 2m of a trace's, else by size)")
	fl.StringArrayVar(&f.compare, "compare", nil, "one more case, as 'scale=1.5;policy=wait'; may be repeated")
	fl.IntVar(&f.cpus, "cpus-per-worker", 1, "processors of a trace's job that share a worker")
	fl.Var((*app.QuantityValue)(&f.memory), "memory", "memory of each worker of a trace (default: as in the trace, or 1GiB a processor)")
	fl.IntVar(&f.jobs, "jobs", 0, "only so many jobs of the trace (default: all)")
	fl.StringVar(&f.from, "from", "", "only what came from then on, as 2030-12-01T09:00")
	fl.StringVar(&f.until, "until", "", "only what came before then")
	fl.StringVar(&f.zone, "zone", "", "IANA time zone of times without an offset (default: TZ, or this machine's)")
	fl.BoolVar(&f.days, "days", false, "show the use of each day too")
	c.RunE = a.Run(func(ctx context.Context, _ []string) error { return run(ctx, a, f, fl) })
	app.GroupFlags(c, app.CommonFlags("trace", "scale", "add", "hosts", "policy", "wait", "lead", "compare", "days"),
		app.FlagGroup{Title: "Jobs of a trace", Flags: []string{"clusters", "cpus-per-worker", "memory", "jobs"}},
		app.FlagGroup{Title: "Extra workers", Flags: []string{"weights", "extra-for", "keep-free"}},
		app.FlagGroup{Title: "Time", Flags: []string{"from", "until", "zone"}})
	return c
}

func run(ctx context.Context, a *app.App, f simulateFlags, set *pflag.FlagSet) error {
	options, cases, err := simulateCases(a, f, set)
	if err != nil {
		return err
	}
	if err := fetchHosts(ctx, a, cases); err != nil {
		return err
	}
	defer debug.SetGCPercent(debug.SetGCPercent(simulateGCPercent))
	var requests []simulate.Request
	if f.trace == "" {
		requests, err = calendarRequests(ctx, a, options)
	} else {
		requests, err = traceRequests(ctx, a, f.trace, options)
	}
	if err != nil {
		return simulateProblem(err)
	}
	reports, err := play(ctx, a, cases, requests, options.Lead)
	if err != nil {
		return simulateProblem(err)
	}
	return a.Print(api.List[simulate.Report]{Items: reports}, func() {
		header := []string{"CASE"}
		for _, c := range cases {
			header = append(header, app.OneLine(c.name))
		}
		fmt.Fprint(a.Stdout, app.RenderTable(header, reportRows(a, reports)))
		if slices.ContainsFunc(cases, func(c simulateCase) bool { return c.mode.Stand() }) {
			header[0] = "WAIT: MEDIAN, MEAN, 95%"
			fmt.Fprint(a.Stdout, "\n"+app.RenderTable(header, groupRows(reports, groupWaitText)))
			header[0] = "CORE HOURS USED"
			fmt.Fprint(a.Stdout, "\n"+app.RenderTable(header, groupRows(reports, groupUseText)))
		}
		if f.days {
			header[0] = "USE OF CORES"
			fmt.Fprint(a.Stdout, "\n"+app.RenderTable(header, dayRows(reports)))
		}
	})
}

// play runs every case and returns their reports. It says how many requests it played.
func play(ctx context.Context, a *app.App, cases []simulateCase, requests []simulate.Request, lead time.Duration) ([]simulate.Report, error) {
	reports := make([]simulate.Report, 0, len(cases))
	tell := simulateProgress(a, len(cases))
	took := time.Duration(0)
	for i, c := range cases {
		hosts, err := c.allHosts()
		if err != nil {
			return nil, err
		}
		s := simulate.Scenario{Name: c.name, Hosts: hosts, Lead: lead, Policy: c.policy, Mode: c.mode, Requests: requests,
			ExtraFor: c.extraFor, KeepFree: c.keepFree, Weights: c.weights}
		report, err := simulate.Run(ctx, s, func(p simulate.Progress) { tell(i+1, p) })
		if err != nil {
			return nil, err
		}
		took += report.Took
		reports = append(reports, report)
	}
	total := len(requests) * len(cases)
	a.Note("simulated %s in %s (%.0f a second)", wording.Count(total, "request"), took.Round(time.Millisecond), float64(total)/max(took.Seconds(), 1e-9))
	return reports, nil
}

// simulateProgress returns a function that says how far a case, counted from 1, is. It
// speaks only when nothing was said for a while.
func simulateProgress(a *app.App, cases int) func(number int, p simulate.Progress) {
	began := a.Now()
	told := began
	return func(number int, p simulate.Progress) {
		now := a.Now()
		if now.Sub(told) < a.PatienceAfter {
			return
		}
		told = now
		a.Note("case %d of %d: %d of %d requests, at %s (%s)", number, cases, p.Done, p.Total, a.ClockTime(p.At), wording.Elapsed(now.Sub(began)))
	}
}

// openTrace opens a file, or stdin.
func openTrace(ctx context.Context, a *app.App, path string) (io.Reader, func(), error) {
	if path == "-" {
		return untilDone{ctx, a.Stdin}, func() {}, nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, nil, app.Usage("cannot read the trace: "+err.Error(), "Check the path after --trace")
	}
	return untilDone{ctx, file}, func() { file.Close() }, nil
}

// untilDone reads until a context ends.
type untilDone struct {
	ctx context.Context
	in  io.Reader
}

func (r untilDone) Read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.in.Read(b)
}
