//go:build rooted && scenarios

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/rolls"
	"vcn/test/debian"
	"vcn/test/testbed"
)

// startSharingHosts starts hosts whose shares genomes and software are in the returned directory, and grants them
// to the project bio. Their account may write there. The fourth host has not mounted them.
func startSharingHosts(tb testing.TB) string {
	dir, err := os.MkdirTemp("/var/tmp", "vcn-shares")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := errors.Join(syscall.Unmount(dir, syscall.MNT_DETACH), os.RemoveAll(dir)); err != nil {
			tb.Error(err)
		}
	})
	atTheSite(tb, dir, `chmod 755 .; mkdir genomes software unmounted; echo ACGT | tee genomes/yeast software/README outside
ln -s ../outside genomes/up; ln -s "$PWD/outside" genomes/across; chown -hR daemon genomes
install -m 600 outside genomes/private; mount --bind "$PWD" "$PWD"`)
	program := debian.Program(tb, rolls.Debian13, "/usr/libexec/virtiofsd")
	startHosts(tb, func(c *testbed.Config) {
		c.Configure = func(c *config.Config) {
			c.Libvirt.Virtiofsd = program
			for _, name := range []string{"genomes", "software"} {
				s := config.Share{Name: name, Path: filepath.Join(dir, name), User: "daemon"}
				if c.Name == "host4" {
					s.Path = filepath.Join(dir, "unmounted")
				}
				c.Shares = append(c.Shares, s)
			}
		}
	})
	if _, err := bed.Vcnctl(tb.Context(), "project", "create", "bio", "--shares", "genomes,software"); err != nil {
		tb.Fatal(err)
	}
	return dir
}

