package control_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/guptarohit/asciigraph"
	"golang.org/x/sys/unix"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	amounts "vcn/internal/calendar"
	"vcn/internal/caller"
)

// calendarHosts are the sizes, evenly spaced on a logarithmic scale. A short run has the first.
var calendarHosts = []int{100, 1000, 10_000}

// BenchmarkCalendar asks a full calendar when something could be had, admits
// reservations to it, and looks at all bookings once, as a system without an
// index would for each question. The calendar is filled with dates of a month, past
// the planner: state is what counts here.
//
//	when    Control.Offers, which holds nothing: every kind that there is. Most of
//	        these questions ask for more nodes than a subnet of /24 has addresses for
//	reserve Reserve, planned, encoded and applied; it is released again outside of the time
//	scan    one walk over View.Bookings, in the same run
//	projects when and reserve again, after each of the 1 000 projects has got its limits. The
//	        requests are the same, so -benchtime with a count compares like with like
//
// Processor time stands beside the wall clock, which says little on a busy machine: of each
// question that of its own thread (cpu-p99-ms), and the mean with garbage collection (cpu-ms/op).
// state-MB is the heap after the calendar was made, less that before. In the end it
// plots how the times grow with the calendar.
func BenchmarkCalendar(b *testing.B) {
	grown, sizes := growth{}, calendarHosts
	if testing.Short() {
		sizes = sizes[:1]
	}
	for _, hosts := range sizes {
		b.Run(fmt.Sprintf("hosts=%d/reservations=%d", hosts, 10*hosts), func(b *testing.B) {
			before := heap()
			c := newCalendar(b, hosts, 10*hosts, wide)
			used := heap() - before
			b.Run("when", func(b *testing.B) {
				c.whens(b, min(hosts*9/10, 1000))
				b.ReportMetric(float64(used)/1e6, "state-MB")
				grown.note(b, "when", hosts)
			})
			b.Run("reserve", func(b *testing.B) {
				c.reserves(b)
				grown.note(b, "reserve", hosts)
			})
			b.Run("scan", func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					c.scan(b)
				}
				grown.note(b, "scan", hosts)
			})
			b.Run("projects", func(b *testing.B) {
				c.limitProjects()
				c.reserve(b) // the inventory is there again
				b.Run("when", func(b *testing.B) { c.whens(b, min(hosts*9/10, 1000)) })
				b.Run("reserve", c.reserves)
			})
		})
	}
	grown.plot()
}

// growth is the mean time of each operation by hosts.
type growth map[string]map[int]time.Duration

func (g growth) note(b *testing.B, what string, hosts int) {
	if g[what] == nil {
		g[what] = map[int]time.Duration{}
	}
	g[what][hosts] = b.Elapsed() / time.Duration(b.N)
}

// plot draws both axes by decades: a line at 45 degrees is a time in proportion to the
// calendar.
func (g growth) plot() {
	const perDecade = 12 // columns; a row is as high as two are wide
	var lines [][]float64
	low, high := math.Inf(1), math.Inf(-1)
	last := func(what string) float64 { return g[what][slices.Max(slices.Collect(maps.Keys(g[what])))].Seconds() }
	names := slices.SortedFunc(maps.Keys(g), func(a, b string) int { return cmp.Compare(last(b), last(a)) })
	for _, name := range names {
		var line []float64
		for _, hosts := range slices.Sorted(maps.Keys(g[name])) {
			line = append(line, math.Log10(g[name][hosts].Seconds()*1000))
		}
		if len(line) < len(calendarHosts) {
			return // only some were asked for
		}
		lines, low, high = append(lines, line), min(low, slices.Min(line)), max(high, slices.Max(line))
	}
	low, high = math.Floor(low), math.Ceil(high)
	decades := func(unit string) func(float64) string {
		return func(v float64) string {
			if math.Abs(v-math.Round(v)) > 0.01 {
				return ""
			}
			return fmt.Sprintf("%.6g %s", math.Pow(10, math.Round(v)), unit)
		}
	}
	fmt.Println(asciigraph.PlotMany(lines, asciigraph.Width(2*perDecade), asciigraph.Height(int(high-low)*perDecade/2),
		asciigraph.LowerBound(low), asciigraph.UpperBound(high), asciigraph.YAxisValueFormatter(decades("ms")),
		asciigraph.XAxisRange(2, 4), asciigraph.XAxisTickCount(3), asciigraph.XAxisValueFormatter(decades("hosts")),
		asciigraph.Caption("at the right, from above: "+strings.Join(names, ", "))))
}

// BenchmarkWhenRefusedByHosts is BenchmarkCalendar's when where hosts decide, not
// addresses: subnets are of /20, and the questions are for up to nine tenths of the
// hosts, of which about a fifth is free for all of a slot. So most are refused, and all kinds
// of offers are looked for, to the end of the calendar. (A fifth of 10 000 hosts is more
// than one may ask for.)
func BenchmarkWhenRefusedByHosts(b *testing.B) {
	hosts := 1000
	if testing.Short() {
		hosts = 100
	}
	b.Run(fmt.Sprintf("hosts=%d/reservations=%d", hosts, 10*hosts), func(b *testing.B) {
		pools := wide
		pools.SubnetBits = 20
		c := newCalendar(b, hosts, 10*hosts, pools)
		b.Run("when", func(b *testing.B) { c.whens(b, hosts*9/10) })
	})
}

// calendarProjects returns the projects that share the calendar. The first one asks.
func calendarProjects() []string {
	names := []string{"studio"}
	for i := 1; i < 1000; i++ {
		names = append(names, fmt.Sprint("project-", i))
	}
	return names
}

