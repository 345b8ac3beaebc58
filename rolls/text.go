package rolls

import (
	"bytes"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"

	"vcn/internal/plaintext"
)

// decodeText returns the text of a roll's file. Unlike other input, it may be UTF-16 without a byte-order mark.
// Sites have stored such rolls as they were uploaded, and a roll's digest is computed from the decoded files.
func decodeText(b []byte) []byte {
	if len(b) < 2 || (b[0] == 0) == (b[1] == 0) {
		return plaintext.Decode(b)
	}
	order := unicode.LittleEndian
	if b[0] == 0 {
		order = unicode.BigEndian
	}
	text, err := unicode.UTF16(order, unicode.IgnoreBOM).NewDecoder().Bytes(b)
	if err != nil || bytes.ContainsFunc(text, isBinary) {
		text = b
	}
	return plaintext.Decode(text)
}

// isBinary reports whether a character is unlikely in a text file.
func isBinary(r rune) bool {
	return r == utf8.RuneError || r < ' ' && r != '\t' && r != '\n' && r != '\r'
}
