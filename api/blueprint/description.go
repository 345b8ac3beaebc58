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

// descriptionOf returns the first comment before the fields. It takes a tool's header only if there is no other.
func descriptionOf(text string) string {
	header := ""
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		line = strings.TrimSpace(strings.TrimPrefix(line, "---"))
		isComment := strings.HasPrefix(line, "#")
		if !isComment && line != "" && !strings.HasPrefix(line, "%") {
			break
		}
		comment := strings.TrimSuffix(strings.TrimSpace(strings.TrimLeft(line, "#")), ".")
		switch {
		case !isComment, !strings.ContainsFunc(comment, unicode.IsLetter):
		case toolHeader.MatchString(comment):
			header = cmp.Or(header, comment)
		default:
			return comment
		}
	}
	return header
}
