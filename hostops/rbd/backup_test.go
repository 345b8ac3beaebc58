//go:build rooted && scenarios

package rbd

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net/netip"
	"strings"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/hostops/hosttest"
	"vcn/hostops/restic/restictest"
	"vcn/test/ceph"
	"vcn/test/seed"
)

func backupEnv(t testing.TB) (hosttest.BackupEnv, Client) {
	ctx := t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := ceph.Start(ctx, t.TempDir(), here)
	must(err)
	t.Cleanup(c.Stop)
	must(c.Pool(ctx, "vcn", 16<<30))
	client := Client{Monitors: []netip.AddrPort{c.Monitor}, Pool: "vcn", User: ceph.User, Keyring: c.Keyring}
	apply := func(v hostops.Volume, diff io.Reader) error {
		return client.run(ctx, diff, nil, "rbd", "import-diff", "--no-progress", "-", volumePrefix+v.ID)
	}
	return hosttest.BackupEnv{
		Store: func() hostops.Volumes {
			s, err := Open(ctx, client, "us", leads)
			must(err)
			return s
		},
		Backups: restictest.New(t),
		Write: func(v hostops.Volume, b []byte, at int64) error {
			var diff bytes.Buffer
			must(extents.Pack(ctx, &diff, func(_ context.Context, w io.WriterAt) error { return extents.WriteData(w, b, at) }))
			return apply(v, &diff)
		},
		Discard: func(v hostops.Volume, at, n int64) error {
			diff, err := binary.Append([]byte("rbd diff v1\nz"), binary.LittleEndian, [2]int64{at, n})
			must(err)
			return apply(v, bytes.NewReader(append(diff, 'e')))
		},
		Bytes: func(v hostops.Volume) []byte {
			var image bytes.Buffer
			must(client.run(ctx, nil, &image, "rbd", "export", "--no-progress", volumePrefix+v.ID, "-"))
			return image.Bytes()
		},
	}, client
}

func TestBackupsOnCeph(t *testing.T) {
	e, client := backupEnv(t)
	t.Run("each backup of a history equals its snapshot", func(t *testing.T) { hosttest.TestBackupHistory(t, e, seed.Value(t), 2) })
	t.Run("baselines do not pile up, and leave nothing behind", func(t *testing.T) { checkBaselines(t, e, client) })
}

func checkBaselines(t *testing.T, e hosttest.BackupEnv, client Client) {
	ctx, p := t.Context(), pool{Store: e.Store().(*Store)}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	want := func(when string, snapshots, notes int) {
		t.Helper()
		var images, objects bytes.Buffer
		must(client.run(ctx, nil, &images, "rbd", "ls", "--long"))
		must(client.run(ctx, nil, &objects, "rados", "ls", "--namespace", hostops.Mark))
		if strings.Count(images.String(), baselinePrefix) != snapshots || strings.Count(objects.String(), baselinePrefix) != notes {
			t.Errorf("%s, want %d baselines and %d notes:\n%s%s", when, snapshots, notes, &images, &objects)
		}
	}
	backUp := func(cancelled bool) {
		p.ensure(t, hostops.VolumeSpec{ID: "copy", SizeBytes: 8 * mib, Copy: "data", ForBackup: true})
		if !cancelled {
			disk, err := p.Open(ctx, "copy")
			must(err)
			must(disk.Close())
		}
		must(p.Remove(ctx, "copy"))
	}
	p.ensure(t, hostops.VolumeSpec{ID: "data", SizeBytes: 8 * mib})
	backUp(false)
	backUp(true)
	backUp(true)
	want("after cancelled backups", 2, 1)
	backUp(false)
	p.Store = e.Store().(*Store)
	must(p.DropBaselines(ctx, time.Now().Add(-BaselineAgeMax)))
	want("after a backup", 1, 1)
	must(p.DropBaselines(ctx, time.Now()))
	want("when space is low", 0, 0)
	backUp(false)
	must(p.Remove(ctx, "data"))
	want("without the volume", 0, 0)
}

func BenchmarkChangedBackup(b *testing.B) {
	sizeBytes := int64(4 << 30)
	if testing.Short() {
		sizeBytes = 32 * mib
	}
	e, _ := backupEnv(b)
	hosttest.BenchmarkChangedBackup(b, e, sizeBytes)
}
