package guestapi

import (
	"fmt"
	"strings"
)

// LocalFileSystems are the types that Space lists. A file system that another node serves may hang.
var LocalFileSystems = []string{"ext4", "xfs", "btrfs"}

// FileSystem is a line of the output of Space, or of "df --block-size=1 --output=used,avail,iused,iavail,target".
type FileSystem struct {
	UsedBytes, FreeBytes int64
	Files, FreeFiles     int64
	Path                 string
}

func (f FileSystem) String() string {
	return fmt.Sprintf("%d %d %d %d %s", f.UsedBytes, f.FreeBytes, f.Files, f.FreeFiles, f.Path)
}

// ParseFileSystem reads such a line. It refuses negative amounts.
func ParseFileSystem(line string) (f FileSystem, ok bool) {
	_, err := fmt.Sscan(line, &f.UsedBytes, &f.FreeBytes, &f.Files, &f.FreeFiles)
	_, path, mounted := strings.Cut(strings.TrimSuffix(line, "\n"), " /")
	f.Path = "/" + path
	return f, err == nil && mounted && min(f.UsedBytes, f.FreeBytes, f.Files, f.FreeFiles) >= 0
}
