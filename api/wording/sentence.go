package wording

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Sentence gives a text a capital letter and a full stop.
func Sentence(text string) string {
	text = strings.TrimSpace(text)
	if text != "" && !strings.ContainsAny(text[len(text)-1:], ".:?!") {
		text += "."
	}
	return Capital(text)
}

// Capital begins a text with a capital letter, unless its first word is clearly a name, such as compute-1.
func Capital(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if word, _, _ := strings.Cut(text, " "); size == 0 || strings.HasPrefix(word, "vcn") || strings.ContainsAny(word, "-_@/0123456789") {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}
