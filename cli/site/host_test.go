package site

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
)

func TestADrainSaysHowLongARestartTook(t *testing.T) {
	var out bytes.Buffer
	a := &app.App{Stdout: &out, Zone: time.UTC}
	drainTable(a, api.Drain{Host: "h1", Nodes: []api.DrainNode{{Node: "compute-1", Moves: true, Seconds: 31}}})
	if want := "compute-1 restarts elsewhere 31s"; !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("%q is missing in\n%s", want, out.String())
	}
}

// TestUpgradeFromTheFirstRelease asks a leader that does not say what is installed on hosts.
func TestUpgradeFromTheFirstRelease(t *testing.T) {
	hosts := []api.Host{{Name: "h1", Raft: "leader"}, {Name: "h2", Raft: "voter"}, {Name: "h3", Raft: "voter"}, {Name: "h4", Raft: "follower"}}
	for i := range hosts {
		hosts[i].Status, hosts[i].Version = "alive", "0.1"
	}
	hosts[3].Version = "0.2" // restarted already
	steps := upgradeSteps(hosts, "0.2", false)
	if len(steps) != 3 || steps[0].Host != "h2" || steps[2].Host != "h1" || !steps[0].ByHand {
		t.Fatalf("the steps are %+v", steps)
	}
	if steps[0].well(hosts, 1) {
		t.Error("a host that runs the old program counts as upgraded")
	}
	if hosts[1].Version = "0.2"; !steps[0].well(hosts, 1) {
		t.Error("a host that runs the new program does not count as upgraded")
	}
}
