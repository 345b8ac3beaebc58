package control_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	amounts "vcn/internal/calendar"
	"vcn/internal/caller"
)

// settle lets all living hosts do their work and report it, for a while.
func settle(r *controltest.Rig, rounds int) {
	for range rounds {
		for _, h := range r.FSM.View().Hosts() {
			if h.Status == model.HostAlive {
				r.Report(h.ID)
			}
		}
		time.Sleep(time.Second)
		synctest.Wait()
	}
}

func get(t *testing.T, r *controltest.Rig, id string) model.Reservation {
	t.Helper()
	res, ok := r.FSM.View().Reservation(id)
	if !ok {
		t.Fatalf("no reservation %s", id)
	}
	return res
}

// loser returns a host that carries a worker of a reservation and not its disk, with that worker.
func loser(t *testing.T, res model.Reservation) model.Node {
	t.Helper()
	for _, n := range res.Nodes {
		if n.Role == api.RoleWorker && n.Host != n.Storage && n.Host != res.Nodes[0].Storage {
			return n
		}
	}
	t.Fatalf("no worker has its disk elsewhere: %+v", res.Nodes)
	return model.Node{}
}

func nodeOf(res model.Reservation, name string) model.Node {
	for _, n := range res.Nodes {
		if n.Name == name {
			return n
		}
	}
	return model.Node{}
}

func TestNodesOfALostHostStartElsewhere(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 4)).ID
		settle(r, 5)
		was := loser(t, get(t, r, id))
		r.Gossip.Set(was.Host, "dead")
		time.Sleep(20 * time.Second)
		synctest.Wait()
		settle(r, 3)
		res := get(t, r, id)
		now := nodeOf(res, was.Name)
		if now.Host == was.Host || now.Volume != was.Volume || now.Generation != was.Generation+1 || now.State != model.NodeReady {
			t.Errorf("%s was %+v and is %+v: want it ready elsewhere, with its disk", was.Name, was, now)
		}
		for _, n := range res.Nodes {
			if n.Host == was.Host && n.Storage != was.Host {
				t.Errorf("%s is still on the lost host", n.Name)
			}
			if n.Storage == was.Host && n.Host == was.Host && !strings.Contains(n.Message, "its disk is on host") {
				t.Errorf("%s does not say why it waits: %q", n.Name, n.Message)
			}
		}
	})
}

func TestWorkerWhoseDiskIsGoneForGoodGetsANewOne(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 4)).ID
		settle(r, 5)
		was := loser(t, get(t, r, id))
		r.Gossip.Set(was.Storage, "dead")
		time.Sleep(20 * time.Second)
		synctest.Wait()
		if _, err := r.Control.Forget(t.Context(), caller.Caller{Name: "op"}, was.Storage, api.ForgetRequest{Reason: "burnt"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		synctest.Wait()
		settle(r, 6)
		res := get(t, r, id)
		if now := nodeOf(res, was.Name); now.State != model.NodeReady || now.Storage == was.Storage || now.Volume == was.Volume || now.Host != was.Host {
			t.Errorf("%s was %+v and is %+v: want it ready on its host, with a new disk", was.Name, was, now)
		}
		if len(res.Conditions) > 0 {
			t.Errorf("the cluster is %+v", res.Conditions)
		}
	})
}

func TestWorkerThatFindsNoRoomForANewDiskDoesNotFillTheLog(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 4)).ID
		settle(r, 5)
		was := loser(t, get(t, r, id))
		for _, h := range r.FSM.View().Hosts() {
			r.Apply(fsm.HostCordon{Host: h.ID, Reason: "no room"})
		}
		r.Gossip.Set(was.Storage, "dead")
		time.Sleep(20 * time.Second)
		if _, err := r.Control.Forget(t.Context(), op, was.Storage, api.ForgetRequest{Reason: "burnt"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		before := r.Applier.Index()
		time.Sleep(5 * time.Minute)
		if now := nodeOf(get(t, r, id), was.Name); now.Volume != was.Volume {
			t.Fatalf("%s has got a new disk: this test shows too little", was.Name)
		}
		if n := r.Applier.Index() - before; n > 0 {
			t.Errorf("%d log entries while nothing changes", n)
		}
	})
}

