package agent

import (
	"testing"
	"testing/synctest"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestADistrustedAssignmentGivesWayToALowerVersion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		r.peer.set(r.cluster(7, 1))
		r.await("the node to be ready", func() bool { return r.peer.stateOf(model.KindNode) == model.ObjReady })
		r.end()
		if err := DistrustAssignment(r.dir); err != nil {
			t.Fatal(err)
		}
		r.peer.set(r.cluster(5, 1))
		r.start()
		defer r.end()
		synctest.Wait()
		domains, err := r.host.Domains().List(t.Context())
		if len(domains) != 1 || domains[0].State != hostops.DomainRunning {
			t.Fatalf("domains %+v, %v: want the node to run on", domains, err)
		}
		r.peer.set(model.Assignment{Version: 6, Host: "h1"})
		r.await("the agent to follow version 6", r.nothingLeft)
	})
}
