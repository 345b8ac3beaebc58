//go:build programs

package restic

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/test/refsite"
)

// scattered has the data of diskOf in four parts, spread over a disk. The disk ends with a hole.
func scattered(sizeBytes int64) hostops.Content {
	return func(_ context.Context, w io.WriterAt) (err error) {
		for i := range int64(4) {
			_, failed := w.WriteAt(diskOf("course")[i*diskBytes/4:][:diskBytes/4], i*sizeBytes/4+extents.PieceBytes)
			err = errors.Join(err, failed)
		}
		return err
	}
}

// pieces is a disk of any size in memory.
type pieces map[int64]string

func (p pieces) WriteAt(b []byte, at int64) (int, error) {
	for i := 0; i < len(b); i += extents.PieceBytes {
		p[at+int64(i)] = string(b[i : i+extents.PieceBytes])
	}
	return len(b), nil
}

func wantRestored(t *testing.T, r Repository, id string, content hostops.Content) {
	t.Helper()
	want, got := pieces{}, pieces{}
	if err := errors.Join(content(t.Context(), want), r.Load(t.Context(), id, got)); err != nil || !maps.Equal(got, want) {
		t.Errorf("%d pieces come back as %d, or differ: %v", len(want), len(got), err)
	}
}

// With its zeros, each direction would take hours.
func TestReferenceSiteVolumeIsSavedAndRestoredWithoutItsHoles(t *testing.T) {
	t.Parallel()
	r, content := emptyRepository(t), scattered(refsite.VolumeBytes)
	id, added, err := r.Save(t.Context(), hostops.Backup{SizeBytes: refsite.VolumeBytes, Time: time.Now(), Sparse: true}, content)
	if err != nil || added > 8*diskBytes {
		t.Fatalf("it has added %d bytes: %v", added, err)
	}
	wantRestored(t, r, id, content)
	if out, err := r.output(t.Context(), "dump", "--no-lock", id, "/disk.raw"); err == nil || len(out) > 0 {
		t.Errorf("the command by which release 0.5 restores gets %d bytes: %v", len(out), err)
	}
}

func TestABackupOfTheFifthReleaseIsRestored(t *testing.T) {
	t.Parallel()
	const size = 16 << 20
	r, image := emptyRepository(t), make([]byte, size)
	cmd, err := r.command(t.Context(), "backup", "--json", "--quiet", "--stdin", "--stdin-filename", "disk.raw", "--host", "vcn",
		"--tag", "vcn,site=here,project=lab,volume=course,size="+strconv.Itoa(size)+",id=dv-1,scheduled")
	if err := errors.Join(err, scattered(size)(t.Context(), writerTo(image))); err != nil {
		t.Fatal(err)
	}
	cmd.Stdin = bytes.NewReader(image)
	err = explain(cmd, cmd.Run())
	all, unlisted := r.List(t.Context(), "lab")
	if err := errors.Join(err, unlisted); err != nil || len(all) != 1 {
		t.Fatalf("it has %+v: %v", all, err)
	}
	wantRestored(t, r, all[0].ID, scattered(size))
}

func writerTo(image []byte) io.WriterAt {
	return extents.WriterAt(func(b []byte, at int64) (int, error) { return copy(image[at:], b), nil })
}

func TestTheManualGetsADiskBackWithoutVcn(t *testing.T) {
	t.Parallel()
	const size = 40 << 20
	r, want := emptyRepository(t), make([]byte, size)
	for comment, sparse := range map[string]bool{"a backup with the tag sparse": true, "a backup without it": false} {
		id, _, err := r.Save(t.Context(), hostops.Backup{SizeBytes: size, Time: time.Now(), Sparse: sparse}, scattered(size))
		if err := errors.Join(err, scattered(size)(t.Context(), writerTo(want))); err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(followManual(t, r, "backups.md", comment, strings.NewReplacer("ID", id)), "disk.raw")
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: the image has %d bytes, or others: %v", comment, len(got), err)
		}
		var st syscall.Stat_t
		if err := syscall.Stat(path, &st); err != nil || sparse && st.Blocks*512 > 2*diskBytes {
			t.Errorf("%s: the image takes %d blocks: %v", comment, st.Blocks, err)
		}
	}
}
