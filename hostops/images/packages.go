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
	"strings"
	"time"

	"vcn/rolls"
)

// resolve fixes the exact packages, brings them into the pool, and makes the
// flat repository that the rest of the build installs from.
func (b *builder) resolve(ctx context.Context) (err error) {
	b.say("resolving packages")
	if err := b.openPool(ctx); err != nil {
		return err
	}
	var all []string
	for _, e := range b.recipe.Packages() {
		if !repacked(e) {
			all = append(all, e.Name)
		}
		if e.Roll == b.recipe.Rolls[0] {
			b.baseNames = append(b.baseNames, e.Name)
		}
	}
	if b.basePackages, err = b.pool.resolve(ctx, b.baseNames); err != nil {
		return err
	}
	gather := b.fromPool
	if len(b.recipe.Sources()) > 0 {
		gather = b.fromSources
	}
	ps, err := gather(ctx, all)
	if err == nil {
		ps, err = b.fetchRepacked(ctx, ps)
	}
	if err != nil {
		return err
	}
	init, err := fileDigest(b.store.cfg.InitPath)
	if err != nil {
		return fmt.Errorf("read init program: %w", err)
	}
	b.lock = Lock{Builder: builderVersion, Release: b.release(), Recipe: b.recipe.Digest(), Init: init, Packages: ps}
	if b.guestProgram, b.lock.Guest, err = b.store.readGuestProgram(b.recipe); err != nil {
		return err
	}
	if b.pool.stale != nil { // what is removed now could not be fetched again
		return nil
	}
	if err := b.store.pruneDownloads(ctx, time.Now()); err != nil {
		b.store.log.Warn("cannot remove unused packages", "err", err)
	}
	return nil
}

// resolveAll returns what a pool would install for all the recipe's packages.
func (b *builder) resolveAll(ctx context.Context, p *pool, names []string) ([]Package, error) {
	full, err := p.resolve(ctx, names)
	if refusesPackages(err) && b.pool.stale == nil { // the sources are in order: they have the base
		return nil, lastingError{err}
	}
	return full, err
}

// fromPool makes one repository for the base tree and the rest, and returns its packages.
func (b *builder) fromPool(ctx context.Context, names []string) ([]Package, error) {
	full, err := b.resolveAll(ctx, b.pool, names)
	if err != nil {
		return nil, err
	}
	// A choice between alternatives may fall differently with more packages, so
	// the lock holds both sets.
	ps := union(full, b.basePackages)
	index, err := b.pool.describe(ctx, ps)
	if err != nil {
		return nil, err
	}
	if err := b.fetch(ctx, names, full, ps); err != nil {
		return nil, err
	}
	b.basePackages, b.baseRepo = pick(ps, b.basePackages), b.repo()
	return ps, b.repository(b.repo(), b.pool, ps, index)
}

// openPool makes the private apt of the recipe's system, and reads its sources.
func (b *builder) openPool(ctx context.Context) (err error) {
	if b.pool, err = b.store.updatePool(ctx, b.recipe.System, func(l string) { b.say("%s", l) }); err != nil {
		return err
	}
	if b.ahead && b.pool.stale != nil { // the fault is recorded when a build that somebody needs meets it
		return fmt.Errorf("read package sources: %w", b.pool.stale)
	}
	return b.store.noteSources(b.recipe.System, b.pool.stale)
}

// updatePool returns the private apt of a system with new lists, if it can get them. The caller has locked the cache.
func (s *Store) updatePool(ctx context.Context, system rolls.System, progress func(string)) (*pool, error) {
	o := s.cfg.origin(system)
	p, err := o.pool(ctx, o.dirIn(s.cfg.CacheDir, "apt"))
	if err != nil {
		return nil, err
	}
	return p, p.update(ctx, progress)
}

// release returns Debian's name of the image's system.
func (b *builder) release() string { return b.recipe.System.Codename() }

func (b *builder) fetch(ctx context.Context, names []string, full, all []Package) error {
	say := func(l string) { b.say("%s", l) }
	if err := b.pool.fetch(ctx, names, pick(all, full), say); err != nil {
		return err
	}
	onlyBase := slices.DeleteFunc(pick(all, b.basePackages), func(p Package) bool { return listed(full, p) })
	return b.pool.fetch(ctx, b.baseNames, onlyBase, say)
}

