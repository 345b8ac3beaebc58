package agent

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

const guestStopsIn = 20 * time.Second

// withNodesToShutDown runs a test on a host with a frontend and workers, whose disks are elsewhere.
func withNodesToShutDown(t *testing.T, workers int, test func(*testing.T, *rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{StopAfter: guestStopsIn})
		r.start()
		defer r.end()
		as := r.elsewhere(1, 1)
		c := as.Clusters[res]
		c.Notices = []model.NoticeWork{{ID: "end", Text: "it ends soon"}}
		for i := range workers {
			n := as.Nodes[0]
			n.Node, n.Volume = fmt.Sprint("compute-", i), fmt.Sprint("w-", i)
			n.Frontend, n.PublicMAC = false, ""
			n.PrivateMAC = fmt.Sprintf("02:76:63:00:01:%02x", i)
			as.Nodes = append(as.Nodes, n)
			c.Nodes = append(c.Nodes, model.Node{Name: n.Node, Role: "worker", Appliance: n.Appliance, CPUs: 1, MemoryBytes: n.MemoryBytes,
				PrivateMAC: n.PrivateMAC, PrivateIP: fmt.Sprint("10.64.1.", i+1)})
		}
		as.Clusters[res] = c
		r.peer.set(as)
		r.await("all nodes to run", func() bool { return len(r.nodesUp()) == 1+workers })
		time.Sleep(time.Minute)
		test(t, r)
	})
}

func (r *rig) nodesUp() (names []string) {
	for d := range r.host.Active {
		names = append(names, d.Node)
	}
	return names
}

// shutDown returns how long the agent takes to stop all nodes.
func (r *rig) shutDown() time.Duration {
	r.t.Helper()
	began := time.Now()
	select {
	case <-r.agent.BeginShutdown():
	case <-time.After(time.Hour):
		r.t.Fatal("the shutdown does not end")
	}
	if up := r.nodesUp(); len(up) > 0 {
		r.t.Fatalf("the shutdown has ended, and %v are up", up)
	}
	return time.Since(began)
}

func TestShutdownStopsAllWorkersAtOnceAndThenTheFrontend(t *testing.T) {
	withNodesToShutDown(t, 33, func(t *testing.T, r *rig) {
		r.agent.BeginShutdown()
		time.Sleep(time.Second)
		if now, told := r.host.Notices(res, "frontend"); len(now) != 1 || len(told) != 2 {
			t.Errorf("users were told %q, and %q stay; want a warning that does not stay", told, now)
		}
		time.Sleep(guestStopsIn)
		if up := r.nodesUp(); !slices.Equal(up, []string{"frontend"}) {
			t.Errorf("%v are up, want the frontend alone", up)
		}
		if !r.speaks(1) {
			t.Error("the frontend has lost its network")
		}
		time.Sleep(guestStopsIn)
		if up := r.nodesUp(); len(up) > 0 {
			t.Errorf("%v are still up", up)
		}
	})
}

func TestShutdownNeedsNoLeaderNoStoreAndNoAnswerOfAGuest(t *testing.T) {
	withNodesToShutDown(t, 2, func(t *testing.T, r *rig) {
		r.peer.silence(errors.New("no leader"))
		r.host.Fail("Volumes.List", -1, hostops.ErrBusy)
		r.host.Hang("Guests.Run", -1)
		r.host.Fail("Domains.Shutdown", 1, hostops.ErrBusy)
		if took := r.shutDown(); took > 2*guestStopsIn+time.Second {
			t.Errorf("it took %s", took)
		}
	})
}

func TestAfterAShutdownNoLeaseIsTakenAndNodesWaitForTheNextBoot(t *testing.T) {
	withNodesToShutDown(t, 1, func(t *testing.T, r *rig) {
		r.shutDown()
		synctest.Wait()
		r.peer.mu.Lock()
		r.peer.asked = 0
		r.peer.mu.Unlock()
		time.Sleep(time.Minute)
		r.end()
		if up := r.nodesUp(); r.peer.asked > 0 || len(up) > 0 {
			t.Errorf("the agent has asked for %d leases, and started %v", r.peer.asked, up)
		}
		r.host.Reboot()
		r.start()
		r.await("the nodes to run again", func() bool { return len(r.nodesUp()) == 2 })
	})
}

func TestShutdownCancelsAStartAndLeavesNoSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.initiators = r.host.Initiators()
		r.host.Delay("Domains.Ensure", 1, time.Minute)
		r.start()
		defer r.end()
		r.peer.set(r.elsewhere(1, 1))
		r.await("the start", func() bool { return r.calls("Domains.Ensure") > 0 })
		r.shutDown()
		time.Sleep(2 * time.Minute)
		if up := r.nodesUp(); len(up) > 0 {
			t.Errorf("%v have started", up)
		}
		if err := r.agent.DetachDisks(t.Context()); err != nil {
			t.Fatal(err)
		}
		if left, err := r.initiators.List(t.Context()); err != nil || len(left) > 0 {
			t.Errorf("still attached: %v, %v", left, err)
		}
	})
}

func TestWarningThatASlowNodeHasKeptGoesAfterTheShutdown(t *testing.T) {
	withNodesToShutDown(t, 0, func(t *testing.T, r *rig) {
		shown := func() int {
			now, _ := r.host.Notices(res, "frontend")
			return len(now)
		}
		r.host.Delay("Guests.Run", 2, farewellMax-time.Second)
		r.shutDown()
		if shown() != 2 {
			t.Fatal("the node has not kept the warning")
		}
		r.end()
		r.start()
		r.await("the warning to go", func() bool { return shown() == 1 })
	})
}
