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
	id, added, err := r.Save(t.Context(), hostops.Backup{SizeBytes: refsite.VolumeBytes, Time: time.Now()}, content)
	if err != nil || added > 8*diskBytes {
		t.Fatalf("it has added %d bytes: %v", added, err)
	}
	wantRestored(t, r, id, content)
}

// saveRaw stores a backup as releases up to 0.5 did.
func saveRaw(t *testing.T, r Repository, sizeBytes int64) (id string) {
	t.Helper()
	image := make([]byte, sizeBytes)
	if err := scattered(sizeBytes)(t.Context(), writerTo(image)); err != nil {
		t.Fatal(err)
	}
	tags := "vcn,site=here,project=lab,volume=course,size=" + strconv.FormatInt(sizeBytes, 10) + ",id=dv-1,scheduled"
	id, _, err := r.saveFile(t.Context(), "disk.raw", time.Now(), tags, func(w io.Writer) error { _, err := w.Write(image); return err })
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestABackupOfTheFifthReleaseIsRestored(t *testing.T) {
	t.Parallel()
	const size = 16 << 20
	r := emptyRepository(t)
	saveRaw(t, r, size)
	all, err := r.List(t.Context(), "lab")
	if err != nil || len(all) != 1 {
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
	sparse, _, err := r.Save(t.Context(), hostops.Backup{SizeBytes: size, Time: time.Now()}, scattered(size))
	if err := errors.Join(err, scattered(size)(t.Context(), writerTo(want))); err != nil {
		t.Fatal(err)
	}
	for comment, id := range map[string]string{"a backup with the tag sparse": sparse, "a backup without it": saveRaw(t, r, size)} {
		path := filepath.Join(followManual(t, r, "backups.md", comment, strings.NewReplacer("ID", id)), "disk.raw")
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: the image has %d bytes, or others: %v", comment, len(got), err)
		}
		var st syscall.Stat_t
		if err := syscall.Stat(path, &st); err != nil || id == sparse && st.Blocks*512 > 2*diskBytes {
			t.Errorf("%s: the image takes %d blocks: %v", comment, st.Blocks, err)
		}
	}
}
