//go:build rooted

package rbd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/test/ceph"
)

const mib = 1 << 20

var here = netip.MustParseAddr("127.0.0.1")

func leads(context.Context) error { return nil }

func TestPool(t *testing.T) {
	c, err := ceph.Start(t.Context(), t.TempDir(), here)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Stop)
	client := Client{Monitors: []netip.AddrPort{c.Monitor}, Pool: "vcn", User: ceph.User, Keyring: c.Keyring}
	if _, err := Open(t.Context(), client, "us", leads); !errors.Is(err, ErrPool) {
		t.Errorf("without a pool: %v", err)
	}
	if err := c.Pool(t.Context(), "vcn", 1<<30); err != nil {
		t.Fatal(err)
	}
	s, err := Open(t.Context(), client, "us", leads)
	if err != nil {
		t.Fatal(err)
	}
	p := pool{c, s}
	t.Run("an erasure coded pool is refused", p.erasure)
	t.Run("keys of another type are explained", p.keyTypes)
	t.Run("volumes", func(t *testing.T) { hosttest.TestVolumes(t, p.volumes) })
	t.Run("a clone with holes is read in order", p.sparseClone)
	t.Run("targets", func(t *testing.T) { hosttest.TestTargets(t, p.targets) })
	t.Run("a key opens only its own volume and writes only in its generation", p.fence)
	t.Run("the next leader finds volumes and generations, and another installation is refused", p.reopen)
	t.Run("a store that leads no more changes nothing", p.deposed)
	t.Run("a host without the key of vcn sees its bar", p.keyless)
	t.Run("the next leader finishes an interrupted removal", p.interrupted)
	t.Run("a pool that fills says so and lets disks go", p.full)
	t.Run("missing copies are a warning", p.degraded)
}

type pool struct {
	ceph *ceph.Cluster
	*Store
}

// empty has the volumes of a case removed after it.
func (p pool) empty(t *testing.T) {
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		all, err := p.List(ctx)
		for _, v := range all {
			err = errors.Join(err, Targets{p.Store}.Withdraw(ctx, v.ID), p.Remove(ctx, v.ID))
		}
		if err != nil {
			t.Error(err)
		}
	})
}

