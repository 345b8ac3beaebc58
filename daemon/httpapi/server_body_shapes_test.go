package httpapi_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"vcn/daemon/control/controltest"
)

// This file generates request bodies from the OpenAPI schema. Each is a valid request in which one value
// is replaced, so it gets as far into the route as that value allows.

// place is a value in a request body.
type place struct {
	path   []string // names of fields, or listEntry
	schema schema
}

const listEntry = "[0]"

// resolve returns the schema that s refers to.
func (d document) resolve(s schema) schema {
	if name, ok := strings.CutPrefix(s.Ref, "#/components/schemas/"); ok {
		return d.Components.Schemas[name]
	}
	return s
}

// mapValues returns the schema of a map's values. It reports false if s is not a map.
func (s schema) mapValues() (values schema, ok bool) {
	return values, json.Unmarshal(s.AdditionalProperties, &values) == nil
}

func (s schema) isCollection() bool {
	_, isMap := s.mapValues()
	return isMap || s.Items != nil
}

// places returns the value at path and all values inside it.
func (d document) places(s schema, path ...string) []place {
	s = d.resolve(s)
	all := []place{{path, s}}
	inner := map[string]schema{}
	maps.Copy(inner, s.Properties)
	if s.Items != nil {
		inner[listEntry] = *s.Items
	}
	if values, ok := s.mapValues(); ok {
		inner["compute"] = values
	}
	for _, name := range slices.Sorted(maps.Keys(inner)) {
		all = append(all, d.places(inner[name], append(slices.Clip(path), name)...)...)
	}
	return all
}

// replace returns a JSON text with another value at path. The new value may be YAML.
func replace(text string, path []string, value string) string {
	if len(path) == 0 {
		return value
	}
	if path[0] == listEntry {
		list := []json.RawMessage{}
		_ = json.Unmarshal([]byte(text), &list) // the request may lack the list
		return "[" + replace(string(append(list, nil)[0]), path[1:], value) + "]"
	}
	fields := map[string]json.RawMessage{}
	_ = json.Unmarshal([]byte(text), &fields) // or the object
	entries := []string{fmt.Sprintf("%q:%s", path[0], replace(string(fields[path[0]]), path[1:], value))}
	delete(fields, path[0])
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		entries = append(entries, fmt.Sprintf("%q:%s", name, fields[name]))
	}
	return "{" + strings.Join(entries, ",") + "}"
}

// sample returns a value of the schema's type. Values with different numbers differ where the type allows it.
func (d document) sample(s schema, field string, n int) string {
	s = d.resolve(s)
	switch {
	case len(s.Enum) > 0:
		return fmt.Sprintf("%q", s.Enum[0])
	case s.Items != nil:
		return "[" + d.sample(*s.Items, field, n) + "]"
	case s.Type == "object":
		var fields []string
		for _, name := range s.Required {
			fields = append(fields, fmt.Sprintf("%q:%s", name, d.sample(s.Properties[name], name, n)))
		}
		return "{" + strings.Join(fields, ",") + "}"
	case s.Type == "boolean":
		return "true"
	case s.Type == "integer", s.Type == "number":
		return "1"
	case s.Format == "quantity":
		return `"4GiB"`
	case field == "keys":
		return fmt.Sprintf("%q", controltest.Key)
	}
	return fmt.Sprintf(`"a%d"`, n)
}

// entries joins entries with commas until the text has about size bytes.
func entries(size int, entry func(n int) string) string {
	var text strings.Builder
	text.WriteString(entry(0))
	for n := 1; text.Len() < size; n++ {
		text.WriteString("," + entry(n))
	}
	return text.String()
}

func fill(size int, unit string) string { return strings.Repeat(unit, size/len(unit)) }

// shape makes a hostile value of about size bytes.
type shape struct {
	name  string
	value func(size int) string
}

func repeated(open, entry, end string) func(int) string {
	return func(size int) string { return open + fill(size, entry+",") + entry + end }
}

