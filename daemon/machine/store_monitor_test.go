package machine

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestStoreLeavesATenthToAMonitorInItsFileSystem(t *testing.T) {
	root := t.TempDir()
	store, ceph := filepath.Join(root, "vcn", "volumes"), filepath.Join(root, "ceph")
	if err := os.MkdirAll(filepath.Join(ceph, "mon"), 0o755); err != nil { // as the package leaves it
		t.Fatal(err)
	}
	if got := reserveForMonitor(store, ceph); got != 0 {
		t.Errorf("%d bytes are reserved without a monitor", got)
	}
	var fs unix.Statfs_t
	if err := os.MkdirAll(filepath.Join(ceph, "mon", "ceph-a", "store.db"), 0o755); err != nil || unix.Statfs(root, &fs) != nil {
		t.Fatal(err)
	}
	if got, size := reserveForMonitor(store, ceph), int64(fs.Blocks)*fs.Bsize; got != size/10 {
		t.Errorf("%d of %d bytes are reserved beside a monitor", got, size)
	}
	if got := reserveForMonitor("/proc/volumes", ceph); got != 0 {
		t.Errorf("%d bytes are reserved in another file system", got)
	}
}
