package monitor

import (
	"testing"
	"time"

	"vcn/api"
)

func TestRatesAreOfOneMachineOnly(t *testing.T) {
	at := func(seconds int, cpu float64) api.Counters {
		return api.Counters{Time: testNow.Add(time.Duration(seconds) * time.Second), Started: testNow, CPUs: 2, CPUSeconds: cpu, DiskReadBytes: int64(cpu) << 10}
	}
	var m topMeter
	look := func(c *api.Counters) topNode {
		return m.take(api.Usage{Nodes: []api.NodeUsage{{Name: "compute-0", Counters: c}}}).Nodes[0]
	}
	check := func(what string, c api.Counters, want float64) {
		t.Helper()
		n := look(&c)
		switch {
		case want < 0 && n.Rates != nil:
			t.Errorf("%s: %+v, want none", what, *n.Rates)
		case want >= 0 && (n.Rates == nil || n.CPUPercent != want):
			t.Errorf("%s: %+v, want %v percent", what, n.Rates, want)
		}
	}
	check("the first look", at(10, 100), -1)
	check("four of eight seconds", at(14, 104), 50)
	check("the same reading again", at(14, 104), 50)
	check("all the time, and measured a little later", at(15, 106.1), 100)
	anew := at(20, 3)
	anew.Started = testNow.Add(time.Minute)
	check("another machine", anew, -1)
	look(nil) // its host was silent
	check("after a pause", at(30, 3), -1)
}
