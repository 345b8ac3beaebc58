package agent

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// docs/design/agent.md lists the safeguards with their tests.

// slowSource answers after a second. Without a leader it vouches for the disk "kept".
type slowSource struct {
	Source
	leads bool
}

func (s slowSource) Lease(context.Context, model.LeaseRequest) (time.Duration, uint64, error) {
	if !s.leads {
		return 0, 0, errors.New("nobody leads")
	}
	time.Sleep(time.Second)
	return vouchLasts, 0, nil
}

func (slowSource) Vouch(context.Context, string, map[string]string) (time.Duration, []string, error) {
	time.Sleep(time.Second)
	return vouchLasts, []string{"kept"}, nil
}

func remoteDisk(volume string) model.DiskWork {
	return model.DiskWork{Volume: volume, Storage: "h2", Portal: "192.0.2.2:3260", User: "u"}
}

// leasingAgent returns an agent that has long run these nodes, and its host. The test calls LookAtLeases.
func leasingAgent(t *testing.T, source Source, nodes ...model.NodeWork) (*Agent, *fake.Host) {
	r := newRig(t, fake.Config{})
	r.start()
	r.end()
	a := r.agent
	a.cfg.Source = source
	a.assign.Nodes = nodes
	a.live = true
	a.lease.seen = true
	time.Sleep(2 * leasePatience)
	return a, r.host
}

func TestLeaseAndVouchCountFromTheQuestion(t *testing.T) {
	for _, leads := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			node := model.NodeWork{DiskWork: remoteDisk("kept")}
			a, host := leasingAgent(t, slowSource{leads: leads}, node)
			end := time.Now().Add(vouchLasts)
			a.LookAtLeases(t.Context())
			if !host.Speaks(leasedNode(node)) {
				t.Fatalf("with a leader %t: the node is silent at once", leads)
			}
			time.Sleep(time.Until(end))
			if host.Speaks(leasedNode(node)) {
				t.Errorf("with a leader %t: the node speaks %s after the question", leads, vouchLasts)
			}
		})
	}
}

func TestLeaseThatReachesTheKernelAfterItsEndIsTakenBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := model.NodeWork{DiskWork: remoteDisk("kept")}
		a, host := leasingAgent(t, slowSource{leads: true}, node)
		host.Delay("Leases.Renew", 1, time.Minute)
		a.LookAtLeases(t.Context())
		if host.Speaks(leasedNode(node)) {
			t.Error("the node speaks")
		}
	})
}

// recordingSource keeps the last request for a lease.
type recordingSource struct {
	slowSource
	last model.LeaseRequest
}

func (s *recordingSource) Lease(ctx context.Context, req model.LeaseRequest) (time.Duration, uint64, error) {
	s.last = req
	return s.slowSource.Lease(ctx, req)
}

func TestHostSaysWhetherItHasReplacedAnEarlierLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := &recordingSource{}
		a, _ := leasingAgent(t, source, model.NodeWork{LocalDisk: true})
		a.began, a.lease.renewed = time.Now(), false // vcnd has just started
		for i, step := range []struct{ answered, inherited bool }{{false, true}, {false, true}, {true, true}, {true, false}} {
			source.leads = step.answered
			time.Sleep(a.LookAtLeases(t.Context()))
			if source.last.Inherited != step.inherited {
				t.Errorf("request %d is %+v", i+1, source.last)
			}
		}
	})
}

func TestWithoutALeaderANodeNeedsAVouchForEachDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := []model.NodeWork{
			{Node: "vouched", DiskWork: remoteDisk("kept")},
			{Node: "half", DiskWork: remoteDisk("kept"), Data: []model.DiskWork{remoteDisk("taken")}},
			{Node: "local", LocalDisk: true},
		}
		a, host := leasingAgent(t, slowSource{}, nodes...)
		a.LookAtLeases(t.Context())
		for _, n := range nodes {
			if speaks := host.Speaks(leasedNode(n)); speaks != (n.Node == "vouched") {
				t.Errorf("node %s speaks: %t", n.Node, speaks)
			}
		}
	})
}

func servedDisk() model.VolumeWork {
	return model.VolumeWork{ID: "d", Reservation: "r", Node: "n", Blank: true, Made: true, Generation: 2, Access: []model.AccessWork{{Host: "h2", User: "u"}}}
}

