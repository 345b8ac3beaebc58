package treecopy

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/git-pkgs/gitignore"

	"vcn/internal/plaintext"
)

// readIgnoreFile returns the text of a .gitignore or a .vcnignore. A missing file is empty.
func readIgnoreFile(file string) ([]byte, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return plaintext.Decode(text), err
}

// ignoreRule is a line of a .vcnignore. Each line has a matcher of its own, because a scan needs all the lines that
// match an entry, and reports the lines that match nothing.
type ignoreRule struct {
	place   string // its file, line and text, for people
	depth   int    // of the directory of its file
	pattern string // without the leading "!"
	matcher gitignore.Matcher
	keeps   bool
	matched bool // some entry has matched
}

// ignoreRules are in the order in which later ones win. Their files are all in directories above the paths that they
// are asked about.
type ignoreRules []*ignoreRule

// readIgnoreRules returns the rules of a file that need not exist. shown is its name for people.
func readIgnoreRules(file, shown string, depth int) (rules ignoreRules, err error) {
	text, err := readIgnoreFile(file)
	for i, line := range strings.Split(string(text), "\n") {
		if strings.TrimSpace(line) == "" || line[0] == '#' {
			continue
		}
		rule := &ignoreRule{place: fmt.Sprintf("%s:%d (%s)", shown, i+1, strings.TrimSpace(line)), depth: depth}
		rule.pattern, rule.keeps = strings.CutPrefix(line, "!")
		// A negated pattern matches only the path itself. A plain one would also match everything below it.
		rule.matcher.AddPatterns([]byte("!"+rule.pattern), "")
		rules = append(rules, rule)
	}
	return rules, err
}

// matching returns all rules that match a path, and marks them.
func (rules ignoreRules) matching(levels []string, isDir bool) (found ignoreRules) {
	for _, rule := range rules {
		name := path.Join(levels[rule.depth:]...)
		if isDir {
			name += "/"
		}
		if rule.matcher.MatchDetail(name).Matched {
			rule.matched = true
			found = append(found, rule)
		}
	}
	return found
}

// keepsBelow reports whether a rule spells out a directory, to keep something below it.
func (rules ignoreRules) keepsBelow(levels []string) bool {
	return slices.ContainsFunc(rules, func(r *ignoreRule) bool {
		return r.keeps && parseWildcard(strings.Trim(strings.TrimRight(r.pattern, " "), "/")).leadsThrough(levels[r.depth:])
	})
}