func TestNodeWithoutRoomElsewhereWaitsAndMovesWhenThereIsSome(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 4)).ID
		settle(r, 5)
		was := loser(t, get(t, r, id))
		for _, h := range r.FSM.View().Hosts() { // fill all others
			if free := h.CPUs - int(r.FSM.View().Used(h.ID)[amounts.Cores]); h.ID != was.Host && free > 0 {
				h.CPUs -= free
				r.Apply(fsm.HostRegister{Host: h})
			}
		}
		r.Gossip.Set(was.Host, "dead")
		time.Sleep(20 * time.Second)
		synctest.Wait()
		if n := nodeOf(get(t, r, id), was.Name); n.Host != was.Host || !strings.Contains(n.Message, "no other host has room for it") {
			t.Fatalf("%s is %s on %s: %q", n.Name, n.State, n.Host, n.Message)
		}
		before := r.Applier.Index()
		time.Sleep(time.Hour)
		if more := r.Applier.Index() - before; more > 0 {
			t.Errorf("%d commands while nothing changes", more)
		}
		for _, h := range r.FSM.View().Hosts() {
			if h.ID != was.Host {
				h.CPUs += 4
				r.Apply(fsm.HostRegister{Host: h})
			}
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if n := nodeOf(get(t, r, id), was.Name); n.Host == was.Host {
			t.Errorf("there is room, and %s stays: %q", n.Name, n.Message)
		}
	})
}

func TestNothingIsRestartedWhenManyHostsVanishTogether(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 4)).ID
		settle(r, 5)
		was := loser(t, get(t, r, id))
		other := ""
		for _, h := range r.FSM.View().Hosts() {
			if h.ID != was.Host && h.ID != was.Storage && h.ID != controltest.HostID(0) {
				other = h.ID
			}
		}
		r.Gossip.Set(was.Host, "dead")
		time.Sleep(5 * time.Second)
		r.Gossip.Set(other, "dead") // five seconds later: when the first one counts as dead, this one does not
		time.Sleep(30 * time.Second)
		synctest.Wait()
		if n := nodeOf(get(t, r, id), was.Name); n.Host != was.Host || !strings.Contains(n.Message, "many hosts vanished together") {
			t.Fatalf("%s is %s on %s: %q", n.Name, n.State, n.Host, n.Message)
		}
		r.Gossip.Set(other, "alive")
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if n := nodeOf(get(t, r, id), was.Name); n.Host == was.Host {
			t.Errorf("only one host is lost now, and %s stays: %q", n.Name, n.Message)
		}
	})
}

func TestHostIsNotCalledDeadBeforeItsLeaseIsOver(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		host := controltest.HostID(1)
		ask := func() error { _, _, err := r.Control.Lease(t.Context(), host, model.LeaseRequest{}); return err }
		if err := ask(); err != nil {
			t.Fatalf("a living host gets no lease: %v", err)
		}
		// Gossip has lost it, and it reaches the leader all the same.
		r.Gossip.Set(host, "dead")
		var last time.Time
		for range 40 {
			time.Sleep(time.Second)
			if ask() == nil {
				last = time.Now()
			}
			if status(r, host) == model.HostDead {
				break
			}
		}
		if since := time.Since(last); status(r, host) != model.HostDead || since < 13*time.Second || since > 16*time.Second {
			t.Errorf("it is %s, %v after its last lease: want it dead 13 s after", status(r, host), since)
		}
		if ask() == nil {
			t.Error("a dead host gets a lease")
		}
		r.Gossip.Set(host, "alive")
		time.Sleep(3 * time.Second)
		synctest.Wait()
		if err := ask(); err != nil {
			t.Errorf("it is back, and gets no lease: %v", err)
		}
	})
}

func TestOnlyTheLeaderGivesLeases(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	if _, _, err := r.Control.Lease(t.Context(), controltest.HostID(1), model.LeaseRequest{}); err == nil {
		t.Error("a host that does not lead gives leases")
	}
}

func TestNodesOfAHostWhoseDaemonWasStoppedGoOn(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 4)).ID
		settle(r, 5)
		was := loser(t, get(t, r, id))
		away := func() bool { h, _ := r.FSM.View().Host(was.Host); return !h.Away.IsZero() }
		stop := func() {
			t.Helper()
			if lasts, _, err := r.Control.Lease(t.Context(), was.Host, model.LeaseRequest{Away: true}); err != nil || lasts != 10*time.Minute {
				t.Fatalf("a host whose vcnd is being stopped gets %v, %v", lasts, err)
			}
			r.Gossip.Set(was.Host, "dead")
			time.Sleep(5 * time.Minute)
			synctest.Wait()
			if n := nodeOf(get(t, r, id), was.Name); n.Host != was.Host || !strings.Contains(n.Message, "vcnd was stopped on host") {
				t.Fatalf("%s is %s on %s: %q", n.Name, n.State, n.Host, n.Message)
			}
		}
		stop()
		r.Gossip.Set(was.Host, "alive")
		for i := range 3 {
			time.Sleep(3 * time.Second)
			synctest.Wait()
			if !away() != (i == 2) {
				t.Errorf("before its lease %d the host is away: %v", i+1, away())
			}
			if _, _, err := r.Control.Lease(t.Context(), was.Host, model.LeaseRequest{}); err != nil {
				t.Fatal(err)
			}
		}
		stop()
		time.Sleep(8 * time.Minute) // it does not come back
		synctest.Wait()
		if n := nodeOf(get(t, r, id), was.Name); n.Host == was.Host {
			t.Errorf("after 13 minutes %s is still there: %q", n.Name, n.Message)
		}
	})
}

