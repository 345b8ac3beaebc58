package plaintext

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns the text of a file with "\n" at the end of each line. A byte-order mark selects UTF-8 or UTF-16.
// Without a mark the bytes are not converted.
func Decode(b []byte) []byte {
	if text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), b); err == nil {
		b = text
	}
	if bytes.IndexByte(b, '\r') < 0 {
		return b
	}
	b = bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(b, []byte("\r"), []byte("\n"))
}

// invisible characters come with what is copied from web pages and chats.
var invisible = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u200b", "", "\u200e", "", "\u200f", "", "\u2060", "", "\ufeff", "")

// Visible returns a text with plain spaces for those that do not break a line, and
// without characters of no width.
func Visible(text string) string { return invisible.Replace(text) }

// Fault says which line of a decoded text is not UTF-8, and what to do about it.
// It is empty if all are.
func Fault(text []byte) string {
	n := 0
	for line := range bytes.Lines(text) {
		n++
		if bytes.IndexByte(line, 0) >= 0 {
			return fmt.Sprintf("line %d has a zero byte, as UTF-16 without a byte-order mark does; save the file as UTF-8", n)
		}
		if !utf8.Valid(line) {
			return fmt.Sprintf("line %d has a character that is not UTF-8; save the file as UTF-8", n)
		}
	}
	return ""
}

// Clip returns at most bytesMax bytes of a text, followed by more if it was longer. It drops what is not UTF-8.
func Clip(text string, bytesMax int, more string) string {
	if len(text) > bytesMax {
		text = text[:bytesMax] + more
	}
	return strings.ToValidUTF8(text, "")
}
