package images

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"vcn/hostops"
	"vcn/rolls"
)

const (
	diskBytesDefault   = 4 << 30
	buildMemoryDefault = 4 << 30
	lockPoll           = 200 * time.Millisecond
	workPrefix         = "work-"
	basePrefix         = "base-"
	baseTreesMax       = 4 // kept in the cache
	// cmdline is what the image itself wants from its kernel: eth0 and eth1 by
	// the order of the cards, and a quiet console.
	cmdline = "quiet net.ifnames=0"
)

// tools are the programs that a build runs, with their Debian packages.
var tools = []struct{ program, pkg string }{
	{"apt-get", "apt"}, {"apt-cache", "apt"}, {"apt-config", "apt"}, {"mmdebstrap", "mmdebstrap"},
	{"mke2fs", "e2fsprogs"}, {"mount", "mount"}, {"chroot", "coreutils"}, {"dpkg", "dpkg"},
}

func checkTools(look func(string) (string, error)) error {
	var errs []error
	for _, t := range tools {
		if _, err := look(t.program); err != nil {
			errs = append(errs, fmt.Errorf("%w: %s (Debian package %s)", ErrTool, t.program, t.pkg))
		}
	}
	return errors.Join(errs...)
}

// Build makes the image of a recipe, or returns the one that is here. One build
// at a time; it needs root. Errors wrap a *hostops.BuildError, and ErrNotRoot, ErrTool, ErrNoSandbox,
// ErrBuild, ErrCorrupt or hostops.ErrUnchanged.
func (s *Store) Build(ctx context.Context, spec hostops.BuildSpec, progress func(string)) (hostops.Image, error) {
	if progress == nil {
		progress = func(string) {}
	}
	var said tailBuffer
	im, err := s.build(ctx, spec, progress, &said)
	if err != nil {
		failure := explain(err)
		failure.Output = forPeople(&said)
		return hostops.Image{}, fmt.Errorf("build image of %s: %w", spec.Recipe, failure)
	}
	return im, nil
}

func (s *Store) build(ctx context.Context, spec hostops.BuildSpec, progress func(string), said *tailBuffer) (hostops.Image, error) {
	r := spec.Recipe
	if len(r.Rolls) == 0 {
		return hostops.Image{}, fmt.Errorf("%w: the recipe has no rolls", ErrBuild)
	}
	if len(s.building) > 0 {
		progress(hostops.BuildWaits)
	}
	select {
	case s.building <- struct{}{}:
		defer func() { <-s.building }()
	case <-ctx.Done():
		return hostops.Image{}, ctx.Err()
	}
	if im, ok, err := s.present(ctx, r); ok || err != nil {
		return im, err
	}
	if os.Geteuid() != 0 {
		return hostops.Image{}, fmt.Errorf("%w: file owners, device nodes and mounts cannot be made without it", ErrNotRoot)
	}
	if err := checkTools(exec.LookPath); err != nil {
		return hostops.Image{}, err
	}
	unlock, err := lockDir(ctx, s.cfg.CacheDir, func() { progress(hostops.BuildWaits) })
	if err != nil {
		return hostops.Image{}, err
	}
	defer unlock()
	if err := s.clean(); err != nil {
		return hostops.Image{}, err
	}
	if spec.Ahead {
		if err := checkRoomAhead(s.cfg.Dir, s.cfg.CacheDir); err != nil {
			return hostops.Image{}, err
		}
		ctx = withLowPriority(ctx)
	}
	b := &builder{store: s, recipe: r, unless: spec.Unless, ahead: spec.Ahead, progress: progress, said: said, started: time.Now()}
	return b.build(ctx)
}

// clean removes what crashed builds have left. Nothing of it can be mounted: see
// the package's doc.
func (s *Store) clean() error {
	return errors.Join(removeMatching(s.cfg.CacheDir, workPrefix), removeMatching(s.cfg.Dir, buildPrefix))
}

// present returns the newest whole image that was made of the recipe with this
// vcn-init and vcn-guest, if there is one.
func (s *Store) present(ctx context.Context, r rolls.Recipe) (im hostops.Image, ok bool, err error) {
	ims, err := s.List(ctx)
	if err != nil {
		return im, false, err
	}
	initDigest, err := fileDigest(s.cfg.InitPath)
	if err != nil {
		return im, false, fmt.Errorf("read init program: %w", err)
	}
	_, guestDigest, err := s.readGuestProgram(r)
	if err != nil {
		return im, false, err
	}
	var newest time.Time
	for _, i := range ims {
		if i.Recipe != r.Digest() || i.Root == "" {
			continue
		}
		var l Lock
		if err := readJSON(filepath.Join(i.Dir, lockName), &l); err != nil {
			return im, false, err
		}
		if l.Init != initDigest || l.Guest != guestDigest || l.Builder != builderVersion {
			continue
		}
		fi, err := os.Stat(i.Root)
		if err != nil {
			return im, false, err
		}
		if !ok || fi.ModTime().After(newest) {
			im, ok, newest = i, true, fi.ModTime()
		}
	}
	return im, ok, nil
}

