package treecopy

import (
	"path"
	"slices"
	"strings"
)

// ignoreRule is a line of a .gitignore; see gitignore(5).
type ignoreRule struct {
	base     string   // the directory of its file with a slash at the end, or ""
	pattern  []string // one for each level
	keeps    bool
	onlyDirs bool
}

func parseIgnoreRules(dir, text string) (rules []ignoreRule) {
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		for strings.HasSuffix(line, " ") && !strings.HasSuffix(line, `\ `) {
			line = line[:len(line)-1]
		}
		if line == "" || line[0] == '#' {
			continue
		}
		rule := ignoreRule{base: strings.TrimPrefix(dir+"/", "./")}
		line, rule.keeps = strings.CutPrefix(line, "!")
		line, rule.onlyDirs = strings.CutSuffix(line, "/")
		if !strings.Contains(line, "/") {
			line = "**/" + line
		}
		if strings.HasSuffix(line, "/**") { // all that is inside, but not the directory
			line += "/*"
		}
		rule.pattern = strings.Split(strings.TrimPrefix(line, "/"), "/")
		rules = append(rules, rule)
	}
	return rules
}

// isIgnored applies the last rule that matches a path.
func isIgnored(rules []ignoreRule, name string, isDir bool) bool {
	for _, rule := range slices.Backward(rules) {
		if (isDir || !rule.onlyDirs) && matchLevels(rule.pattern, strings.Split(name[len(rule.base):], "/")) {
			return !rule.keeps
		}
	}
	return false
}

// matchLevels matches a path against wildcards, of which ** stands for any number of levels.
func matchLevels(pattern, name []string) bool {
	switch {
	case len(pattern) == 0:
		return len(name) == 0
	case pattern[0] == "**":
		return matchLevels(pattern[1:], name) || len(name) > 0 && matchLevels(pattern, name[1:])
	case len(name) == 0:
		return false
	}
	matches, _ := path.Match(strings.ReplaceAll(pattern[0], "[!", "[^"), name[0]) // a broken pattern matches nothing
	return matches && matchLevels(pattern[1:], name[1:])
}
