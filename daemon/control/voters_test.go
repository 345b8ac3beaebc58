package control_test

import (
	"slices"
	"testing"

	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

func TestWhichVotersMayGoDown(t *testing.T) {
	type condition func(g *controltest.Gossip, host string)
	var (
		well     condition = func(*controltest.Gossip, string) {}
		dead     condition = func(g *controltest.Gossip, host string) { g.Set(host, model.HostDead) }
		blind    condition = func(g *controltest.Gossip, host string) { g.Set(host, control.StatusBlind) }
		stopping condition = func(g *controltest.Gossip, host string) { g.SetShutdown(host, vitals.StoppingNodes) }
		faulty   condition = func(g *controltest.Gossip, host string) { g.SetFault(host, "its target is silent", false) }
		behind   condition = func(g *controltest.Gossip, host string) { g.SetFault(host, "it cannot write", true) }
	)
	for _, tc := range []struct {
		name  string
		hosts []condition // the first three vote
		mayGo []int
	}{
		{"all are well", []condition{well, well, well}, []int{0, 1, 2}},
		{"one is dead, beside a host that does not vote", []condition{well, well, dead, well}, []int{2, 3}},
		{"one shuts down", []condition{well, well, stopping}, []int{2}},
		{"one has a fault", []condition{well, well, faulty}, []int{2}},
		{"one writes no log", []condition{well, well, behind}, []int{2}},
		{"two write no log", []condition{well, behind, behind}, []int{1, 2}},
		{"all have a fault, and write the log", []condition{faulty, faulty, faulty}, []int{0, 1, 2}},
		{"two are blind", []condition{well, blind, blind}, []int{1, 2}},
		{"one with a fault is needed, because another writes no log", []condition{well, faulty, behind}, []int{2}},
		{"one with a fault is needed, because another is dead", []condition{well, faulty, dead}, []int{2}},
		{"two voters never keep a majority", []condition{well, well}, []int{0, 1}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{Hosts: len(tc.hosts)})
			for i, set := range tc.hosts {
				set(r.Gossip, controltest.HostID(i))
			}
			for i := range tc.hosts {
				if why := r.Control.WhyVoterMustStay(controltest.HostID(i)); (why == "") != slices.Contains(tc.mayGo, i) {
					t.Errorf("host %d: %q; want that only the hosts %v may go down", i, why, tc.mayGo)
				}
			}
		})
	}
}