func TestStoreVouchesOnlyForWhatItCanKeep(t *testing.T) {
	for when, doubt := range map[string]func(*Agent){
		"during a migration":             func(a *Agent) { a.assign.Volumes[0].Migration = 7 },
		"by an assignment from a backup": func(a *Agent) { a.restored = true },
	} {
		a := &Agent{assign: model.Assignment{Volumes: []model.VolumeWork{servedDisk()}}, vouched: map[string]time.Time{}}
		disks := map[string]string{"d": "u"}
		if _, kept := a.Vouch("h2", disks); len(kept) != 1 {
			t.Fatalf("it vouches for %v, want d", kept)
		}
		doubt(a)
		if _, kept := a.Vouch("h2", disks); len(kept) > 0 {
			t.Errorf("it vouches %s", when)
		}
	}
}

var lostClient = []model.ClientWork{{Addr: "192.0.2.7", Barred: true}}

func TestDiskIsNotReadyWhileAnotherNodeMayUseIt(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		servedTo  uint64 // generation; 0: to none
		ownNode   bool   // the new node runs on the store
		clients   []model.ClientWork
		barredAt  time.Time
		claims    []claim
		guest     hostops.Domain // on the store
		wantsStep bool
	}{
		"the old generation has it":             {servedTo: 1, wantsStep: true},
		"a node on the store is to get it":      {servedTo: 1, ownNode: true, wantsStep: true},
		"a later generation has it":             {servedTo: 3},
		"a lost host is not barred yet":         {servedTo: 1, clients: lostClient},
		"its host was just barred":              {servedTo: 1, barredAt: now},
		"no export, and a host was just barred": {barredAt: now},
		"its old node still runs on the store":  {guest: hostops.Domain{Reservation: "r", Node: "n", State: hostops.DomainRunning}},
		"its old node still has a device":       {claims: []claim{{}}},
	} {
		disk := servedDisk()
		if c.ownNode {
			disk.Access = nil
		}
		in := diffInput{live: true, now: now, assign: model.Assignment{Clients: c.clients}, bars: bars{at: c.barredAt}}
		in.seen.volumes = map[string]hostops.Volume{disk.ID: {}}
		in.seen.domains = map[string]hostops.Domain{nodeKey(c.guest.Reservation, c.guest.Node): c.guest}
		in.seen.stock.claims = map[string][]claim{nodeKey(disk.Reservation, disk.Node): c.claims}
		if c.servedTo != 0 {
			in.seen.exports = map[string]hostops.ExportStatus{disk.ID: {Generation: c.servedTo}}
		}
		act := diffVolume(in, disk)
		if hasStep := act.run != nil; hasStep != c.wantsStep || act.object.State == model.ObjReady {
			t.Errorf("%s: the disk is %s, with the step %q", name, act.object.State, act.what)
		}
	}
}

type failingBars struct{}

func (failingBars) Bar(context.Context, []netip.Addr, []netip.Addr) error { return hostops.ErrBusy }

func TestBarsAreNotTrustedAfterAFailedChange(t *testing.T) {
	a := &Agent{cfg: Config{Bars: failingBars{}}, bars: bars{done: digest(lostClient)}}
	admit := setBars([]model.ClientWork{{Addr: lostClient[0].Addr}})
	if err := admit(t.Context(), a, nil); !errors.Is(err, hostops.ErrBusy) {
		t.Fatal(err)
	}
	if in := (diffInput{assign: model.Assignment{Clients: lostClient}, bars: a.bars}); !in.barsWait() {
		t.Error("the host counts as barred, and may have been admitted")
	}
}

func TestStoredAssignmentLiftsNoBar(t *testing.T) {
	admits := model.Assignment{Clients: []model.ClientWork{{Addr: lostClient[0].Addr}}}
	for _, live := range []bool{false, true} {
		if steps := diffBars(diffInput{assign: admits, live: live}); (len(steps) > 0) != live {
			t.Errorf("a peer has answered %t: %d steps", live, len(steps))
		}
	}
}

func TestOlderGenerationEndsWhileItsSuccessorWaits(t *testing.T) {
	worker := model.NodeWork{Reservation: "r", Node: "n", Generation: 2, Wait: "the frontend starts first"}
	in := diffInput{live: true}
	in.seen.domains = map[string]hostops.Domain{nodeKey("r", "n"): {Reservation: "r", Node: "n", Generation: 1, State: hostops.DomainRunning}}
	if act := diffNode(in, worker); act.what != "end older generation" {
		t.Errorf("the step is %q, so the host stays barred, and a frontend on it never starts", act.what)
	}
}
