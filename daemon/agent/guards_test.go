package agent

import (
	"errors"
	"testing"
	"testing/synctest"

	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestAFrontendIsBoundToItsPublicAddressAlsoAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.host.Fail("Guards.Bind", -1, errors.New("the kernel cannot"))
		r.start()
		defer r.end()
		as := r.elsewhere(1, 1)
		n := as.Nodes[0]
		card := hostops.PublicCard{Node: leasedNode(n), MAC: n.PublicMAC, Address: "192.0.2.10"}
		r.peer.set(as)
		r.ready()
		if r.host.MaySend(card) {
			t.Fatal("it sends without a guard")
		}
		r.host.Heal("Guards.Bind")
		r.await("the card to be bound", func() bool { return r.host.MaySend(card) })
	})
}
