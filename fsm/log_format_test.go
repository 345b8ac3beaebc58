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

	"vcn/api"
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
	FormatFirstRelease:  "6e24e805e64f64125632784d1ebe82668bab82ef4a849a9b15bac4d3579d861a",
	FormatSecondRelease: "d41ec9716304fdf902bce41f41d71b400f87e490dd1cbda13eff8b674b46eab7",
	formatThirdRelease:  "1010ec966a5fca0b0f44bb4492773d24a68d3e2108bc0761cc3ff0ec4f0bd503",
	formatFourthRelease: "550e3fdddde366c77100e4df33074d8117a7546915bcb93240f1272adfd25966",
	formatFifthRelease:  "1e5e252c24da52b1fcf56614408601e5932c0dcad19519f15713a8715206ac40",
	formatSixthRelease:  "89d26ec261cec1f50641d4fe87edd77e9408c71ae0773126f8df9df4d20c78c6",
}

// frozen reports whether a release reads the format.
func frozen(format int) bool {
	return format <= slices.Max(slices.Collect(maps.Keys(releasedVocabularies)))
}

const needsNewFormat = `this needs a new log format: see "To change what a command does" in docs/howto/checklists.md`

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

// TestOlderProgramsGetWhatTheyRead writes commands in the first release's format.
func TestOlderProgramsGetWhatTheyRead(t *testing.T) {
	at := epoch
	spec := api.Spec{Name: "lab", Slot: api.Slot{Start: "asap", For: "1h"}, Users: []api.User{{Name: "anna", Keys: []string{"k"}}}}
	book := func(change func(r *model.Reservation)) ReservationBook {
		r := model.Reservation{ID: "r", Name: "lab", Project: "p", Start: at, End: at.Add(time.Hour), Spec: spec, Nodes: LayOut(spec), Users: Accounts(spec)}
		change(&r)
		return ReservationBook{Requested: model.Requested{Key: "k", RequestHash: []byte("h")}, Reservations: []model.Reservation{r}}
	}
	for _, c := range []struct {
		name string
		cmd  Command
		want Command // after it was written and read; nil: it is refused
	}{
		{"nothing new", book(func(*model.Reservation) {}), book(func(*model.Reservation) {})},
		{"a new field that only makes it faster", book(func(r *model.Reservation) { r.Asap = true }), book(func(*model.Reservation) {})},
		{"a new field for people", TokenRevoke{ID: "t", By: "op"}, TokenRevoke{ID: "t"}},
		{"a new field of what a host says", HostRegister{model.Host{ID: "a", CordonedBy: "op"}}, HostRegister{model.Host{ID: "a"}}},
		{"a new field that matters", book(func(r *model.Reservation) { r.Spec.Packages = []string{"gcc"} }), nil},
		{"a new command", VolumeDelete{ID: "v"}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			b, err := EncodeAs(c.cmd, at, FormatUnsaid)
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
			if err != nil || b[0] != FormatUnsaid || !reflect.DeepEqual(got, c.want) {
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
		b, err := EncodeAs(cmd, epoch, format)
		if err != nil {
			t.Fatal(err)
		}
		index++
		return f.Apply(&raft.Log{Index: index, Data: b}).(Result).Err
	}
	if err := apply(sampleInit(), FormatUnsaid); err != nil {
		t.Fatal(err)
	}
	if got := f.View().Format(); got != FormatUnsaid {
		t.Fatalf("log format %d is in use, want %d", got, FormatUnsaid)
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
