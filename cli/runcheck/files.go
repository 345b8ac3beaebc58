package runcheck

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"al.essio.dev/pkg/shellescape"

	"vcn/internal/spelling"
)

// fileState says what the directory has under a name.
type fileState int

const (
	absent fileState = iota
	regular
	other // a directory, or something that cannot be judged
)

const sourceExtensions = ".c .cc .cpp .cu .cxx .f .f90 .f95 .go .rs"

// namesIn returns the sorted names in a directory. It is false for a link, and for anything that cannot be listed.
func (c *checker) namesIn(dir string) ([]string, bool) {
	if names, ok := c.listings[dir]; ok {
		return names, true
	}
	if info, err := fs.Lstat(c.Files, dir); dir != "." && (err != nil || !info.IsDir()) {
		return nil, false
	}
	entries, err := fs.ReadDir(c.Files, dir)
	if err != nil {
		return nil, false
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	c.listings[dir] = names
	return names, true
}

// lookUp finds a name as Linux would, also where this machine ignores case.
func (c *checker) lookUp(name string) fileState {
	if name == "." {
		return other
	}
	if !fs.ValidPath(name) {
		return absent
	}
	dir := "."
	for part := range strings.SplitSeq(name, "/") {
		names, ok := c.namesIn(dir)
		if !ok {
			return other
		}
		if _, found := slices.BinarySearch(names, part); !found {
			return absent
		}
		dir = path.Join(dir, part)
	}
	if info, err := fs.Stat(c.Files, name); err != nil || !info.Mode().IsRegular() {
		return other
	}
	return regular
}

// similarName returns the name of a file that may be meant by one that is absent, or "".
func (c *checker) similarName(name string) string {
	similar := "."
	for part := range strings.SplitSeq(name, "/") {
		if names, _ := c.namesIn(similar); !slices.Contains(names, part) {
			part = spelling.Nearest(part, names)
		}
		if part == "" {
			return ""
		}
		similar = path.Join(similar, part)
	}
	return similar
}

// sourceFileOf returns the file from which a program would be compiled, or "".
func (c *checker) sourceFileOf(name string) string {
	for extension := range strings.FieldsSeq(sourceExtensions) {
		if source := strings.TrimSuffix(name, path.Ext(name)) + extension; c.lookUp(source) == regular {
			return source
		}
	}
	return ""
}

// findFile returns the name in the directory of a file that a command needs. It is false if the
// file will not be there, which gets a warning, or if its content there is not known.
func (c *checker) findFile(p process, word string) (name string, ok bool) {
	if word == "" || word == "-" || !isKnown(word) {
		return "", false
	}
	if isAbsolute(word) {
		c.checkAbsolute(p, word)
		return "", false
	}
	name = path.Clean(word)
	if p.dirChanged || c.touched[path.Base(name)] {
		return "", false
	}
	state := c.lookUp(name)
	if state == regular && c.IsSent(name) {
		return name, true
	}
	// A name without a directory is also sought in PATH.
	mayBeInPath := !strings.ContainsAny(word, "/.") && c.mayHaveOtherPrograms(p)
	if state == other || mayBeInPath || c.mayBeMade(name) || c.hasEarlierFiles() {
		return "", false
	}
	if !p.conditional && !c.reported[name] {
		c.warnOnce(p, name, "%s needs %s, %s", p.at, word, c.explainAbsence(word))
	}
	return "", false
}

// explainAbsence says why the cluster will lack a file, and what to do about it.
func (c *checker) explainAbsence(word string) string {
	name := path.Clean(word)
	switch {
	case slices.Contains(c.EnvFiles, name):
		return "which is an env file and is never sent; pass its variables with --env-file " + shellescape.Quote(name) + ", and do not read the file"
	case c.lookUp(name) == regular:
		return "which is not sent; add the line !" + name + " to .vcnignore"
	case c.lookUp(withSlashes(word)) == regular:
		return "and paths in the cluster have slashes; write " + spelledLike("./", withSlashes(word))
	case strings.HasPrefix(name, "../"):
		return "which is outside the directory that is sent; copy it there, or send a directory above with --dir"
	}
	advice := "correct the name, or choose the directory with --dir"
	similar := c.similarName(name)
	if source := c.sourceFileOf(name); source != "" {
		advice = "build it from " + source + " earlier in the run"
	} else if similar != "" && !isOneOf(path.Ext(similar), sourceExtensions) {
		advice = "did you mean " + spelledLike(word, similar) + "?"
	}
	return "which is not in the directory; " + advice
}

// spelledLike returns a name with "./" before it if the word has that.
func spelledLike(word, name string) string {
	if strings.HasPrefix(word, "./") {
		name = "./" + name
	}
	return shellescape.Quote(name)
}

// hasEarlierFiles reports whether the run's directory in the cluster may have more than what is sent.
func (c *checker) hasEarlierFiles() bool { return c.KeptHomes || c.isMounted(c.Spec.Run.Dir) }
