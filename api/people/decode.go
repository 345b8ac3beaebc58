package people

import (
	"bytes"
	"context"
	"fmt"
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

// decode returns the text of a file. A text that is not UTF-8 is read as Windows-1252, in which
// spreadsheets save CSV in western Europe and America. The note then says so, with an example. A
// text that makes no sense in Windows-1252 is an error.
func decode(b []byte) (text, note string, err error) {
	head := strings.ToLower(strings.TrimLeft(string(b[:min(len(b), 100)]), "\ufeff \r\n"))
	for _, p := range programFiles {
		if strings.HasPrefix(head, strings.ToLower(p.begins)) {
			return "", "", api.FieldError{Field: "list", Value: p.is, Want: wantText}
		}
	}
	b = plaintext.Decode(b)
	if bytes.IndexByte(b, 0) >= 0 {
		return "", "", api.FieldError{Field: "list", Value: "a file of another program", Want: wantUTF8}
	}
	var out strings.Builder
	n := 0
	for line := range bytes.Lines(b) {
		n++
		if utf8.Valid(line) {
			out.WriteString(repair(string(line)))
			continue
		}
		read, err := charmap.Windows1252.NewDecoder().String(string(line))
		if word := oddWord(read); word != "" || err != nil {
			return "", "", api.FieldError{Field: fmt.Sprintf("line %d", n), Value: word, Want: wantUTF8 + ". Its letters are those of an unknown code page"}
		}
		if note == "" {
			note = fmt.Sprintf("it is not UTF-8, and was read as Windows-1252: is %q right in line %d? If not, save it as UTF-8", foreignWord(read), n)
		}
		out.WriteString(read)
	}
	return norm.NFC.String(plaintext.Visible(out.String())), note, nil
}

// repair undoes what happens to UTF-8 that a program took for Windows-1252 and saved as UTF-8
// once more: "MÃ¼ller" is Müller again. Other texts stay as they are.
func repair(line string) string {
	if !strings.ContainsAny(line, "ÃÅÄ") {
		return line
	}
	once, err := charmap.Windows1252.NewEncoder().String(line)
	if err != nil || !utf8.ValidString(once) {
		return line
	}
	return once
}

// oddWord returns a word that no list has in Windows-1252: one with signs among its letters, as
// the accents of other code pages look, or one of nearly nothing but accents.
func oddWord(line string) string {
	for _, word := range words(line) {
		plain, foreign := 0, 0
		rs := []rune(" " + word + " ")
		for i, r := range rs {
			switch {
			case r <= unicode.MaxASCII && unicode.IsLetter(r):
				plain++
			case r <= unicode.MaxASCII:
			case r <= 0xff && unicode.IsLetter(r):
				foreign++
			case !inPlace(rs, i): // bytes 0x80 to 0xbf: accents of Macintosh, DOS and eastern Europe
				return word
			}
		}
		if foreign > 2*plain+1 {
			return word
		}
	}
	return ""
}

// inPlace is true of a sign or a rare letter of Windows-1252 where western texts have it. The word
// has a space at each end.
func inPlace(word []rune, i int) bool {
	r, before, after := word[i], word[i-1], word[i+1]
	first, last := !unicode.IsLetter(before), !unicode.IsLetter(after)
	vowel := func(r rune) bool { return strings.ContainsRune("aeiouyáéíóúý", unicode.ToLower(r)) }
	switch r {
	case '’', '´': // O’Brien, Anna’s, d’utilisateur
		return last || unicode.IsUpper(after) || after == 's' || i == 2 && strings.ContainsRune("dDlLO", before)
	case 'Š', 'Ž', 'Œ':
		return first && !last || unicode.IsUpper(before) && !unicode.IsLower(after)
	case 'š', 'ž':
		return vowel(before) || vowel(after)
	case 'œ':
		return after == 'u' || after == 'i'
	case '°':
		return first || i == 2 && (before == 'N' || before == 'n')
	case '“', '„', '‘', '«', '»', '¿', '¡', '”', '…':
		return first || last
	}
	return r == '–' || r == '—' || first && last && strings.ContainsRune("€£¥§©®±²³·•½¼¾×÷‰™", r)
}

// foreignWord returns the first word that is not plain ASCII.
func foreignWord(line string) string {
	for _, word := range words(line) {
		if strings.ContainsFunc(word, func(r rune) bool { return r > unicode.MaxASCII }) {
			return word
		}
	}
	return ""
}

func words(line string) []string {
	return strings.FieldsFunc(line, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune(`;,|"`, r) })
}
