//go:build rooted

package rbd

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
)

// until asks a condition until it holds. Each asks Ceph, which takes its time.
func until(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * time.Minute); !holds(); {
		if time.Now().After(end) {
			t.Fatal("waited in vain until " + what)
		}
	}
}

func (p pool) must(t *testing.T, command string) []byte {
	t.Helper()
	words := strings.Fields(command)
	out, err := p.ceph.Run(t.Context(), words[0], words[1:]...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// nextLeader opens the pool anew.
func (p pool) nextLeader(t *testing.T) pool {
	t.Helper()
	s, err := Open(t.Context(), p.client, "us", leads)
	if err != nil {
		t.Fatal(err)
	}
	return pool{p.ceph, s}
}

func (p pool) measure(t *testing.T) Room {
	t.Helper()
	r, err := p.Measure(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (p pool) interrupted(t *testing.T) {
	p.empty(t)
	p.PruneImages(t.Context(), 0)                               // of earlier cases
	p.must(t, "ceph config set osd osd_client_watch_timeout 6") // for so long the image of a killed program is busy
	other := p.ensure(t, hostops.VolumeSpec{ID: "other", SizeBytes: mib})
	p.must(t, "rbd create vcn/vcn.v.disk --size 8G --data-pool vcn")
	p.must(t, "rbd bench vcn/vcn.v.disk --io-type write --io-pattern rand --io-size 4K --io-total 1200K")
	objects := func() int { return bytes.Count(p.must(t, "rados ls --pool vcn"), []byte("rbd_data.")) }
	before := objects()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	removed := make(chan error, 1)
	t.Setenv("CEPH_ARGS", "--rbd-concurrent-management-ops 1") // it must not end before the test has looked
	go func() { removed <- p.Remove(ctx, "disk") }()
	until(t, "objects vanish", func() bool { return objects() < before })
	cancel()
	if err := <-removed; !errors.Is(err, context.Canceled) {
		t.Fatalf("the removal was not interrupted: %v", err)
	}
	t.Setenv("CEPH_ARGS", "")
	p.must(t, "ceph config rm osd osd_client_watch_timeout")
	next := p.nextLeader(t)
	if all, err := next.List(t.Context()); err != nil || len(all) != 1 || all[0] != other {
		t.Errorf("the next leader finds %+v: %v", all, err)
	}
	p.ensure(t, hostops.VolumeSpec{ID: "disk", SizeBytes: mib})
	until(t, "the rest is removed", func() bool { return next.Sweep(t.Context()) == nil })
	if _, there, err := next.look(t.Context(), volumePrefix+"disk"); !there || objects() > 0 {
		t.Errorf("%d objects are left, and a new volume of that name is there: %v, %v", objects(), there, err)
	}
}

func (p pool) full(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	p.must(t, "ceph osd pool set-quota vcn max_bytes 64M")
	if r := p.measure(t); r.Measured || r.OfferBytes != 60*mib {
		t.Errorf("without a manager: %+v", r)
	}
	if err := p.ceph.StartManager(ctx); err != nil {
		t.Fatal(err)
	}
	const overwrite = "rbd bench --io-type write --io-pattern full-seq --io-threads 1 --io-size 4M --io-total 40M vcn/vcn.v."
	p.ensure(t, hostops.VolumeSpec{ID: "node", SizeBytes: 8 * mib, Image: "digest", Base: p.volumes(t).Base(t, 8*mib)})
	p.ensure(t, hostops.VolumeSpec{ID: "origin", SizeBytes: 40 * mib})
	p.must(t, overwrite+"origin")
	p.ensure(t, hostops.VolumeSpec{ID: "clone", SizeBytes: 40 * mib, Copy: "origin"})
	if err := errors.Join(p.Remove(ctx, "origin"), p.Sweep(ctx)); err != nil {
		t.Fatal(err)
	}
	var r Room
	until(t, "the hidden parent is measured", func() bool { r = p.measure(t); return r.TotalBytes-r.FreeBytes >= 40*mib })
	if r.TotalBytes != 64*mib || r.FreeBytes < 20*mib || r.OfferBytes != 14*mib {
		t.Errorf("beside a hidden parent of 40 MiB and an image of 8: %+v", r)
	}

	guest := open(t, p.publish(t, "clone", 1))
	if !guest("write 0 4k") {
		t.Fatal("the clone cannot be written")
	}
	go func() {
		for guest("write 0 40M") { // until it hangs
		}
	}()
	until(t, "Ceph calls the pool full", func() bool { return bytes.Contains(p.must(t, "ceph osd pool ls detail"), []byte("full_quota")) })
	hung := make(chan error, 1)
	go func() {
		_, err := p.Ensure(ctx, hostops.VolumeSpec{ID: "late", SizeBytes: mib})
		hung <- err
	}()
	if r, err := p.measure(t), <-hung; r.FreeBytes != 0 || !errors.Is(err, hostops.ErrNoSpace) {
		t.Errorf("the full pool is %+v, and Ensure says %v", r, err)
	}
	p = p.nextLeader(t)
	if err := p.WriteNote(ctx, "note", []byte("text")); !errors.Is(err, hostops.ErrNoSpace) {
		t.Errorf("WriteNote: %v", err)
	}
	p.PruneImages(ctx, 0)
	if err := errors.Join(p.SetLabel(ctx, "clone", "label"), Targets{p.Store}.Withdraw(ctx, "clone"), p.Remove(ctx, "node"), p.Remove(ctx, "clone")); err != nil {
		t.Fatal(err)
	}
	until(t, "the pool has room", func() bool { return p.measure(t).FreeBytes > 60*mib })
	if err := errors.Join(p.WriteNote(ctx, "note", []byte("text")), p.Sweep(ctx)); err != nil || p.unbookedBytes() != 0 {
		t.Errorf("%d bytes are still held back: %v", p.unbookedBytes(), err)
	}
}

func (p pool) degraded(t *testing.T) {
	until(t, "all copies are there", func() bool { return p.measure(t).Warning == "" })
	if err := p.ceph.KillOSD(); err != nil {
		t.Fatal(err)
	}
	until(t, "the pool warns", func() bool { return strings.Contains(p.measure(t).Warning, "lack copies") })
}
