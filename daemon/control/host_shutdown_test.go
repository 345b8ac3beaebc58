package control_test

import (
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

func TestNodesOfAHostThatShutsDownMoveWhenItsLeaseIsOver(t *testing.T) {
	lead(t, controltest.Options{Hosts: 5}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 4)).ID
		settle(r, 5)
		was := loser(t, get(t, r, id))
		r.Gossip.SetShutdown(was.Host, vitals.StoppingNodes)
		time.Sleep(time.Minute)
		if _, _, err := r.Control.Lease(t.Context(), was.Host, model.LeaseRequest{}); err != nil {
			t.Fatalf("a host that is stopping its nodes gets no lease: %v", err)
		}
		r.Gossip.SetShutdown(was.Host, vitals.NodesStopped)
		time.Sleep(12 * time.Second)
		if got := status(r, was.Host); got != model.HostAlive {
			t.Errorf("the host is %s before its lease is over", got)
		}
		time.Sleep(2500 * time.Millisecond)
		if n := nodeOf(get(t, r, id), was.Name); n.Host == was.Host {
			t.Errorf("%s is still there: %q", n.Name, n.Message)
		}
		r.Gossip.SetShutdown(was.Host, "")
		time.Sleep(3 * time.Second)
		if got := status(r, was.Host); got != model.HostAlive {
			t.Errorf("after its boot the host is %s", got)
		}
	})
}

func TestOwnersHearOnceOfEachShutdownThatConcernsThem(t *testing.T) {
	lead(t, controltest.Options{Hosts: 8}, func(t *testing.T, r *controltest.Rig) {
		id := reserve(t, r, controltest.Spec("lab", 1)).ID
		settle(r, 5)
		want := map[string]int{}
		for _, n := range get(t, r, id).Nodes {
			want[n.Host], want[n.Storage] = 1, 1
		}
		for _, d := range r.FSM.View().DataVolumes("") {
			want[d.Host] = 1
		}
		hosts := r.FSM.View().Hosts()
		for _, h := range hosts {
			r.Gossip.SetShutdown(h.ID, vitals.StoppingNodes)
			time.Sleep(3 * time.Second)
		}
		for _, h := range hosts {
			events := r.FSM.View().LastEvents(10, func(e *model.Event) bool { return e.Kind == "reservation.host_shutting_down" && e.Host == h.ID })
			if len(events) != want[h.ID] {
				t.Errorf("the cluster has %d events about %s, want %d", len(events), h.Name, want[h.ID])
			}
		}
	})
}
