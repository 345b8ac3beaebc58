package webui_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/fsm"
	"vcn/internal/caller"
)

// BenchmarkPages serves the pages of the full site, and those of the largest one. Bytes are those on the wire,
// compressed where browsers get them so.
func BenchmarkPages(b *testing.B) {
	b.Run("site=full", benchmarkFullSite)
	b.Run("site=largest", benchmarkLargestSite)
}

// benchmarkFullSite serves each main page to an operator and to a researcher.
func benchmarkFullSite(b *testing.B) {
	s := newFullSite(b, unlimitedRate)
	for _, role := range []string{"operator", "researcher"} {
		v := s.visitor(s.tokens()[role])
		for _, page := range append(mainPages(role), "/clusters?state=all&sort=-cost") {
			b.Run(role+"/"+pageName(page), func(b *testing.B) { v.benchmark(b, s.address(page)) })
		}
	}
}

func unlimitedRate(c *httpapi.Config) { c.Rate = httpapi.Rate{PerCaller: 1e6, PerAddress: 1e6} }

// benchmarkLargestSite serves the pages that grow with hosts and bookings, and beside them the JSON answer with all
// that is held of each host.
func benchmarkLargestSite(b *testing.B) {
	hosts := 1000
	if testing.Short() {
		hosts = 100
	}
	s := newStage(b, controltest.Options{Hosts: hosts, CPUs: 16, Pools: fsm.Pools{VLANFirst: 1, VLANLast: 4094, Subnets: "10.0.0.0/8", SubnetBits: 24,
		PublicFirst: "100.64.0.1", PublicLast: "100.127.255.254", PublicBits: 10, MACPrefix: "02:76:63"}})
	day := time.Now().UTC().Truncate(24 * time.Hour).Add(24 * time.Hour)
	probe := controltest.Spec("probe", 9)
	probe.Slot = api.Slot{Start: day.Add(time.Hour).Format(time.RFC3339), For: "8h"}
	sample, err := s.Control.Reserve(context.Background(), caller.Caller{Token: "op"}, probe)
	if err != nil {
		b.Fatal(err)
	}
	const hours = 30 * 24
	s.Fill(sample, rand.New(rand.NewPCG(7, 7)), day, hours, 10*hosts)
	v := s.visitor(s.Operator)
	from, until := day.Format(time.RFC3339), day.Add(hours*time.Hour).Format(time.RFC3339)
	for _, x := range []struct{ name, path string }{
		{"page=year", "/calendar?span=year"}, {"page=month", "/calendar?span=month"}, {"page=hosts", "/calendar?by=host"},
		{"page=reserve", "/reserve"}, {"clusters", "/clusters"}, {"clusters-by-cost", "/clusters?sort=-cost"}, {"hosts", "/hosts"},
		{"json", api.PathCalendar + "?from=" + from + "&until=" + until}, {"overview", api.PathOverview + "?from=" + from + "&until=" + until},
	} {
		b.Run(fmt.Sprintf("hosts=%d/%s", hosts, x.name), func(b *testing.B) { v.benchmark(b, x.path, "Authorization", "Bearer "+s.Operator) })
	}
}

// benchmark gets one address again and again. The first answer does not count, because it parses templates.
func (v *visitor) benchmark(b *testing.B, address string, header ...string) {
	header = append(header, "Accept-Encoding", "gzip")
	page := v.do(http.MethodGet, address, nil, header...)
	before := processorTime(b)
	for b.Loop() {
		if page = v.do(http.MethodGet, address, nil, header...); page.status != http.StatusOK {
			b.Fatalf("%s answers %d: %.500q", address, page.status, page.text)
		}
	}
	b.ReportMetric(float64(len(page.text))/1000, "kB")
	b.ReportMetric((processorTime(b)-before).Seconds()*1000/float64(b.N), "cpu-ms/op")
}

// processorTime returns what the process has used. Other work on the machine changes it far less than the clock's time.
func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
