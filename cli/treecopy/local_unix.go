//go:build unix

package treecopy

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// hasModes reports whether the files of this machine have Unix permissions.
const hasModes = true

var errGroup = errors.New("the target belongs to a group that you are not in, and would lose that group")

// hasHoles reports whether a file is sparse.
func hasHoles(name string, info fs.FileInfo) bool {
	if info.Sys().(*syscall.Stat_t).Blocks*512 >= info.Size() {
		return false
	}
	// A compressed file has few blocks, too.
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	hole, err := file.Seek(0, unix.SEEK_HOLE)
	return err == nil && hole < info.Size()
}

// dataExtents returns the ranges within a range of a sparse file that are not holes.
func dataExtents(file *os.File, within extent) (extents []extent, err error) {
	for offset := within.offset; offset < within.end(); {
		start, err := file.Seek(offset, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) || start >= within.end() {
			break
		} else if err != nil {
			return nil, err
		}
		if offset, err = file.Seek(start, unix.SEEK_HOLE); err != nil {
			return nil, err
		}
		extents = append(extents, extent{start, min(offset, within.end()) - start})
	}
	return extents, nil
}

// copyOwner gives a part the group of the file that it replaces. If root copies, the part also gets the owner.
func copyOwner(part *os.File, old fs.FileInfo) error {
	owner := old.Sys().(*syscall.Stat_t)
	if part.Chown(int(owner.Uid), int(owner.Gid)) == nil || part.Chown(-1, int(owner.Gid)) == nil {
		return nil
	}
	info, err := part.Stat() // some file systems refuse each chown
	if err == nil && info.Sys().(*syscall.Stat_t).Gid != owner.Gid && groupMatters(old.Mode()) {
		return errGroup
	}
	return err
}

// deviceOf identifies the file system of a file.
func deviceOf(info fs.FileInfo) uint64 { return uint64(info.Sys().(*syscall.Stat_t).Dev) }
