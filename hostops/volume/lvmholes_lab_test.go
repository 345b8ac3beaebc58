//go:build lab

package volume

import (
	"maps"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/extents"
)

// labPieces reads a volume, and returns its pieces with data and how many bytes of zeros were passed at most.
func labPieces(t *testing.T, l *LVM, id string) (pieces map[int64]string, zeroBytes int64) {
	t.Helper()
	pieces = map[int64]string{}
	err := l.Read(t.Context(), id, extents.WriterAt(func(b []byte, at int64) (int, error) {
		if len(b) == 0 {
			zeroBytes += extents.BufferBytes
		}
		for i := 0; i < len(b); i += chunkBytes {
			pieces[at+int64(i)] = string(b[i : i+chunkBytes])
		}
		return len(b), nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	return pieces, zeroBytes
}

func TestLabLVMReadsOnlyMappedBlocks(t *testing.T) {
	const size = 256 * mib
	c := LVMConfig{VolumeGroup: labGroup(t, labDisk), PoolBytes: 512 * mib}
	l, log := labStore(t, c)
	original, want := labEnsure(t, l, hostops.VolumeSpec{ID: "original", SizeBytes: size}), map[int64]string{}
	write := func(v hostops.Volume, at int64) string {
		b := random(chunkBytes)
		if err := labWrite(v.Path, b, at); err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	wantRead := func(what, id string, skipsHoles bool) {
		t.Helper()
		if got, zeroBytes := labPieces(t, l, id); !maps.Equal(got, want) || skipsHoles != (zeroBytes == 0) {
			t.Errorf("%s: %d of %d pieces, or others, and %d bytes of zeros\n%s", what, len(got), len(want), zeroBytes, log)
		}
	}
	wantRead("a blank volume", original.ID, true)
	for at := int64(0); at < 600*3*chunkBytes; at += 3 * chunkBytes { // more mappings than one node of the tree has
		want[at] = write(original, at)
	}
	want[size-chunkBytes] = write(original, size-chunkBytes)
	snapshot := labEnsure(t, l, hostops.VolumeSpec{ID: "snapshot", SizeBytes: size, Copy: original.ID})
	write(original, 200*mib)
	want[chunkBytes] = write(snapshot, chunkBytes)
	wantRead("a snapshot", snapshot.ID, true)

	if err := l.tellPool(t.Context(), reserveSnapshot); err != nil {
		t.Fatal(err)
	}
	want[210*mib] = write(snapshot, 210*mib)
	if wantRead("beside an older snapshot of the metadata", snapshot.ID, false); !strings.Contains(log.String(), "cannot find the holes") {
		t.Errorf("the log does not say why all is read: %s", log)
	}
	l, log = labStore(t, c)
	wantRead("after a restart", snapshot.ID, true)
	if labState(t, l).status.holdsSnapshot {
		t.Error("the snapshot of the metadata stays")
	}
}
