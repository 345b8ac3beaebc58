package plan

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/test/refsite"
)

func TestReferenceSiteLeadTimeCoversItsMemory(t *testing.T) {
	now := time.Now()
	cluster := func(workers int, worker model.Node) *draft {
		d := &draft{nodes: []model.Node{{MemoryBytes: 512 << 20}}, pinStorage: true}
		for range workers {
			d.nodes = append(d.nodes, worker)
		}
		return d
	}
	leadAfter := func(past *draft, took time.Duration, d *draft) time.Duration {
		r := model.Reservation{Nodes: past.nodes, Phases: []api.Phase{{Start: now}}, ReadyAt: now.Add(took)}
		l := leads{at: now, samples: samples([]model.Reservation{r})}
		return l.of(nil, d, now)
	}
	small := cluster(2, model.Node{MemoryBytes: 512 << 20})
	large := cluster(refsite.Workers, model.Node{MemoryBytes: refsite.WorkerMemoryBytes, Dedicated: true})
	// One core clears some 5 GiB a second.
	clearing := time.Duration(refsite.WorkerMemoryBytes/(5<<30)) * time.Second
	if lead := leadAfter(small, 8*time.Second, large); lead < clearing+time.Minute || lead > 10*time.Minute {
		t.Errorf("after a small cluster the largest one gets %s, and clearing its memory takes %s", lead, clearing)
	}
	if lead := leadAfter(large, 5*time.Minute, small); lead > time.Minute {
		t.Errorf("after the largest cluster a small one gets %s", lead)
	}
}
