package people

import (
	"io"
	"slices"
	"strings"
	"unicode"

	"vcn/api"
	"vcn/internal/plaintext"
)

// commaLanguages write numbers with a point, so their spreadsheets split cells at commas. "c" and
// "posix" are locales without a language.
var commaLanguages = []string{"", "c", "posix", "en", "ja", "ko", "zh", "he", "hi", "th"}

// Separator returns the character at which the spreadsheets of a language split a CSV file. language
// is a locale such as de_DE.UTF-8, or a header Accept-Language.
func Separator(language string) rune {
	if end := strings.IndexFunc(language, func(r rune) bool { return !unicode.IsLetter(r) }); end >= 0 {
		language = language[:end]
	}
	if slices.Contains(commaLanguages, strings.ToLower(language)) {
		return ','
	}
	return ';'
}

// WriteLinks writes the people who have a link as CSV, for a mail merge. site is the URL of the web UI, such as
// https://vcn.example.org.
func WriteLinks(w io.Writer, site string, links []api.Link, separator rune) error {
	lines := [][]string{{"name", "mail", "account", "link", "state"}}
	for _, l := range links {
		if l.Path != "" {
			lines = append(lines, []string{plaintext.Cell(l.Person.Name), plaintext.Cell(l.Person.Mail), l.Account, site + l.Path, string(l.State)})
		}
	}
	return plaintext.CSV{Separator: separator, CRLF: true}.Write(w, slices.Values(lines))
}
