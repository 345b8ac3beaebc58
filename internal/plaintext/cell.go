package plaintext

import (
	"strings"
	"unicode"
)

// Cell returns a text so that a spreadsheet shows it, and runs nothing of it. A spreadsheet splits cells at
// the separator of its own country, whichever the file has. So a formula can also begin after a comma or a semicolon.
func Cell(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
	var quoted strings.Builder
	written := 0
	for start := 0; ; {
		if beginsFormula(text[start:]) {
			quoted.WriteString(text[written:start])
			quoted.WriteByte('\'')
			written = start
		}
		separator := strings.IndexAny(text[start:], ";,")
		if separator < 0 {
			return quoted.String() + text[written:]
		}
		start += separator + 1
	}
}

// beginsFormula reports whether a spreadsheet would take a cell with this text for a formula.
func beginsFormula(text string) bool {
	for _, r := range text {
		if r != '"' && !unicode.Is(unicode.Z, r) {
			return strings.ContainsRune("-=+@－＝＋＠", r)
		}
	}
	return false
}