// lockDir takes the cache directory for this process.
func lockDir(ctx context.Context, dir string, waiting func()) (unlock func(), err error) {
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR|syscall.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock cache: %w", err)
	}
	tick := time.NewTicker(lockPoll)
	defer tick.Stop()
	for first := true; ; first = false {
		err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return func() { _ = f.Close() }, nil
		}
		if err != syscall.EWOULDBLOCK && err != syscall.EINTR {
			_ = f.Close()
			return nil, fmt.Errorf("lock cache: %w", err)
		}
		if first {
			waiting()
		}
		select {
		case <-ctx.Done():
			_ = f.Close()
			return nil, ctx.Err()
		case <-tick.C:
		}
	}
}

// builder is one build.
type builder struct {
	store    *Store
	recipe   rolls.Recipe
	unless   hostops.Edition
	ahead    bool // see hostops.BuildSpec
	progress func(string)
	said     *tailBuffer // what the scripts of added rolls print
	started  time.Time
	sandbox  sandbox

	work string // CacheDir/work-*
	out  string // Dir/.build-*
	pool *pool
	tree *tree
	lock Lock
	// basePackages are those of the first roll, which the base tree has.
	basePackages []Package
	baseNames    []string
	baseRepo     string // the repository that the base tree is made from
	guestProgram []byte // the vcn-guest of the lock
	man          rolls.Manifest
}

func (b *builder) say(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	b.store.log.Info("building an image", "appliance", b.recipe.Appliance, "step", line, "since_ms", time.Since(b.started).Milliseconds())
	b.progress(line)
}

func (b *builder) build(ctx context.Context) (im hostops.Image, err error) {
	if b.work, err = os.MkdirTemp(b.store.cfg.CacheDir, workPrefix); err != nil {
		return im, err
	}
	defer func() { err = errors.Join(err, b.sandbox.close(), os.RemoveAll(b.work)) }()
	for _, f := range []func(context.Context) error{b.confine, b.resolve, b.checkForNews, b.baseTree} {
		if err := f(ctx); err != nil {
			return im, blame(err, b.recipe)
		}
	}
	digest := b.lock.Digest()
	if b.out, err = os.MkdirTemp(b.store.cfg.Dir, buildPrefix); err != nil {
		return im, err
	}
	defer os.RemoveAll(b.out) // nothing there after publish
	for _, f := range []func(context.Context) error{b.install, b.writeSources, b.installGuestProgram, b.rolls, b.strip, b.describe, b.recordInventory, b.packGuestRolls, b.bootFiles, b.rootDisk, b.guestRolls} {
		if err := f(ctx); err != nil {
			return im, err
		}
	}
	return b.finish(ctx, digest)
}

// checkForNews ends a build whose lock differs from that of the earlier edition only in the recipe. Old lists
// prove nothing, and could give older packages than another host has built with.
func (b *builder) checkForNews(context.Context) error {
	earlier := b.lock
	earlier.Recipe = b.unless.Recipe
	switch {
	case b.unless.Digest == "":
		return nil
	case b.pool.stale != nil:
		return fmt.Errorf("read package sources: %w", b.pool.stale)
	case earlier.Digest() == b.unless.Digest:
		return hostops.ErrUnchanged
	}
	return nil
}

// finish writes the descriptions and makes the image visible.
func (b *builder) finish(ctx context.Context, digest string) (im hostops.Image, err error) {
	b.say("computing digests")
	c, err := describeContents(ctx, b.out, []string{rootName, kernelName, initrdName})
	if err != nil {
		return im, err
	}
	b.man.Digest, b.man.Output = digest, forPeople(b.said)
	for name, v := range map[string]any{lockName: b.lock, contentsName: c, manifestName: b.man} {
		if err := writeJSON(filepath.Join(b.out, name), v); err != nil {
			return im, err
		}
	}
	b.store.mu.Lock()
	defer b.store.mu.Unlock()
	if old, err := b.store.open(digest); err == nil && old.Root != "" {
		// Built from another recipe's text, or imported meanwhile: the same lock.
		return old, nil
	} else if err == nil {
		if err := completeImage(old.Dir, b.out); err != nil {
			return im, err
		}
	} else if err := b.store.publish(b.out, digest); err != nil {
		return im, err
	}
	im, err = b.store.open(digest)
	b.say("image %.12s is ready, %d MB, after %.1f s", digest, im.SizeBytes/1e6, time.Since(b.started).Seconds())
	return im, err
}
