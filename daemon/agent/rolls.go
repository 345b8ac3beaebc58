package agent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"vcn/fsm/model"
	"vcn/internal/durable"
	"vcn/rolls"
)

// resolve makes a recipe of rolls that vcn has and of those that operators added. The latter come
// from a Raft peer and are kept on disk.
func (a *Agent) resolve(ctx context.Context, names, packages []string, appliance string) (rolls.Recipe, error) {
	a.mu.Lock()
	added := a.assign.Rolls
	a.mu.Unlock()
	catalog := a.cfg.Catalog
	for _, w := range added {
		if !slices.Contains(names, w.ID) {
			continue
		}
		r, err := a.addedRoll(ctx, w)
		if err != nil {
			return rolls.Recipe{}, fmt.Errorf("get roll %s: %w", w.ID, err)
		}
		r.Project = w.Project
		catalog = catalog.With(r)
	}
	r, err := catalog.Resolve(names, appliance)
	return r.With(packages), err
}

// partLife is how old a part of a kept roll is at least that a process has left behind.
const partLife = time.Hour

func (a *Agent) rollsDir() string { return filepath.Join(a.cfg.DataDir, "rolls") }

// addedRoll reads a roll from disk, or gets it if it is not there whole.
func (a *Agent) addedRoll(ctx context.Context, w model.RollWork) (*rolls.Roll, error) {
	read := func(archive []byte) (*rolls.Roll, error) {
		r, err := rolls.OpenArchive(archive)
		if err == nil && r.Digest() != w.Digest {
			err = fmt.Errorf("its digest is %.12s, want %.12s", r.Digest(), w.Digest)
		}
		return r, err
	}
	path := filepath.Join(a.rollsDir(), w.Digest)
	archive, err := os.ReadFile(path)
	if err == nil {
		if r, err := read(archive); err == nil {
			return r, nil
		}
	}
	if archive, err = a.cfg.Source.Roll(ctx, w.Digest); err != nil {
		return nil, err
	}
	r, err := read(archive)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(a.rollsDir(), 0o700); err != nil {
		return nil, err
	}
	return r, durable.WriteFile(path, archive, 0o600)
}

// forgetRolls removes the kept rolls that an assignment does not name.
func (a *Agent) forgetRolls(as model.Assignment) {
	kept, err := os.ReadDir(a.rollsDir())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.log.Warn("cannot list kept rolls", "err", err)
	}
	for _, f := range kept {
		if info, err := f.Info(); err != nil || strings.HasPrefix(f.Name(), ".") && time.Since(info.ModTime()) < partLife {
			continue // it is being written, or has got its name meanwhile
		}
		if slices.ContainsFunc(as.Rolls, func(w model.RollWork) bool { return w.Digest == f.Name() }) {
			continue
		}
		if err := os.Remove(filepath.Join(a.rollsDir(), f.Name())); err != nil {
			a.log.Warn("cannot remove kept roll", "err", err)
		}
	}
}
