package node

import (
	"os"
	"slices"
	"strings"
	"syscall"

	"vcn/rolls/guestapi"
)

// FileSystems returns how full the node's own file systems are. Each device is named by its first mount.
func (n Node) FileSystems() (all []guestapi.FileSystem, err error) {
	mounts, err := os.ReadFile(n.Path("/proc/self/mounts"))
	if err != nil {
		return nil, err
	}
	type mount struct{ device, path, fsType string }
	var list []mount
	topmost := map[string]string{} // the device that is visible at each path
	for line := range strings.Lines(string(mounts)) {
		if fields := strings.Split(line, " "); len(fields) > 2 {
			m := mount{fields[0], strings.ReplaceAll(fields[1], `\040`, " "), fields[2]}
			list, topmost[m.path] = append(list, m), m.device
		}
	}
	listed := map[string]bool{}
	for _, m := range list {
		if listed[m.device] || topmost[m.path] != m.device || !slices.Contains(guestapi.LocalFileSystems, m.fsType) {
			continue
		}
		var stat syscall.Statfs_t
		if syscall.Statfs(n.Path(m.path), &stat) != nil { // it was unmounted meanwhile
			continue
		}
		listed[m.device] = true
		all = append(all, guestapi.FileSystem{
			Path:      m.path,
			UsedBytes: int64(stat.Blocks-stat.Bfree) * stat.Frsize,
			FreeBytes: int64(stat.Bavail) * stat.Frsize,
			Files:     int64(stat.Files - stat.Ffree),
			FreeFiles: int64(stat.Ffree),
		})
	}
	return all, nil
}