// generalShapes do not depend on the type of the value that they replace.
var generalShapes = []shape{
	{"many numbers", repeated("[", "1", "]")},
	{"many empty objects", repeated("[", "{}", "]")},
	{"many unknown fields", func(size int) string {
		return "{" + entries(size, func(n int) string { return fmt.Sprintf(`"nam%d":0`, n) }) + "}"
	}},
	{"one field many times", repeated("{", `"name":0`, "}")},
	{"a long key", func(size int) string { return `{"` + fill(size/2, "k") + `":[` + fill(size/2, "1,") + "1]}" }},
	{"deep lists", func(size int) string { return fill(size/2, "[") + fill(size/2, "]") }},
	{"deep objects", func(size int) string { return strings.Repeat(`{"a":`, size/6) + "0" + strings.Repeat("}", size/6) }},
	{"a huge number", func(size int) string { return fill(size, "9") }},
	{"a huge exponent", func(size int) string { return "1e" + fill(size, "9") }},
	{"keys without values", repeated("{", "a", "}")},
	{"pairs in a list", repeated("[", "? ", "]")},
	{"commas alone", repeated("[", "", "]")},
	{"a syntax error after many lines", repeated("[", "a\n", "}")},
	{"aliases of a long text", func(size int) string { return "[&a " + fill(size/2, "x") + fill(size/2, ",*a") + "]" }},
	{"aliases as keys", func(size int) string { return "[&a " + fill(size/2, "x") + fill(size/2, ",{*a : 1}") + "]" }},
	{"aliases of aliases", func(int) string {
		return "[&a0 []," + entries(600, func(n int) string { return fmt.Sprintf("&a%d [*a%d,*a%[2]d,*a%[2]d]", n+1, n) }) + "]"
	}},
	{"merges of a large object", func(size int) string {
		size = max(size, 6_000) // less would be within the limit, and may cost as much as its expansion
		return "[&a {" + entries(size/2, func(n int) string { return fmt.Sprintf("k%d: 1", n) }) + "}" + fill(size/2, ",{<<: *a}") + "]"
	}},
}

// textUnits are repeated to make long texts. They are the separators of the API's small grammars.
var textUnits = []string{"a", "a,", "a ", `a\n`, "1", "1-2,", "1d", "a/", "a=1;", "a:@", "<", "é", "ssh-ed25519 A "}

// shapesFor returns the shapes that have the type of a place, and so get past the reader.
func (d document) shapesFor(p place, random *rand.Rand) []shape {
	if items := p.schema.Items; items != nil {
		field := p.path[len(p.path)-1]
		return []shape{
			{"many valid entries", func(size int) string {
				return "[" + entries(size, func(n int) string { return d.sample(*items, field, n) }) + "]"
			}},
			{"many empty entries", repeated("[", d.emptiest(*items), "]")},
		}
	}
	if values, ok := p.schema.mapValues(); ok {
		return []shape{{"many names", func(size int) string {
			return "{" + entries(size, func(n int) string { return fmt.Sprintf(`"a%d":%s`, n, d.sample(values, "", n)) }) + "}"
		}}}
	}
	if p.schema.Type == "string" {
		unit := pick(random, textUnits)
		return []shape{{"a long text of " + unit, func(size int) string { return `"` + fill(size, unit) + `"` }}}
	}
	return nil
}

// emptiest returns the shortest value of the schema's type.
func (d document) emptiest(s schema) string {
	switch d.resolve(s).Type {
	case "object":
		return "{}"
	case "string":
		return `""`
	}
	return d.sample(s, "", 0)
}

// generator makes the bodies of one route.
type generator struct {
	document
	random *rand.Rand
	valid  string // a valid body, in JSON
}

// hostileBody is a generated body, with a description for failures.
type hostileBody struct{ what, text string }

// bodies returns a sample of hostile bodies for an operation. Each list and map of its schema gets at least one.
func (g generator) bodies(op operation) (all []hostileBody) {
	if op.RequestBody == nil || !op.RequestBody.Content["application/json"].Schema.named() {
		return []hostileBody{g.body(place{}, pick(g.random, generalShapes), 12_000)}
	}
	places, sizes := g.places(op.RequestBody.Content["application/json"].Schema), []int{3_000, 9_000, 15_000}
	for range 2 + len(places)/16 {
		all = append(all, g.body(pick(g.random, places), pick(g.random, generalShapes), pick(g.random, sizes)))
	}
	for _, p := range places {
		shapes := g.shapesFor(p, g.random)
		if p.schema.isCollection() || len(shapes) > 0 && g.random.IntN(3) == 0 {
			all = append(all, g.withLongText(places).body(p, pick(g.random, shapes), pick(g.random, sizes)))
		}
	}
	if g.random.IntN(4) == 0 {
		p := pick(g.random, places)
		all = append(all, g.body(p, pick(g.random, append(g.shapesFor(p, g.random), pick(g.random, generalShapes))), pick(g.random, []int{120_000, 1_000_000})))
	}
	return all
}

// withLongText sometimes makes another text of the valid body long. A fault may repeat it for each entry of a list.
func (g generator) withLongText(places []place) generator {
	if p := pick(g.random, places); p.schema.Type == "string" && g.random.IntN(2) == 0 {
		g.valid = replace(g.valid, p.path, `"`+fill(9_000, "a")+`"`)
	}
	return g
}

// body returns the valid body with a shape at a place. A comment before it makes it YAML.
func (g generator) body(p place, s shape, size int) hostileBody {
	comment := pick(g.random, []string{"", "# YAML\n"})
	return hostileBody{fmt.Sprintf("%s in %q, after %q", s.name, strings.Join(p.path, "."), comment), comment + replace(g.valid, p.path, s.value(size))}
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }
