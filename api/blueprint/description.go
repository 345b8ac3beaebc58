package blueprint

import (
	"cmp"
	"strings"
	"unicode"

	"vcn/internal/lazyregexp"
)

// toolHeader matches comments that tools and editors put at the top of a file.
var toolHeader = lazyregexp.New(`(?i)^(!|-\*-|vim?:|yaml-language-server:|yamllint |spdx-|copyright\b|(auto-?)?generated (by|from)\b|managed by\b)` +
	`|\b(ansible|puppet|chef|salt)[ _]managed\b|\bfile (is|was) (managed|generated)\b|\bdo not (edit|modify)\b|\bwill be overwritten\b`)

// header is what the comments before the fields say. Icon and group are no fields, because released programs read
// the text of an entry, and refuse a field that they do not know.
type header struct{ description, icon, group string }

// headerOf reads the comments before the fields. The description is the first that names neither icon nor group.
// It is a tool's header only if there is no other.
func headerOf(text string) (h header) {
	ofTool := ""
	for _, comment := range leadingComments(text) {
		key, value, _ := strings.Cut(comment, ":")
		switch {
		case key == "icon":
			h.icon = strings.TrimSpace(value)
		case key == "group":
			h.group = strings.TrimSpace(value)
		case toolHeader.MatchString(comment):
			ofTool = cmp.Or(ofTool, comment)
		default:
			h.description = cmp.Or(h.description, comment)
		}
	}
	h.description = cmp.Or(h.description, ofTool)
	return h
}

// leadingComments returns the comments before the fields that have a letter.
func leadingComments(text string) (all []string) {
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		line = strings.TrimSpace(strings.TrimPrefix(line, "---"))
		isComment := strings.HasPrefix(line, "#")
		if !isComment && line != "" && !strings.HasPrefix(line, "%") {
			break
		}
		if isComment && strings.ContainsFunc(line, unicode.IsLetter) {
			all = append(all, strings.TrimSuffix(strings.TrimSpace(strings.TrimLeft(line, "#")), "."))
		}
	}
	return all
}
