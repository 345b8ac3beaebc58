//go:build rooted

package images

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// sandboxedBuilder returns a builder with a sandbox and an overlay on a base tree of the cache, which
// spares each test the minute of a whole build.
func sandboxedBuilder(t *testing.T, shared *Store, memoryBytes int64) *builder {
	t.Helper()
	unlock, err := lockDir(t.Context(), shared.cfg.CacheDir, func() {}) // or a build may remove the tree
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(unlock)
	setcaps, _ := filepath.Glob(filepath.Join(shared.cfg.CacheDir, basePrefix+"*", "usr/sbin/setcap"))
	if len(setcaps) == 0 {
		t.Fatal("the cache has no base tree with setcap")
	}
	work, err := os.MkdirTemp(shared.cfg.CacheDir, workPrefix)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(work) })
	s, err := New(Config{Dir: t.TempDir(), CacheDir: work, BuildMemoryBytes: memoryBytes})
	if err != nil {
		t.Fatal(err)
	}
	b := &builder{store: s, work: work, out: t.TempDir(), progress: func(line string) { t.Log(line) }}
	if err := b.confine(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := b.sandbox.close(); err != nil {
			t.Error(err)
		}
	})
	if b.tree, err = newTree(strings.TrimSuffix(setcaps[0], "/usr/sbin/setcap"), work, t.TempDir(), b.sandbox); err != nil {
		t.Fatal(err)
	}
	return b
}

// installPackage builds a package with a postinst, installs it in the tree, and returns what was printed.
func installPackage(ctx context.Context, t *testing.T, b *builder, postinst string) (string, error) {
	t.Helper()
	const pack = `mkdir -p -m 755 probe/DEBIAN
printf 'Package: probe\nVersion: 1\nArchitecture: all\nMaintainer: tests\nDescription: for tests\n' >probe/DEBIAN/control
cat >probe/DEBIAN/postinst; chmod 755 probe/DEBIAN/postinst
dpkg-deb --root-owner-group -b probe probe.deb`
	cmd := exec.CommandContext(ctx, "sh", "-ec", pack)
	cmd.Dir, cmd.Stdin = b.tree.repo, strings.NewReader("#!/bin/sh -e\n"+postinst)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make a package: %v\n%s", err, out)
	}
	out, err := b.tree.inside(ctx, step{name: "install packages", args: []string{"dpkg", "-i", "/run/vcn/repo/probe.deb"}})
	return string(out), err
}

// sandboxCapabilities is the line of /proc/self/status for the ten capabilities that docs/design/images.md lists.
const sandboxCapabilities = "CapEff:\t00000000880400fb\n"

// reportRights prints what a script may do, and changes nothing outside the tree.
const reportRights = `grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/self/status
echo writable: $(find /proc/sys /proc/sysrq-trigger /proc/irq /proc/bus /sys/kernel /sys/power -type f -writable 2>/dev/null | head -3).
echo devices: $(for n in /dev/*; do if [ ! -L $n ] && { [ -c $n ] || [ -b $n ]; }; then echo $n; fi; done).
echo links: $(ls /sys/class/net).
echo first: $(cat /proc/1/comm).
for dir in /dev /dev/shm /run /tmp /var; do
	mknod $dir/another-null c 1 3
	if (: >$dir/another-null) 2>/dev/null; then opens="${opens-} $dir"; fi
done
echo "new devices open in:${opens-}."
`

// usualWork is what the scripts of Debian's packages do.
const usualWork = `useradd --system probe
install -o probe -g probe -m 6755 /usr/bin/true /usr/bin/probe
setcap cap_net_raw+ep /usr/bin/probe
ldconfig
mknod -m 600 /var/probe c 1 3
echo $(stat -c '%U %a' /usr/bin/probe) $(getcap /usr/bin/probe) $(stat -c %F /var/probe)
echo as $(su -s /bin/sh -c whoami probe) and $(runuser -u probe whoami) and $(chroot / whoami)
`

const usualResults = "probe 6755 /usr/bin/probe cap_net_raw=ep character special file\nas probe and probe and root\n"