func TestFrontendKeepsItsAddressOnAnotherGateway(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		for _, h := range r.FSM.View().Hosts() { // two gateways, without disks
			if h.ID == controltest.HostID(0) || h.ID == controltest.HostID(4) {
				h.Classes, h.Storage, h.StorageBytes = []api.Class{api.ClassGateway, api.ClassCompute}, "", 0
				r.Apply(fsm.HostRegister{Host: h})
			}
		}
		id := reserve(t, r, controltest.Spec("lab", 8)).ID
		settle(r, 5)
		was := get(t, r, id)
		front := was.Nodes[0]
		r.Gossip.Set(front.Host, "dead")
		time.Sleep(20 * time.Second)
		synctest.Wait()
		settle(r, 3)
		res := get(t, r, id)
		if now := res.Nodes[0]; now.Host == front.Host || now.PublicIP != front.PublicIP || now.PublicMAC != front.PublicMAC || now.State != model.NodeReady {
			t.Errorf("the frontend was %+v and is %+v", front, now)
		}
		if res.VLAN != was.VLAN || res.State != api.StateActive && res.State != api.StateReady || len(res.Conditions) > 0 {
			t.Errorf("the cluster is %s on VLAN %d, was on %d: %+v", res.State, res.VLAN, was.VLAN, res.Conditions)
		}
	})
}

func TestNobodyBooksADataVolumeWhoseHostWasForgotten(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		if _, err := r.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "course", Project: "studio", Size: api.GiB}); err != nil {
			t.Fatal(err)
		}
		spec := controltest.Spec("lab", 1)
		spec.Volumes = []api.VolumeMount{{Name: "course", Mount: "/home"}}
		reserve(t, r, spec) // a blank volume would be made again
		for range 3 {
			time.Sleep(30 * time.Second)
			r.Settle()
		}
		d, _ := r.FSM.View().DataVolumeByName("studio", "course")
		r.Gossip.Set(d.Host, "dead")
		time.Sleep(20 * time.Second)
		synctest.Wait()
		if _, err := r.Control.Forget(t.Context(), op, d.Host, api.ForgetRequest{Reason: "burnt"}); err != nil {
			t.Fatal(err)
		}
		spec.Name = "next"
		problem(t, second(r.Control.Reserve(t.Context(), op, spec)), api.CodeConflict)
	})
}

func TestLongLeaseOutlastsAStepOfTheLeadersClock(t *testing.T) {
	for name, skew := range map[string]struct{ atGrant, afterwards time.Duration }{
		"it was behind": {atGrant: -4 * time.Minute},
		"it gets ahead": {afterwards: 4 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
				id := reserve(t, r, controltest.Spec("lab", 4)).ID
				settle(r, 5)
				was := loser(t, get(t, r, id))
				hasMovedAfter := func(d time.Duration) bool {
					time.Sleep(d)
					synctest.Wait()
					return nodeOf(get(t, r, id), was.Name).Host != was.Host
				}
				r.Gossip.SetClock(controltest.HostID(0), skew.atGrant)
				time.Sleep(skew.atGrant.Abs())
				lasts, _, err := r.Control.Lease(t.Context(), was.Host, model.LeaseRequest{Away: true})
				if err != nil {
					t.Fatal(err)
				}
				r.Gossip.Set(was.Host, "dead")
				r.Gossip.SetClock(controltest.HostID(0), skew.afterwards)
				if hasMovedAfter(lasts) {
					t.Errorf("%s has moved during its lease of %s", was.Name, lasts)
				}
				r.Gossip.SetClock(controltest.HostID(0), 0)
				if !hasMovedAfter(3 * time.Minute) {
					t.Errorf("%s has not moved after its lease", was.Name)
				}
			})
		})
	}
}
