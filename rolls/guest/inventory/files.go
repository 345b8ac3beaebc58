package inventory

import (
	"crypto/md5"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"vcn/rolls/guest/edits"
	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// contentBytesMax bounds the files that are read. A larger one counts as edited when its time changes.
const contentBytesMax = 16 << 20

// fingerprint tells whether a file has changed. Only links and files in /etc have a Digest, and are read if their time has changed.
type fingerprint struct {
	Mode     fs.FileMode
	UID, GID uint32 `json:",omitempty"`
	Size     int64  `json:",omitempty"`
	Time     int64  `json:",omitempty"` // whole seconds, which is all that an image keeps
	Digest   string `json:",omitempty"`
}

func fingerprintOf(info fs.FileInfo) fingerprint {
	if info.IsDir() {
		return fingerprint{Mode: fs.ModeDir}
	}
	stat := node.Stat(info)
	return fingerprint{Mode: info.Mode(), UID: stat.Uid, GID: stat.Gid, Size: info.Size(), Time: info.ModTime().Unix()}
}

func (f fingerprint) sameAccess(o fingerprint) bool {
	return f.Mode == o.Mode && [2]uint32{f.UID, f.GID} == [2]uint32{o.UID, o.GID}
}

// storedName returns a path as JSON can hold it.
func storedName(name string) string { return strings.ToValidUTF8(name, "\uFFFD") }

// look returns a directory, regular file or link that is not exempt.
func (s *survey) look(name string) (fs.FileInfo, bool) {
	if s.skips(name) {
		return nil, false
	}
	info, err := os.Lstat(s.node.Path(name))
	return info, err == nil && info.Mode().Type()&^(fs.ModeDir|fs.ModeSymlink) == 0
}

// walk visits a path and all below it.
func (s *survey) walk(name string, visit func(name string, info fs.FileInfo)) {
	info, ok := s.look(name)
	if !ok {
		return
	}
	if visit(name, info); info.IsDir() {
		for _, entry := range s.node.Names(name) {
			s.walk(name+"/"+entry, visit)
		}
	}
}

// content returns what counts of a file or link. It is false for one that is too large.
func (s *survey) content(name string, info fs.FileInfo) ([]byte, bool) {
	switch {
	case slices.Contains([]string{passwdFile, groupFile, shadowFile}, name):
		return []byte(s.comparedPart(name)), true
	case info.Mode().Type() == fs.ModeSymlink:
		target, err := os.Readlink(s.node.Path(name))
		return []byte(target), err == nil
	case info.Size() > contentBytesMax:
		return nil, false
	}
	content, err := os.ReadFile(s.node.Path(name))
	return content, err == nil
}

// adoptFile makes a file part of the baseline.
func (s *survey) adoptFile(name string, info fs.FileInfo) {
	f := fingerprintOf(info)
	inEtc := strings.HasPrefix(name, "/etc/") && !info.IsDir()
	if inEtc || info.Mode().Type() == fs.ModeSymlink {
		if content, ok := s.content(name, info); ok {
			f.Digest = edits.Digest(content)
		}
	}
	s.Files[storedName(name)] = f
}

func (s *survey) matchesBaseline(name string, info fs.FileInfo) bool {
	was, known := s.Files[storedName(name)]
	now := fingerprintOf(info)
	if !known || !was.sameAccess(now) {
		return false
	}
	if was.Size == now.Size && was.Time == now.Time {
		return true
	}
	if was.Digest == "" {
		return false
	}
	content, ok := s.content(name, info)
	return ok && edits.Digest(content) == was.Digest
}

// written returns the digest of what vcn has last written to a file, or "".
func (s *survey) written(name string) string {
	if !s.seeded[name] {
		return ""
	}
	return strings.TrimSpace(s.node.Text(edits.RecordDir + name))
}

// seededFiles returns the files that seeds and changes of the cluster have brought.
func seededFiles(n node.Node) map[string]bool {
	seeded := map[string]bool{}
	_ = fs.WalkDir(os.DirFS(n.Path(edits.RecordDir)), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			seeded["/"+name] = true
		}
		return nil
	})
	return seeded
}