// union returns both lists' packages, each once, sorted.
func union(a, b []Package) []Package {
	ps := slices.Concat(a, b)
	sortPackages(ps)
	return slices.CompactFunc(ps, func(x, y Package) bool { return x.Name == y.Name && x.Version == y.Version && x.Arch == y.Arch })
}

// pick returns those of all that are in some, with what all knows of them.
func pick(all, some []Package) []Package {
	var ps []Package
	for _, p := range all {
		if listed(some, p) {
			ps = append(ps, p)
		}
	}
	return ps
}

func listed(ps []Package, p Package) bool {
	return slices.ContainsFunc(ps, func(q Package) bool { return q.Name == p.Name && q.Version == p.Version })
}

func (b *builder) repo() string { return filepath.Join(b.work, "repo") }

// repository makes a flat repository of some packages of a pool. Suite and
// Codename are there because mmdebstrap asks for them.
func (b *builder) repository(dir string, from *pool, ps []Package, index string) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	for _, p := range ps {
		if err := os.Link(filepath.Join(from.archives(), p.file()), filepath.Join(dir, p.file())); err != nil {
			return err
		}
	}
	sum := sha256.Sum256([]byte(index))
	release := fmt.Sprintf("Origin: vcn\nSuite: %s\nCodename: %s\nArchitectures: amd64 all\nDate: %s\nSHA256:\n %s %d Packages\n",
		b.release(), b.release(), time.Now().UTC().Format(time.RFC1123), hex.EncodeToString(sum[:]), len(index))
	if err := os.WriteFile(filepath.Join(dir, "Packages"), []byte(index), 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "Release"), []byte(release), 0o644)
}

// baseScript makes the base tree. The host's apt configuration stays out.
const baseScript = `set -eu
mount --make-rprivate /
export APT_CONFIG="$CONF"
exec mmdebstrap --mode=root --variant=apt --format=directory --include="$PACKAGES" \
	--aptopt='APT::Install-Recommends "false"' --dpkgopt=force-unsafe-io --extract-hook="$LEAN" \
	"$RELEASE" "$TREE" "deb [trusted=yes] copy:$REPO ./"
`

// leanHook keeps manual pages, locales and documentation out of a tree. mmdebstrap
// calls it between extracting the first packages and installing them: told earlier,
// it would start a filter in Python for each of them.
const leanHook = `set -eu
cat >>"$1/etc/dpkg/dpkg.cfg.d/99mmdebstrap" <<'EOF'
path-exclude=/usr/share/man/*
path-exclude=/usr/share/info/*
path-exclude=/usr/share/locale/*
path-exclude=/usr/share/doc/*
path-include=/usr/share/doc/*/copyright
EOF
cd "$1/usr/share"
rm -rf man/* info/* locale/*
find doc -mindepth 2 ! -type d ! -name copyright -delete
`

// manualsHook takes the place of leanHook in a tree with man-db. It keeps English manual
// pages, and documentation other than change logs.
const manualsHook = `set -eu
cat >>"$1/etc/dpkg/dpkg.cfg.d/99mmdebstrap" <<'EOF'
path-exclude=/usr/share/man/*
path-include=/usr/share/man/man[0-9]*
path-exclude=/usr/share/info/*
path-exclude=/usr/share/locale/*
path-exclude=/usr/share/doc/*/changelog*
path-exclude=/usr/share/doc/*/NEWS*
EOF
cd "$1/usr/share"
rm -rf info/* locale/*
find man -mindepth 1 -maxdepth 1 ! -name 'man[0-9]*' -exec rm -rf {} +
find doc -mindepth 2 ! -type d '(' -name 'changelog*' -o -name 'NEWS*' ')' -delete
`

// pruneHook returns the hook for a base tree of these packages. The packages alone decide, because
// they name the tree in the cache, and so that rolls of earlier releases keep their images.
func pruneHook(packages []string) string {
	if slices.Contains(packages, "man-db") {
		return manualsHook
	}
	return leanHook
}

