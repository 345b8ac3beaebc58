package plaintext

import (
	"strings"
	"testing"
)

func TestDecodeReadsWhatEditorsAndShellsSave(t *testing.T) {
	for name, c := range map[string]struct{ in, want string }{
		"plain text":                        {"a\nb\n", "a\nb\n"},
		"nothing":                           {"", ""},
		"one letter":                        {"a", "a"},
		"a byte-order mark":                 {"\xef\xbb\xbfgrün\n", "grün\n"},
		"a mark and nothing else":           {"\xef\xbb\xbf", ""},
		"UTF-16, little end first":          {"\xff\xfea\x00\xfc\x00\r\x00\n\x00", "aü\n"},
		"UTF-16, big end first":             {"\xfe\xff\x00a\x00\xfc", "aü"},
		"a program":                         {"\x7fELF\x02\x01\x01\x00", "\x7fELF\x02\x01\x01\x00"},
		"line ends of Windows":              {"a\r\n\r\nb", "a\n\nb"},
		"line ends of old Macs":             {"a\rb\r", "a\nb\n"},
		"a legacy code page stays as it is": {"gr\xfcn", "gr\xfcn"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := string(Decode([]byte(c.in))); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestFaultNamesTheLine(t *testing.T) {
	if got := Fault([]byte("a\ngr\xfcn\n")); !strings.HasPrefix(got, "line 2 ") {
		t.Errorf("got %q", got)
	}
	if got := Fault(Decode([]byte("a\x00b\x00"))); !strings.Contains(got, "UTF-16 without a byte-order mark") {
		t.Errorf("got %q", got)
	}
	if got := Fault([]byte("grün\n")); got != "" {
		t.Errorf("got %q for UTF-8", got)
	}
}

func TestVisibleDropsWhatNobodySees(t *testing.T) {
	if got := Visible("a\u00a0b\u200bc d"); got != "a bc d" {
		t.Errorf("got %q", got)
	}
}
