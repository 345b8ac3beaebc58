package treecopy

import (
	"io/fs"
	"os"
)

// hasModes reports whether the files of this machine have Unix permissions.
const hasModes = false

// hasHoles reports false: the holes of a file on Windows are copied as zeros.
func hasHoles(string, fs.FileInfo) bool { return false }

func dataExtents(_ *os.File, within extent) ([]extent, error) { return []extent{within}, nil }

// copyOwner and copyACL do nothing: on Windows a part has the rights that it inherits from its directory.
func copyOwner(*os.File, fs.FileInfo) error { return nil }
func copyACL(*os.File, string) error        { return nil }

// flushFile makes a written file durable.
func flushFile(file *os.File) error { return file.Sync() }

// syncFileSystem does nothing, because Windows lets only administrators sync a volume.
func syncFileSystem(*os.File) error { return nil }

func deviceOf(fs.FileInfo) uint64 { return 0 }
