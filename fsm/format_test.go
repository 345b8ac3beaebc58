package fsm

import (
	"cmp"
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
			if _, seen := structs[t.String()]; seen || len(fields) == 0 {
				return
			}
			structs[t.String()] = strings.Join(slices.Sorted(maps.Keys(fields)), " ")
			for _, f := range fields {
				walk(f)
			}
		}
	}
	var b strings.Builder
	b.WriteString("command")
	all := samples()
	slices.SortFunc(all, func(a, b Command) int { return cmp.Compare(a.Type(), b.Type()) })
	for _, c := range all {
		fmt.Fprintf(&b, " %d", c.Type())
		walk(entryType(c))
	}
	b.WriteString("\n")
	for _, name := range slices.Sorted(maps.Keys(structs)) {
		fmt.Fprintln(&b, name, structs[name])
	}
	return b.String()
}

// TestVocabulary compares the file of the newest format with the program. A leader of a later
// format reads the file to find out what it may write while programs of this one run.
func TestVocabulary(t *testing.T) {
	path := filepath.Join("vocabulary", fmt.Sprintf("%d.txt", entryFormat))
	if *update {
		if err := os.WriteFile(path, []byte(vocabularyNow()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(have) != vocabularyNow() {
		t.Errorf("%s is not what this program reads: make update", path)
	}
}

func TestFormatsAreComparedByName(t *testing.T) {
	bare := regexp.MustCompile(`\b(rules|Format\(\)) (<|<=|==|!=|>=|>) \d+`)
	for _, file := range sources(t, ".") {
		src, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, found := range bare.FindAll(src, -1) {
			t.Errorf("%s has %q: use the format's name from format.go", file, found)
		}
	}
}

// TestOlderProgramsGetWhatTheyRead writes commands in the first release's format.
func TestOlderProgramsGetWhatTheyRead(t *testing.T) {
	at := epoch
	spec := api.Spec{Name: "lab", Slot: api.Slot{Start: "asap", For: "1h"}, Users: []api.User{{Name: "anna", Keys: []string{"k"}}}}
	book := func(change func(r *Reservation)) ReservationBook {
		r := Reservation{ID: "r", Name: "lab", Project: "p", Start: at, End: at.Add(time.Hour), Spec: spec, Nodes: LayOut(spec), Users: Accounts(spec)}
		change(&r)
		return ReservationBook{Requested: Requested{Key: "k", RequestHash: []byte("h")}, Reservations: []Reservation{r}}
	}
	for _, c := range []struct {
		name string
		cmd  Command
		want Command // after it was written and read; nil: it is refused
	}{
		{"nothing new", book(func(*Reservation) {}), book(func(*Reservation) {})},
		{"a new field that only makes it faster", book(func(r *Reservation) { r.Asap = true }), book(func(*Reservation) {})},
		{"a new field for people", TokenRevoke{ID: "t", By: "op"}, TokenRevoke{ID: "t"}},
		{"a new field of what a host says", HostRegister{Host{ID: "a", CordonedBy: "op"}}, HostRegister{Host{ID: "a"}}},
		{"a new field that matters", book(func(r *Reservation) { r.Spec.Packages = []string{"gcc"} }), nil},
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
