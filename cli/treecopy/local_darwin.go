package treecopy

import (
	"os"

	"golang.org/x/sys/unix"
)

// flushFile hands a written file to the drive. Unlike File.Sync, it does not wait for the drive to empty its cache.
func flushFile(file *os.File) error { return os.NewSyscallError("fsync", unix.Fsync(int(file.Fd()))) }

// syncFileSystem makes the flushed files and all names on a directory's file system durable.
func syncFileSystem(dir *os.File) error { return dir.Sync() }

// copyACL does nothing: on macOS a part has the access control list that it inherits from its directory.
func copyACL(*os.File, string) error { return nil }
