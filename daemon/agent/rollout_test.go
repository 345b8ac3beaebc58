package agent

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestNodeFollowsItsClusterWithTheRollsOfItsOwnDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		before := r.host.Live(res, "frontend", "etc/hosts")
		as := r.grown(2, 1, 3)
		c := as.Clusters[res]
		for i := range as.Nodes {
			as.Nodes[i].Rolls = []string{"base"}
		}
		c.Packages = []string{"hello"}
		as.Clusters[res] = c
		r.peer.set(as)
		pass(time.Minute)
		if r.host.Live(res, "frontend", "etc/hosts") == before {
			t.Error("a node without the packages of its cluster does not learn of new workers")
		}
	})
}

func TestOnlyAFrontendCanSayThatItsDrainHasFailed(t *testing.T) {
	lines := readDrains([]string{"compute-0", "frontend"}, "compute-0 failed x\nfrontend failed No space\n")
	if lines["frontend"] != (drainLine{"failed", "No space"}) || lines["compute-0"].state != "unknown" {
		t.Errorf("%+v", lines)
	}
}
