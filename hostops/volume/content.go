package volume

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"vcn/hostops"
	"vcn/hostops/extents"
)

// Read is hostops.Volumes.
func (f *File) Read(ctx context.Context, id string, w io.WriterAt) error {
	v, err := f.find(id)
	if err != nil {
		return fmt.Errorf("read volume %s: %w", id, err)
	}
	if v.Base != "" {
		return readOverlay(ctx, v.Path, v.SizeBytes, w)
	}
	src, err := os.Open(v.Path)
	if err != nil {
		return err
	}
	defer src.Close()
	return copyData(ctx, extents.WriterAt(func(b []byte, at int64) (int, error) {
		_, err := w.WriteAt(b[:min(int64(len(b)), v.SizeBytes-at)], at) // copyData rounds the end up
		return len(b), err
	}), src)
}

// openDisk is a file or a device with its pieces.
type openDisk struct {
	*os.File
	*extents.Layout
}

// Open is hostops.Volumes. A file system does not tell what has changed, so the pieces have no versions.
func (f *File) Open(ctx context.Context, id string) (hostops.DiskReader, error) {
	v, err := f.find(id)
	if err != nil {
		return nil, fmt.Errorf("open volume %s: %w", id, err)
	}
	if v.Base != "" {
		return nil, fmt.Errorf("open volume %s: it is an overlay, and no copy: %w", id, hostops.ErrInvalid)
	}
	src, err := os.Open(v.Path)
	if err != nil {
		return nil, err
	}
	layout := new(extents.Layout)
	if err := segments(ctx, src, func(data, hole int64) error { return layout.Add(data, hole, 0) }); err != nil {
		return nil, errors.Join(fmt.Errorf("open volume %s: %w", id, err), src.Close())
	}
	return openDisk{src, layout}, nil
}

// Flush is hostops.Volumes.
func (f *File) Flush(_ context.Context, id string) error {
	v, err := f.find(id)
	if err != nil {
		return fmt.Errorf("flush volume %s: %w", id, err)
	}
	return flush(v.Path)
}

func (f *File) find(id string) (hostops.Volume, error) {
	if err := errors.Join(hostops.CheckVolumeID(id), f.checkMark()); err != nil {
		return hostops.Volume{}, err
	}
	return f.stat(id)
}

// SharesBlocks is hostops.Volumes. It asks the file system to clone an empty file.
func (f *File) SharesBlocks() bool {
	var files [2]*os.File
	for i := range files {
		part, err := f.newPart(context.Background(), "probe")
		if err != nil {
			return false
		}
		defer os.Remove(part.Name())
		defer part.Close()
		files[i] = part
	}
	return unix.IoctlFileClone(int(files[0].Fd()), int(files[1].Fd())) == nil
}

// fillFile gives an empty file its size and content.
func fillFile(ctx context.Context, dst *os.File, s hostops.VolumeSpec) error {
	if err := dst.Truncate(s.SizeBytes); err != nil {
		return err
	}
	_ = setDirect(dst, true) // some file systems have no direct writes
	return errors.Join(s.Fill(ctx, within(uncached{dst}, s.SizeBytes)), setDirect(dst, false))
}

// within refuses writes beyond a size.
func within(w io.WriterAt, sizeBytes int64) io.WriterAt {
	return extents.WriterAt(func(b []byte, at int64) (int, error) {
		if at < 0 || at > sizeBytes-int64(len(b)) {
			return 0, fmt.Errorf("the volume has only %d bytes: %w", sizeBytes, hostops.ErrInvalid)
		}
		return w.WriteAt(b, at)
	})
}

// flush makes durable what any process has written to a file or device.
func flush(path string) error {
	f, err := os.Open(path) // not for writing: udev would look at a device again
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Open is hostops.Volumes. If the pool does not say for certain which blocks the volume has, the pieces cover all of
// the device and have no versions.
func (l *LVM) Open(ctx context.Context, id string) (hostops.DiskReader, error) {
	st, err := l.observe(ctx)
	if err != nil {
		return nil, fmt.Errorf("open volume %s: %w", id, err)
	}
	v, err := l.mine(st, lvName(volumePrefix, id))
	if err == nil && v == nil {
		err = hostops.ErrNotFound
	} else if err == nil {
		err = l.activate(ctx, v)
	}
	if err != nil {
		return nil, fmt.Errorf("open volume %s: %w", id, err)
	}
	layout, err := l.mappedBlocks(ctx, st, v)
	if err != nil && ctx.Err() == nil {
		l.cfg.Log.Warn("cannot find the holes and changes of a volume, and reads all of it", "volume", id, "error", err)
		layout = new(extents.Layout)
		err = layout.Add(0, v.sizeBytes, 0)
	}
	if err != nil {
		return nil, fmt.Errorf("open volume %s: %w", id, err)
	}
	src, err := os.OpenFile(l.devPath(v.name), os.O_RDONLY|unix.O_DIRECT, 0) // guests write past the page cache
	if err != nil {
		return nil, err
	}
	return openDisk{src, layout}, nil
}

// Read is hostops.Volumes.
func (l *LVM) Read(ctx context.Context, id string, w io.WriterAt) error {
	src, err := l.Open(ctx, id)
	if err != nil {
		return err
	}
	defer src.Close()
	buffer := extents.Buffer(extents.BufferBytes)
	for _, p := range src.Pieces() {
		if err := extents.CopyRange(ctx, w, io.NewSectionReader(src, p.At, p.Bytes), buffer, p.At, p.Bytes); err != nil {
			return fmt.Errorf("read volume %s at %d: %w", id, p.At, err)
		}
	}
	return nil
}

// Flush is hostops.Volumes. It runs no command of LVM, because a guest may be paused meanwhile.
func (l *LVM) Flush(_ context.Context, id string) error {
	if err := hostops.CheckVolumeID(id); err != nil {
		return err
	}
	err := flush(l.devPath(lvName(volumePrefix, id)))
	if errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("flush volume %s: %w", id, hostops.ErrNotFound)
	}
	return err
}

// SharesBlocks is hostops.Volumes.
func (l *LVM) SharesBlocks() bool { return true }

// fillThin makes a half-made volume with its content, and flushes it.
func (l *LVM) fillThin(ctx context.Context, s hostops.VolumeSpec, name, tag string, size int64) error {
	if err := l.createThin(ctx, name, size, tag, tagMaking); err != nil {
		return err
	}
	dst, err := os.OpenFile(l.devPath(name), os.O_RDWR|unix.O_DIRECT, 0)
	if err != nil {
		return err
	}
	defer dst.Close()
	if err := errors.Join(s.Fill(ctx, within(uncached{dst}, s.SizeBytes)), dst.Sync()); err != nil {
		return l.explain(ctx, err)
	}
	return dst.Close()
}
