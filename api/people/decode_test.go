package people

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

func encode(t *testing.T, e encoding.Encoding, text string) string {
	t.Helper()
	encoded, err := e.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestReadTakesTheEncodingsOfExcel(t *testing.T) {
	// The first accent comes after 8 KiB.
	list := "First name;Last name;Remark\r\nBo;Lind;" + strings.Repeat("x", 8<<10) + "\r\nJürgen;Müller;\r\nZoé;O’Brien;\r\n"
	for name, text := range map[string]string{
		"UTF-8":             list,
		"UTF-8 with a mark": "\ufeff" + list,
		"UTF-16":            encode(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), list),
		"Windows-1252":      encode(t, charmap.Windows1252, list),
		"combining accents": strings.ReplaceAll(list, "ü", "u\u0308"),
	} {
		t.Run(name, func(t *testing.T) {
			l := read(t, text)
			var names []string
			for _, p := range l.People {
				names = append(names, p.Name)
			}
			if got, want := strings.Join(names, ", "), "Bo Lind, Jürgen Müller, Zoé O’Brien"; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			noted := strings.Contains(strings.Join(l.Notes, "\n"), `Windows-1252: check the spelling of "Jürgen", "Müller", "Zoé", "O’Brien".`)
			if noted != (name == "Windows-1252") {
				t.Errorf("got notes %q", l.Notes)
			}
		})
	}
}

func TestReadRefusesGarbledNamesAndSaysWhy(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"UTF-8 that was encoded twice":   {"Anna MÃ¼ller", "wrong encoding"},
		"UTF-8 mixed with Windows-1252":  {"Zo\xe9 Lind\nAnna Müller", "wrong encoding"},
		"Windows-1250":                   {encode(t, charmap.Windows1250, "Lech Wałęsa"), "wrong encoding"},
		"UTF-16 cut in a character":      {strings.TrimSuffix(encode(t, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), "name,mail\nBen Roth,b@uni.example"), "\x00"), "cut off"},
		"DOS":                            {encode(t, charmap.CodePage850, "Anna Müller"), "Save it as UTF-8"},
		"UTF-16 with no byte-order mark": {encode(t, unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), "Anna"), "without a byte-order mark"},
	} {
		if _, err := new(Known).Read(t.Context(), []byte(c.text), beside, AccountSizeMax); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestTheNoteShowsNamesOfAnotherCodePage(t *testing.T) {
	l := read(t, encode(t, charmap.Macintosh, "Anna Müller"))
	if want := `read as Windows-1252: check the spelling of "MŸller"`; len(l.Notes) != 1 || !strings.Contains(l.Notes[0], want) {
		t.Errorf("got notes %q, want %s", l.Notes, want)
	}
}

func TestANoteNamesAnAddressThatGetsNoMail(t *testing.T) {
	l := read(t, "name,mail\nEva Lind,eva@universität.example\nJörg Roth,jörg@uni.example\n")
	if len(l.Notes) != 1 || !strings.Contains(l.Notes[0], `line 3: vcn cannot send mail to "jörg@uni.example"`) {
		t.Errorf("got notes %q", l.Notes)
	}
}
