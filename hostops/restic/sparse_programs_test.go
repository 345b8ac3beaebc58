//go:build programs

package restic

import (
	"archive/tar"
	"bytes"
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
	"vcn/hostops/hosttest"
	"vcn/test/refsite"
)

// scattered returns a disk with data in four places. It ends with a hole.
func scattered(sizeBytes int64) hosttest.Disk {
	disk := hosttest.Disk{Data: diskOf("course")[:diskBytes/4]}
	for i := range int64(4) {
		disk.Offsets = append(disk.Offsets, i*sizeBytes/4+extents.PieceBytes)
	}
	return disk
}

func writeDisk(disk hosttest.Disk, w io.WriterAt) {
	for _, at := range disk.Offsets {
		_, _ = w.WriteAt(disk.Data, at) // the writers here never fail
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

func wantRestored(t *testing.T, r Repository, id string, disk hosttest.Disk) {
	t.Helper()
	want, got := pieces{}, pieces{}
	writeDisk(disk, want)
	if err := r.Load(t.Context(), id, got); err != nil || !maps.Equal(got, want) {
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

func TestADiskWithMorePiecesThanOneListingHoldsIsRestored(t *testing.T) {
	t.Parallel()
	r, disk := emptyRepository(t), hosttest.Disk{Data: diskOf("course")[:extents.PieceBytes]}
	for i := range int64(200) {
		disk.Offsets = append(disk.Offsets, i*groupBytes/150/extents.PieceBytes*extents.PieceBytes)
	}
	id, _, err := r.Save(t.Context(), hostops.Backup{SizeBytes: 2 * groupBytes, Time: time.Now()}, disk)
	if err != nil {
		t.Fatal(err)
	}
	wantRestored(t, r, id, disk)
}

// saveOldFormats stores a disk as a raw image, as releases up to 0.5 did, and as the archive of release 0.6.
func saveOldFormats(t *testing.T, r Repository, image []byte, disk hosttest.Disk) (raw, sparse string) {
	t.Helper()
	var archive bytes.Buffer
	members := tar.NewWriter(&archive)
	add := func(at int64, data []byte) {
		err := members.WriteHeader(&tar.Header{Name: strconv.FormatInt(at, 10), Size: int64(len(data)), Mode: 0o600, Format: tar.FormatUSTAR})
		if _, unwritten := members.Write(data); errors.Join(err, unwritten) != nil {
			t.Fatal(err, unwritten)
		}
	}
	for _, at := range disk.Offsets {
		add(at, disk.Data)
	}
	add(int64(len(image)), nil)
	unclosed := members.Close()
	tags := "vcn,site=here,project=lab,volume=course,size=" + strconv.Itoa(len(image)) + ",id=dv-1,scheduled"
	raw, rawErr := r.saveFile(t.Context(), "disk.raw", time.Now(), tags, image)
	sparse, err := r.saveFile(t.Context(), "disk.tar", time.Now(), tags+",sparse", archive.Bytes())
	if err := errors.Join(unclosed, rawErr, err); err != nil {
		t.Fatal(err)
	}
	return raw, sparse
}

func writerTo(image []byte) io.WriterAt {
	return extents.WriterAt(func(b []byte, at int64) (int, error) { return copy(image[at:], b), nil })
}

func TestEachFormatIsRestoredByVcnAndByTheManual(t *testing.T) {
	t.Parallel()
	const size = 40 << 20
	r, disk, want := emptyRepository(t), scattered(size), make([]byte, size)
	writeDisk(disk, writerTo(want))
	raw, sparse := saveOldFormats(t, r, want, disk)
	files, _, err := r.Save(t.Context(), hostops.Backup{Site: "here", VolumeID: "dv-1", SizeBytes: size, Time: time.Now()}, disk)
	if err != nil {
		t.Fatal(err)
	}
	for comment, id := range map[string]string{"a backup with the tag files": files, "a backup with the tag sparse": sparse, "a backup with neither tag": raw} {
		wantRestored(t, r, id, disk)
		path := filepath.Join(followManual(t, r, comment, strings.NewReplacer("ID", id)), "disk.raw")
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: the image has %d bytes, or others: %v", comment, len(got), err)
		}
		var st syscall.Stat_t
		if err := syscall.Stat(path, &st); err != nil || id != raw && st.Blocks*512 > 2*diskBytes {
			t.Errorf("%s: the image takes %d blocks: %v", comment, st.Blocks, err)
		}
	}
}
