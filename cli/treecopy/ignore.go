package treecopy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"vcn/internal/plaintext"
)

// ignoreRule is a line of a .gitignore or a .vcnignore; see gitignore(5).
type ignoreRule struct {
	place    string // its file, line and text, for people
	depth    int    // of the directory of its file
	pattern  wildcard
	anchored bool // else it matches names in any directory
	keeps    bool
	onlyDirs bool
	matched  bool // some entry has matched
}

// ignoreRules are in the order in which later ones win. Their files are all in directories above the paths that they
// are asked about.
type ignoreRules []*ignoreRule

// readIgnoreRules returns the rules of a file that need not exist. shown is its name for people.
func readIgnoreRules(file, shown string, depth int) (rules ignoreRules, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for i, line := range strings.Split(string(plaintext.Decode(text)), "\n") {
		line = strings.TrimRight(line, "\r")
		for strings.HasSuffix(line, " ") && !strings.HasSuffix(line, `\ `) {
			line = line[:len(line)-1]
		}
		if line == "" || line[0] == '#' {
			continue
		}
		rule := &ignoreRule{place: fmt.Sprintf("%s:%d (%s)", shown, i+1, line), depth: depth}
		line, rule.keeps = strings.CutPrefix(line, "!")
		line, rule.onlyDirs = strings.CutSuffix(line, "/")
		rule.anchored = strings.Contains(line, "/")
		if strings.HasSuffix(line, "/"+anyLevels) { // all that is inside, but not the directory
			line += "/*"
		}
		rule.pattern = parseWildcard(strings.TrimPrefix(line, "/"))
		rules = append(rules, rule)
	}
	return rules, err
}

func (r *ignoreRule) matches(levels []string, isDir bool) bool {
	if r.onlyDirs && !isDir {
		return false
	}
	if r.anchored {
		return r.pattern.matches(levels[r.depth:])
	}
	return r.pattern[0].matches(levels[len(levels)-1])
}

// ignores applies the last rule that matches a path.
func (rules ignoreRules) ignores(levels []string, isDir bool) bool {
	for _, rule := range slices.Backward(rules) {
		if rule.matches(levels, isDir) {
			return !rule.keeps
		}
	}
	return false
}

// matching returns all rules that match a path, and marks them.
func (rules ignoreRules) matching(levels []string, isDir bool) (found ignoreRules) {
	for _, rule := range rules {
		if rule.matches(levels, isDir) {
			rule.matched = true
			found = append(found, rule)
		}
	}
	return found
}

// keepsBelow reports whether a rule spells out a directory, to keep something below it.
func (rules ignoreRules) keepsBelow(levels []string) bool {
	return slices.ContainsFunc(rules, func(r *ignoreRule) bool {
		return r.keeps && r.anchored && r.pattern.leadsThrough(levels[r.depth:])
	})
}
