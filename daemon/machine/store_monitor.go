package machine

import (
	"errors"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// monitorReserveParts is the part of a file system that stays free for a monitor of Ceph. A monitor does not start with
// a twentieth or less, and then a power cut would leave Ceph without a quorum.
const monitorReserveParts = 10

// reserveForMonitor returns how many bytes a store in dir must leave free, because a monitor of Ceph has its data in
// the same file system. It returns 0 if none below cephDir has.
func reserveForMonitor(dir, cephDir string) int64 {
	var store unix.Stat_t
	for errors.Is(unix.Stat(dir, &store), unix.ENOENT) { // a new store's directory is made later
		dir = filepath.Dir(dir)
	}
	fromPackages, _ := filepath.Glob(filepath.Join(cephDir, "mon", "*", "store.db"))
	fromCephadm, _ := filepath.Glob(filepath.Join(cephDir, "*", "mon.*", "store.db"))
	for _, data := range slices.Concat(fromPackages, fromCephadm) {
		var monitor unix.Stat_t
		var fs unix.Statfs_t
		if unix.Stat(data, &monitor) == nil && monitor.Dev == store.Dev && unix.Statfs(data, &fs) == nil {
			return int64(fs.Blocks) * fs.Bsize / monitorReserveParts
		}
	}
	return 0
}
