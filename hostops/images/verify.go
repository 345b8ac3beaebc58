package images

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"vcn/hostops"
	"vcn/internal/durable"
	"vcn/internal/pause"
	"vcn/internal/vitals"
)

const (
	damagedPrefix = ".damaged-"
	damageName    = "damage.json"
	verifiedName  = "verified" // an empty file, whose time is that of the last verification

	// scrubEvery is how often each image is read, and scrubRate how fast, in bytes a second.
	scrubEvery = 24 * time.Hour
	scrubRate  = 32 << 20
	// scrubLook is how often a host looks for images that are due.
	scrubLook = time.Hour
)

// Scrub verifies each image once a day, slowly, until ctx ends. It leaves the first hour to the nodes that boot with the host.
func (s *Store) Scrub(ctx context.Context) error {
	for pause.For(ctx, scrubLook) {
		if _, _, err := s.verifyOlder(ctx, scrubEvery, scrubRate); err != nil && ctx.Err() == nil {
			s.log.Warn("cannot verify images", "err", err)
		}
	}
	return nil
}

// Verify compares all images with their digests now. It returns how many are sound, and those that it has set aside.
func (s *Store) Verify(ctx context.Context) (sound int, damaged []vitals.DamagedImage, err error) {
	return s.verifyOlder(ctx, 0, 0)
}

// verifyOlder verifies the images that were made or verified at least age ago. A rate of 0 is no bound.
func (s *Store) verifyOlder(ctx context.Context, age time.Duration, rate int64) (sound int, damaged []vitals.DamagedImage, err error) {
	all, err := s.List(ctx)
	for _, im := range all {
		if age > 0 && time.Since(verifiedAt(im.Dir)).Abs() < age {
			continue
		}
		switch found, failed := s.verify(ctx, im, rate); {
		case failed != nil:
			err = errors.Join(err, fmt.Errorf("verify image %.12s: %w", im.Digest, failed))
		case found != nil:
			damaged = append(damaged, *found)
		case im.Root != "": // boot files alone are no image
			sound++
		}
	}
	return sound, damaged, err
}

func verifiedAt(dir string) time.Time {
	for _, name := range []string{verifiedName, manifestName} {
		if fi, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return fi.ModTime()
		}
	}
	return time.Time{}
}

// verify sets an image aside if one of its files lacks its digest. An image that is replaced or removed meanwhile is left alone.
func (s *Store) verify(ctx context.Context, im hostops.Image, rate int64) (*vitals.DamagedImage, error) {
	contentsPath := filepath.Join(im.Dir, contentsName)
	before, err := os.Stat(contentsPath)
	if err != nil {
		return nil, ignoreAbsent(err)
	}
	bad, err := firstDamaged(ctx, im, rate)
	s.mu.Lock()
	defer s.mu.Unlock()
	if now, gone := os.Stat(contentsPath); gone != nil || !os.SameFile(before, now) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if bad == "" {
		return nil, durable.WriteFile(filepath.Join(im.Dir, verifiedName), nil, 0o644)
	}
	found := vitals.DamagedImage{Recipe: im.Recipe, Digest: im.Digest, File: bad, Found: time.Now().UTC().Truncate(time.Second)}
	s.log.Error("image is damaged, and is set aside", "digest", im.Digest, "file", bad, "kept", s.damagedDir(im.Digest))
	return &found, s.setAside(im, found)
}

func ignoreAbsent(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// firstDamaged returns the name of a file that does not have its digest, or "". The root disk comes first.
func firstDamaged(ctx context.Context, im hostops.Image, rate int64) (string, error) {
	var want Contents
	if err := readJSON(filepath.Join(im.Dir, contentsName), &want); errors.Is(err, ErrCorrupt) {
		return contentsName, nil
	} else if err != nil {
		return "", err
	}
	for _, path := range []string{im.Root, im.Kernel, im.Initrd} {
		if path == "" {
			continue
		}
		got, err := describeStored(ctx, path, rate)
		if err != nil && !errors.Is(err, syscall.EIO) {
			return "", err
		}
		if file, _ := want.file(filepath.Base(path)); err != nil || got != file {
			return filepath.Base(path), nil
		}
	}
	return "", nil
}

// describeStored is describeFile for what the disk has, and not the page cache.
func describeStored(ctx context.Context, path string, rate int64) (ContentFile, error) {
	f, err := os.Open(path)
	if err != nil {
		return ContentFile{}, err
	}
	defer f.Close()
	_ = unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) // without it, the cache is verified
	return describeOpen(ctx, f, rate)
}

func (s *Store) damagedDir(digest string) string {
	return filepath.Join(s.cfg.Dir, damagedPrefix+digest)
}

// setAside takes a damaged image out of use. The caller holds mu. Sound boot files stay, because nodes need just
// these to start, and no other host may have them. Overlays have hard links to the root disk, and notice nothing.
func (s *Store) setAside(im hostops.Image, found vitals.DamagedImage) error {
	aside := s.damagedDir(im.Digest)
	if err := os.RemoveAll(aside); err != nil { // the files of an earlier damage
		return err
	}
	if err := os.Mkdir(aside, 0o700); err != nil {
		return err
	}
	noted := writeJSON(filepath.Join(aside, damageName), found) // a full disk must not keep the image in use
	from := im.Dir
	if found.File == rootName && !im.Manifest.Imported {
		from = im.Root
	}
	if err := os.Rename(from, filepath.Join(aside, filepath.Base(from))); err != nil {
		return err
	}
	return errors.Join(noted, durable.SyncDir(filepath.Dir(from)))
}

// Damaged returns the latest few images that were set aside, also those that the host has again.
func (s *Store) Damaged() (out []vitals.DamagedImage) {
	notes, _ := filepath.Glob(filepath.Join(s.damagedDir("*"), damageName)) // New has refused odd paths
	for _, path := range notes {
		var d vitals.DamagedImage
		if readJSON(path, &d) == nil {
			out = append(out, d)
		}
	}
	slices.SortStableFunc(out, func(a, b vitals.DamagedImage) int { return b.Found.Compare(a.Found) })
	return out[:min(len(out), vitals.DamagedImagesMax)]
}

// cloneKey returns hostops.Image.CloneKey.
func (s *Store) cloneKey(digest string) string {
	note, err := os.ReadFile(filepath.Join(s.damagedDir(digest), damageName))
	if err != nil {
		return ""
	}
	sum := sha256.Sum256(note)
	return hex.EncodeToString(sum[:])
}
