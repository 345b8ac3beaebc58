package owners

import (
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

const (
	namesPerRead = 1024
	sameID       = -1 // for chown(2)
)

// walk changes the owners in one file system. Accounts may be at work there, so it follows no link, and changes
// each file by a descriptor.
type walk struct {
	device uint64
	to     map[int]int
}

// chownAll replaces uids and gids at and below dir. It leaves out other file systems.
func chownAll(dir string, to map[int]int) error {
	var top unix.Stat_t
	if err := unix.Stat(dir, &top); err != nil {
		return fmt.Errorf("%s: %w", dir, err)
	}
	return (&walk{top.Dev, to}).visit(unix.AT_FDCWD, dir+"/.")
}

func (w *walk) visit(parent int, name string) error {
	err := w.change(parent, name)
	if err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

func (w *walk) change(parent int, name string) error {
	var stat unix.Stat_t
	if err := unix.Fstatat(parent, name, &stat, unix.AT_SYMLINK_NOFOLLOW); err != nil {
		return err
	}
	if !isDirectory(&stat) && !w.changes(&stat) { // most files take this one call
		return nil
	}
	fd, err := unix.Openat(parent, name, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	if err := unix.Fstat(fd, &stat); err != nil || stat.Dev != w.device {
		return err
	}
	if w.changes(&stat) {
		if err := unix.Fchownat(fd, "", w.newID(stat.Uid), w.newID(stat.Gid), unix.AT_EMPTY_PATH); err != nil {
			return err
		}
	}
	if !isDirectory(&stat) {
		return nil
	}
	return w.descend(fd)
}

func (w *walk) descend(path int) error {
	fd, err := unix.Openat(path, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	dir := os.NewFile(uintptr(fd), ".")
	defer dir.Close()
	for {
		names, err := dir.Readdirnames(namesPerRead)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		for _, name := range names {
			if err := w.visit(fd, name); err != nil {
				return err
			}
		}
	}
}

func isDirectory(stat *unix.Stat_t) bool { return stat.Mode&unix.S_IFMT == unix.S_IFDIR }

func (w *walk) changes(stat *unix.Stat_t) bool {
	return w.newID(stat.Uid) != sameID || w.newID(stat.Gid) != sameID
}

func (w *walk) newID(id uint32) int {
	if to, ok := w.to[int(id)]; ok {
		return to
	}
	return sameID
}