func atTheSite(tb testing.TB, dir, script string) string {
	tb.Helper()
	out, err := exec.CommandContext(tb.Context(), "sh", "-ec", "cd "+dir+"\n"+script).CombinedOutput()
	if err != nil {
		tb.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

func reserveWithShare(ctx context.Context, alice login, name, project string, more ...string) error {
	ctx, cancel := context.WithTimeout(ctx, provisionMax)
	defer cancel()
	_, err := bed.Vcnctl(ctx, append([]string{"reserve", name, "--wait", "--project", project, "--for", "2h", "--workers", "1", "--cpus", "1", "--memory", "768MiB",
		"--user", "alice", "--key", alice.key + ".pub", "--share", "genomes:/data"}, more...)...)
	return err
}

// shareServers returns the processes that serve a path, or a directory below it.
func shareServers(path string) (pids []int) {
	for pid, args := range processes() {
		if slices.ContainsFunc(args, func(a string) bool { return strings.HasPrefix(a, "--shared-dir="+path) }) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// sharesHowTo returns the block of commands that begins with a text.
func sharesHowTo(t *testing.T, begin string) string {
	page, err := os.ReadFile("../../docs/howto/host-storage.md")
	_, rest, ok := strings.Cut(string(page), "```sh\n"+begin)
	if !ok {
		t.Fatalf("the page lacks %q: %v", begin, err)
	}
	rest, _, _ = strings.Cut(rest, "```")
	return begin + rest
}

func TestSharedDirectories(t *testing.T) {
	dir, alice := startSharingHosts(t), newLogin(t)
	doctorSays := func(t *testing.T, text string) {
		until(t, convergeMax, "the finding "+text, func(ctx context.Context) (bool, string) {
			out, _ := bed.Vcnctl(ctx, "doctor", "-o", "json") // it fails if it finds something
			return strings.Contains(out, text), out
		})
	}
	doctorSays(t, "does not offer the share genomes")
	ctl(t, "project", "create", "art")
	if err := reserveWithShare(t.Context(), alice, "refused", "art"); err == nil || !strings.Contains(err.Error(), "grant") {
		t.Fatalf("a project without the grant gets: %v", err)
	}
	ctl(t, "project", "change", "art", "--shares", "genomes")
	if err := errors.Join(reserveWithShare(t.Context(), alice, "one", "bio", "--rolls", "slurm,modules", "--share", "software:/apps"),
		reserveWithShare(t.Context(), alice, "two", "art", "--rolls", "slurm")); err != nil {
		t.Fatal(err)
	}
	t.Run("two clusters read at once", func(t *testing.T) { bothRead(t, alice, dir, "mouse") })
	t.Run("root can neither write nor leave", func(t *testing.T) { rootOnlyReads(t, alice, dir) })
	t.Run("a job uses a module of the site", func(t *testing.T) {
		atTheSite(t, dir, strings.ReplaceAll(sharesHowTo(t, "cd /mnt/software"), "/mnt", dir))
		rollUse{"bash -lc '" + sharesHowTo(t, "module load") + "' </dev/null", "hello from the site\n"}.check(t, alice, "one", api.FrontendName)
	})
	t.Run("it outlives vcnd", func(t *testing.T) {
		for _, h := range bed.Hosts[:3] {
			if err := errors.Join(h.Stop(), h.Start(t.Context())); err != nil {
				t.Fatal(err)
			}
			awaitHosts(t)
		}
		bothRead(t, alice, dir, "rat")
	})
	t.Run("it outlives a reboot", func(t *testing.T) {
		rollUse{`ssh -n compute-0 'touch /dev/shm/old; sudo reboot' || true
until ssh -n -o ConnectTimeout=20 compute-0 '[ ! -e /dev/shm/old ] && cat /data/yeast' 2>/dev/null; do sleep 5; done`, "ACGT\n"}.check(t, alice, "two", api.FrontendName)
	})
	t.Run("the end of a server is noticed, and a restart mends it", func(t *testing.T) {
		for _, pid := range shareServers(filepath.Join(dir, "software")) {
			_ = syscall.Kill(pid, syscall.SIGKILL) // a child ends with its parent
		}
		doctorSays(t, "compute-0 of bio/one has lost the share software")
		ctl(t, "node", "restart", "one", "compute-0", "--wait")
		rollUse{"cat /apps/README", "ACGT\n"}.check(t, alice, "one", "compute-0")
	})
	for _, name := range []string{"one", "two"} {
		ctl(t, "release", name)
	}
	until(t, releaseMax, "servers and their files to go", func(context.Context) (bool, string) {
		files, _ := filepath.Glob(filepath.Join(places.run, "h*", "data", "shares", "*"))
		return len(files)+len(shareServers(dir)) == 0, fmt.Sprint(files, shareServers(dir))
	})
}

// bothRead has all nodes of both clusters read a new file.
func bothRead(t *testing.T, alice login, dir, file string) {
	sum := atTheSite(t, dir, "head -c 16M /dev/urandom | tee genomes/"+file+" | md5sum")
	var wg sync.WaitGroup
	for _, cluster := range []string{"one", "two"} {
		wg.Go(func() {
			out, err := alice.shell(bounded(t, askMax), cluster, api.FrontendName, fmt.Sprintf("%s & ssh -n compute-0 '%[1]s'; wait", "md5sum </data/"+file)).Output()
			if string(out) != sum+sum {
				t.Errorf("%s reads %q (%v), want twice %q", cluster, out, err, sum)
			}
		})
	}
	wg.Wait()
}

func rootOnlyReads(t *testing.T, alice login, dir string) {
	const look = `find genomes -printf '%p %m %s %C@\n'`
	before := atTheSite(t, dir, look)
	rollUse{`sudo sh <<'END'
mount -o remount,rw /data && cd /data && grep -o 'virtiofs rw' /proc/mounts
for try in 'touch new' 'echo x >>yeast' ': >yeast' 'rm -f yeast' 'mv yeast b' 'ln yeast c' 'chmod 4777 yeast' 'mkdir d'; do
	sh -c "$try" 2>&1 | grep -q 'Read-only file system' || echo "not refused: $try"
done
cat up across ../outside private 2>/dev/null
stat -c %U yeast private
END`, "virtiofs rw\nnobody\nnobody\n"}.check(t, alice, "two", api.FrontendName)
	if after := atTheSite(t, dir, look); after != before {
		t.Errorf("the share was\n%s\nand is\n%s", before, after)
	}
}

// BenchmarkShare has a worker read the same files from a share and from its home. The worker's cache is empty
// each time, and those of the host and of the frontend are full.
func BenchmarkShare(b *testing.B) {
	dir, alice := startSharingHosts(b), newLogin(b)
	atTheSite(b, dir, "cd genomes; mkdir large small; head -c 128M /dev/urandom >large/x; head -c 2000K large/x | split -b 4K - small/")
	if err := reserveWithShare(b.Context(), alice, "one", "bio", "--rolls", "slurm"); err != nil {
		b.Fatal(err)
	}
	run := func(node, script string) string {
		out, err := alice.shell(b.Context(), "one", node, "set -e\n"+script).Output()
		if err != nil {
			b.Fatalf("%s: %v", script, err)
		}
		return string(out)
	}
	run(api.FrontendName, "cp -r /data/large /data/small .; sync")
	var seconds [4]float64
	for b.Loop() {
		out := strings.NewReader(run("compute-0", `TIMEFORMAT=%R
for d in {/data,.}/large {/data,.}/small; do sudo sysctl -q vm.drop_caches=3; cat /dev/null; { time cat $d/* >/dev/null; } 2>&1; done`))
		for i := range seconds {
			var took float64
			if _, err := fmt.Fscan(out, &took); err != nil {
				b.Fatal(err)
			}
			seconds[i] += took
		}
	}
	b.ReportMetric(128*float64(b.N)/seconds[0], "MiB/s")
	b.ReportMetric(seconds[1]/seconds[0], "large-of-home")
	b.ReportMetric(500*float64(b.N)/seconds[2], "files/s")
	b.ReportMetric(seconds[3]/seconds[2], "small-of-home")
}
