package imagestream

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
)

const (
	// Magic and End are the first and the last line of a stream.
	Magic = "vcn-image 1\n"
	End   = "vcn-image end\n"
	// HeadBytes is the size of the disk's first block, which WriteRoot writes last.
	HeadBytes = 4096

	recordBytesMax = 1 << 20
	windowBytesMax = 32 << 20
	bootFiles      = 2 // kernel and initrd come before the root disk
)

// Disk is the destination of WriteRoot. It holds zeros, or a part of the same image.
type Disk interface {
	io.WriterAt
	Sync() error
}

// WriteRoot writes the root disk of a stream to a disk of so many bytes. Zeros may follow the stream.
// The first block is written when all others are on the disk and the stream's checksum was right. So a
// disk whose first block is empty is not installed, whatever has happened. Writes are aligned for direct
// I/O.
func WriteRoot(disk Disk, diskBytes int64, stream io.Reader) error {
	z, err := zstd.NewReader(stream, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowBytesMax), zstd.WithDecoderLowmem(false))
	if err != nil {
		return err
	}
	defer z.Close()
	buf := make([]byte, HeadBytes+recordBytesMax) // Go aligns large buffers to pages
	head, buf := buf[:HeadBytes], buf[HeadBytes:]
	if err := skipToRoot(z, buf); err != nil {
		return err
	}
	err = eachRecord(z, buf, func(off int64, b []byte) error {
		if off > diskBytes-int64(len(b)) {
			return fmt.Errorf("the image is larger than this disk of %d MiB", diskBytes>>20)
		}
		if off == 0 {
			n := copy(head, b)
			off, b = int64(n), b[n:]
		}
		_, err := disk.WriteAt(b, off)
		return err
	})
	if err != nil {
		return err
	}
	if err := expect(z, End); err != nil {
		return err
	}
	// The decoder compares the checksum before it looks for another frame.
	if n, err := z.Read(buf[:1]); n > 0 || err != io.EOF && !errors.Is(err, zstd.ErrMagicMismatch) {
		return fmt.Errorf("the image is damaged at its end: %v", err)
	}
	if err := disk.Sync(); err != nil {
		return err
	}
	if _, err := disk.WriteAt(head, 0); err != nil {
		return err
	}
	return disk.Sync()
}

func skipToRoot(r io.Reader, buf []byte) error {
	if err := expect(r, Magic); err != nil {
		return err
	}
	if _, err := io.ReadFull(r, buf[:4]); err != nil {
		return err
	}
	if _, err := io.CopyN(io.Discard, r, int64(binary.BigEndian.Uint32(buf))); err != nil {
		return err
	}
	for range bootFiles {
		if err := eachRecord(r, buf, func(int64, []byte) error { return nil }); err != nil {
			return err
		}
	}
	return nil
}

// eachRecord calls f with the records of one file. The last one is empty, and lies at the file's end.
func eachRecord(r io.Reader, buf []byte, f func(off int64, b []byte) error) error {
	for {
		if _, err := io.ReadFull(r, buf[:12]); err != nil {
			return err
		}
		off, n := int64(binary.BigEndian.Uint64(buf)), binary.BigEndian.Uint32(buf[8:])
		if off < 0 || n > recordBytesMax {
			return fmt.Errorf("the image is damaged: it has a record of %d bytes at %d", n, off)
		}
		if _, err := io.ReadFull(r, buf[:n]); err != nil {
			return err
		}
		if err := f(off, buf[:n]); err != nil || n == 0 {
			return err
		}
	}
}

func expect(r io.Reader, line string) error {
	got := make([]byte, len(line))
	if _, err := io.ReadFull(r, got); err != nil {
		return err
	}
	if string(got) != line {
		return fmt.Errorf("the image is damaged: it has %q, want %q", got, line)
	}
	return nil
}
