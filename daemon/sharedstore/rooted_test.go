//go:build rooted

package sharedstore

import (
	"errors"
	"net/netip"
	"testing"

	"vcn/hostops/rbd"
	"vcn/test/ceph"
)

func TestPoolKeepsItsIDUntilItIsMadeAnew(t *testing.T) {
	ctx, s := t.Context(), newSite(t)
	c, err := ceph.Start(ctx, t.TempDir(), netip.MustParseAddr("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	must := func(_ []byte, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s.Pool.Monitors, s.Pool.Keyring = []netip.AddrPort{c.Monitor}, c.Keyring
	var store *rbd.Store
	expect := func(when, want string) {
		t.Helper()
		if id, err := s.identify(ctx, store); id != want {
			t.Fatalf("%s: %q, %v", when, id, err)
		}
	}
	makePool := func() {
		must(nil, c.Pool(ctx, "vcn", 1<<30))
		store, err = rbd.Open(ctx, *s.Pool, "us", s.Leads)
		must(nil, err)
	}
	makePool()
	s.add(t, "ceph-vcn")
	must(c.Run(ctx, "rados", "rm", rbd.IDNote, "--pool", "vcn", "--namespace", "vcn"))
	expect("the pool of an earlier version", "ceph-vcn")

	old := store
	must(c.Run(ctx, "ceph", "osd", "pool", "rename", "vcn", "lost"))
	makePool()
	if err := s.register(ctx, "ceph-vcn", old); !errors.Is(err, rbd.ErrPool) {
		t.Errorf("the old store goes on in the new pool: %v", err)
	}
	expect("before the old store is forgotten", "")
	s.forget("ceph-vcn")
	expect("afterwards", "ceph-vcn.2")
	must(nil, s.register(ctx, "ceph-vcn.2", store))
	expect("for the next leader", "ceph-vcn.2")
}
