package treecopy

import (
	"path"
	"slices"
	"strings"

	"github.com/git-pkgs/gitignore"
)

// wildcard is a relative path that may have the wildcards of gitignore(5). It is matched on this machine, because a
// node only lists its files. The zero value stands for the whole directory.
type wildcard struct {
	levels  []string
	matcher *gitignore.Matcher // nil for a literal path
}

func parseWildcard(text string) wildcard {
	w := literalPath(text)
	if strings.ContainsAny(text, `*?[\`) {
		w.matcher = new(gitignore.Matcher)
		w.matcher.AddPatterns([]byte("/"+text), "")
	}
	return w
}

// literalPath returns the wildcard that matches only this path.
func literalPath(name string) wildcard { return wildcard{levels: levelsOf(name)} }

// covers reports whether the wildcard matches a path, or a directory above it.
func (w wildcard) covers(levels []string) bool {
	return hasPrefix(levels, w.levels) || w.matcher != nil && w.matcher.Match(path.Join(levels...))
}

// leadsThrough reports whether the wildcard matches a directory without the help of "**", and continues below it.
func (w wildcard) leadsThrough(dir []string) bool {
	if len(w.levels) <= len(dir) {
		return false
	}
	start := w.levels[:len(dir)]
	if w.matcher == nil {
		return slices.Equal(start, dir)
	}
	return !slices.Contains(start, "**") && parseWildcard(path.Join(start...)).covers(dir)
}

// spellsOut reports whether the wildcard begins with exactly this path.
func (w wildcard) spellsOut(levels []string) bool { return hasPrefix(w.levels, levels) }

func hasPrefix(levels, prefix []string) bool {
	return len(levels) >= len(prefix) && slices.Equal(levels[:len(prefix)], prefix)
}

func levelsOf(name string) []string { return strings.Split(name, "/") }
