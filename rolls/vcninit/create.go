package main

import (
	"bytes"
	"io/fs"
	"path"
	"syscall"
	"time"
	"unsafe"
)

// openDirsMax keeps a seed with a directory for each account within the limit of open files.
const openDirsMax = 64

// write puts a file of the seed, or its record, at name.
func (u *unpacker) write(name string, b []byte, mode fs.FileMode, uid, gid int, mtime time.Time) error {
	if !u.again && mode == mode.Perm() && u.create(name, b, uint32(mode), uid, gid, mtime) {
		return nil
	}
	return writeStream(u.root, name, bytes.NewReader(b), mode, uid, gid, mtime)
}

// create makes a file that is not there yet, with few system calls, and reports whether it did. An interruption may
// leave half a file. So it serves only a disk's first seed, which the next boot would write again whole.
func (u *unpacker) create(name string, b []byte, mode uint32, uid, gid int, mtime time.Time) bool {
	dir := u.dirs[path.Dir(name)]
	if dir == nil {
		if len(u.dirs) == openDirsMax {
			u.closeDirs()
		}
		var err error
		if dir, err = u.root.Open(path.Dir(name)); err != nil {
			return false
		}
		u.dirs[path.Dir(name)] = dir
	}
	// O_EXCL follows no link.
	fd, err := syscall.Openat(int(dir.Fd()), path.Base(name), syscall.O_WRONLY|syscall.O_CREAT|syscall.O_EXCL|syscall.O_CLOEXEC, 0o600)
	if err != nil {
		return false
	}
	n, err := syscall.Write(fd, b)
	ok := err == nil && n == len(b) && syscall.Fchown(fd, uid, gid) == nil && (mode == 0o600 || syscall.Fchmod(fd, mode) == nil)
	if ok && !mtime.IsZero() {
		at := syscall.NsecToTimespec(mtime.UnixNano())
		_, _, errno := syscall.Syscall6(syscall.SYS_UTIMENSAT, uintptr(fd), 0, uintptr(unsafe.Pointer(&[2]syscall.Timespec{at, at})), 0, 0, 0)
		ok = errno == 0
	}
	return syscall.Close(fd) == nil && ok
}

func (u *unpacker) closeDirs() {
	for _, dir := range u.dirs {
		dir.Close()
	}
	clear(u.dirs)
}