// baseTree makes the tree of the first roll's packages, or takes it from the
// cache, and lays this build's overlay on it.
func (b *builder) baseTree(ctx context.Context) (err error) {
	dir := filepath.Join(b.store.cfg.CacheDir, basePrefix+baseDigest(b.release(), b.basePackages))
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		if err := b.makeBase(ctx, dir); err != nil {
			return err
		}
	} else if err != nil {
		return err
	} else {
		b.say("base tree is in the cache")
	}
	now := time.Now()
	if err := os.Chtimes(dir, now, now); err != nil {
		return err
	}
	if err := pruneBases(b.store.cfg.CacheDir); err != nil {
		return err
	}
	b.tree, err = newTree(dir, filepath.Join(b.work, "overlay"), b.repo(), b.sandbox)
	return err
}

func (b *builder) makeBase(ctx context.Context, dir string) error {
	b.say("making the base tree of %d packages", len(b.basePackages))
	names := make([]string, len(b.basePackages))
	for i, p := range b.basePackages {
		names[i] = p.Name
	}
	conf := filepath.Join(b.work, "empty.conf")
	text := fmt.Sprintf("Dir::Etc::parts %q; Dir::Etc::main \"/dev/null\";\n", filepath.Join(b.pool.dir, "empty"))
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		return err
	}
	tmp := filepath.Join(b.work, "base")
	_, err := b.sandbox.run(ctx, step{name: "make the base tree", script: baseScript, env: []string{
		"CONF=" + conf, "PACKAGES=" + strings.Join(names, ","), "RELEASE=" + b.release(), "TREE=" + tmp, "REPO=" + b.baseRepo, "LEAN=" + pruneHook(names),
	}})
	if err != nil {
		return err
	}
	return os.Rename(tmp, dir)
}

// pruneBases keeps the base trees used last.
func pruneBases(cache string) error {
	dirs, err := filepath.Glob(filepath.Join(cache, basePrefix+"*"))
	if err != nil {
		return err
	}
	type used struct {
		dir string
		at  time.Time
	}
	var us []used
	for _, d := range dirs {
		fi, err := os.Stat(d)
		if err != nil {
			return err
		}
		us = append(us, used{d, fi.ModTime()})
	}
	slices.SortFunc(us, func(a, b used) int { return b.at.Compare(a.at) })
	for _, u := range us[min(len(us), baseTreesMax):] {
		if err := os.RemoveAll(u.dir); err != nil {
			return err
		}
	}
	return nil
}

// installScript installs from the repository only. Nothing may start a service
// in here, and apt's own state stays in memory.
const installScript = `set -eu
mkdir -p /run/vcn/lists/partial
echo 'deb [trusted=yes] file:/run/vcn/repo ./' >/run/vcn/sources.list
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
cat >/run/vcn/apt.conf <<'E'
Dir::Etc::sourcelist "/run/vcn/sources.list"; Dir::Etc::sourceparts "-"; Dir::State::lists "/run/vcn/lists";
Dir::Cache::pkgcache ""; Dir::Cache::srcpkgcache ""; Dir::Log "/run/vcn"; Dir::Log::Terminal ""; Dir::Log::History "";
APT::Sandbox::User "root"; APT::Install-Recommends "false"; Acquire::Languages "none"; Dpkg::Use-Pty "0";
DPkg::Options { "--force-confdef"; "--force-confold"; "--force-unsafe-io"; };
E
export APT_CONFIG=/run/vcn/apt.conf
apt-get -q update
apt-get -q -y install "$@"
rm /usr/sbin/policy-rc.d
`

func (b *builder) install(ctx context.Context) error {
	names := make([]string, 0, len(b.recipe.Packages()))
	for _, e := range b.recipe.Packages() {
		if !repacked(e) {
			names = append(names, e.Name)
		}
	}
	b.say("installing %d packages", len(b.lock.Packages)-len(b.basePackages))
	_, err := b.tree.inside(ctx, step{name: "install packages", args: append([]string{"sh", "-c", installScript, "sh"}, names...)})
	return blame(err, b.recipe)
}
