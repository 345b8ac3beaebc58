package plaintext

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Decode returns the text of b.
func Decode(b []byte) []byte {
	if text, _, err := transform.Bytes(unicode.BOMOverride(transform.Nop), b); err == nil {
		b = text
	}
	if text, ok := unmarked(b); ok {
		b = text
	}
	if bytes.IndexByte(b, '\r') < 0 {
		return b
	}
	b = bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(b, []byte("\r"), []byte("\n"))
}

// unmarked reads UTF-16 without a byte-order mark. It is false where that gives no
// text, as of other files with zeros in them.
func unmarked(b []byte) ([]byte, bool) {
	if len(b) < 2 || (b[0] == 0) == (b[1] == 0) {
		return nil, false
	}
	order := unicode.LittleEndian
	if b[0] == 0 {
		order = unicode.BigEndian
	}
	text, _, err := transform.Bytes(unicode.UTF16(order, unicode.IgnoreBOM).NewDecoder(), b)
	return text, err == nil && !bytes.ContainsFunc(text, func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' && r != '\r' || r == utf8.RuneError })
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
