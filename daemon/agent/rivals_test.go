package agent

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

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
