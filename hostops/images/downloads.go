package images

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// downloadLife is how long after its last use a package stays that no image has. It spares the downloads of
// a build that has failed, and those of other daemons that share the cache.
const downloadLife = 7 * 24 * time.Hour

// pruneDownloads removes the downloaded packages of all systems that no image here has, and that no build has used
// lately. The caller has locked the cache.
func (s *Store) pruneDownloads(ctx context.Context, now time.Time) error {
	needed, err := s.packageFiles(ctx)
	if err != nil {
		return err
	}
	for _, pattern := range []string{"apt*/archives/*.deb", "apt*/archives/partial/*"} {
		files, err := filepath.Glob(filepath.Join(s.cfg.CacheDir, pattern))
		if err != nil {
			return err
		}
		for _, file := range files {
			var st unix.Stat_t
			if err := unix.Lstat(file, &st); err != nil {
				return &fs.PathError{Op: "lstat", Path: file, Err: err}
			}
			// Each build links its packages into its repository, which sets their ctime. The mtime is the mirror's.
			lastUse := time.Unix(st.Ctim.Unix())
			if needed[filepath.Base(file)] || now.Sub(lastUse) < downloadLife {
				continue
			}
			if err := os.Remove(file); err != nil {
				return err
			}
		}
	}
	return nil
}

// packageFiles returns the file names of the packages in all images here.
func (s *Store) packageFiles(ctx context.Context) (map[string]bool, error) {
	images, err := s.List(ctx)
	if err != nil {
		return nil, err
	}
	files := map[string]bool{}
	for _, im := range images {
		var lock Lock
		if err := readJSON(filepath.Join(im.Dir, lockName), &lock); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, p := range lock.Packages {
			files[p.file()] = true
		}
	}
	return files, nil
}
