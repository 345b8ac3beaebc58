package agent

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
)

func TestARestartGivesAFrontendANewSeedOnlyForANewGateway(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		var count uint64
		restart := func(name, gateway string) (seed []byte) {
			started := r.domain().Started
			time.Sleep(time.Second)
			count++
			as := r.powered(1+count, restarts(count))
			c := as.Clusters["res-1"]
			c.Name, c.PublicGateway = name, gateway
			as.Clusters["res-1"] = c
			r.peer.set(as)
			r.await("the restart", func() bool {
				return r.domain().Started.After(started) && r.peer.stateOf(model.KindNode) == model.ObjReady
			})
			dir, _ := r.agent.nodeFiles("res-1", "frontend")
			seed, err := os.ReadFile(filepath.Join(dir, "seed-1.iso"))
			if err != nil || !bytes.Contains(seed, []byte("192.0.2.10/24 "+gateway+"\n")) {
				t.Errorf("the seed lacks the gateway %s; error: %v", gateway, err)
			}
			return seed
		}
		restart("c", "192.0.2.100")
		if !bytes.Equal(restart("c", "192.0.2.1"), restart("renamed", "192.0.2.1")) {
			t.Error("the seed was made again for the same gateway")
		}
	})
}

func TestARestartWithAnotherSizeBootsFromASeedForThatSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		started := r.domain().Started
		time.Sleep(time.Second)
		as := r.powered(2, restarts(1))
		as.Nodes[0].CPUs, as.Nodes[0].Resizes = 3, 1
		r.peer.set(as)
		r.await("the restart", func() bool { return r.domain().Started.After(started) })
		for _, spec := range r.host.Active {
			if spec.CPUs != 3 || filepath.Base(spec.SeedPath) == "seed-1.iso" {
				t.Errorf("it has %d cores and the seed %s", spec.CPUs, spec.SeedPath)
			}
		}
	})
}
