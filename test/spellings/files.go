package spellings

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"sigs.k8s.io/yaml"
)

// fileReaders says what reads each kind of file, by the name of its sample. The first line of a sample is the
// smallest file that is accepted. Each later line is laid over it, and adds fields that go together.
var fileReaders = map[string][]string{
	"spec.yaml":    {"reserve", "--file=" + inputFile},
	"project.yaml": {"project", "apply", "--file=" + inputFile},
	"hosts.yaml":   {"simulate", "--hosts=" + inputFile},
	configFile:     {configFile},
	rollFile:       {rollFile},
}

// document is a YAML file, or a mapping in one.
type document = map[string]any

// field is a place in a document.
type field struct {
	path   string
	parent document
	key    string
}

// documents returns the files that a sample describes.
func (r *reader) documents(name string) (all []document) {
	lines := sampleLines(name + ".txt")
	for _, line := range lines {
		var doc, more document
		must(r.t, yaml.Unmarshal([]byte(lines[0]), &doc))
		must(r.t, yaml.Unmarshal([]byte(line), &more))
		maps.Copy(doc, more)
		all = append(all, doc)
	}
	return all
}

// fieldTypes returns the fields of a struct by their JSON names.
func fieldTypes(t reflect.Type) map[string]reflect.Type {
	types := map[string]reflect.Type{}
	for _, f := range reflect.VisibleFields(t) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name != "" && name != "-" {
			types[name] = f.Type
		}
	}
	return types
}

// elementOf returns the type behind pointers and lists.
func elementOf(t reflect.Type) reflect.Type {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	return t
}

// keepKnownFields removes the fields that a type lacks from a tree, and returns the others. A field's path
// is the name of its struct and its own, so a struct that occurs in several places is tried once.
func keepKnownFields(tree any, t reflect.Type) (fields []field) {
	t = elementOf(t)
	if list, ok := tree.([]any); ok {
		for _, entry := range list {
			fields = append(fields, keepKnownFields(entry, t)...)
		}
	}
	doc, _ := tree.(document)
	for _, key := range slices.Sorted(maps.Keys(doc)) {
		inner := t // of a type that reads itself
		switch t.Kind() {
		case reflect.Struct:
			inner = fieldTypes(t)[key]
		case reflect.Map:
			inner = t.Elem()
		}
		if inner == nil {
			delete(doc, key)
			continue
		}
		fields = append(fields, field{t.Name() + "." + key, doc, key})
		fields = append(fields, keepKnownFields(doc[key], inner)...)
	}
	return fields
}

// fieldPaths returns the paths of all fields of a type.
func fieldPaths(t reflect.Type) (paths []string) {
	t = elementOf(t)
	switch t.Kind() {
	case reflect.Map:
		return fieldPaths(t.Elem())
	case reflect.Struct:
		for key, inner := range fieldTypes(t) {
			paths = append(paths, t.Name()+"."+key)
			paths = append(paths, fieldPaths(inner)...)
		}
	}
	return paths
}

func (r *reader) encode(tree any) string {
	text, err := json.Marshal(tree)
	must(r.t, err)
	return string(text)
}

// fileCases returns files of one kind in which one field at a time is spelt otherwise, and the paths of these fields.
func (r *reader) fileCases(name string) (cases []Case, spelt map[string]bool) {
	spelt = map[string]bool{}
	for i, doc := range r.documents(name) {
		fields := keepKnownFields(doc, r.FileTypes[name])
		texts := []string{r.encode(doc)}
		if _, err := r.read(Case{fileReaders[name], texts[0]}); err != nil {
			r.t.Logf("%s is refused: %v", texts[0], err)
			continue
		}
		if i == 0 {
			texts = append(texts, r.layouts(doc)...)
		}
		for _, f := range fields {
			if !spelt[f.path] {
				texts = append(texts, r.respellField(doc, f)...)
			}
			spelt[f.path] = true
		}
		for _, text := range texts {
			cases = append(cases, Case{fileReaders[name], text})
		}
	}
	return cases, spelt
}

// layouts returns a document as editors and templates save it.
func (r *reader) layouts(doc document) []string {
	block, err := yaml.Marshal(doc)
	must(r.t, err)
	text := string(block)
	return []string{text, "\ufeff" + text, "# note\n---\n" + text + "...\n", text + "---\n", strings.ReplaceAll(text, "\n", "\r\n")}
}

// respellField returns a document without a field, with the field twice, and with each spelling of its name and value.
func (r *reader) respellField(doc document, f field) []string {
	value := f.parent[f.key]
	delete(f.parent, f.key)
	texts := []string{r.encode(doc)}
	f.parent[f.key] = "$VALUE"
	before, after, _ := strings.Cut(r.encode(doc), strconv.Quote(f.key)+`:"$VALUE"`)
	f.parent[f.key] = value

	key, usual := strconv.Quote(f.key)+": ", r.encode(value)
	texts = append(texts, before+key+usual+", "+key+usual+after, before+strings.ToUpper(key)+usual+after)
	for _, spelling := range append(r.valueSpellings(value), "", "null") {
		texts = append(texts, before+key+spelling+after)
	}
	return texts
}

// valueSpellings returns other ways to write a value in YAML.
func (r *reader) valueSpellings(value any) []string {
	switch v := value.(type) {
	case document:
		return []string{"{}", "[]", "unlimited"}
	case []any:
		entry := r.encode(v[0])
		all := []string{"[]", "[null]", entry, "[" + entry + ", " + entry + "]", "unlimited"}
		for _, spelling := range r.valueSpellings(v[0]) {
			all = append(all, "["+spelling+"]")
		}
		return all
	case string:
		all := []string{`""`, "0", "no", strconv.Quote(v + "\n"), strconv.Quote(strings.ToUpper(v))}
		for _, spelling := range respellings(v) {
			all = append(all, strconv.Quote(spelling))
		}
		return all
	}
	plain := fmt.Sprint(value)
	return append(respellings(plain), strconv.Quote(plain), plain+".000")
}
