package main

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
	"unsafe"

	"github.com/diskfs/go-diskfs/partition/gpt"
	"github.com/klauspost/compress/zstd"
	"golang.org/x/sys/unix"

	"vcn/daemon/netboot/wire"
)

const (
	mib            = 1 << 20
	biosBytes      = 1 * mib   // GRUB's core, for BIOS
	espBytes       = 512 * mib // loaders for UEFI, which takes a FAT32 only with 65 525 clusters, each a sector at least
	partWaitMax    = 10 * time.Second
	blkZeroOut     = 0x127f // BLKZEROOUT of <linux/fs.h>
	blkRereadTable = 0x125f // BLKRRPART
	zeroStep       = 64 * mib
)

// partition divides a disk so that it boots by BIOS and by UEFI, and returns the partitions of the root
// and of UEFI's loaders. The root takes what is left.
func partition(disk string, need int64) (root, esp string, err error) {
	f, err := os.OpenFile(disk, os.O_RDWR|os.O_EXCL, 0) // O_EXCL: nobody has it mounted
	if err != nil {
		return "", "", err
	}
	defer f.Close()
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return "", "", err
	}
	sector, err := sectorOf(disk)
	if err != nil {
		return "", "", err
	}
	if !biosReads(sector) && firmware() != "uefi" {
		return "", "", fmt.Errorf("it has sectors of %d bytes, and BIOS cannot start from those: set the machine to UEFI", sector)
	}
	table, err := layout(size, int64(sector), need)
	if err != nil {
		return "", "", err
	}
	// Nothing of an earlier use may be found at the disk's edges.
	for _, at := range []int64{0, size - mib} {
		if err := zeroOut(f, at, mib); err != nil {
			return "", "", err
		}
	}
	if err := table.Write(f, size); err != nil {
		return "", "", err
	}
	if err := f.Sync(); err != nil {
		return "", "", err
	}
	if err := unix.IoctlSetInt(int(f.Fd()), blkRereadTable, 0); err != nil {
		return "", "", fmt.Errorf("read the new partitions: %w", err)
	}
	if esp, err = partitionDevice("/sys/block", disk, 2); err == nil {
		root, err = partitionDevice("/sys/block", disk, 3)
	}
	return root, esp, err
}

// biosReads reports whether BIOS, and GRUB for it, can start from a disk with sectors of that size.
func biosReads(sector int) bool { return sector == 512 }

// sectorOf returns the size of a disk's sectors.
func sectorOf(disk string) (int, error) {
	f, err := os.Open(disk)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return unix.IoctlGetInt(int(f.Fd()), unix.BLKSSZGET)
}

// layout returns the partitions of a disk of that size, in bytes, with sectors of that size.
func layout(size, sector, need int64) (*gpt.Table, error) {
	at := func(bytes int64) uint64 { return uint64(bytes / sector) }
	rootAt := int64(mib + biosBytes + espBytes)
	end := (size - mib) / mib * mib
	if end-rootAt < need {
		return nil, fmt.Errorf("it has %d MiB, and a host needs %d", size/mib, (rootAt+need)/mib+2)
	}
	return &gpt.Table{LogicalSectorSize: int(sector), PhysicalSectorSize: int(sector), ProtectiveMBR: true, Partitions: []*gpt.Partition{
		{Index: 1, Start: at(mib), End: at(mib+biosBytes) - 1, Type: gpt.BIOSBoot, Name: "bios"},
		{Index: 2, Start: at(mib + biosBytes), End: at(rootAt) - 1, Type: gpt.EFISystemPartition, Name: "efi"},
		{Index: 3, Start: at(rootAt), End: at(end) - 1, Type: gpt.LinuxFilesystem, Name: "root"},
	}}, nil
}

// partitionDevice waits for the device of a partition.
func partitionDevice(sys, disk string, number int) (string, error) {
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		files, err := filepath.Glob(filepath.Join(sys, filepath.Base(disk), "*", "partition"))
		if err != nil {
			return "", err
		}
		for _, f := range files {
			var n int
			b, err := os.ReadFile(f)
			if _, serr := fmt.Sscan(string(b), &n); err == nil && serr == nil && n == number {
				return filepath.Join("/dev", filepath.Base(filepath.Dir(f))), nil
			}
		}
		if time.Since(began) > partWaitMax {
			return "", fmt.Errorf("partition %d of %s has not appeared", number, disk)
		}
	}
}

// zeroOut clears a part of a disk, if it can by the disk's own means.
func zeroOut(f *os.File, off, n int64) error {
	span := [2]uint64{uint64(off), uint64(n)}
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, f.Fd(), blkZeroOut, uintptr(unsafe.Pointer(&span))); errno != 0 {
		return fmt.Errorf("clear %d bytes at %d: %w", n, off, errno)
	}
	return nil
}

// writeImage fetches the image and writes it to a partition. It reports how far it is. What is on the
// partition is worth something only if it returns nil.
func (t *talk) writeImage(ctx context.Context, w wire.Write, device string) error {
	f, err := os.OpenFile(device, os.O_WRONLY|os.O_EXCL, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.URL, nil)
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return fmt.Errorf("fetch the image: %w", err)
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("fetch the image: the boot service answers %s", res.Status)
	}
	sum := sha256.New()
	var read counter
	stop := t.keepReporting(ctx, &read, cancel)
	defer stop()
	in := io.TeeReader(res.Body, io.MultiWriter(sum, &read))
	z, err := zstd.NewReader(in, zstd.WithDecoderMaxMemory(256*mib))
	if err != nil {
		return err
	}
	defer z.Close()
	err = wire.Unpack(z, w.DiskBytes, f, func(off, n int64) error {
		for ; n > 0; off, n = off+zeroStep, n-zeroStep {
			if err := zeroOut(f, off, min(n, zeroStep)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	z.Close() // it may read ahead
	if _, err := io.Copy(io.Discard, in); err != nil {
		return fmt.Errorf("fetch the image: %w", err)
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != w.SHA256 {
		return errors.New("the image has another digest than the boot service says: somebody has changed it on its way")
	}
	return f.Sync()
}

// counter counts the bytes that pass.
type counter struct{ n atomic.Int64 }

func (c *counter) Write(b []byte) (int, error) {
	c.n.Add(int64(len(b)))
	return len(b), nil
}

// keepReporting tells the boot service how much was read, until stop returns. It calls end if the service
// says that nothing comes of it.
func (t *talk) keepReporting(ctx context.Context, read *counter, end context.CancelCauseFunc) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		tick := time.NewTicker(reportEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
				t.is.Done = read.n.Load()
				if _, err := t.report(ctx); errors.Is(err, errStop) { // after others, the next one says the same
					end(err)
				}
			}
		}
	}()
	return func() { cancel(); <-done }
}
