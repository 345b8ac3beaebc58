package doctor_test

import (
	"strings"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/internal/vitals"
)

func TestADivergenceNamesTheHostsToRepair(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 5})
	for _, c := range []struct {
		name   string
		groups [][]string
		want   []string
		remedy string
	}{
		{
			"a follower", [][]string{{id(0), id(2)}, {id(1)}},
			[]string{"diverged h1: its control state differs from that of the majority (h0, h2) at Raft index 42, in these tables: hosts, tokens"},
			"run on it: systemctl stop vcnd; vcnd resync; systemctl start vcnd",
		},
		{
			"the leader and a follower", [][]string{{id(0), id(4)}, {id(1), id(2), id(3)}},
			[]string{"diverged h0: its control state differs", "diverged h4: its control state differs"},
			"repair the leader h0 first",
		},
		{
			"two halves", [][]string{{id(0), id(3)}, {id(1), id(2)}},
			[]string{"no majority agrees (h0, h3 against h1, h2) at Raft index 42"},
			"to keep the state of the leader h0, run on h1, h2, one host at a time",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			found := vitals.Vitals{Divergence: &vitals.Divergence{Index: 42, Groups: c.groups, Tables: []string{"hosts", "tokens"}}}
			s := well(rig)
			says(&s, 1, found) // a former leader
			wants(t, doctor.Examine(s))

			says(&s, 0, found)
			report := doctor.Examine(s)
			wants(t, report, c.want...)
			if !strings.Contains(strings.Join(report.Warnings, "\n"), c.remedy) {
				t.Errorf("the status warns %q, want %q", report.Warnings, c.remedy)
			}
		})
	}
}
