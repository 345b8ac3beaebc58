package material

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

const (
	// homeEntriesMax bounds the copies, folders and links of one student. All homes share the inodes of one file system.
	homeEntriesMax = 2000

	// A folder that has copies cannot become a link. If its new entries do not fit, it gets a link to its original,
	// with the name restName. The path of that link ends in restSuffix, which no other original's does.
	restName   = "All files"
	restSuffix = "/."
)

// copyName returns the name that a student's copy has if that is free.
func (o original) copyName() string {
	if folder, is := strings.CutSuffix(o.path, restSuffix); is {
		return path.Join(folder, restName)
	}
	return o.path
}

// selection decides what one student gets.
type selection struct {
	entries map[string][]string // paths, by their folder
	has     map[string]bool     // what the student has got already
	gets    map[string]bool
	links   []original // to the folders whose entries do not fit
	room    int
}

// selectOriginals returns what a student gets within homeEntriesMax. What the student has got stays, also beyond it.
func (h home) selectOriginals(all []original, records map[string]record) []original {
	s := selection{entries: map[string][]string{}, has: map[string]bool{}, gets: map[string]bool{}}
	listed := map[string]bool{}
	for _, o := range all {
		has := h.hasEmptyFolder(o)
		for name := o.path; name != "."; name = path.Dir(name) {
			_, recorded := records[name]
			if has = has || recorded; has {
				s.has[name] = true
			}
			if !listed[name] {
				listed[name] = true
				s.entries[path.Dir(name)] = append(s.entries[path.Dir(name)], name)
			}
		}
	}
	s.room = max(homeEntriesMax-len(s.has), 0)
	s.selectFolder(".")
	selected := slices.DeleteFunc(slices.Clone(all), func(o original) bool { return !s.gets[o.path] })
	return append(selected, s.links...)
}

// hasEmptyFolder reports whether an original is an empty folder that the student has. These have no records.
func (h home) hasEmptyFolder(o original) bool {
	if !o.mode.IsDir() || o.linked {
		return false
	}
	_, err := os.Lstat(h.at(o.path))
	return err == nil
}

// selectFolder takes all new entries of a folder, or a link in their place.
func (s *selection) selectFolder(folder string) {
	entries := slices.Sorted(slices.Values(s.entries[folder]))
	old := slices.DeleteFunc(slices.Clone(entries), func(name string) bool { return !s.has[name] })
	if added := len(entries) - len(old); added <= s.room {
		s.room -= added
	} else {
		link := original{path: folder, mode: fs.ModeDir, linked: true}
		if folder == "." || len(old) > 0 {
			link.path += restSuffix
		}
		s.links, entries = append(s.links, link), old
	}
	for _, name := range entries {
		s.gets[name] = true
		s.selectFolder(name)
	}
}
