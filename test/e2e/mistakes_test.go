//go:build rooted && scenarios

package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/internal/qemupath"
	"vcn/test/testbed"
)

// mistakes is what the steps of TestHomesSurviveMistakes share.
type mistakes struct {
	login
	stores           string // has a file system for each storage host, under its name
	frozen, unfrozen api.Volume
}

// TestHomesSurviveMistakes takes one set of homes through a full store, an old control state and a release.
func TestHomesSurviveMistakes(t *testing.T) {
	m := &mistakes{login: newLogin(t), stores: smallStores(t, "host2", "host3")}
	startHosts(t, func(c *testbed.Config) {
		others := c.Configure
		c.Configure = func(c *config.Config) {
			if others(c); slices.Contains(c.Classes, api.ClassStorage) {
				c.Storage.Dir = filepath.Join(m.stores, c.Name, "volumes")
			}
		}
	})
	m.reserve(t, "lab", "--home", "1GiB")
	need(t, "snapshots are made with and without a freeze", m.snapshots)
	step(t, "a full store blocks the guest, and a move cures it", m.fullStore)
	step(t, "the guest writes on after the restore of a state that is older than a move", m.oldState)
	need(t, "a new cluster has the homes of one that was released", m.released)
	step(t, "root cannot change a snapshot that is mounted read-only", m.readOnly)
}

// smallStores mounts a file system for each host, which a test can fill. It returns their parent.
func smallStores(t *testing.T, hosts ...string) string {
	parent := filepath.Join(places.slot, "stores")
	unmountStores() // of a run that was killed
	if err := errors.Join(os.RemoveAll(parent), qemupath.Mkdir(places.root), qemupath.Mkdir(places.slot), qemupath.Mkdir(parent)); err != nil {
		t.Fatal(err)
	}
	for _, name := range hosts {
		const script = `mkdir "$0" && mke2fs -q -t ext4 -m 0 -T largefile "$0.img" 64G && mount -o loop "$0.img" "$0"`
		if out, err := exec.Command("sh", "-c", script, filepath.Join(parent, name)).CombinedOutput(); err != nil {
			t.Fatalf("make the store of %s: %v: %s", name, err, out)
		}
	}
	return parent
}

// fill takes all room of a store until the test ends.
func (m *mistakes) fill(t *testing.T, store string) {
	f, err := os.Create(filepath.Join(m.stores, store, "ballast"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = errors.Join(f.Close(), os.Remove(f.Name())) })
	if err := syscall.Fallocate(int(f.Fd()), 0, 0, 64<<30); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("fill the store of %s: %v", store, err)
	}
}

func (m *mistakes) reserve(t *testing.T, name string, more ...string) {
	ctl(t, slices.Concat([]string{"reserve", name, "--project", "e2e", "--user", "alice", "--key", m.key + ".pub", "--for", "3h", "--rolls", "slurm", "--workers", "1"}, emulatedWith(more...))...)
	awaitState(t, name, api.StateActive, provisionMax)
}

// snapshots leaves one whose last file is only in its journal.
func (m *mistakes) snapshots(t *testing.T) {
	m.run(t, askMax, "lab", api.FrontendName, "echo first >draft\n")
	m.frozen = must[api.Volume](t, "volume", "snapshot", "lab.homes")
	m.run(t, askMax, "lab", api.FrontendName, "set -e; sudo mount --bind /bin/false /sbin/fsfreeze; echo second >new; mv new draft; sync draft .\n")
	m.unfrozen = must[api.Volume](t, "volume", "snapshot", "lab.homes")
	m.run(t, askMax, "lab", api.FrontendName, "sudo umount /sbin/fsfreeze\n")
}

func (m *mistakes) fullStore(t *testing.T) {
	store, before := must[api.Volume](t, "volume", "show", "lab.homes").Host, allGuests(t)
	r := m.writeRecords(t, "lab", api.FrontendName, "records")
	m.fill(t, store)
	blocked := func(ctx context.Context) (bool, string) {
		c, err := query[api.Reservation](ctx, "show", "lab")
		return err == nil && c.Nodes[0].State != "ready" && strings.Contains(c.Nodes[0].Message, store), fmt.Sprint(nodeStates(c), err)
	}
	until(t, askMax, "the frontend to wait for "+store, blocked)
	began := time.Now()
	until(t, askMax, "doctor to name the store, after some tries to resume", func(ctx context.Context) (bool, string) {
		if ok, state := blocked(ctx); !ok {
			t.Fatalf("the store is still full: %s", state)
		}
		out, err := bed.Vcnctl(ctx, "doctor")
		said := fmt.Sprint(out, err)
		return time.Since(began) > 20*time.Second && slices.ContainsFunc(strings.Split(said, "\n"), func(line string) bool {
			return strings.Contains(line, store) && strings.Contains(line, "full")
		}), said
	})
	ctl(t, "volume", "move", "lab.homes", "--to", otherStore(store))
	t.Logf("the full store held up writes for %v", r.goOn(t))
	until(t, askMax, "the frontend to be ready", func(ctx context.Context) (bool, string) { // the worker may still wait
		c, err := query[api.Reservation](ctx, "show", "lab")
		return err == nil && c.Nodes[0].State == "ready", fmt.Sprint(nodeStates(c), err)
	})
	r.end(t)
	if now := allGuests(t); !maps.Equal(before, now) {
		t.Errorf("the guests were %v, and are %v", before, now)
	}
}

