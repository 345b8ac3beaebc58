package webui_test

import (
	"fmt"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// usedStage has projects p0, p1 and so on, with usage in so many past months.
func usedStage(t testing.TB, projects, months int) *stage {
	s := newStage(t, controltest.Options{})
	var names []string
	for i := range projects {
		names = append(names, fmt.Sprint("p", i))
		s.Apply(fsm.ProjectSet{Project: model.Project{Name: names[i]}})
	}
	s.FillUsage(names, months)
	return s
}

// monthsAgo returns the first day of an earlier month.
func monthsAgo(n int) time.Time {
	now := time.Now().UTC()
	return time.Date(now.Year(), now.Month()-time.Month(n), 1, 0, 0, 0, 0, time.UTC)
}

func TestUsagePageDrawsListsAndDownloads(t *testing.T) {
	s := usedStage(t, 2, 6)
	v, last := s.visitor(s.token("p0")), monthsAgo(1)
	page := v.get("/usage?by=cluster&until=" + last.Format("2006-01"))
	page.wants(t, "Core hours by day", "standing", "data (volume)", "Download CSV", "vcnctl usage --from "+last.Format(time.DateOnly))
	if bars := strings.Count(page.text, "core hours booked"); bars != last.AddDate(0, 1, -1).Day() || page.has("<td>p1</td>") {
		t.Errorf("%d days are drawn, or another project is shown", bars)
	}
	v.get("/usage?by=day&from="+monthsAgo(6).Format(time.DateOnly)).wants(t, "Core hours by month", "has sums of months")
	v.get("/usage?until=2001-01").wants(t, "Nothing was booked")
	file := v.get("/usage/download?format=focus")
	if !strings.HasPrefix(file.text, "\uFEFFBillingAccountId,") || file.has("\np1,") || file.header.Get("Content-Disposition") != `attachment; filename="usage-focus.csv"` {
		t.Errorf("the download is %v: %.300s", file.header, file.text)
	}
	if page := v.get("/usage?from=soon"); page.status != 422 {
		t.Errorf("a wrong day is answered with %d", page.status)
	}
}

// BenchmarkUsage asks for the last month of 1 000 projects with 20 000 people and three years of usage,
// through the client. cpu-ms/op is of client and server; snapshot-MB and heap-MB are of the whole state.
func BenchmarkUsage(b *testing.B) {
	projects := 1000
	if testing.Short() {
		projects = 10
	}
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc) / 1e6
	}
	cpu := func() time.Duration {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	before := heap()
	s := usedStage(b, projects, 36)
	used := heap() - before
	var snapshot strings.Builder
	if err := s.FSM.View().WriteSnapshot(&snapshot); err != nil {
		b.Fatal(err)
	}
	size, month := float64(snapshot.Len())/1e6, monthsAgo(1).Format("2006-01")
	run := func(name string, ask func() (int, error)) {
		b.Run(name, func(b *testing.B) {
			began := cpu()
			for b.Loop() {
				if n, err := ask(); err != nil || n == 0 {
					b.Fatal(n, err)
				}
			}
			b.ReportMetric(float64((cpu()-began).Milliseconds())/float64(b.N), "cpu-ms/op")
			b.ReportMetric(size, "snapshot-MB")
			b.ReportMetric(used, "heap-MB")
		})
	}
	for _, by := range []string{api.LedgerByProject, api.LedgerByPerson, api.LedgerByCluster, api.LedgerByDay} {
		run(by, func() (int, error) {
			r, err := s.api.Ledger(b.Context(), api.LedgerRequest{Until: month, By: by})
			return len(r.Rows), err
		})
	}
	run("focus", func() (int, error) {
		text, err := s.api.ExportLedger(b.Context(), api.LedgerRequest{Until: month}, api.LedgerFOCUS)
		return strings.Count(text, "\n") - 1, err
	})
	run("project-list", func() (int, error) {
		list, err := s.api.ListProjects(b.Context())
		return len(list), err
	})
}
