package material

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
)

const (
	// Dir has the originals.
	Dir = "/home/Material"

	// Copies count against each student's quota, so a data set is only linked.
	copiedBytesMax   = 64 << 20
	copiedEntriesMax = 500 // of one folder
)

// version tells the states of a file apart. A copy has that of its original until somebody writes to it.
type version struct{ Size, Modified int64 }

func versionOf(info fs.FileInfo) version { return version{info.Size(), info.ModTime().UnixNano()} }

// original is something that each student gets.
type original struct {
	path string // below Dir
	mode fs.FileMode
	version
	linked bool
}

// scanFolder lists what everybody may read below a folder. It calls enter before it reads each one.
func scanFolder(n node.Node, folder string, enter func(dir string) error) (all []original, err error) {
	dir := path.Join(Dir, folder)
	if err := enter(dir); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(n.Path(dir))
	if err != nil {
		return nil, err
	}
	if folder != "." && (len(entries) == 0 || len(entries) > copiedEntriesMax) {
		return []original{{path: folder, mode: fs.ModeDir, linked: len(entries) > 0}}, nil
	}
	for _, entry := range entries {
		name := path.Join(folder, entry.Name())
		switch info, err := entry.Info(); {
		case err != nil, isTemporary(entry.Name()), info.Mode()&0o004 == 0:
		case info.IsDir():
			below, err := scanFolder(n, name, enter)
			if err != nil {
				return nil, err
			}
			all = append(all, below...)
		default:
			all = append(all, original{name, info.Mode(), versionOf(info), !info.Mode().IsRegular()})
		}
	}
	return all, nil
}

// isTemporary knows the files of Jupyter, and of uploads that are under way.
func isTemporary(name string) bool {
	return name == ".ipynb_checkpoints" || strings.HasPrefix(name, ".~") || strings.HasPrefix(name, ".vcn-")
}

// linkLargest keeps the copies within copiedBytesMax. Notebooks are always copied.
func linkLargest(all []original) {
	slices.SortStableFunc(all, func(a, b original) int { return cmp.Compare(a.Size, b.Size) })
	var sum int64
	for i, o := range all {
		if path.Ext(o.path) != ".ipynb" {
			sum += o.Size
			all[i].linked = o.linked || sum > copiedBytesMax
		}
	}
}
