package extents

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"unsafe"

	"vcn/hostops"
)

const (
	header = "rbd diff v1\n"
	// BufferBytes is the most that is written at once.
	BufferBytes = 1 << 20
	// Align is what O_DIRECT may ask of offsets, lengths and addresses.
	Align = 4096
	// PieceBytes that are all zero are left out. It is the block of a thin pool.
	PieceBytes = 64 << 10
)

var zeros [BufferBytes]byte

// Buffer returns memory that begins at a multiple of Align.
func Buffer(n int) []byte {
	b := make([]byte, n+Align)
	skip := -int(uintptr(unsafe.Pointer(&b[0]))) & (Align - 1)
	return b[skip : skip+n]
}

// WriterAt is a function as an io.WriterAt.
type WriterAt func(b []byte, at int64) (int, error)

// WriteAt calls the function.
func (f WriterAt) WriteAt(b []byte, at int64) (int, error) { return f(b, at) }

// WriteData writes the runs of pieces that are not all zero. If there is none, it makes an empty write; see hostops.Content.
func WriteData(dst io.WriterAt, b []byte, at int64) error {
	if isZero(b) {
		_, err := dst.WriteAt(nil, at)
		return err
	}
	flush := func(from, to int) error {
		if from == to {
			return nil
		}
		if _, err := dst.WriteAt(b[from:to], at+int64(from)); err != nil {
			return fmt.Errorf("write at %d: %w", at+int64(from), err)
		}
		return nil
	}
	from := 0
	for i := 0; i < len(b); {
		end := min(len(b), i+PieceBytes-int((at+int64(i))%PieceBytes))
		if isZero(b[i:end]) {
			if err := flush(from, i); err != nil {
				return err
			}
			from = end
		}
		i = end
	}
	return flush(from, len(b))
}

func isZero(b []byte) bool {
	for part := range slices.Chunk(b, len(zeros)) {
		if !bytes.Equal(part, zeros[:len(part)]) {
			return false
		}
	}
	return true
}

// Pack writes the data of a disk to a stream.
func Pack(ctx context.Context, w io.Writer, content hostops.Content) error {
	if _, err := io.WriteString(w, header); err != nil {
		return err
	}
	err := content(ctx, WriterAt(func(b []byte, at int64) (int, error) {
		if _, err := w.Write(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64([]byte{'w'}, uint64(at)), uint64(len(b)))); err != nil {
			return 0, err
		}
		return w.Write(b)
	}))
	if err == nil {
		_, err = w.Write([]byte{'e'})
	}
	return err
}

// Unpack writes the data of a packed stream to a place that reads as zeroes.
func Unpack(ctx context.Context, dst io.WriterAt, stream io.Reader) error {
	r, buffer := bufio.NewReader(stream), Buffer(BufferBytes)
	if _, err := io.ReadFull(r, buffer[:len(header)]); err != nil || string(buffer[:len(header)]) != header {
		return errors.Join(errors.New("the stream does not begin as that of a disk"), err)
	}
	for {
		var place struct{ At, Bytes int64 }
		kind, err := r.ReadByte()
		switch {
		case err != nil:
		case kind == 'e':
			return nil
		case kind == 's': // the size of the disk
			err = binary.Read(r, binary.LittleEndian, &place.Bytes)
		case kind == 'w' || kind == 'z':
			if err = binary.Read(r, binary.LittleEndian, &place); err == nil && kind == 'w' && place.Bytes == 0 {
				_, err = dst.WriteAt(nil, place.At) // the source is passing zeros
			} else if err == nil && kind == 'w' {
				err = CopyRange(ctx, dst, r, buffer, place.At, place.Bytes)
			}
		default:
			err = fmt.Errorf("the stream has a record of kind %q", kind)
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return errors.New("the stream ends before the disk")
		} else if err != nil {
			return err
		}
	}
}

// CopyRange reads n bytes that belong at an offset, and writes those that are data.
func CopyRange(ctx context.Context, dst io.WriterAt, r io.Reader, buffer []byte, at, n int64) error {
	for end := at + n; at < end; {
		b := buffer[:min(end-at, int64(len(buffer)))]
		_, err := io.ReadFull(r, b)
		if err = errors.Join(err, ctx.Err()); err == nil {
			err = WriteData(dst, b, at)
		}
		if err != nil {
			return err
		}
		at += int64(len(b))
	}
	return nil
}

// checkOrder returns an error unless n bytes at an offset lie between what is written and the end of a disk.
func checkOrder(at int64, n int, written, sizeBytes int64) error {
	if at < written || at > sizeBytes-int64(n) {
		return fmt.Errorf("%d bytes at %d come after %d, of %d in all", n, at, written, sizeBytes)
	}
	return nil
}

// Sparsify writes the data of a raw image of this size to a place that reads as zeroes.
func Sparsify(ctx context.Context, dst io.WriterAt, r io.Reader, sizeBytes int64) error {
	err := CopyRange(ctx, dst, r, Buffer(BufferBytes), 0, sizeBytes)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the image ends before its %d bytes", sizeBytes)
	}
	return err
}
