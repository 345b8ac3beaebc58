package volume

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"vcn/hostops"
	"vcn/hostops/extents"
	"vcn/hostops/qcow2"
	"vcn/internal/durable"
)

// Where the file system cannot share blocks, a clone is an overlay. Its base is a hard link to the image, so
// it outlives the image. A store on another file system keeps one copy of the image for all its overlays.

const copyPrefix = ".image-"

func (f *File) overlayPath(id string) string { return filepath.Join(f.dir, id+qcow2.Suffix) }

// mayOverlay reports whether a new volume may be an overlay.
func (f *File) mayOverlay(ctx context.Context, s hostops.VolumeSpec) bool {
	return s.MayOverlay && s.Base != "" && s.Image != "" && (f.servesOverlays == nil || f.servesOverlays(ctx))
}

// linkBase gives the overlay that is being made its base.
func (f *File) linkBase(ctx context.Context, s hostops.VolumeSpec, image *os.File) error {
	base := qcow2.BaseOf(f.overlayPath(s.ID))
	if err := os.Remove(base); err != nil && !errors.Is(err, fs.ErrNotExist) { // of an earlier try
		return err
	}
	err := os.Link(s.Base, base)
	if errors.Is(err, unix.EXDEV) || errors.Is(err, unix.EMLINK) {
		err = f.linkCopy(ctx, s, image, base)
	}
	if err != nil {
		return err
	}
	// It stays root's. The hypervisors of all tenants read it, and none can write it.
	return errors.Join(os.Chmod(base, 0o444), durable.SyncDir(f.dir))
}

// linkCopy links base to the store's own copy of an image, and makes that if it is not there.
func (f *File) linkCopy(ctx context.Context, s hostops.VolumeSpec, image *os.File, base string) error {
	shared := filepath.Join(f.dir, copyPrefix+s.Image)
	release, err := f.claims.Claim(ctx, filepath.Base(shared))
	if err != nil {
		return err
	}
	defer release()
	if err := os.Link(shared, base); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	part, err := f.newPart(ctx, s.ID)
	if err != nil {
		return err
	}
	defer os.Remove(part.Name())
	defer part.Close()
	if err := errors.Join(copySparse(ctx, part, image), part.Sync()); err != nil {
		return fmt.Errorf("copy image into the store: %w", err)
	}
	return errors.Join(os.Link(part.Name(), base), os.Link(part.Name(), shared))
}

// readOverlay writes the content of the disk that an overlay and its base make up.
func readOverlay(ctx context.Context, path string, size int64, w io.WriterAt) error {
	overlay, err := qcow2.Open(path)
	if err != nil {
		return err
	}
	defer overlay.Close()
	return extents.Sparsify(ctx, w, io.NewSectionReader(overlay, 0, size), size)
}

// overlayContent returns the content for the volume id, which becomes a raw copy of an overlay. A store that shares
// blocks promises a copy of one instant, so there it reads a clone of the overlay's file.
func (f *File) overlayContent(id string, original hostops.Volume) hostops.Content {
	return func(ctx context.Context, w io.WriterAt) error {
		src, err := os.Open(original.Path)
		if err != nil {
			return err
		}
		defer src.Close()
		frozen, err := f.newPart(ctx, id)
		if err != nil {
			return err
		}
		defer os.Remove(frozen.Name())
		defer frozen.Close()
		if err := unix.IoctlFileClone(int(frozen.Fd()), int(src.Fd())); cannotClone(err) {
			return readOverlay(ctx, original.Path, original.SizeBytes, w)
		} else if err != nil {
			return fmt.Errorf("clone %s: %w", original.Path, err)
		}
		base := qcow2.BaseOf(frozen.Name())
		if err := os.Link(original.Base, base); err != nil {
			return err
		}
		defer os.Remove(base)
		return readOverlay(ctx, frozen.Name(), original.SizeBytes, w)
	}
}

// removeBase removes the base of a volume that is not there, and the copies of images that no overlay has.
func (f *File) removeBase(ctx context.Context, id string) error {
	switch err := os.Remove(qcow2.BaseOf(f.overlayPath(id))); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return f.pruneImages(ctx)
}

func (f *File) pruneImages(ctx context.Context) error {
	copies, err := filepath.Glob(filepath.Join(f.dir, copyPrefix+"*"))
	for _, name := range copies {
		release, cerr := f.claims.Claim(ctx, filepath.Base(name))
		if cerr != nil {
			return cerr
		}
		var st unix.Stat_t
		if unix.Lstat(name, &st) == nil && st.Nlink == 1 {
			err = errors.Join(err, os.Remove(name))
		}
		release()
	}
	return err
}

// sweepBases removes the bases whose overlays a dead process has not made, or has removed.
func (f *File) sweepBases() error {
	bases, err := filepath.Glob(filepath.Join(f.dir, "*"+qcow2.BaseSuffix))
	for _, base := range bases {
		id := strings.TrimSuffix(filepath.Base(base), qcow2.BaseSuffix)
		parts, _ := filepath.Glob(filepath.Join(f.dir, partPrefix+id+"-*")) // first: a part becomes the overlay
		if _, absent := os.Lstat(f.overlayPath(id)); len(parts) == 0 && errors.Is(absent, fs.ErrNotExist) {
			err = errors.Join(err, os.Remove(base))
		}
	}
	return errors.Join(err, f.pruneImages(context.Background()))
}
