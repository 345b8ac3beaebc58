package treecopy

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// flushFile prepares a written file for syncFileSystem. Linux needs nothing.
func flushFile(*os.File) error { return nil }

// syncFileSystem makes the flushed files and all names on a directory's file system durable.
func syncFileSystem(dir *os.File) error {
	return os.NewSyscallError("syncfs", unix.Syncfs(int(dir.Fd())))
}

// copyACL gives a part the access control list of the file that it replaces. If that file has none, the part loses the
// list that it has inherited from its directory.
func copyACL(part *os.File, old string) error {
	const attribute = "system.posix_acl_access"
	size, err := unix.Lgetxattr(old, attribute, nil)
	switch {
	case errors.Is(err, unix.ENOTSUP):
		return nil
	case errors.Is(err, unix.ENODATA):
		_ = unix.Fremovexattr(int(part.Fd()), attribute) // the part usually has none
		return nil
	case err != nil:
		return err
	}
	list := make([]byte, size)
	if size, err = unix.Lgetxattr(old, attribute, list); err != nil {
		return err
	}
	return unix.Fsetxattr(int(part.Fd()), attribute, list[:size], 0)
}
