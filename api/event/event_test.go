package event

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api/wording"
)

var update = flag.Bool("update", false, "write testdata/events.golden anew")

var sampleTime = time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)

// source is what the files of this package declare.
type source struct {
	events    []string            // types with the method Kind
	constants map[string][]string // values of string constants, by their type
}

func readSource(t *testing.T) source {
	s := source{constants: map[string][]string{}}
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.FuncDecl:
				if node.Recv != nil && node.Name.Name == "Kind" {
					s.events = append(s.events, fmt.Sprint(node.Recv.List[0].Type))
				}
			case *ast.ValueSpec:
				s.addConstants(node)
			}
		}
	}
	return s
}

func (s source) addConstants(spec *ast.ValueSpec) {
	for _, value := range spec.Values {
		if literal, ok := value.(*ast.BasicLit); ok && spec.Type != nil && literal.Kind == token.STRING {
			text, _ := strconv.Unquote(literal.Value)
			s.constants[fmt.Sprint(spec.Type)] = append(s.constants[fmt.Sprint(spec.Type)], text)
		}
	}
}

// samples returns values of a type. The first one has all fields set but the booleans, and a string is the name of its
// field. Each further one differs from the first in one field.
func (s source) samples(t reflect.Type, name string) (all []reflect.Value) {
	of := func(values ...reflect.Value) []reflect.Value {
		for _, v := range values {
			all = append(all, v.Convert(t))
		}
		return all
	}
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[time.Time]():
		return of(reflect.ValueOf(sampleTime), reflect.Zero(t))
	case t == reflect.TypeFor[time.Duration]():
		return of(reflect.ValueOf(90 * time.Minute))
	case t == reflect.TypeFor[Size]():
		return of(reflect.ValueOf(5 << 30))
	case kind == reflect.Bool:
		return of(reflect.ValueOf(false), reflect.ValueOf(true))
	case kind >= reflect.Int && kind <= reflect.Float64:
		return of(reflect.ValueOf(3), reflect.ValueOf(0))
	case kind == reflect.String && s.constants[t.Name()] != nil:
		for _, value := range s.constants[t.Name()] {
			of(reflect.ValueOf(value))
		}
		return all
	case kind == reflect.String:
		return of(reflect.ValueOf(strings.ToUpper(name)), reflect.ValueOf(""))
	case kind == reflect.Slice:
		for _, item := range s.samples(t.Elem(), name) {
			of(reflect.Append(reflect.Zero(t), item))
		}
		return of(reflect.Zero(t))
	case kind == reflect.Struct:
		return s.structSamples(t)
	}
	panic("an event has an argument of type " + t.String())
}

func (s source) structSamples(t reflect.Type) []reflect.Value {
	first := reflect.New(t).Elem()
	for i := range t.NumField() {
		first.Field(i).Set(s.samples(t.Field(i).Type, t.Field(i).Name)[0])
	}
	all := []reflect.Value{first}
	for i := range t.NumField() {
		for _, other := range s.samples(t.Field(i).Type, t.Field(i).Name)[1:] {
			v := reflect.New(t).Elem()
			v.Set(first)
			v.Field(i).Set(other)
			all = append(all, v)
		}
	}
	return all
}

func format(medium wording.Medium, e Event) string {
	return wording.Reader{Medium: medium, Zone: time.FixedZone("CET", 3600), Now: sampleTime.AddDate(0, 0, -1)}.Format(Encode(e).Text())
}

var (
	wholeSentences = regexp.MustCompile(`^([A-Z]|vcn ).*\.(\n|$)`)
	// unwanted has what each reader must not see.
	unwanted = map[wording.Medium]*regexp.Regexp{
		wording.CommandLine: regexp.MustCompile(`%!|\d\dZ`),
		wording.Mail:        regexp.MustCompile(`%!|\dT\d\d:\d\d`),
		wording.WebUI:       regexp.MustCompile(`%!|\dT\d\d:\d\d|vcnctl|--[a-z]|\b[a-z]+[A-Z][a-z]|\d[KMGT]iB`),
	}
)

func TestEachEventIsRegistered(t *testing.T) {
	for _, name := range readSource(t).events {
		if types[name] == nil {
			t.Errorf("%s is not registered, so it cannot be read from the state", name)
		}
	}
}

func TestEachEventIsWordedForEachReader(t *testing.T) {
	s := readSource(t)
	for name, typ := range types {
		for i, sample := range s.samples(typ, "") {
			e := sample.Interface().(Event)
			if stored, err := Encode(e).Decode(); err != nil || stored.Kind() != e.Kind() || !slices.Equal(stored.Text(), e.Text()) {
				t.Errorf("%s: %+v is stored as %+v: %v", name, e, stored, err)
			}
			for medium, pattern := range unwanted {
				text := format(medium, e)
				if found := pattern.FindString(text); found != "" {
					t.Errorf("%s shows %q in medium %d: %s", name, found, medium, text)
				}
				if i == 0 && !wholeSentences.MatchString(text) {
					t.Errorf("%s does not consist of sentences in medium %d: %s", name, medium, text)
				}
			}
		}
	}
}

// TestEventsAreAsInTheGoldenFile shows each event in its stored form, and its variants as a mail has them. A variant in
// which a value is merely missing is left out.
func TestEventsAreAsInTheGoldenFile(t *testing.T) {
	s := readSource(t)
	var got strings.Builder
	for _, name := range slices.Sorted(maps.Keys(types)) {
		var shown []string
		for i, sample := range s.samples(types[name], "") {
			e := sample.Interface().(Event)
			if i == 0 {
				fmt.Fprintf(&got, "%s %s\n", name, Encode(e).Args)
			}
			line := e.Kind() + ": " + strings.ReplaceAll(format(wording.Mail, e), "\n", "\n\t\t")
			if words := sampleValues.ReplaceAllString(line, ""); !slices.Contains(shown, words) {
				shown = append(shown, words)
				fmt.Fprintf(&got, "\t%s\n", line)
			}
		}
	}
	path := filepath.Join("testdata", "events.golden")
	if *update {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); err != nil || string(want) != got.String() {
		t.Errorf("%s is stale: run make update, and check that no released name has changed (%v)", path, err)
	}
}

var sampleValues = regexp.MustCompile(`Mon 1 \w+ \d+ \S+ CET|\b[A-Z]{2,}\b|\d|\s`)