func (p pool) export(t *testing.T, v hostops.Volume) []byte {
	out, err := p.ceph.Run(t.Context(), "rbd", "export", "--no-progress", strings.TrimPrefix(v.Path, "rbd:"), "-")
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (p pool) volumes(t *testing.T) hosttest.VolumesEnv {
	p.empty(t)
	return hosttest.VolumesEnv{
		Volumes: p.Store,
		Base: func(t *testing.T, size int64) string {
			path := filepath.Join(t.TempDir(), "base")
			if err := errors.Join(os.WriteFile(path, []byte("an image"), 0o600), os.Truncate(path, size)); err != nil {
				t.Fatal(err)
			}
			return path
		},
		Content: func(t *testing.T, v hostops.Volume, _ string) {
			if got := bytes.TrimRight(p.export(t, v), "\x00"); string(got) != "an image" {
				t.Errorf("volume %s has %.40q", v.ID, got)
			}
		},
		Write: func(t *testing.T, v hostops.Volume) {
			if _, err := p.ceph.Run(t.Context(), "rbd", "bench", "--io-type", "write", "--io-total", "4K", "--io-pattern", "seq", strings.TrimPrefix(v.Path, "rbd:")); err != nil {
				t.Fatal(err)
			}
		},
		Written: func(t *testing.T, v hostops.Volume) {
			if got := p.export(t, v); got[0] != got[4095] || bytes.HasPrefix(got, []byte("an image")) {
				t.Errorf("volume %s has %.40q", v.ID, got)
			}
		},
	}
}

func (p pool) sparseClone(t *testing.T) {
	const size = 256 * mib
	p.empty(t)
	scatter := func(v hostops.Volume) {
		p.must(t, "rbd bench --io-type write --io-size 64K --io-total 1M --io-pattern rand "+strings.TrimPrefix(v.Path, "rbd:"))
	}
	scatter(p.ensure(t, hostops.VolumeSpec{ID: "original", SizeBytes: size}))
	clone := p.ensure(t, hostops.VolumeSpec{ID: "clone", SizeBytes: size, Copy: "original"})
	scatter(clone)
	image, err := hosttest.RawImage(t.Context(), func(ctx context.Context, w io.WriterAt) error { return p.Read(ctx, clone.ID, w) }, size)
	if err != nil || !bytes.Equal(image, p.export(t, clone)) {
		t.Errorf("it has other bytes than rbd exports: %v", err)
	}
}

func (p pool) targets(t *testing.T) hosttest.TargetsEnv {
	p.empty(t)
	return hosttest.TargetsEnv{Targets: Targets{p.Store}, Volume: func(t *testing.T, id string, size int64) string {
		return p.ensure(t, hostops.VolumeSpec{ID: id, SizeBytes: size}).Path
	}}
}

func (p pool) ensure(t *testing.T, s hostops.VolumeSpec) hostops.Volume {
	t.Helper()
	v, err := p.Ensure(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// publish returns the disk that the one user of a generation opens.
func (p pool) publish(t *testing.T, volume string, generation uint64) hostops.RBDDisk {
	t.Helper()
	a := hostops.Access{Addr: here, User: "u", Secret: fmt.Sprint("secret-of-generation-", generation)}
	if err := (Targets{p.Store}).Publish(t.Context(), hostops.Export{Volume: volume, Generation: generation, Access: []hostops.Access{a}}); err != nil {
		t.Fatal(err)
	}
	return *p.client.Disk(volume, generation, a.User, a.Secret).RBD
}

// open starts QEMU's client of a disk. The function that it returns reports whether a command of qemu-io succeeds.
func open(t *testing.T, d hostops.RBDDisk) func(command string) bool {
	conf := filepath.Join(t.TempDir(), "ceph.conf") // a client offers a deleted key for five minutes otherwise; the path must have no comma
	if err := os.WriteFile(conf, []byte("[global]\nclient mount timeout = 10\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "qemu-io", "--object", "secret,id=key,format=base64,data="+base64.StdEncoding.EncodeToString(d.Key), "--cache", "none", "--image-opts",
		fmt.Sprintf("driver=rbd,conf=%s,pool=%s,image=%s,user=%s,key-secret=key,server.0.host=%s,server.0.port=%d", conf, d.Pool, d.Image, d.User, d.Monitors[0].Addr(), d.Monitors[0].Port()))
	cmd.Stderr = t.Output()
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	lines := bufio.NewScanner(out)
	return func(command string) bool {
		fmt.Fprintln(in, command)
		for lines.Scan() {
			if line := lines.Text(); strings.Contains(line, "failed") || strings.Contains(line, " ops; ") {
				return !strings.Contains(line, "failed")
			}
		}
		return false
	}
}

func (p pool) fence(t *testing.T) {
	p.empty(t)
	p.ensure(t, hostops.VolumeSpec{ID: "origin", SizeBytes: 8 * mib})
	p.ensure(t, hostops.VolumeSpec{ID: "other", SizeBytes: 8 * mib})
	if !open(t, p.publish(t, "origin", 1))("write -P 7 4M 4k") {
		t.Fatal("the original cannot be written")
	}
	p.ensure(t, hostops.VolumeSpec{ID: "disk", SizeBytes: 8 * mib, Copy: "origin"})
	if err := errors.Join(Targets{p.Store}.Withdraw(t.Context(), "origin"), p.Remove(t.Context(), "origin")); err != nil {
		t.Fatal(err)
	}
	first := p.publish(t, "disk", 1)
	old, idle := open(t, first), open(t, first) // the second holds no lock
	if !idle("read -P 7 4M 4k") || !old("write -P 1 0 4k") {
		t.Fatal("the first generation cannot use its disk")
	}
	foreign := first
	if foreign.Image = volumePrefix + "other"; open(t, foreign)("read 0 4k") {
		t.Error("a key opens another volume")
	}
	next := open(t, p.publish(t, "disk", 2))
	if !next("read -P 1 0 4k") || !next("write -P 2 0 4k") {
		t.Fatal("the second generation cannot use its disk")
	}
	if old("write -P 1 0 4k") || idle("write -P 1 0 4k") || open(t, first)("write -P 1 0 4k") || !next("read -P 2 0 4k") {
		t.Error("the first generation still writes")
	}
}

func (p pool) keyless(t *testing.T) {
	p.empty(t)
	p.ensure(t, hostops.VolumeSpec{ID: "disk", SizeBytes: mib})
	disk, host := p.publish(t, "disk", 1), p.client
	if host.Keyring += ".missing"; host.HasKey() || !p.client.HasKey() {
		t.Error("HasKey is wrong")
	}
	access, err := NewAccess(host)
	if err == nil {
		err = access.CheckFence(t.Context(), hostops.Disk{RBD: &disk})
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []bool{true, false} {
		lists := map[bool][]netip.Addr{want: {here}}
		if err := p.Bar(t.Context(), lists[true], lists[false]); err != nil {
			t.Fatal(err)
		}
		if barred, err := access.Barred(t.Context(), hostops.Disk{RBD: &disk}); barred != want || err != nil {
			t.Errorf("barred: %v, want %v: %v", barred, want, err)
		}
	}
}

func (p pool) reopen(t *testing.T) {
	p.empty(t)
	want := p.ensure(t, hostops.VolumeSpec{ID: "disk", SizeBytes: 8 * mib})
	p.publish(t, "disk", 5)
	want.Label = "-a+label"
	if err := p.SetLabel(t.Context(), "disk", want.Label); err != nil {
		t.Fatal(err)
	}
	next, err := Open(t.Context(), p.client, "us", leads)
	if err != nil {
		t.Fatal(err)
	}
	volumes, err1 := next.List(t.Context())
	exports, err2 := Targets{next}.List(t.Context())
	if err := errors.Join(err1, err2); err != nil || len(volumes) != 1 || volumes[0] != want || len(exports) != 1 || exports[0].Generation != 5 {
		t.Errorf("it finds %+v and %+v: %v", volumes, exports, err)
	}
	if _, err := Open(t.Context(), p.client, "them", leads); !errors.Is(err, hostops.ErrForeign) {
		t.Errorf("another installation: %v", err)
	}
}

func (p pool) deposed(t *testing.T) {
	p.empty(t)
	p.ensure(t, hostops.VolumeSpec{ID: "disk", SizeBytes: 8 * mib})
	lost := errors.New("another host leads")
	old, err := Open(t.Context(), p.client, "us", func(context.Context) error { return lost })
	if err != nil {
		t.Fatal(err)
	}
	if err := old.Remove(t.Context(), "disk"); !errors.Is(err, lost) {
		t.Errorf("Remove: %v", err)
	}
	if _, there, err := p.look(t.Context(), volumePrefix+"disk"); !there {
		t.Errorf("the volume is gone: %v", err)
	}
}

// erasure also makes that pool Ceph's default for the data of images, so all later cases meet this setting.
func (p pool) erasure(t *testing.T) {
	for _, command := range []string{
		"osd erasure-code-profile set small k=2 m=1 crush-failure-domain=osd", "osd pool create coded 1 1 erasure small",
		"osd pool set coded min_size 2", "osd pool set coded allow_ec_overwrites true",
		"osd pool set-quota coded max_bytes 1G", "config set global rbd_default_data_pool coded",
	} {
		if _, err := p.ceph.Run(t.Context(), "ceph", strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	coded := p.client
	coded.Pool = "coded"
	if _, err := Open(t.Context(), coded, "us", leads); !errors.Is(err, ErrPool) || !strings.Contains(err.Error(), "want a replicated pool") {
		t.Error(err)
	}
}

func (p pool) keyTypes(t *testing.T) {
	p.empty(t)
	p.ensure(t, hostops.VolumeSpec{ID: "used", SizeBytes: mib})
	p.publish(t, "used", 1)
	newer := p.client
	newer.KeyType = AES256K
	if err := (&Store{client: newer}).readUsers(t.Context()); !errors.Is(err, ErrPool) {
		t.Errorf("the type changes while a disk is in use: %v", err)
	}
	_, key := newer.credentials("any", 1, "secret")
	newer.Keyring = filepath.Join(t.TempDir(), "keyring")
	if err := os.WriteFile(newer.Keyring, []byte("[client.vcn]\n\tkey = "+base64.StdEncoding.EncodeToString(key)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(t.Context(), newer, "us", leads); err == nil || !strings.Contains(err.Error(), "has the type aes256k") {
		t.Errorf("with a key that Debian's clients cannot read: %v", err)
	}
}