// limitProjects gives each project a quota with a period, two budgets, 20 people and three years of usage.
// The limits refuse none of the requests.
func (c *calendar) limitProjects() {
	q := api.Quota{Cores: new(20_000), Memory: new(100 * api.TiB), Storage: new(100 * api.TiB), Clusters: new(100), Longest: "30d", Ahead: "180d",
		Periods: []api.QuotaPeriod{{Name: "course", From: c.day.AddDate(0, 0, 7).Format(time.DateOnly), Until: c.day.AddDate(0, 0, 14).Format(time.DateOnly), Cores: new(40_000)}}}
	budgets := []api.Budget{{Hours: 1e8, Per: api.PerMonth}, {Resource: api.BudgetStorage, Hours: 1e10, Per: api.PerYear}}
	for _, name := range calendarProjects() {
		old, _ := c.FSM.View().Project(name)
		c.Apply(fsm.ProjectSet{Project: model.Project{Name: name, Quota: q, Budgets: budgets}, Was: old.Modified})
	}
	c.FillUsage(calendarProjects(), 36)
}

// rewind makes the next requests the same as those after the last rewind.
func (c *calendar) rewind() {
	c.rng = rand.New(rand.NewPCG(1, 2))
	runtime.GC()
}

// reserves books clusters, and releases each again outside of the time.
func (c *calendar) reserves(b *testing.B) {
	c.rewind()
	b.ReportAllocs()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var cpu time.Duration
	for b.Loop() {
		used := threadTime(b)
		id := c.reserve(b)
		cpu += threadTime(b) - used
		b.StopTimer()
		if _, err := c.Control.Release(b.Context(), caller.Caller{Name: "op"}, id); err != nil {
			b.Fatal(err)
		}
		b.StartTimer()
	}
	b.ReportMetric(cpu.Seconds()*1000/float64(b.N), "cpu-ms/op")
}

// whens asks for 1 to most workers.
func (c *calendar) whens(b *testing.B, most int) {
	c.rewind()
	b.ReportAllocs()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var took, own []time.Duration
	cpu := cpuTime(b)
	for b.Loop() {
		start, used := time.Now(), threadTime(b)
		c.when(b, most)
		took, own = append(took, time.Since(start)), append(own, threadTime(b)-used)
	}
	b.ReportMetric(float64((cpuTime(b)-cpu).Microseconds())/1000/float64(len(took)), "cpu-ms/op")
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2].Microseconds())/1000, "p50-ms")
	b.ReportMetric(float64(took[len(took)*99/100].Microseconds())/1000, "p99-ms")
	slices.Sort(own)
	b.ReportMetric(float64(own[len(own)*99/100].Microseconds())/1000, "cpu-p99-ms")
}

// threadTime is the processor time that this thread has used so far.
func threadTime(b *testing.B) time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		b.Fatal(err)
	}
	return time.Duration(t.Nano())
}

func heap() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

type calendar struct {
	*controltest.Rig
	rng *rand.Rand
	n   int
	day time.Time
}

const calendarHours = 30 * 24

// newCalendar books clusters of a frontend and nine workers for four hours somewhere in a
// month, on hosts chosen by chance, where there is room.
func newCalendar(b *testing.B, hosts, reservations int, pools fsm.Pools) *calendar {
	b.Helper()
	c := &calendar{rng: rand.New(rand.NewPCG(uint64(hosts), 7)), day: time.Now().UTC().Truncate(time.Hour).Add(24 * time.Hour)}
	c.Rig = controltest.New(b, controltest.Options{Hosts: hosts, CPUs: 16, Pools: pools})
	probe := controltest.Spec("probe", 9)
	sample, err := c.Control.Reserve(b.Context(), caller.Caller{Token: "op"}, func() api.Spec { probe.Slot = c.slot(); return probe }())
	if err != nil {
		b.Fatal(err)
	}
	c.Fill(sample, c.rng, c.day, calendarHours, reservations, calendarProjects()...)
	c.reserve(b) // the inventory is there
	return c
}

func (c *calendar) slot() api.Slot {
	return api.Slot{Start: c.day.Add(time.Duration(c.rng.IntN(calendarHours-48)) * time.Hour).Format(time.RFC3339), For: "8h"}
}

func (c *calendar) reserve(b *testing.B) string {
	c.n++
	spec := controltest.Spec(fmt.Sprintf("n%d", c.n), 9)
	spec.Slot = c.slot()
	r, err := c.Control.Reserve(b.Context(), caller.Caller{Token: "op"}, spec)
	if err != nil {
		b.Fatal(err)
	}
	return r.ID
}

// when asks for what may be there, later, fewer, shorter or split.
func (c *calendar) when(b *testing.B, most int) {
	spec := controltest.Spec("when", 1+c.rng.IntN(most))
	spec.Workers[0].CPUs = 14
	spec.Slot = c.slot()
	_, err := c.Control.Offers(b.Context(), caller.Caller{Token: "op"}, api.OfferRequest{Spec: spec, WorkersMin: 1, LengthMin: "1h", Split: true, Hold: "0s"})
	if err != nil {
		b.Fatal(err)
	}
}

// scan sums what is booked of every host at one instant, the least that a question costs
// without an index.
func (c *calendar) scan(b *testing.B) {
	at := c.day.Add(time.Duration(c.rng.IntN(calendarHours-48)) * time.Hour)
	cores := map[string]int{}
	for _, k := range c.FSM.View().Bookings() {
		if !k.From.After(at) && k.Until.After(at) {
			cores[k.Host] += int(k.Amounts[amounts.Cores])
		}
	}
	if len(cores) > len(c.FSM.View().Hosts())+1 {
		b.Fatal("more hosts than there are")
	}
}
