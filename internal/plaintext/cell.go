package plaintext

import (
	"strings"
	"unicode"
	"unicode/utf8"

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
	if first, _ := utf8.DecodeRuneInString(text); (unicode.IsLetter(first) || unicode.IsDigit(first)) && !strings.ContainsAny(text, ";,") {
		return text // formula cannot match, and is slow
	}
	return formula.ReplaceAllString(text, "$1'$2")
}
