package images

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"vcn/internal/imagestream"
)

func TestWorkersDiskLooksEmptyUntilAWholeStreamWasWritten(t *testing.T) {
	s := openStore(t)
	im := addImage(t, s, "recipe", 1)
	stream := exported(t, s, im.Digest, false)
	disk, err := os.Create(filepath.Join(t.TempDir(), "disk"))
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	if err := disk.Truncate(testRootBytes); err != nil {
		t.Fatal(err)
	}
	flipped := slices.Clone(stream)
	flipped[len(flipped)/2]++
	for name, c := range map[string]struct {
		stream []byte
		size   int64
	}{
		"cut in the middle":    {stream[:len(stream)/2], testRootBytes},
		"without its checksum": {stream[:len(stream)-4], testRootBytes},
		"a wrong byte":         {flipped, testRootBytes},
		"without a root disk":  {exported(t, s, im.Digest, true), testRootBytes},
		"a small disk":         {stream, testRootBytes - 1},
	} {
		if imagestream.WriteRoot(disk, c.size, bytes.NewReader(c.stream)) == nil {
			t.Errorf("%s: no error", name)
		}
		head := make([]byte, imagestream.HeadBytes)
		if _, err := disk.ReadAt(head, 0); err != nil || !isZero(head) {
			t.Fatalf("%s: the disk looks installed: %v", name, err)
		}
	}
	if err := imagestream.WriteRoot(disk, testRootBytes, bytes.NewReader(append(stream, zeros[:]...))); err != nil {
		t.Fatal(err)
	}
	sameFile(t, im.Root, disk.Name())
}
