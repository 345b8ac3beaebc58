package control_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

var leaseHolder = controltest.HostID(1)

func askLease(t *testing.T, c *control.Control) error {
	_, _, err := c.Lease(t.Context(), leaseHolder, model.LeaseRequest{})
	return err
}

func TestLeaderWithoutAMajorityGivesNoLease(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	c, err := control.New(control.Config{Applier: r.Applier, State: r.FSM, Members: r.Gossip, Catalog: r.Catalog,
		Verify: func(context.Context) error { return errors.New("no voter answers") }})
	if err != nil {
		t.Fatal(err)
	}
	c.Begin(t.Context())
	problem(t, askLease(t, c), api.CodeNoLeader)
}

func TestFormerLeaderGivesNoLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		term, end := context.WithTimeout(t.Context(), time.Second)
		defer end()
		r.Control.RunLeader(term)
		problem(t, askLease(t, r.Control), api.CodeConflict)
	})
}

func TestNewLeaderGivesNoLeaseToADeadHost(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	r.Apply(fsm.HostStatusSet{Host: leaseHolder, Status: model.HostDead})
	r.Control.Begin(t.Context())
	problem(t, askLease(t, r.Control), api.CodeConflict)
}

func TestLeaseNamesThePresentAssignment(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	r.Control.Begin(t.Context())
	reserve(t, r, controltest.Spec("lab", 3))
	want := r.FSM.View().AssignmentVersion(leaseHolder)
	for _, away := range []bool{false, true} {
		if _, got, err := r.Control.Lease(t.Context(), leaseHolder, model.LeaseRequest{Away: away}); err != nil || got != want {
			t.Errorf("away %t: the lease names version %d, %v; want %d", away, got, err, want)
		}
	}
}

func TestLongLeaseOutlastsLateRequestsOfTheStoppedDaemon(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		registration, _ := r.FSM.View().Host(leaseHolder)
		if _, _, err := r.Control.Lease(t.Context(), leaseHolder, model.LeaseRequest{Away: true}); err != nil {
			t.Fatal(err)
		}
		if err := askLease(t, r.Control); err != nil {
			t.Fatal(err)
		}
		r.Apply(fsm.HostRegister{Host: registration})
		if h, _ := r.FSM.View().Host(leaseHolder); h.Away.IsZero() {
			t.Error("the state has forgotten the long lease")
		}
	})
}

func TestJumpOfTheLeadersClockCallsNoHostDead(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		time.Sleep(time.Minute) // no lease of an earlier leader is left
		r.Gossip.Set(leaseHolder, "dead")
		time.Sleep(2 * time.Second)
		r.Gossip.SetClock(controltest.HostID(0), 6*time.Hour)
		time.Sleep(5 * time.Second)
		if got := status(r, leaseHolder); got != model.HostAlive {
			t.Errorf("after seven seconds the host is %s", got)
		}
	})
}

func TestLongLeaseStaysWhileTheHostHasNotReplacedIt(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		isAwayAfter := func(req model.LeaseRequest) bool {
			time.Sleep(3 * time.Second)
			if _, _, err := r.Control.Lease(t.Context(), leaseHolder, req); err != nil {
				t.Fatal(err)
			}
			h, _ := r.FSM.View().Host(leaseHolder)
			return !h.Away.IsZero()
		}
		isAwayAfter(model.LeaseRequest{Away: true})
		for i := range 20 {
			if !isAwayAfter(model.LeaseRequest{Inherited: true}) {
				t.Fatalf("request %d has ended the long lease", i+1)
			}
		}
		if isAwayAfter(model.LeaseRequest{}) {
			t.Error("the long lease is replaced, and still counts")
		}
	})
}
