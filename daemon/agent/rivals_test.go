package agent

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/fsm/model"
	"vcn/hostops/fake"
)

func TestAnotherMachineWithAFrontendsAddressIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.start()
		defer r.end()
		assign := r.cluster(1, 1)
		addr := netip.MustParseAddr(assign.Clusters["res-1"].Nodes[0].PublicIP)
		r.host.Join(addr, assign.Nodes[0].PublicMAC)
		r.peer.set(assign)
		message := func() string {
			if o := r.peer.last(model.KindNode); o != nil && o.State == model.ObjReady {
				return o.Message
			}
			return "not ready"
		}
		r.await("the node to be ready alone", func() bool { return message() == "" })
		r.host.Join(addr, "02:00:00:00:00:99")
		r.await("the other one to be named", func() bool {
			return strings.Contains(message(), "02:00:00:00:00:99") && !strings.Contains(message(), assign.Nodes[0].PublicMAC)
		})
		r.host.Join(addr, "")
		r.await("it to be gone", func() bool { return message() == "" })
	})
}

func TestAHostWithoutPeersStartsNoFrontendWhoseAddressIsTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		r.end()
		if err := r.host.Domains().Remove(t.Context(), res, "frontend"); err != nil { // the machine was off
			t.Fatal(err)
		}
		runs := func() bool {
			d, err := r.host.Domains().List(t.Context())
			return err == nil && len(d) == 1
		}
		r.host.Join(netip.MustParseAddr(r.cluster(1, 1).Clusters[res].Nodes[0].PublicIP), "02:00:00:00:00:99")
		r.peer.down = errors.New("no peer answers")
		r.start()
		if pass(time.Hour); runs() {
			t.Error("it has started")
		}
		r.end()
		r.peer.down = nil
		r.start()
		defer r.end()
		r.await("the frontend to run once a peer has answered", runs)
	})
}
