package snapshots

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

const (
	beforeRestorePrefix = "before-restore-"
	// beforeRestoreListedMax bounds what a host gossips.
	beforeRestoreListedMax = 5
)

// BeforeRestorePath returns the file in which a restore saves a host's newer state.
func BeforeRestorePath(dataDir string, index uint64) string {
	return filepath.Join(dataDir, fmt.Sprint(beforeRestorePrefix, index, Suffix))
}

// ListBeforeRestore returns the paths of the first few of these files.
func ListBeforeRestore(dataDir string) (paths []string) {
	names, _ := fs.Glob(os.DirFS(dataDir), beforeRestorePrefix+"*"+Suffix) // the pattern is well formed
	for _, name := range names[:min(len(names), beforeRestoreListedMax)] {
		paths = append(paths, filepath.Join(dataDir, name))
	}
	return paths
}
