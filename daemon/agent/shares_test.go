package agent

import (
	"strings"
	"testing"
	"testing/synctest"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops/fake"
)

// withShare is a cluster with the share genomes.
func (r *rig) withShare(index uint64) model.Assignment {
	as := r.cluster(index, 1)
	c := as.Clusters[as.Nodes[0].Reservation]
	c.Shares = []api.ShareMount{{Name: "genomes", Mount: "/data"}}
	as.Clusters[as.Nodes[0].Reservation] = c
	return as
}

func TestNodeWaitsForItsShareWhoseServerGoesWithIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.host.SetShare("genomes", "not mounted")
		r.start()
		defer r.end()
		r.peer.set(r.withShare(1))
		r.await("the lack to be reported", func() bool { o := r.peer.last(model.KindNode); return o != nil && o.Lacks })
		r.host.SetShare("genomes", "")
		r.await("the node to be ready", r.nodeIsReady)
		for _, spec := range r.host.Active {
			if len(spec.Shares) != 1 {
				t.Errorf("the machine has the shares %v", spec.Shares)
			}
		}
		r.peer.set(model.Assignment{Host: "h1", Version: 2})
		r.await("the server to go", func() bool { all, _ := r.host.Shares().List(t.Context()); return len(all) == 0 })
	})
}

func TestRunningNodeTellsOfAFailedShareAndGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.host.SetShare("genomes", "")
		r.start()
		defer r.end()
		r.peer.set(r.withShare(1))
		r.await("the node to be ready", r.nodeIsReady)
		started := r.host.Inventory().Domains[0].Started
		says := func(text string) {
			r.await(text, func() bool { return r.nodeIsReady() && strings.Contains(r.peer.last(model.KindNode).Message, text) })
		}
		r.host.SetShare("genomes", "hangs")
		says("genomes is not available")
		r.host.SetShare("genomes", "")
		r.host.EndShareServers()
		says("has lost the share genomes")
		if lost, now := r.agent.LostShares(), r.host.Inventory().Domains[0].Started; len(lost) != 1 || !now.Equal(started) {
			t.Errorf("lost: %v; the node started at %v and at %v", lost, started, now)
		}
		as := r.withShare(2)
		as.Nodes[0].Restarts++
		r.peer.set(as)
		r.await("a restart to mend it", func() bool { return r.nodeIsReady() && r.peer.last(model.KindNode).Message == "" })
	})
}

func TestAnUpdateDoesNotHideALostShare(t *testing.T) {
	act := action{key: "node", object: model.Object{Kind: model.KindNode, Config: api.ConfigUpdating, Message: "updating", ShareTrouble: "lost"}}
	for want, s := range map[string]*step{"lost; updating": {}, "lost; no answer": {failed: "no answer"}} {
		if got := describe([]action{act}, map[string]*step{"node": s}, nil)[0].Message; got != want {
			t.Errorf("the node says %q, want %q", got, want)
		}
	}
}
