package agent

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/test/refsite"
)

// timeFor returns how long some bytes take at a rate.
func timeFor(bytes, bytesPerSecond int64) time.Duration {
	return time.Duration(bytes/bytesPerSecond) * time.Second
}

func TestReferenceSiteStepsHaveTimeForItsSizes(t *testing.T) {
	n := model.NodeWork{Reservation: "res-1", Node: "compute-0", Generation: 1, Run: true, Imported: true, MemoryBytes: refsite.WorkerMemoryBytes}
	in := diffInput{now: time.Now(), ranAt: map[string]time.Time{}}
	in.seen.networks, in.seen.volumes = map[int]hostops.Network{n.VLAN: {Healthy: true}}, map[string]hostops.Volume{n.Disks()[0].Volume: {}}
	start := diffStart(in, n, action{})
	if need, has := timeFor(n.MemoryBytes, 1<<30), poolLimits[start.pool].timeMax; start.run == nil || has < need {
		t.Errorf("the step %q has %s, and clearing the memory may take %s", start.what, has, need)
	}
	if need, has := timeFor(int64(api.VolumeSizeLimit), 10<<20), poolLimits[copySteps].timeMax; has < need {
		t.Errorf("a copy has %s, and the largest volume may take %s", has, need)
	}
}
