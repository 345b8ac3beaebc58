package treecopy

import (
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/pattern"
)

// anyLevels stands for any number of levels of a path.
const anyLevels = "**"

// wildcard is a path with the shell's wildcards. Rules of ignore files and paths to fetch are all matched by it, on
// this machine: a node only lists its files.
type wildcard []level

// level is the part of a wildcard between two slashes.
type level struct {
	text string
	re   *regexp.Regexp // nil: only text itself matches
}

func parseWildcard(text string) (w wildcard) {
	for part := range strings.SplitSeq(text, "/") {
		l := level{text: part}
		if expression, err := pattern.Regexp(part, pattern.EntireString); err == nil && strings.ContainsAny(part, `*?[\`) {
			l.re, _ = regexp.Compile(expression) // a broken pattern is a name
		}
		w = append(w, l)
	}
	return w
}

// literalPath returns the wildcard that matches only this path.
func literalPath(name string) (w wildcard) {
	for part := range strings.SplitSeq(name, "/") {
		w = append(w, level{text: part})
	}
	return w
}

func (l level) spansLevels() bool { return l.re != nil && l.text == anyLevels }

func (l level) matches(name string) bool {
	if l.re == nil {
		return name == l.text
	}
	return l.re.MatchString(name)
}

// matches reports whether it names a path, which is given by its levels.
func (w wildcard) matches(levels []string) bool {
	switch {
	case len(w) == 0:
		return len(levels) == 0
	case w[0].spansLevels():
		return w[1:].matches(levels) || len(levels) > 0 && w.matches(levels[1:])
	}
	return len(levels) > 0 && w[0].matches(levels[0]) && w[1:].matches(levels[1:])
}

// covers reports whether it names a path, or a directory above it.
func (w wildcard) covers(levels []string) bool {
	for depth := range len(levels) + 1 {
		if w.matches(levels[:depth]) {
			return true
		}
	}
	return false
}

// leadsThrough reports whether it spells out a directory, and names something below it.
func (w wildcard) leadsThrough(levels []string) bool {
	if len(w) <= len(levels) || slices.ContainsFunc(w[:len(levels)], level.spansLevels) {
		return false
	}
	return w[:len(levels)].matches(levels)
}

// spellsOut reports whether it begins with a path, without a wildcard in that.
func (w wildcard) spellsOut(levels []string) bool {
	return len(w) >= len(levels) && slices.EqualFunc(w[:len(levels)], levels, func(l level, name string) bool { return l.text == name })
}

func levelsOf(name string) []string { return strings.Split(name, "/") }
