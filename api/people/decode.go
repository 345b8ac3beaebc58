package people

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/unicode/norm"

	"vcn/api"
	"vcn/internal/plaintext"
)

const (
	wantUTF8 = `the list as UTF-8; in a spreadsheet: save as "CSV UTF-8"`
	wantText = `text or a workbook; in a spreadsheet: save as .xlsx or "CSV UTF-8"`
)

// programFiles are the first bytes of files that look like lists only to the programs that
// write them.
var programFiles = []struct{ begins, is string }{
	{"\xd0\xcf\x11", "a spreadsheet of an old program, or one with a password"},
	{"%PDF", "a PDF"},
	{"{\\rtf", "a text document"},
	{"<!doctype", "a web page"},
	{"<html", "a web page"},
	{"<table", "a web page"},
	{"<?xml", "XML"},
}

// Text is [TextContext] without an end.
func Text(b []byte) (text, note string, err error) { return TextContext(context.Background(), b) }

// TextContext returns the text of a file in any of the forms that [Read] takes. The note says what
// had to be guessed, or was left out.
func TextContext(ctx context.Context, b []byte) (text, note string, err error) {
	if IsWorkbook(b) {
		return workbookText(ctx, b)
	}
	return decode(b)
}

// decode returns the text of a file. A file that is neither UTF-8 nor marked as UTF-16 is read as Windows-1252, in which
// spreadsheets save CSV in western Europe and America. The file may have another code page, so the note shows examples.
func decode(b []byte) (text, note string, err error) {
	head := strings.ToLower(strings.TrimLeft(string(b[:min(len(b), 100)]), "\ufeff \r\n"))
	for _, p := range programFiles {
		if strings.HasPrefix(head, strings.ToLower(p.begins)) {
			return "", "", api.FieldError{Field: "list", Value: p.is, Want: wantText}
		}
	}
	b = plaintext.Decode(b)
	if bytes.IndexByte(b, 0) >= 0 {
		return "", "", api.FieldError{Field: "list", Value: "a file of another program, or UTF-16 without a byte-order mark", Want: wantUTF8}
	}
	if text = string(b); !utf8.Valid(b) {
		if text, err = charmap.Windows1252.NewDecoder().String(text); err != nil {
			return "", "", fmt.Errorf("read the list as Windows-1252: %w", err)
		}
		note = fmt.Sprintf(`it is not UTF-8, and was read as Windows-1252: check the spelling of %s. If it is wrong, save the list as "CSV UTF-8"`,
			strings.Join(accentedWords(text), ", "))
	}
	return norm.NFC.String(plaintext.Visible(text)), note, nil
}

// examplesMax is how many words the note about Windows-1252 shows.
const examplesMax = 5

// accentedWords returns the first few distinct words that are not ASCII, in quotes.
func accentedWords(text string) (quoted []string) {
	isSeparator := func(r rune) bool { return strings.ContainsRune(" \t\n;,|\"", r) }
	isAccented := func(r rune) bool { return r > unicode.MaxASCII }
	for word := range strings.FieldsFuncSeq(text, isSeparator) {
		if !strings.ContainsFunc(word, isAccented) {
			continue
		}
		if example := strconv.Quote(shorten(word)); !slices.Contains(quoted, example) {
			quoted = append(quoted, example)
		}
		if len(quoted) == examplesMax {
			break
		}
	}
	return quoted
}