func (m *mistakes) oldState(t *testing.T) {
	until(t, askMax, "all stores to have room", func(ctx context.Context) (bool, string) {
		all, err := list[api.Store](ctx, "storage", "list")
		return err == nil && !slices.ContainsFunc(all, func(s api.Store) bool { return s.Room == api.RoomFull }), fmt.Sprint(all, err)
	})
	awaitWhole(t, "lab")
	homes, before, state := must[api.Volume](t, "volume", "show", "lab.homes"), allGuests(t), filepath.Join(t.TempDir(), "state")
	r := m.writeRecords(t, "lab", api.FrontendName, "records")
	ctl(t, "snapshot", "save", state)
	to := otherStore(homes.Host)
	ctl(t, "volume", "move", "lab.homes", "--to", to)
	until(t, askMax, "the original to go", func(context.Context) (bool, string) {
		left := files(t, filepath.Join(m.stores, homes.Host, "volumes", homes.ID+"*"))
		return len(left) == 0, fmt.Sprint(left)
	})
	killAll(t)
	rescue(t, "restore", state, "--replace", "--older")
	for _, saved := range files(t, filepath.Join(bed.Hosts[0].Dir, "data", "before-restore-*")) { // the doctor names it
		if err := os.Remove(saved); err != nil {
			t.Fatal(err)
		}
	}
	until(t, askMax, "doctor --fix to find all well", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "doctor", "--fix", "--yes")
		v, failed := query[api.Volume](ctx, "volume", "show", "lab.homes")
		return err == nil && v.Host == to, fmt.Sprint(out, err, failed, "; the homes are on ", v.Host)
	})
	awaitWhole(t, "lab")
	r.goOn(t)
	r.end(t)
	if now := allGuests(t); !maps.Equal(before, now) {
		t.Errorf("the guests were %v, and are %v", before, now)
	}
}

func (m *mistakes) released(t *testing.T) {
	m.run(t, askMax, "lab", api.FrontendName, "echo not flushed >thesis\n")
	ctl(t, "release", "lab", "--yes")
	ctl(t, "volume", "undelete", "lab.homes")
	m.reserve(t, "next", "--volume", "lab-homes:/home", "--volume", m.unfrozen.Name+":/mnt/unfrozen:ro")
	if got := m.run(t, askMax, "next", api.FrontendName, "cat thesis\n"); got != "not flushed\n" {
		t.Errorf("the thesis is %q", got)
	}
}

// rootWrites tries each way to change the snapshots, and names those that succeed. The disks of the node and of the
// homes come first.
const rootWrites = `sudo sh 2>/dev/null <<'END'
for at in /mnt/frozen /mnt/unfrozen; do
	mount -o remount,rw $at
	rm $at/alice/draft && echo "removed a file of $at"
done
for disk in $(ls /dev/vd[c-z]); do
	blockdev --setrw $disk
	dd if=/dev/zero of=$disk bs=4k count=1 oflag=direct && echo "wrote to $disk"
done
END
cat /mnt/frozen/alice/draft /mnt/unfrozen/alice/draft
`

func (m *mistakes) readOnly(t *testing.T) {
	sum := func() string {
		v := must[api.Volume](t, "volume", "show", m.frozen.Name)
		out, err := exec.Command("cksum", filepath.Join(m.stores, v.Host, "volumes", v.ID+".raw")).Output()
		if err != nil || v.SnapshotOf == nil {
			t.Fatalf("the snapshot is %+v: %v", v, err)
		}
		return strings.Fields(string(out))[0]
	}
	before := sum()
	refused := func() {
		t.Helper()
		for _, node := range []string{api.FrontendName, "compute-0"} {
			if got := m.run(t, askMax, "next", node, rootWrites); got != "first\nsecond\n" {
				t.Errorf("root on %s: %q", node, got)
			}
		}
	}
	ctl(t, "change", "next", "--add-volume", m.frozen.Name+":/mnt/frozen:ro")
	refused()
	ctl(t, "volume", "move", m.frozen.Name, "--to", otherStore(m.frozen.Host))
	refused()
	ctl(t, "change", "next", "--remove-volume", m.frozen.Name, "--remove-volume", m.unfrozen.Name)
	m.run(t, askMax, "next", api.FrontendName, "test ! -e /dev/vdc && test ! -e /dev/dm-0 && test -z \"$(sudo losetup)\"\n")
	if after := sum(); after != before {
		t.Errorf("the checksum of the snapshot was %s, and is %s", before, after)
	}
}