// explained reports whether a file or link is as vcn or a package has made it, or whether the next disk gets it.
func (s *survey) explained(name string, info fs.FileInfo) bool {
	if s.seeded[name] {
		content, ok := s.content(name, info)
		return ok && edits.Digest(content) == s.written(name)
	}
	if s.matchesBaseline(name, info) || s.comesAlong(name) {
		return true
	}
	if was, known := s.Files[name]; known && !was.sameAccess(fingerprintOf(info)) {
		return false
	}
	if !strings.HasPrefix(name, "/etc/") {
		return false
	}
	content, _ := s.content(name, info)
	return fmt.Sprintf("%x", md5.Sum(content)) == s.shipped[name] || strings.HasPrefix(string(content), generatedMark)
}

// comesAlong reports whether the next disk gets a file from the frontend, or by its handover.
func (s *survey) comesAlong(name string) bool { return s.copied[name] || s.keptForOwner(name) }

// comparedDirs returns the roots, and the entries of / that the image does not have.
func (s *survey) comparedDirs() []string {
	names := slices.Clone(roots)
	for _, entry := range s.node.Names("/") {
		name := "/" + entry
		if _, known := s.Files[name]; !known && !slices.Contains(roots, name) {
			names = append(names, name)
		}
	}
	return names
}

// isServiceData reports whether a directory holds the data of one service. The files in it come and go, so reports name
// only the directory. Otherwise each report would have new additions, and would postpone the update again.
func isServiceData(dir string) bool {
	return slices.Contains([]string{"/var/lib", "/var/spool"}, path.Dir(dir)) && !leadsToCrontabs(dir)
}

// leadsToCrontabs reports whether a directory is crontabDir or lies above it. Reports name each crontab by itself.
func leadsToCrontabs(dir string) bool { return strings.HasPrefix(crontabDir+"/", dir+"/") }

// fileAdditions returns the files that the owner has edited, added or deleted.
func (s *survey) fileAdditions() []guestapi.Addition {
	c := &comparison{survey: s, present: map[string]bool{}, entered: map[string]bool{}}
	for _, name := range s.comparedDirs() {
		c.compare(name)
	}
	for name, was := range s.Files {
		c.noteIfDeleted(name, was.Mode.IsDir())
	}
	for name := range s.seeded {
		if _, known := s.Files[name]; !known {
			c.noteIfDeleted(name, false)
		}
	}
	return c.found
}

// comparison is one walk over the node's files.
type comparison struct {
	*survey
	present, entered map[string]bool
	found            []guestapi.Addition
}

func (c *comparison) note(kind, name string) {
	if path.Dir(name) == crontabDir {
		kind, name = guestapi.AdditionCrontab, path.Base(name)
	}
	c.found = append(c.found, guestapi.Addition{Kind: kind, Name: storedName(name)})
}

// compare notes the additions at and below a path. A new directory is named as a whole.
func (c *comparison) compare(name string) {
	info, ok := c.look(name)
	if !ok {
		return
	}
	_, known := c.Files[storedName(name)]
	c.present[storedName(name)] = true
	switch {
	case !info.IsDir() && c.explained(name, info):
	case !info.IsDir() && (known || c.seeded[name]):
		c.note(guestapi.AdditionEdited, name)
	case !info.IsDir():
		c.note(guestapi.AdditionAdded, name)
	case known && isServiceData(name):
		if c.hasUnexplained(name) {
			c.note(guestapi.AdditionEdited, name+"/")
		}
	case known, leadsToCrontabs(name), c.node.Exists(edits.RecordDir + name):
		c.entered[storedName(name)] = true
		for _, entry := range c.node.Names(name) {
			c.compare(name + "/" + entry)
		}
	case c.hasUnexplained(name):
		c.note(guestapi.AdditionAdded, name+"/")
	}
}

// hasUnexplained reports whether there is an addition at or below a path. It ends at the first.
func (c *comparison) hasUnexplained(name string) bool {
	info, ok := c.look(name)
	switch {
	case !ok:
		return false
	case !info.IsDir():
		return !c.explained(name, info)
	}
	return slices.ContainsFunc(c.node.Names(name), func(entry string) bool { return c.hasUnexplained(name + "/" + entry) })
}

// noteIfDeleted notes a path that is missing in a directory which is still there.
func (c *comparison) noteIfDeleted(name string, isDir bool) {
	if c.present[name] || !c.entered[path.Dir(name)] {
		return
	}
	if c.skips(name) || c.node.Exists(name) {
		return
	}
	if isDir {
		name += "/"
	}
	c.note(guestapi.AdditionDeleted, name)
}
