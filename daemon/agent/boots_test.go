package agent

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

func TestHostBootsOnlyAsManyNodesAsItCanCarry(t *testing.T) {
	b, in := newBoots(2), diffInput{now: time.Now(), seen: seen{domains: map[string]hostops.Domain{}, waits: map[string]string{}}}
	for i := range 6 {
		in.assign.Nodes = append(in.assign.Nodes, model.NodeWork{Reservation: res, Node: fmt.Sprint(i), Generation: 1})
	}
	started := func(when, want string) {
		t.Helper()
		b.count(in)
		got := ""
		for _, n := range in.assign.Nodes {
			if b.admit(n, in.now) {
				got += n.Node
			}
		}
		if got != want {
			t.Fatalf("%s: the nodes %s may run, want %s", when, got, want)
		}
	}
	started("at first", "01")
	started("while they boot", "01")
	in.seen.domains[nodeKey(res, "0")] = hostops.Domain{Generation: 1, Ready: true}
	started("one is ready", "012")
	in.seen.domains[nodeKey(res, "1")], in.seen.waits[nodeKey(res, "1")] = hostops.Domain{Generation: 1}, "waiting for home"
	started("one waits for others", "0123")
	in.assign.Nodes = append(in.assign.Nodes, model.NodeWork{Reservation: "other", Node: "F", Frontend: true})
	started("a frontend comes", "0123F")
	in.now = b.next
	started("their turns are over", "012345F")
}

// bootingNode returns a host's only turn, which a node has just taken.
func bootingNode() (*boots, diffInput) {
	b, n := newBoots(1), model.NodeWork{Reservation: res, Node: "slow", Generation: 1}
	in := diffInput{now: time.Now(), seen: seen{domains: map[string]hostops.Domain{nodeKey(res, n.Node): {Generation: 1, State: hostops.DomainRunning}}}}
	in.assign.Nodes = []model.NodeWork{n}
	b.admit(n, in.now)
	return b, in
}

func TestSlowBootKeepsItsTurnWhileItsDisksWork(t *testing.T) {
	for _, c := range []struct{ works, want time.Duration }{{0, 90 * time.Second}, {time.Minute, 150 * time.Second}, {time.Hour, 210 * time.Second}} {
		b, in := bootingNode()
		began := in.now
		for b.count(in); !b.admit(model.NodeWork{Reservation: res, Node: "next"}, in.now); b.count(in) {
			if in.now = in.now.Add(api.LoadStep); in.now.Sub(began) <= c.works {
				b.worked(hostops.Meter{Reservation: res, Node: "slow", Generation: 1, Started: began, Read: in.now})
			}
		}
		if got := in.now.Sub(began); got != c.want {
			t.Errorf("its disks work for %v, and the next node starts after %v, want %v", c.works, got, c.want)
		}
	}
}

func TestFirstInventoryWaitsAWhileForTheBootsOfItsHost(t *testing.T) {
	b, in := bootingNode()
	a := &Agent{cfg: Config{InventoryEvery: InventoryEvery}, boots: b}
	due := func(readyFor time.Duration) bool {
		return a.routineDue(model.NodeWork{Reservation: res, Node: "early"}, inventoryState{ready: time.Now().Add(-readyFor)})
	}
	if !due(3 * time.Minute) {
		t.Error("it is not asked on a quiet host")
	}
	if b.count(in); due(3 * time.Minute) {
		t.Error("it is asked while another node boots")
	}
	if !due(InventoryEvery) {
		t.Error("a host that always boots would never ask it")
	}
}

func TestBusyDisksAreProgressOfABoot(t *testing.T) {
	b, n, began := newBoots(0), model.NodeWork{Reservation: res, Node: "frontend", Generation: 1}, time.Now()
	said := map[string]bool{}
	for seconds := 30; seconds <= 180; seconds += 30 {
		b.worked(hostops.Meter{Reservation: res, Node: "frontend", Generation: 1, Started: began, Read: began.Add(time.Duration(seconds) * time.Second)})
		said[b.message(n, "waiting for home")] = true
	}
	if last := b.message(n, "waiting for home"); len(said) != 4 || !strings.HasPrefix(last, "waiting for home; ") {
		t.Errorf("in three minutes the host says %v", said)
	}
	var off diffInput
	off.assign.Nodes = []model.NodeWork{n}
	b.count(off)
	if got := b.message(n, ""); got != "" {
		t.Errorf("after a restart the host says %q", got)
	}
}

func TestMachineThatIsBeingSetUpIsNotCalledPaused(t *testing.T) {
	n := model.NodeWork{Reservation: "res-1", Node: "frontend", Generation: 1, Run: true}
	domains := map[string]hostops.Domain{"res-1/frontend": {Generation: 1, State: hostops.DomainPaused, Starting: true}}
	if act := diffNode(diffInput{seen: seen{domains: domains}}, n); act.object.State != model.ObjWorking || act.run != nil {
		t.Errorf("it is reported as %+v, with the step %q", act.object, act.what)
	}
}
