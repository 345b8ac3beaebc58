package control_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

// BenchmarkGrowSeries plans more workers for 80 dates, on three hosts with 3 000 other bookings. Small workers fit.
// For larger ones, bookings have to move. Of the largest, most dates are refused after a search for moves.
func BenchmarkGrowSeries(b *testing.B) {
	r := controltest.New(b, controltest.Options{})
	who := caller.Caller{Token: "op", Grants: operators}
	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 7)
	one := controltest.Spec("sample", 1)
	one.Slot = api.Slot{Start: day.AddDate(0, 0, -2).Format(time.RFC3339), For: "4h"}
	sample, err := r.Control.Reserve(b.Context(), who, one)
	if err != nil {
		b.Fatal(err)
	}
	spec := controltest.Spec("lab", 1)
	spec.Slot = api.Slot{Start: day.Format("2006-01-02T15:04"), For: "2h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=80"}
	_, series, err := r.Control.ReserveSeries(b.Context(), who, spec, false, false)
	if err != nil {
		b.Fatal(err)
	}
	r.Fill(sample, rand.New(rand.NewPCG(1, 2)), day, 8000, 3000)
	for _, k := range []struct{ workers, cores int }{{2, 1}, {2, 12}, {3, 10}, {9, 4}} {
		b.Run(fmt.Sprintf("workers=%d/cores=%d", k.workers, k.cores), func(b *testing.B) {
			change := api.Change{Workers: map[string]int{"compute": k.workers}, Shapes: map[string]api.NodeShape{"compute": {CPUs: k.cores}}}
			b.ReportAllocs()
			var res api.SeriesResult
			cpu := cpuTime(b)
			for b.Loop() {
				if res, err = r.Control.ChangeSeries(b.Context(), who, series.ID, change, true); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64((cpuTime(b)-cpu).Milliseconds())/float64(b.N), "cpu-ms/op")
			b.ReportMetric(float64(len(res.Missing)), "refused")
		})
	}
}

// BenchmarkFullProject books small series until the project's records reach the default limit.
func BenchmarkFullProject(b *testing.B) {
	for b.Loop() {
		r, empty := controltest.New(b, controltest.Options{}), heap()
		day, bookings := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 7), 0
		for n := 0; r.FSM.RecordSizes("studio").Total() < int64(api.PolicyRecordsDefault); n++ {
			spec, start := controltest.Spec(fmt.Sprint("s", n), 1), day.AddDate(0, 0, n/24*100).Add(time.Duration(n%24)*time.Hour)
			spec.Slot = api.Slot{Start: start.Format("2006-01-02T15:04"), For: "1m", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=100"}
			if _, err := bookCourse(b.Context(), r, spec); err != nil {
				b.Fatal(err)
			}
			bookings += 100
		}
		b.ReportMetric(float64(bookings), "bookings")
		b.ReportMetric(float64((heap()-empty)>>20), "heap-MiB")
		runtime.KeepAlive(r)
	}
}