func TestSandbox(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	s, _, _ := builtImages(ctx, t)

	t.Run("a package does its usual work with few rights", func(t *testing.T) {
		out, err := installPackage(ctx, t, sandboxedBuilder(t, s, 0), reportRights+usualWork+"echo processors: $(OMP_NUM_THREADS=128 nproc).")
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{
			sandboxCapabilities, "CapPrm:\t00000000880400fb\n", "NoNewPrivs:\t1\n", "Seccomp:\t2\n", "writable: .\n",
			"devices: /dev/full /dev/null /dev/random /dev/tty /dev/urandom /dev/zero.\n", "links: lo.\n", "first: dpkg.\n",
			"new devices open in:.\n", usualResults, "processors: 8.\n",
		} {
			if !strings.Contains(out, want) {
				t.Errorf("no %q in:\n%s", want, out)
			}
		}
	})

	t.Run("the limit counts all processes together", func(t *testing.T) {
		const hold = `perl -e '$m = "x"; $m x= 100 << 20; sleep $ARGV[0]' `
		b := sandboxedBuilder(t, s, 160<<20)
		if _, err := installPackage(ctx, t, b, hold+"0"); err != nil {
			t.Fatalf("one process: %v", err)
		}
		// The script ends, without a failure of its own, when the first of the two has been killed.
		_, err := installPackage(ctx, t, b, "{ ("+hold+"60 || echo) & ("+hold+"60 || echo) & } | head -1")
		if !errors.Is(err, ErrBuild) {
			t.Fatalf("two processes: %v", err)
		}
		if failure := explain(err); failure.Lasting || !strings.Contains(failure.Cause, "160 MiB") || !strings.Contains(failure.Cause, "images.buildMemory") {
			t.Errorf("the failure is %+v", failure)
		}
	})

	t.Run("a cancelled step leaves no cgroup", func(t *testing.T) {
		b := sandboxedBuilder(t, s, 0)
		one, stop := context.WithCancel(ctx)
		defer stop()
		go func() {
			defer stop()
			for one.Err() == nil && !fileExists(filepath.Join(b.work, "upper/started")) {
				time.Sleep(10 * time.Millisecond)
			}
		}()
		if _, err := installPackage(one, t, b, "setsid sleep 300 & touch /started; sleep 300"); !errors.Is(err, context.Canceled) {
			t.Fatalf("error %v", err)
		}
		if err := b.sandbox.close(); err != nil || fileExists(b.sandbox.memory.dir) {
			t.Errorf("%s is left: %v", b.sandbox.memory.dir, err)
		}
	})

	t.Run("a link in the tree does not lead to the host's files", func(t *testing.T) {
		b := sandboxedBuilder(t, s, 0)
		secret := filepath.Join(t.TempDir(), "secret")
		if err := os.WriteFile(secret, []byte("of the host"), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := installPackage(ctx, t, b, "ln -s "+secret+" /boot/vmlinuz-probe"); err != nil {
			t.Fatal(err)
		}
		b.man.Kernel = "probe"
		err := b.bootFiles(ctx)
		if kernel, _ := os.ReadFile(filepath.Join(b.out, kernelName)); len(kernel) > 0 || err == nil || !strings.Contains(err.Error(), "vmlinuz-probe") {
			t.Errorf("the image's kernel is %q: %v", kernel, err)
		}
	})

	t.Run("vcnd reads no huge file of the tree", func(t *testing.T) {
		b := sandboxedBuilder(t, s, 0)
		const huge = `mkdir -p /usr/lib/modules/probe; cd /usr/lib/modules/probe
touch /boot/vmlinuz-probe modules.builtin; truncate -s 300M modules.dep`
		if _, err := installPackage(ctx, t, b, huge); err != nil {
			t.Fatal(err)
		}
		b.man.Kernel = "probe"
		if err := b.bootFiles(ctx); err == nil || !strings.Contains(err.Error(), "more than 256 MiB") {
			t.Errorf("error %v", err)
		}
	})
}

func fileExists(name string) bool {
	_, err := os.Stat(name)
	return !errors.Is(err, fs.ErrNotExist)
}

func TestACgroupReplacesThatOfAKilledBuild(t *testing.T) {
	dir := t.TempDir()
	left, err := newCgroup(dir, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	next, err := newCgroup(dir, 1<<30)
	if err != nil {
		t.Fatal(errors.Join(err, left.remove()))
	}
	if err := next.remove(); err != nil || fileExists(left.dir) {
		t.Errorf("%s is left: %v", left.dir, err)
	}
}
