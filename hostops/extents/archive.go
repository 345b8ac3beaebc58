package extents

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
)

// Unarchive writes the data of a tar archive to a place that reads as zeroes, and returns the number of its files.
// Each file is a piece of the disk, and its base name is the offset in decimal. The files ascend. The last one is
// empty, and stands at the disk's end.
func Unarchive(ctx context.Context, dst io.WriterAt, r io.Reader, sizeBytes int64) (files int, err error) {
	in, buffer := tar.NewReader(r), Buffer(BufferBytes)
	for written := int64(0); ; files++ {
		at, n, err := nextPiece(in, written, sizeBytes)
		if err == nil {
			err = CopyRange(ctx, dst, in, buffer, at, n)
		}
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
			return files, fmt.Errorf("the archive ends before its %d bytes", sizeBytes)
		case err != nil:
			return files, err
		case at == sizeBytes:
			_, err = io.Copy(io.Discard, r) // the archive's writer may wait until all is read
			return files + 1, err
		}
		written = at + n
	}
}

// nextPiece returns the range of the next file.
func nextPiece(in *tar.Reader, written, sizeBytes int64) (at, n int64, err error) {
	h, err := in.Next()
	for err == nil && h.Typeflag == tar.TypeDir {
		h, err = in.Next()
	}
	if err != nil {
		return 0, 0, err
	}
	at, err = strconv.ParseInt(path.Base(h.Name), 10, 64)
	if err != nil || h.Size > WindowBytes {
		return 0, 0, fmt.Errorf("the archive's member %.40q of %d bytes is no range of a disk", h.Name, h.Size)
	}
	return at, h.Size, checkOrder(at, int(h.Size), written, sizeBytes)
}
