package testbed

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"vcn/api"
	"vcn/internal/qemupath"
)

// giveImages links the golden images into the stores of the hosts that are to have them.
func (t *Testbed) giveImages() error {
	if t.cfg.Golden == "" {
		return nil
	}
	if t.cfg.Images == "" {
		return errors.New("give golden images: want Images, too")
	}
	manifests, err := filepath.Glob(filepath.Join(t.cfg.Golden, "*", "manifest.json"))
	if err != nil {
		return fmt.Errorf("give golden images: %w", err)
	}
	for i, h := range t.cfg.Hosts {
		if t.cfg.FetchImages && !slices.Contains(h.Classes, api.ClassStorage) {
			continue
		}
		store := t.ImagesOf(i)
		// Guests' hypervisors pass through to kernels and initial RAM disks.
		if err := errors.Join(qemupath.Mkdir(t.cfg.Images), qemupath.Mkdir(store)); err != nil {
			return fmt.Errorf("give golden images: %w", err)
		}
		for _, m := range manifests {
			if err := linkDir(filepath.Dir(m), store); err != nil {
				return fmt.Errorf("give golden images: %w", err)
			}
		}
		if t.cfg.FetchImages {
			return nil
		}
	}
	return nil
}

// linkDir makes a directory of the same name in another one, with links to all
// files, by one rename. One that is there already stays as it is.
func linkDir(from, into string) error {
	to := filepath.Join(into, filepath.Base(from))
	if _, err := os.Stat(to); err == nil {
		return nil
	}
	files, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	half := filepath.Join(into, ".import-golden") // a store removes such ones when it opens
	if err := errors.Join(os.RemoveAll(half), qemupath.Mkdir(half)); err != nil {
		return err
	}
	for _, f := range files {
		if err := os.Link(filepath.Join(from, f.Name()), filepath.Join(half, f.Name())); err != nil {
			return err
		}
	}
	return os.Rename(half, to)
}

// ImagesOf is where host i keeps its images.
func (t *Testbed) ImagesOf(i int) string {
	return filepath.Join(t.cfg.Images, fmt.Sprintf("h%d", i+1))
}
