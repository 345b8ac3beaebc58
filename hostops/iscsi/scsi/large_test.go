package scsi

import (
	"bytes"
	"fmt"
	"log/slog"
	"testing"

	"golang.org/x/sys/unix"

	"vcn/test/refsite"
)

func TestReferenceSiteVolumeIsServedToItsLastBlock(t *testing.T) {
	const size = refsite.VolumeBytes + 1<<30 // its number of blocks does not end in 32 zeros
	// The file is in memory, because ext4 holds none of this size.
	fd, err := unix.MemfdCreate("disk", unix.MFD_CLOEXEC)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	if err := unix.Ftruncate(fd, size); err != nil {
		t.Fatal(err)
	}
	f, err := OpenFile(fmt.Sprint("/proc/self/fd/", fd))
	if err != nil {
		t.Fatal(err)
	}
	u, err := NewUnit(f, Config{VolumeID: "large", Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer u.Close()
	const last = uint64(size/blockBytes - 1)
	if d := want(t, u, cdb(opReadCapacity10), nil, 0, 0); be32(d) != 0xffffffff {
		t.Errorf("READ CAPACITY(10) gives %x, and does not refer to READ CAPACITY(16)", d)
	}
	if d := want(t, u, cdb16(opServiceIn16, saReadCapacity16, 0, 32), nil, 0, 0); be64(d) != last {
		t.Errorf("READ CAPACITY(16) gives %x, want %x", d, last)
	}
	data, found := bytes.Repeat([]byte{0xa5}, blockBytes), make([]byte, blockBytes)
	want(t, u, cdb16(opWrite16, 0, last, 1), data, 0, 0)
	if _, err := unix.Pread(fd, found, size-blockBytes); err != nil || !bytes.Equal(found, data) {
		t.Errorf("the last block was written elsewhere, %v", err)
	}
	if d := want(t, u, cdb16(opRead16, 0, last, 1), nil, 0, 0); !bytes.Equal(d, data) {
		t.Error("the last block was read elsewhere")
	}
}
