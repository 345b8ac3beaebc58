package rolls

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"vcn/internal/plaintext"
	"vcn/internal/yamltree"
)

// faultsMax bounds the faults that are reported.
const faultsMax = 50

// readRoll reads roll.yaml.
func readRoll(dir string, text []byte, from origin) (*Roll, error) {
	text = decodeText(text)
	if fault := plaintext.Fault(text); fault != "" {
		return nil, &FieldError{Roll: dir, Field: rollFile, Want: "plain text: " + fault}
	}
	tree, err := from.readYAML(text)
	var syntax *yamltree.Error
	if errors.As(err, &syntax) {
		return nil, &FieldError{Roll: dir, Field: rollFile, Value: lineOf(string(text), syntax.Line), Want: atLine(syntax.Want, syntax.Line)}
	}
	c := &checker{name: dir}
	tree = c.shape("", tree, reflect.TypeFor[Roll]())
	if err := errors.Join(err, errors.Join(c.errs...)); err != nil {
		return nil, withLines(err, text)
	}
	var r Roll
	plain, err := json.Marshal(tree)
	if err == nil {
		err = json.Unmarshal(plain, &r)
	}
	return &r, err
}

// shape checks that a value of the tree fits the type, and returns it with numbers and words as
// text where text is wanted.
func (c *checker) shape(field string, v any, t reflect.Type) any {
	if v == nil || c.full() {
		return nil
	}
	switch v := v.(type) {
	case map[string]any:
		if t.Kind() == reflect.Struct || t.Kind() == reflect.Map {
			return c.shapeFields(field, v, t)
		}
	case []any:
		if t.Kind() == reflect.Slice {
			for i := range v {
				v[i] = c.shape(fmt.Sprintf("%s[%d]", field, i), v[i], t.Elem())
			}
			return v
		}
	case string:
		if t.Kind() == reflect.String {
			return v
		}
	case yamltree.Scalar:
		_, isBool := v.Value.(bool)
		_, notWhole := strconv.Atoi(fmt.Sprint(v.Value))
		switch {
		// Other programs that read the file would turn 1.10 into 1.1, and 0644 into 420.
		case t.Kind() == reflect.String && (field == "version" || strings.HasSuffix(field, "].mode")):
			c.bad(field, v.Text, "it in quotes: YAML reads it as a number")
			return nil
		case t.Kind() == reflect.String:
			return v.Text
		case t.Kind() == reflect.Bool && isBool, t.Kind() == reflect.Int && notWhole == nil:
			return v
		}
	}
	c.bad(cmp.Or(field, rollFile), shown(v), wantOf(field, v, t))
	return nil
}

func (c *checker) shapeFields(field string, m map[string]any, t reflect.Type) map[string]any {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		at := strings.TrimPrefix(field+"."+key, ".")
		if t.Kind() == reflect.Map {
			m[key] = c.shape(at, m[key], t.Elem())
			continue
		}
		names, types := fieldsOf(t)
		if i := slices.IndexFunc(names, func(n string) bool { return strings.EqualFold(n, key) }); i >= 0 {
			m[key] = c.shape(at, m[key], types[i])
		} else if !c.full() {
			c.bad(at, "", wantField(key, t))
		}
	}
	return m
}

// fieldsOf returns the fields that roll.yaml has for a struct.
func fieldsOf(t reflect.Type) (names []string, types []reflect.Type) {
	for f := range t.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "-" && f.IsExported() {
			names, types = append(names, name), append(types, f.Type)
		}
	}
	return names, types
}

// wantField says what belongs in the place of an unknown field.
func wantField(key string, t reflect.Type) string {
	names, _ := fieldsOf(t)
	ofApply, _ := fieldsOf(reflect.TypeFor[Apply]())
	if t == reflect.TypeFor[Roll]() && slices.Contains(ofApply, key) {
		return `it under apply and an appliance, as in apply: {"*": {` + key + `: […]}}`
	}
	if likely := near(key, names); len(likely) > 0 {
		return fmt.Sprintf("a known field; did you mean %q?", likely[0])
	}
	return "one of the fields " + strings.Join(names, ", ")
}

// wantOf says what belongs in a field of a type, which has the value v instead.
func wantOf(field string, v any, t reflect.Type) string {
	const ofAppliance = `an appliance above its fields, as in apply: {"*": {packages: [nano]}}`
	_, isMap := v.(map[string]any)
	_, isList := v.([]any)
	switch {
	case t.Kind() == reflect.Bool:
		return "true or false, without quotes"
	case t.Kind() == reflect.Int:
		return "a whole number, without quotes"
	case t.Kind() == reflect.String && isMap:
		return `text; put it in quotes if it contains ": "`
	case t.Kind() == reflect.String:
		return "one text, not a list; put it in quotes if it begins with ["
	case strings.HasSuffix(field, "].suites"):
		return "a suite for each system, such as {debian-13: trixie}"
	case t.Kind() == reflect.Map, t == reflect.TypeFor[Apply]() && isList:
		return ofAppliance
	case t.Kind() == reflect.Struct:
		names, _ := fieldsOf(t)
		return "fields as name: value, out of " + strings.Join(names, ", ")
	case t.Elem().Kind() == reflect.Struct:
		names, _ := fieldsOf(t.Elem())
		return fmt.Sprintf("a list, such as [{%s: …, %s: …}]", names[0], names[1])
	case isMap || strings.HasSuffix(field, ".ready") || strings.HasSuffix(field, ".reload"):
		return `a list, such as ["…"]`
	}
	return fmt.Sprintf("a list, such as [%.80s]", strings.Join(strings.Fields(strings.ReplaceAll(shown(v), ",", " ")), ", "))
}

// shown returns a value as messages show it.
func shown(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case yamltree.Scalar:
		return v.Text
	case map[string]any:
		if len(v) > 0 {
			return slices.Min(slices.Collect(maps.Keys(v))) + ": …"
		}
		return "{}"
	}
	return "[…]"
}

// withLines adds to each fault of a field the line that it has in the text of roll.yaml.
func withLines(err error, text []byte) error {
	if err == nil {
		return nil
	}
	lines := yamltree.Lines(decodeText(text))
	for _, f := range Faults(err) {
		if !f.inRollFile {
			continue
		}
		field := f.Field
		if field == "apply" && f.Value != "" && lines["apply."+f.Value] > 0 {
			field += "." + f.Value
		}
		for field != "" && lines[field] == 0 { // a field that is missing has the line of its parent
			field = field[:max(strings.LastIndexAny(field, ".["), 0)]
		}
		f.Want = atLine(f.Want, lines[field])
	}
	return err
}

func atLine(want string, line int) string {
	if line == 0 {
		return want
	}
	return fmt.Sprintf("%s (line %d)", want, line)
}

// lineOf returns a line of a text, counted from 1; nothing if there is none.
func lineOf(text string, n int) string {
	for line := range strings.Lines(text) {
		if n--; n == 0 {
			return strings.TrimSpace(line)
		}
	}
	return ""
}
