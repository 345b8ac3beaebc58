package rbd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"vcn/hostops"
	"vcn/hostops/extents"
)

// undoTime bounds the removal of a half-made image after a failure.
const undoTime = time.Minute

// fits refuses a volume that is larger than the whole pool. Booking is the planner's work.
func (s *Store) fits(ctx context.Context, spec hostops.VolumeSpec) error {
	s.mu.Lock()
	p := s.pool
	s.mu.Unlock()
	var err error
	if spec.SizeBytes > p.Quota { // it may have been raised
		p, err = s.readSettings(ctx)
	}
	if err == nil && spec.SizeBytes > p.Quota {
		err = fmt.Errorf("%d bytes, the whole pool has %d: %w", spec.SizeBytes, p.Quota, hostops.ErrNoSpace)
	}
	return err
}

func (s *Store) create(ctx context.Context, spec hostops.VolumeSpec) error {
	return s.whole(ctx, volumePrefix+spec.ID, func(part string) (err error) {
		switch {
		case spec.Fill != nil:
			return s.fill(ctx, part, spec)
		case spec.Copy != "" && spec.ForBackup:
			err = s.cloneForBackup(ctx, part, volumePrefix+spec.Copy)
		case spec.Copy != "":
			err = s.cloneVolume(ctx, part, spec)
		case spec.Base == "":
			return s.rbd(ctx, "create", part, sizeArg(spec.SizeBytes))
		default:
			err = s.cloneImage(ctx, part, spec)
		}
		if err != nil {
			return err
		}
		im, _, err := s.look(ctx, part)
		switch {
		case err != nil || im.Size == spec.SizeBytes:
			return err
		case im.Size > spec.SizeBytes:
			return fmt.Errorf("its original has %d bytes, the volume only %d: %w", im.Size, spec.SizeBytes, hostops.ErrInvalid)
		}
		return s.rbd(ctx, "resize", "--no-progress", part, sizeArg(spec.SizeBytes))
	})
}

// whole has an image made under the name of a part, and gives it its name when it is whole.
func (s *Store) whole(ctx context.Context, name string, build func(part string) error) error {
	part := partPrefix + strings.ToLower(rand.Text())
	err := build(part)
	if err == nil {
		err = s.rbd(ctx, "rename", part, s.client.Pool+"/"+name)
	}
	if err != nil {
		s.mu.Lock()
		s.parts = append(s.parts, part)
		s.mu.Unlock()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTime)
		defer cancel()
		_ = s.evict(ctx, part, nil) // the program that wrote it was killed
		_ = s.remove(ctx, part)     // else Sweep does it
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.images, part)
	return err
}

func (s *Store) fill(ctx context.Context, part string, spec hostops.VolumeSpec) error {
	if err := s.rbd(ctx, "create", part, sizeArg(spec.SizeBytes)); err != nil {
		return err
	}
	stream, w := io.Pipe()
	var wg sync.WaitGroup
	var read error
	wg.Go(func() {
		read = extents.Pack(ctx, w, spec.Fill)
		w.Close()
	})
	err := s.change(ctx, stream, "rbd", "import-diff", "--no-progress", "-", part)
	stream.Close()
	if wg.Wait(); read != nil && !errors.Is(read, io.ErrClosedPipe) {
		return read
	}
	return errors.Join(err, read)
}

// cloneVolume clones a snapshot of a volume. Ceph keeps the snapshot for as long as the clone needs it.
func (s *Store) cloneVolume(ctx context.Context, part string, spec hostops.VolumeSpec) error {
	snapshot := volumePrefix + spec.Copy + "@" + part
	if err := s.rbd(ctx, "snap", "create", "--no-progress", snapshot); err != nil {
		return err
	}
	err := s.rbd(ctx, "clone", snapshot, s.client.Pool+"/"+part)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoTime)
	defer cancel()
	return errors.Join(err, s.rbd(ctx, "snap", "rm", "--no-progress", snapshot))
}

func (s *Store) cloneImage(ctx context.Context, part string, spec hostops.VolumeSpec) error {
	if _, err := os.Stat(spec.Base); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("base %s: %w", spec.Base, hostops.ErrNotFound)
	}
	if spec.Image == "" {
		return s.rbd(ctx, "import", "--no-progress", spec.Base, s.client.Pool+"/"+part)
	}
	name := imagePrefix + spec.Image
	if err := s.importImage(ctx, name, spec.Base); err != nil {
		return err
	}
	return s.rbd(ctx, "clone", name+"@"+baseSnapshot, s.client.Pool+"/"+part)
}

// importImage brings an image of nodes into the pool, unless it is there.
func (s *Store) importImage(ctx context.Context, name, path string) error {
	release, err := s.claims.Claim(ctx, name)
	if err != nil {
		return err
	}
	defer release()
	if _, there, err := s.look(ctx, name); err != nil || there {
		return err
	}
	s.PruneImages(ctx, imagesMax-1)
	err = s.whole(ctx, name, func(part string) error {
		if err := s.rbd(ctx, "import", "--no-progress", path, s.client.Pool+"/"+part); err != nil {
			return err
		}
		return s.rbd(ctx, "snap", "create", "--no-progress", part+"@"+baseSnapshot)
	})
	if err == nil {
		_, _, err = s.look(ctx, name)
	}
	return err
}

// PruneImages removes all but keep images of nodes. They are a cache: Ceph keeps the blocks that clones need, and an
// image that is wanted again is imported again.
func (s *Store) PruneImages(ctx context.Context, keep int) {
	s.mu.Lock()
	names := slices.DeleteFunc(slices.Collect(maps.Keys(s.images)), func(name string) bool { return !strings.HasPrefix(name, imagePrefix) })
	s.mu.Unlock()
	for _, name := range names[min(len(names), keep):] {
		_ = s.remove(ctx, name) // the next import tries again
	}
}
