package volume

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"vcn/hostops/extents"
)

const (
	// copyBufferBytes is read and written at once, and bounds the time to notice
	// that the context has ended; copyBuffers are under way.
	copyBufferBytes = 1 << 20
	copyBuffers     = 3
)

// cannotClone says whether FICLONE failed for want of support (ioctl_ficlone(2)
// lists these), not because of the disk.
func cannotClone(err error) bool {
	for _, e := range []error{unix.EOPNOTSUPP, unix.EXDEV, unix.EINVAL, unix.ENOTTY, unix.ENOSYS} {
		if errors.Is(err, e) {
			return true
		}
	}
	return false
}

// copySparse copies the data of src and leaves its holes as holes. It
// reads and writes: copy_file_range, page by page between two file systems, took
// three times as long as cp in the lab.
func copySparse(ctx context.Context, dst, src *os.File) error {
	st, err := src.Stat()
	if err != nil {
		return err
	}
	// A write that makes its file longer is slower.
	if err := dst.Truncate(roundUp(st.Size(), extents.Align)); err != nil {
		return err
	}
	_ = setDirect(dst, true) // some file systems have no direct writes
	if err := errors.Join(copyData(ctx, uncached{dst}, src), setDirect(dst, false)); err != nil {
		return err
	}
	return dst.Truncate(st.Size())
}

// uncached writes past the page cache where the file system allows it.
type uncached struct{ f *os.File }

func (u uncached) WriteAt(b []byte, at int64) (int, error) {
	n, err := u.f.WriteAt(b, at)
	if errors.Is(err, unix.EINVAL) && setDirect(u.f, false) == nil { // its blocks are larger than extents.Align
		return u.f.WriteAt(b, at)
	}
	return n, err
}

// setDirect turns O_DIRECT on or off.
func setDirect(f *os.File, on bool) error {
	flags, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0)
	if err != nil {
		return err
	}
	if flags &^= unix.O_DIRECT; on {
		flags |= unix.O_DIRECT
	}
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETFL, flags)
	return err
}

// segments calls f with the begin and the end of each piece of data.
func segments(ctx context.Context, src *os.File, f func(data, hole int64) error) error {
	st, err := src.Stat()
	if err != nil {
		return err
	}
	for at := int64(0); at < st.Size(); {
		if err := ctx.Err(); err != nil {
			return err
		}
		data, err := unix.Seek(int(src.Fd()), at, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return nil // only a hole is left
		} else if err != nil {
			return fmt.Errorf("find data: %w", err)
		}
		hole, err := unix.Seek(int(src.Fd()), data, unix.SEEK_HOLE)
		if err != nil {
			return fmt.Errorf("find hole: %w", err)
		}
		if err := f(data, hole); err != nil {
			return err
		}
		at = hole
	}
	return nil
}

// piece is a part of a file on its way.
type piece struct {
	b  []byte
	at int64
}

// copyData copies what is neither hole nor zero to a place that reads as zeroes,
// and reads ahead while it writes. Writes begin and end at multiples of
// extents.Align, and may so pass the end of src.
func copyData(ctx context.Context, dst io.WriterAt, src *os.File) error {
	// The kernel reads more ahead then; without it the copy is the same.
	_ = unix.Fadvise(int(src.Fd()), 0, 0, unix.FADV_SEQUENTIAL)
	stop := make(chan struct{})
	pieces, free := make(chan piece), make(chan []byte, copyBuffers)
	for range copyBuffers {
		free <- extents.Buffer(copyBufferBytes)
	}
	var readErr, writeErr error
	go func() {
		defer close(pieces)
		readErr = readPieces(ctx, src, pieces, free, stop)
	}()
	for p := range pieces {
		if writeErr == nil {
			if writeErr = extents.WriteData(dst, p.b, p.at); writeErr != nil {
				close(stop)
			}
		}
		free <- p.b[:copyBufferBytes]
	}
	if writeErr != nil {
		return writeErr
	}
	return readErr
}

func readPieces(ctx context.Context, src *os.File, pieces chan<- piece, free <-chan []byte, stop <-chan struct{}) error {
	st, err := src.Stat()
	if err != nil {
		return err
	}
	return segments(ctx, src, func(data, hole int64) error {
		hole = roundUp(hole, extents.Align)
		for at := data / extents.Align * extents.Align; at < hole; {
			if err := ctx.Err(); err != nil {
				return err
			}
			var b []byte
			select {
			case b = <-free:
			case <-stop:
				return nil
			}
			n := min(hole, (at/copyBufferBytes+1)*copyBufferBytes) - at
			in := min(n, st.Size()-at)
			if _, err := io.ReadFull(io.NewSectionReader(src, at, in), b[:in]); err != nil {
				return fmt.Errorf("read at %d: %w", at, err)
			}
			clear(b[in:n])
			select {
			case pieces <- piece{b[:n], at}:
			case <-stop:
				return nil
			}
			at += n
		}
		return nil
	})
}
