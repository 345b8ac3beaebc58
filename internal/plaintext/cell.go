package plaintext

import (
	"strings"
	"unicode"

	"vcn/internal/lazyregexp"
)

// formula finds where a spreadsheet would begin a formula. It splits cells at the separator of its
// own country, whichever the file has.
var formula = lazyregexp.New(`(^|[;,])([\pZ"]*[-=+@－＝＋＠])`)

// Cell returns a text so that a spreadsheet shows it, and runs nothing of it.
func Cell(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
	return formula.ReplaceAllString(text, "$1'$2")
}
