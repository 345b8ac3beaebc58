package control_test

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

// BenchmarkRoom asks the calendar of BenchmarkCalendar for what it does not have, as it is
// and with promises moved: what looking for them adds to a refusal. Of reserves the
// sizes are chosen around what just fits, where it looks longest. refused and moved are shares.
func BenchmarkRoom(b *testing.B) {
	hosts := 1000
	if testing.Short() {
		hosts = 100 // all that is wide is hopeless then
	}
	c := newCalendar(b, hosts, 10*hosts, wide)
	ask := func(workers, cores int, length time.Duration) func(i int) api.Spec {
		return func(i int) api.Spec {
			s := controltest.Spec("room", workers+i%20)
			s.Workers[0].CPUs = cores
			s.Slot = api.Slot{Start: c.day.Add(time.Duration(c.rng.IntN(calendarHours/2)) * time.Hour).Format(time.RFC3339), For: api.FormatDuration(length)}
			return s
		}
	}
	for _, k := range []struct {
		name string
		spec func(i int) api.Spec
	}{
		{"8h/wide", ask(160, 14, 8*time.Hour)}, {"8h/hopeless", ask(220, 14, 8*time.Hour)}, {"8h/one", ask(1, 16, 8*time.Hour)},
		{"2d/few", ask(1, 14, 48*time.Hour)}, {"2d/half", ask(60, 9, 48*time.Hour)}, {"2w/few", ask(1, 14, 14*24*time.Hour)},
	} {
		b.Run(k.name+"/asis", func(b *testing.B) {
			refused, i := 0, 0
			for b.Loop() {
				if control.FitsAsItIs(c.Control, k.spec(i)) != nil {
					refused++
				}
				i++
			}
			b.ReportMetric(float64(refused)/float64(i), "refused")
		})
		b.Run(k.name+"/moving", func(b *testing.B) {
			refused, moved, i := 0, 0, 0
			var worst, all time.Duration // of refusals
			cpu := cpuTime(b)
			for b.Loop() {
				begin := time.Now()
				n, err := control.FitsMoving(c.Control, k.spec(i))
				if err != nil {
					took := time.Since(begin)
					refused, worst, all = refused+1, max(worst, took), all+took
				}
				if n > 0 {
					moved++
				}
				i++
			}
			b.ReportMetric(float64(refused)/float64(i), "refused")
			b.ReportMetric(float64(moved)/float64(i), "moved")
			b.ReportMetric(float64((cpuTime(b)-cpu).Microseconds())/1000/float64(i), "cpu-ms/op")
			b.ReportMetric(float64(worst.Microseconds())/1000, "refusal-max-ms")
			b.ReportMetric(float64(all.Microseconds())/1000/float64(max(refused, 1)), "refusal-ms")
		})
	}
	c.runs(b)
}

// runs extends one of ten nodes that runs, by some weeks.
func (c *calendar) runs(b *testing.B) {
	spec := controltest.Spec("runs", 9)
	spec.Workers[0].CPUs = 4
	res, err := c.Control.Reserve(b.Context(), caller.Caller{Token: "op"}, spec)
	if err != nil {
		b.Fatal(err)
	}
	for _, days := range []int{1, 3, 21} {
		b.Run(fmt.Sprintf("extend/days=%d", days), func(b *testing.B) {
			refused := 0
			ch := api.Change{Extend: new(fmt.Sprintf("%dd", days))}
			n := 0
			for b.Loop() {
				if _, err := c.Control.PlanChange(b.Context(), caller.Caller{Grants: operators}, res.ID, ch, ""); err != nil {
					refused++
				}
				n++
			}
			b.ReportMetric(float64(refused)/float64(n), "refused")
		})
	}
}
