//go:build programs

package restic

import (
	"bytes"
	"context"
	"errors"
	"hash/crc64"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"vcn/hostops"
	"vcn/hostops/hosttest"
	"vcn/hostops/volume"
	"vcn/test/seed"
)

// versionedFiles is a store of files whose versions are checksums.
type versionedFiles struct{ hostops.Volumes }

func (f versionedFiles) Open(ctx context.Context, id string) (hostops.DiskReader, error) {
	disk, err := f.Volumes.Open(ctx, id)
	if err != nil {
		return nil, err
	}
	for i, p := range disk.Pieces() {
		sum := crc64.New(crc64.MakeTable(crc64.ISO))
		_, unread := io.Copy(sum, io.NewSectionReader(disk, p.At, p.Bytes))
		disk.Pieces()[i].Version, err = sum.Sum64(), errors.Join(err, unread)
	}
	return disk, err
}

func changeFile(path string, change func(*os.File) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(change(f), f.Close())
}

func TestEachBackupOfAHistoryEqualsItsSnapshot_NoRace(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	hosttest.TestBackupHistory(t, hosttest.BackupEnv{
		Store: func() hostops.Volumes {
			store, err := volume.NewFile(volume.FileConfig{Dir: dir, Owner: "test"})
			if err != nil {
				t.Fatal(err)
			}
			return versionedFiles{store}
		},
		Backups: emptyRepository(t),
		Write: func(v hostops.Volume, b []byte, at int64) error {
			return changeFile(v.Path, func(f *os.File) error { _, err := f.WriteAt(b, at); return err })
		},
		Discard: func(v hostops.Volume, at, n int64) error {
			return changeFile(v.Path, func(f *os.File) error {
				return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, at, n)
			})
		},
		Bytes: func(v hostops.Volume) []byte {
			b, err := os.ReadFile(v.Path)
			if err != nil {
				t.Fatal(err)
			}
			return b
		},
	}, seed.Value(t), 1)
}

// unchangedDisk has one piece whose version stays the same.
type unchangedDisk struct{ hosttest.Disk }

func (d unchangedDisk) Pieces() []hostops.Piece {
	return []hostops.Piece{{Bytes: int64(len(d.Data)), Version: 1}}
}

func TestAnUnchangedPieceIsReadAgainOnlyIfARepairHasRemovedIt(t *testing.T) {
	t.Parallel()
	r := emptyRepository(t)
	save := func() (id string, read bool) {
		var reads atomic.Int32
		disk := unchangedDisk{hosttest.Disk{Data: diskOf("course"), Offsets: []int64{0}, OnRead: func() error { reads.Add(1); return nil }}}
		id, _, err := r.Save(t.Context(), hostops.Backup{VolumeID: "dv-1", SizeBytes: diskBytes, Time: time.Now()}, disk)
		if err != nil {
			t.Fatal(err)
		}
		return id, reads.Load() > 0
	}
	save()
	pack := flipBit(t, r, false)
	if _, read := save(); read {
		t.Error("the second backup reads the piece")
	}
	repair(t, r, pack)
	id, read := save()
	if got, err := restore(t, r, id); err != nil || !read || !bytes.Equal(got, diskOf("course")) {
		t.Errorf("after the repair the piece is read: %t; the backup differs, or fails: %v", read, err)
	}
}

func TestABackupThatLacksAFileIsNotRestored(t *testing.T) {
	t.Parallel()
	r := emptyRepository(t)
	id := backUp(t, r, "course")
	if _, err := r.run(t.Context(), "tag", "--remove", tagFiles+"=2", "--add", tagFiles+"=3", id); err != nil {
		t.Fatal(err)
	}
	all, err := r.List(t.Context(), "")
	if err != nil || len(all) != 1 {
		t.Fatalf("it has %+v: %v", all, err)
	}
	if _, err := restore(t, r, all[0].ID); !errors.Is(err, hostops.ErrDamaged) || !strings.Contains(err.Error(), "2 of its 3 files") {
		t.Errorf("Load: %v", err)
	}
}
