package shellquote

import "strings"

// Quote returns a text in single quotes.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// Word is like [Quote], but adds no quotes to a text that needs none as an argument.
func Word(text string) string {
	if text == "" || strings.ContainsFunc(text, needsQuotes) {
		return Quote(text)
	}
	return text
}

// Join returns a command line with a [Word] for each text.
func Join(texts ...string) string {
	words := make([]string, len(texts))
	for i, text := range texts {
		words[i] = Word(text)
	}
	return strings.Join(words, " ")
}

func needsQuotes(r rune) bool {
	alphanumeric := 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9'
	return !alphanumeric && !strings.ContainsRune("-_./:=@,+", r)
}
