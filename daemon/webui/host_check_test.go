package webui_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func TestAHostsPageShowsStartsAndStopsItsCheck(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.checks.Lead(t)
	v := s.visitor(s.Operator)
	v.get("/hosts/h1").wants(t, "A check tries", "vcnctl host check h1")
	s.Apply(fsm.HostCheckNote{Host: controltest.HostID(1), Check: api.HostCheck{State: api.CheckFailed, Time: time.Now(),
		Passed: []string{"all else"}, Skipped: []string{"a part"}, Notes: []string{"a note"}, Problems: []api.Finding{{Problem: "VLAN 137 does not pass", Remedy: "look"}},
		Figures: []api.CheckFigure{{Kind: api.FigureMemory, Node: 9, Host: 10}},
		Link:    &api.CheckLink{Peer: "h2", Streams: 1, Workers: api.LinkFigures{LatencyNanoseconds: 31400}}}})
	v.post("/hosts/h1/check", nil)
	v.get("/hosts/h1").wants(t, "Stop the check")
	v.post("/hosts/h1/check/"+s.checks.Checks()[0].ID+"/end", nil)
	for ; s.checks.Checks()[0].State == api.CheckRunning; time.Sleep(20 * time.Millisecond) {
		s.SettleOnce()
	}
	v.get("/hosts/h1").wants(t, "VLAN 137 does not pass. Look.", "All else", "It skipped a part", "a note", "memory, MiB/s", "0.90", "latency to a worker on h2, µs", "31.4")
}
