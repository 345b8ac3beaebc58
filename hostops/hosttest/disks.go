package hosttest

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"vcn/hostops"
)

// RawDisk returns a disk of that size whose first sector has a boot loader.
func RawDisk(size int) []byte {
	disk := make([]byte, size)
	copy(disk, "\xebloader")
	copy(disk[hostops.SectorBytes-2:], "\x55\xaa")
	return disk
}

// UEFIDisk returns a small disk that looks as if it booted by UEFI alone.
func UEFIDisk() []byte {
	disk := make([]byte, 4096)
	for at, text := range map[int]string{
		450: "\xee", 458: "\xff\xff\xff\xff", 510: "\x55\xaa",
		512: "EFI PART", 584: "\x02", 592: "\x04", 596: "\x80", // sector 2 has four entries of 128 bytes
		1024: "\x28\x73\x2a\xc1\x1f\xf8\xd2\x11\xba\x4b\x00\xa0\xc9\x3e\xc9\x3b", 1056: "\x04", 1064: "\x07", // UEFI has sectors 4 to 7
		2560: "BOOTX64 EFI",
	} {
		copy(disk[at:], text)
	}
	return disk
}

// DiskOf asks to take a disk within limits that are wide enough for tests.
func DiskOf(content io.Reader) hostops.DiskSpec {
	return hostops.DiskSpec{ID: strings.Repeat("1", 64), Content: content, FileBytesMax: 8 << 20, DiskBytesMax: 64 << 20, DataBytesMax: 8 << 20}
}

// TestDisks checks the contract of hostops.Images.TakeDisk with raw disks, on the empty stores of two hosts.
func TestDisks(t *testing.T, images, other hostops.Images) {
	ctx, disk := t.Context(), RawDisk(1<<20)
	var refused *hostops.DiskError
	for name, content := range map[string][]byte{"nothing": nil, "a disk without a loader": make([]byte, 1<<20), "a large disk": RawDisk(9 << 20)} {
		if _, err := images.TakeDisk(ctx, DiskOf(bytes.NewReader(content))); !errors.As(err, &refused) {
			t.Errorf("%s: %v", name, err)
		}
	}
	broken := errors.New("the sender is gone")
	if _, err := images.TakeDisk(ctx, DiskOf(io.MultiReader(bytes.NewReader(disk), iotest.ErrReader(broken)))); !errors.Is(err, broken) {
		t.Errorf("a broken upload: %v", err)
	}
	if all, err := images.List(ctx); err != nil || len(all) != 0 {
		t.Errorf("after refusals there are %+v, %v", all, err)
	}
	spec := DiskOf(bytes.NewReader(disk))
	im, err := images.TakeDisk(ctx, spec)
	if err != nil || im.Recipe != spec.ID || im.Root == "" || im.Kernel != "" || im.DiskBytes != int64(len(disk)) || im.Loaders != (hostops.Loaders{BIOS: true}) {
		t.Fatalf("took %+v, %v", im, err)
	}
	var stream bytes.Buffer
	if err := images.Export(ctx, im.Digest, true, &stream); err != nil {
		t.Fatal(err)
	}
	if got, err := other.Import(ctx, &stream); err != nil || got.Digest != im.Digest || got.Root == "" || got.DiskBytes != im.DiskBytes {
		t.Errorf("the other host has %+v, %v", got, err)
	}
	spec.ID, spec.Content = strings.Repeat("2", 64), bytes.NewReader(UEFIDisk())
	if im, err := images.TakeDisk(ctx, spec); err != nil || im.Loaders != (hostops.Loaders{UEFI: true}) {
		t.Errorf("a disk for UEFI has %+v, %v", im.Loaders, err)
	}
}
