package extents

import (
	"archive/tar"
	"bytes"
	"fmt"
	"testing"
)

// member is a file of an archive. Without a length it is empty.
type member struct{ at, n int64 }

func archiveOf(t *testing.T, members ...member) []byte {
	var b bytes.Buffer
	out := tar.NewWriter(&b)
	err := out.WriteHeader(&tar.Header{Name: "disk/", Typeflag: tar.TypeDir})
	for _, m := range members {
		if err == nil {
			err = out.WriteHeader(&tar.Header{Name: fmt.Sprintf("disk/%09d", m.at), Size: m.n})
		}
		if err == nil {
			_, err = out.Write(bytes.Repeat([]byte{7}, int(m.n)))
		}
	}
	if err != nil || out.Close() != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestAnArchiveGivesItsDiskBack(t *testing.T) {
	const size = 2*BufferBytes + 512
	want, got := make([]byte, size), &disk{b: make([]byte, size)}
	want[0], want[size-2], want[size-1] = 7, 7, 7
	files, err := Unarchive(t.Context(), got, bytes.NewReader(archiveOf(t, member{0, 1}, member{size - 2, 2}, member{at: size})), size)
	if err != nil || files != 3 || !bytes.Equal(got.b, want) {
		t.Errorf("it has read %d files, or other bytes: %v", files, err)
	}
}

func TestAnArchiveThatIsNotWholeIsRefused(t *testing.T) {
	const size, block = 8 * BufferBytes, 512
	first, second, end := member{0, Align}, member{size / 2, Align}, member{at: size}
	whole := archiveOf(t, first, second, end)
	for name, broken := range map[string][]byte{
		"nothing":              nil,
		"half a member":        whole[:Align/2],
		"no end mark":          archiveOf(t, first, second),
		"a member twice":       archiveOf(t, first, first, second, end),
		"a block that is lost": append(bytes.Clone(whole[:3*block]), whole[4*block:]...),
		"a raw image":          bytes.Repeat([]byte{1}, size),
	} {
		if _, err := Unarchive(t.Context(), &disk{b: make([]byte, size)}, bytes.NewReader(broken), size); err == nil {
			t.Errorf("it takes %s", name)
		}
	}
	for _, other := range []int64{size / 2, size - 1, size + 1} {
		if _, err := Unarchive(t.Context(), &disk{b: make([]byte, size+1)}, bytes.NewReader(whole), other); err == nil {
			t.Errorf("it takes the archive for a disk of %d bytes", other)
		}
	}
}
