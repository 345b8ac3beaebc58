package images

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"vcn/rolls"
)

// repacked reports whether a built-in roll installs a package by itself, with its script repack-NAME.sh.
// The script finds the package's file in /run/vcn/repo. What the package depends on is not fetched.
func repacked(e rolls.Entry) bool {
	return e.Roll != nil && e.Roll.Files["repack-"+e.Name+".sh"] != nil && !added(e.Roll)
}

// fetchRepacked adds the repacked packages to the repository's directory, and to the lock's packages.
func (b *builder) fetchRepacked(ctx context.Context, locked []Package) ([]Package, error) {
	for _, e := range b.recipe.Packages() {
		if !repacked(e) {
			continue
		}
		q, err := b.pool.fetchAlone(ctx, e.Name)
		if err == nil && !listed(locked, q) {
			locked = union(locked, []Package{q})
			err = os.Link(filepath.Join(b.pool.archives(), q.file()), filepath.Join(b.repo(), q.file()))
		}
		if err != nil {
			return nil, fmt.Errorf("fetch package %s: %w", e.Name, err)
		}
	}
	return locked, nil
}

// fetchAlone brings one package into the pool, and checks its digest.
func (p *pool) fetchAlone(ctx context.Context, name string) (Package, error) {
	record, err := p.apt(ctx, "apt-cache", "show", "--no-all-versions", name)
	if err != nil {
		return Package{}, err
	}
	f := recordFields(record)
	ps := []Package{{Name: name, Version: f["Version"], Arch: f["Architecture"]}}
	if _, err := flatIndex(record, ps); err != nil {
		return Package{}, err
	}
	if digest, _ := fileDigest(filepath.Join(p.archives(), ps[0].file())); digest != ps[0].SHA256 {
		if _, err := p.apt(ctx, "env", "--chdir="+p.archives(), "apt-get", "download", "-q", name); err != nil {
			return Package{}, err
		}
	}
	return ps[0], p.fetch(ctx, nil, ps, func(string) {})
}
