package fsm

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"vcn/fsm/model"
)

// vocabularyNow writes down what this program reads.
func vocabularyNow() string {
	structs := map[string]string{}
	var walk func(t reflect.Type)
	walk = func(t reflect.Type) {
		switch t.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			walk(t.Elem())
		case reflect.Struct:
			fields := fieldsOf(t)
			if _, seen := structs[storedName(t)]; seen || len(fields) == 0 {
				return
			}
			structs[storedName(t)] = strings.Join(slices.Sorted(maps.Keys(fields)), " ")
			for _, f := range fields {
				walk(f)
			}
		}
	}
	var b strings.Builder
	b.WriteString("command")
	all := samples()
	slices.SortFunc(all, func(a, b Command) int { return cmp.Compare(typeOf(a), typeOf(b)) })
	for _, c := range all {
		fmt.Fprintf(&b, " %d", typeOf(c))
		walk(entryType(c))
	}
	b.WriteString("\n")
	for _, name := range slices.Sorted(maps.Keys(structs)) {
		fmt.Fprintln(&b, name, structs[name])
	}
	return b.String()
}

// releasedVocabularies has the SHA-256 of each released format's file in vocabulary.
var releasedVocabularies = map[int]string{
	formatSixthRelease: "89d26ec261cec1f50641d4fe87edd77e9408c71ae0773126f8df9df4d20c78c6",
}

// frozen reports whether a release reads the format.
func frozen(format int) bool {
	return format <= slices.Max(slices.Collect(maps.Keys(releasedVocabularies)))
}

const needsNewFormat = `this needs a new log format: see "To change what a command does" in docs/developing.md`

func vocabularyPath(format int) string {
	return filepath.Join("vocabulary", fmt.Sprintf("%d.txt", format))
}

func TestReleasedVocabulariesStayAsTheyWere(t *testing.T) {
	for format, want := range releasedVocabularies {
		text, err := os.ReadFile(vocabularyPath(format))
		if err != nil {
			t.Fatal(err)
		}
		if fmt.Sprintf("%x", sha256.Sum256(text)) != want {
			t.Errorf("%s is released, and has changed; %s", vocabularyPath(format), needsNewFormat)
		}
	}
}

// wordsBeyond returns the commands and fields that vocabulary a has and b lacks.
func wordsBeyond(a, b string) []string {
	words := func(text string) (out []string) {
		for line := range strings.Lines(text) {
			of, names, _ := strings.Cut(line, " ")
			for name := range strings.FieldsSeq(names) {
				out = append(out, of+separator(of)+name)
			}
		}
		return out
	}
	known := words(b)
	return slices.DeleteFunc(words(a), func(w string) bool { return slices.Contains(known, w) })
}

// TestVocabulary compares the file of the newest format with the program. A leader of a later
// format reads the file to find out what it may write while programs of this one run.
func TestVocabulary(t *testing.T) {
	path, now := vocabularyPath(entryFormat), vocabularyNow()
	if *update && !frozen(entryFormat) {
		if err := os.WriteFile(path, []byte(now), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	switch was := string(have); {
	case was == now:
	case frozen(entryFormat):
		t.Errorf("log format %d is released, and this program adds %q and lacks %q; %s", entryFormat, wordsBeyond(now, was), wordsBeyond(was, now), needsNewFormat)
	default:
		t.Errorf("%s is not what this program reads: make update", path)
	}
}

func TestFormatsAreComparedOnlyThroughRules(t *testing.T) {
	bare := regexp.MustCompile(`[fF]ormat(Reads|\(\))? (<|<=|==|!=|>=|>) (\d+|\w+Releases?)\b`)
	for _, file := range sources(t, ".") {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range bare.FindAll(src, -1) {
			t.Errorf("%s has %q: give the rule a name in log_rules.go", file, found)
		}
	}
}

// encodeInFormat is EncodeAs for tests of old rules. It also writes the formats before FormatPrevious, and leaves out no
// field in them.
func encodeInFormat(cmd Command, now time.Time, format byte) ([]byte, error) {
	if format >= FormatPrevious {
		return EncodeAs(cmd, now, format)
	}
	entry, err := Encode(cmd, now)
	if err == nil {
		entry[0] = format
	}
	return entry, err
}

func TestNoFormatBeforeThePreviousIsWritten(t *testing.T) {
	if _, err := EncodeAs(ClockAdvance{}, epoch, FormatPrevious-1); !errors.Is(err, ErrFormat) {
		t.Errorf("got %v, want ErrFormat", err)
	}
}

func TestHostsOfThePreviousReleaseGetWhatTheyRead(t *testing.T) {
	at := epoch
	report := func(queued bool) HostReport {
		return HostReport{Host: "a", Objects: []model.Object{{Kind: model.KindVolume, ID: "v", Queued: queued}}}
	}
	for _, c := range []struct {
		name string
		cmd  Command
		want Command // after it was written and read; nil: it is refused
	}{
		{"nothing new", TokenRevoke{ID: "t", By: "op"}, TokenRevoke{ID: "t", By: "op"}},
		{"a dispensable field", PolicySet{Policy: Policy{LapseOfInvited: true}}, PolicySet{}},
		{"a new field of what a host says", report(true), report(false)},
		{"a new field that matters", PolicySet{Policy: Policy{RecordsMax: 1}}, nil},
		{"a new command", GoneVolumesForget{}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, err := EncodeAs(c.cmd, at, FormatPrevious)
			if c.want == nil {
				if !errors.Is(err, ErrFormat) {
					t.Errorf("got %v, want ErrFormat", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			got, _, err := decode(b)
			if err != nil || b[0] != FormatPrevious || !reflect.DeepEqual(got, c.want) {
				t.Errorf("format %d, %v:\n%+v\nwant\n%+v", b[0], err, got, c.want)
			}
		})
	}
}

// TestFormatInUse follows the log from its first release to this program.
func TestFormatInUse(t *testing.T) {
	f := New(quiet())
	index := uint64(0)
	apply := func(cmd Command, format byte) error {
		t.Helper()
		b, err := encodeInFormat(cmd, epoch, format)
		if err != nil {
			t.Fatal(err)
		}
		index++
		return f.Apply(&raft.Log{Index: index, Data: b}).(Result).Err
	}
	if err := apply(sampleInit(), FormatFirstRelease); err != nil {
		t.Fatal(err)
	}
	if got := f.View().Format(); got != FormatFirstRelease {
		t.Fatalf("log format %d is in use, want %d", got, FormatFirstRelease)
	}
	if err := apply(FormatRaise{}, FormatReads); err != nil {
		t.Fatal(err)
	}
	if got := f.View().Format(); got != FormatReads {
		t.Fatalf("log format %d is in use, want %d", got, FormatReads)
	}
	if err := apply(FormatRaise{}, FormatReads); !errors.Is(err, ErrState) {
		t.Errorf("a second raise: %v, want ErrState", err)
	}
}
