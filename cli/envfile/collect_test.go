package envfile

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"vcn/internal/shellquote"
)

func here(name string) (string, bool) {
	value, ok := map[string]string{"HERE": "from here", "EMPTY": "", "RAW": "${X}"}[name]
	return value, ok
}

// collect reads files named 1.env, 2.env and so on. It returns the errors as text.
func collect(t *testing.T, contents []string, flags ...string) (variables, warnings, errs []string) {
	t.Helper()
	t.Chdir(t.TempDir())
	var files []string
	for i, content := range contents {
		files = append(files, fmt.Sprintf("%d.env", i+1))
		if err := os.WriteFile(files[i], []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	variables, warnings, faults := Collect(files, flags, here)
	for _, fault := range faults {
		errs = append(errs, fault.Field+": "+fault.Value+fault.Want)
	}
	return variables, warnings, errs
}

func TestFilesAreReadAsPeopleWriteThem(t *testing.T) {
	for name, c := range map[string]struct {
		file string
		want []string
	}{
		"nothing":                    {"", nil},
		"comments and empty lines":   {"# a\n\n  # b='\nA=1\n \t\nB=2", []string{"A=1", "B=2"}},
		"export":                     {"export A=1\n\texport\tB='2';\nexport=3\nexported=4", []string{"A=1", "B=2", "export=3", "exported=4"}},
		"blanks":                     {"  A = one two  \nB =\t' 2 '", []string{"A=one two", "B= 2 "}},
		"empty values":               {"A=\nB=''\nC= # none\nD=\"\"", []string{"A=", "B=", "C=", "D="}},
		"comments at the end":        {"A=1 # it's\nB='2 # 3' # c\nC=\"4\"# c", []string{"A=1", "B=2 # 3", "C=4"}},
		"passwords":                  {"A=p#w\nB=#1\nC=pa$$w0rd$X\nD=it's\nE=a\\b\nF=`id`\nG=YQ==", []string{"A=p#w", "B=#1", "C=pa$$w0rd$X", "D=it's", `E=a\b`, "F=`id`", "G=YQ=="}},
		"options in a value":         {"A=-Xmx1g opt=1", []string{"A=-Xmx1g opt=1"}},
		"JSON":                       {`A={"a": "b"}` + "\n" + `B='{"a": "\n"}'`, []string{`A={"a": "b"}`, `B={"a": "\n"}`}},
		"escapes in double quotes":   {`A="a\nb\t\"c\" \\n \${X} \d"`, []string{"A=a\nb\t\"c\" \\n ${X} \\d"}},
		"a reference in single ones": {`A='${X}'`, []string{"A=${X}"}},
		"a shell's quote in quotes":  {`A='it'\''s'` + "\n" + `B='it'"'"'s'`, []string{"A=it's", "B=it's"}},
		"several lines":              {"A=\"--- a\n# b\n\nC=c\n---\"\nB='1\n2'\n", []string{"A=--- a\n# b\n\nC=c\n---", "B=1\n2"}},
		"a continued line":           {"A=\"1\\\n2\"", []string{"A=12"}},
		"a name alone":               {"HERE\nexport EMPTY # c\nRAW", []string{"HERE=from here", "EMPTY=", "RAW=${X}"}},
		"line ends of Windows":       {"A=1\r\nB=\"2\r\n3\"\r\n", []string{"A=1", "B=2\n3"}},
		"a byte order mark":          {"\ufeffA=grün", []string{"A=grün"}},
		"UTF-16":                     {"\xff\xfeA\x00=\x00\xfc\x00\r\x00\n\x00", []string{"A=ü"}},
		"Latin-1":                    {"# gr\xfcn\nA=gr\xfcn", []string{"A=gr\xfcn"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, warnings, errs := collect(t, []string{c.file})
			if !slices.Equal(got, c.want) || len(warnings)+len(errs) > 0 {
				t.Errorf("got %q, %q, %q; want %q", got, warnings, errs, c.want)
			}
		})
	}
}

func TestTheLaterValueWins(t *testing.T) {
	got, _, errs := collect(t, []string{"A=1\nB=1\nC=1\nHERE=1", "B=2\nC=2"}, "C=3", "D= '4' # 4", "HERE", "E=", "C=5=6")
	if want := []string{"A=1", "B=2", "C=5=6", "HERE=from here", "D= '4' # 4", "E="}; !slices.Equal(got, want) {
		t.Errorf("got %q, %q; want %q", got, errs, want)
	}
}

func TestMessagesNameThePlaceAndNoValue(t *testing.T) {
	const secret = "s3cReT"
	large := func(kib int) string { return strings.Repeat(secret+"..", kib<<7) }
	for name, c := range map[string]struct {
		file         string
		flags        []string
		err, warning string
		want         []string
	}{
		"no assignment":          {file: "A='1\n2'\nB: " + secret, err: "1.env:3: NAME=VALUE"},
		"a name with a dash":     {file: "A-B=" + secret, err: "1.env:1: NAME=VALUE"},
		"a digit first":          {file: "1A=" + secret, err: "1.env:1: NAME=VALUE"},
		"no closing quote":       {file: "\nA=\"" + secret + "\nB=1", err: "1.env:2: a closing quote"},
		"text behind a quote":    {file: `A="a"` + secret, err: "1.env:1: only a comment"},
		"two on a line":          {file: "export A=1 B=" + secret, err: "1.env:1: one variable"},
		"a key without quotes":   {file: "A=-----BEGIN\n" + secret + "\n" + secret + "+/\n", err: "1.env:3: NAME=VALUE", warning: "1.env:2 has a name without a value"},
		"NUL in a file":          {file: "ABC=" + secret + "\x00", err: "1.env:1: a value without"},
		"NUL in a flag":          {flags: []string{"A=" + secret + "\x00"}, err: "--env A: a value without"},
		"a large variable":       {file: "A=" + large(128), err: "1.env:1: a variable of less than 128KiB"},
		"many large ones":        {flags: []string{"A=" + large(127), "B=" + large(127), "C=" + large(127), "D=" + large(127), "E=" + large(5)}, err: "at most 512KiB"},
		"a large file":           {file: "#" + large(4096), err: "--env-file 1.env: a file of at most 4MiB"},
		"a flag that is not set": {flags: []string{"API_KEY"}, err: "--env API_KEY: NAME=VALUE, or the name"},
		"a value as the name":    {flags: []string{"A=1", secret}, err: "--env number 2: NAME=VALUE, or the name"},
		"a wrong name":           {flags: []string{"API-KEY=" + secret}, err: "--env API-KEY: NAME=VALUE or NAME"},
		"no name":                {flags: []string{"=" + secret}, err: "--env number 1: NAME=VALUE or NAME"},

		"a name that is not set": {file: secret + "\nA=1", warning: "1.env:1 has a name without", want: []string{"A=1"}},
		"a read-only name":       {file: "UID=" + secret + "\nA=1", warning: "1.env:1 is left out, because bash keeps UID", want: []string{"A=1"}},
		"a read-only flag":       {flags: []string{"PPID"}, warning: "--env PPID is left out"},
		"a reference":            {file: `A="${` + secret + `}/x"`, warning: "1.env:1 seems to refer", want: []string{"A=${" + secret + "}/x"}},
		"a reference in a list":  {file: "A=/" + secret + ":$PATH", warning: "1.env:1 seems to refer", want: []string{"A=/" + secret + ":$PATH"}},
		"a command":              {flags: []string{"A=$(cat " + secret + ")"}, warning: "--env A seems to refer", want: []string{"A=$(cat " + secret + ")"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, warnings, errs := collect(t, []string{c.file}, c.flags...)
			if !slices.Equal(got, c.want) {
				t.Errorf("got %.80q, want %q", got, c.want)
			}
			for _, kind := range []struct {
				got  []string
				want string
			}{{errs, c.err}, {warnings, c.warning}} {
				text := strings.Join(kind.got, "\n")
				if len(kind.got) != min(len(kind.want), 1) || !strings.Contains(text, kind.want) || strings.Contains(text, secret) {
					t.Errorf("got %.300q, want %q and no value", kind.got, kind.want)
				}
			}
		})
	}
}

func TestAFileThatCannotBeReadIsNamedUnlessItIsAVariable(t *testing.T) {
	t.Chdir(t.TempDir())
	_, _, errs := Collect([]string{"prod.env", ".", "TOKEN=s3cReT"}, nil, here)
	if len(errs) != 3 || errs[0].Field != "--env-file prod.env" || errs[1].Field != "--env-file ." || strings.Contains(fmt.Sprint(errs), "s3cReT") {
		t.Errorf("got %q", errs)
	}
}

func TestAPipeIsRead(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	fmt.Fprintln(w, "A=1")
	w.Close()
	if got, _, errs := Collect([]string{fmt.Sprintf("/dev/fd/%d", r.Fd())}, nil, here); !slices.Equal(got, []string{"A=1"}) {
		t.Errorf("got %q, %q", got, errs)
	}
}

func FuzzAValueThatAShellQuotedComesBack(f *testing.F) {
	for _, seed := range []string{"", "it's", "a\n# b\n", `"\`, "${X} $(id)", "''"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, value string) {
		p := parser{rest: "A=" + shellquote.Quote(value) + "\n" + value, refuse: func(string, string) {}}
		if got := p.readEntries(); len(got) == 0 || got[0].value != value || got[0].hasReference {
			t.Errorf("got %+v, want %q first", got, value)
		}
	})
}
