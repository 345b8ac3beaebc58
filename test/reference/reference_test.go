package reference

import (
	"bytes"
	"encoding"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"vcn/api"
	"vcn/daemon/config"
)

var update = flag.Bool("update", false, "rewrite the generated pages in docs/reference")

// reference is one generated page.
type reference struct {
	file     string
	intro    string
	change   bool // it has a column for what changing a field does
	comments map[string]string
	examples []map[string]any // documents; a field's example is from the first that has it
	b        bytes.Buffer
	shown    map[string]bool // Go fields of which an example was shown
	missing  []string
}

// row is one field of a struct.
type row struct {
	path, kind, fallback, meaning, change string
	of                                    string       // the Go field, as Type.Field
	nested                                reflect.Type // of a struct, or of a list's structs
}

const specIntro = `# The specification of a reservation

Written by ` + "`make update`" + `; do not edit.

A specification describes a cluster and its slot, in YAML or JSON. ` + "`vcnctl reserve -f FILE`" + ` books it.
` + "`vcnctl apply -f FILE`" + ` books it too, or changes the existing reservation to match the file.
vcn refuses a file with an unknown field or a wrong value. The error names the field and says which values are valid.

A size is a whole number with the unit KiB, MiB, GiB or TiB. A duration is a number with the unit m, h, d, w or y.

The column "while it runs" says what happens if you change a field of a running cluster.
[Changing a reservation](../howto/change.md) also covers clusters that are booked or parked.

| while it runs | meaning |
|---|---|
| in place | The change takes effect, and no node restarts. |
| rolling | New workers join. Existing workers are drained first, and are then removed or get new disks. |
| no | vcn refuses the change. You can make it before the cluster is provisioned, and in some cases while it is parked. |
| never | vcn refuses the change in every state of the reservation. |

## Example

%s
This specification books a series:

%s
This specification books one cluster for each of several people:

%s
This specification uses [an imported image](../howto/software.md):

%s`

const configIntro = `# vcnd.yaml

Written by ` + "`make update`" + `; do not edit.

This file configures one host. When vcnd starts, it reads ` + "`/etc/vcn/vcnd.yaml`" + `, or the file that ` + "`--config`" + ` names.
Only the key ` + "`address`" + ` is required. [The installation guide](../howto/install.md) explains which other keys a host needs.
vcnd refuses a file with an unknown key or a wrong value. The error names the key and says which values are valid.

After you change the file, run ` + "`systemctl restart vcnd`" + `. The nodes on the host keep running.
If you change ` + "`storage.engine`" + `, ` + "`storage.portal`" + ` or ` + "`storage.writeThrough`" + `,
also restart the service ` + "`vcnd-target`" + `.

A size is a whole number with the unit KiB, MiB, GiB or TiB. A duration is a number with the unit s, m or h.

## Example with every key

Copy only the keys that you need.

%s`

func TestSpecificationIsFresh(t *testing.T) {
	r := reference{file: "specification.md", change: true}
	var texts []any
	for _, name := range []string{"reservation.yaml", "series.yaml", "each.yaml", "image.yaml"} {
		text := r.example(t, name)
		spec, err := api.ReadSpec(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		if errs := spec.Defaults().Validate(); len(errs) > 0 {
			t.Errorf("%s: %v", name, errs)
		}
		texts = append(texts, fenced(text))
	}
	r.intro = fmt.Sprintf(specIntro, texts...)
	filled := api.Spec{Workers: []api.WorkerGroup{{}}, AtEnd: &api.AtEnd{Action: api.EndPark}}.Defaults()
	filled.AtEnd.Action = api.AtEnd{}.Defaults().Action
	r.check(t, reflect.TypeFor[api.Spec](), filled)
}

func TestConfigurationIsFresh(t *testing.T) {
	r := reference{file: "vcnd.yaml.md", comments: comments(t, "../../daemon/config/conda.go", "../../daemon/config/catalogue.go", "../../daemon/config/config.go", "../../daemon/config/devices.go", "../../daemon/config/login.go", "../../daemon/config/notify.go", "../../daemon/config/pages.go", "../../daemon/config/rate.go", "../../daemon/config/shares.go", "../../daemon/config/site.go", "../../daemon/config/storage.go")}
	text := r.example(t, "vcnd.yaml")
	r.example(t, "files.yaml")
	for _, name := range []string{"vcnd.yaml", "files.yaml"} {
		if _, err := config.Load(filepath.Join("testdata", name)); err != nil {
			t.Error(err)
		}
	}
	r.intro = fmt.Sprintf(configIntro, fenced(text))
	least := filepath.Join(t.TempDir(), "vcnd.yaml")
	if err := os.WriteFile(least, []byte("address: 10.0.0.1\nstorage: {volumeGroup: vcn}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	filled, err := config.Load(least)
	if err != nil {
		t.Fatal(err)
	}
	r.check(t, reflect.TypeFor[config.Config](), filled)
}

func fenced(text string) string { return "```yaml\n" + text + "```\n" }

// example reads a document whose values are shown as examples.
func (r *reference) example(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	var tree map[string]any
	if err := yaml.Unmarshal(text, &tree); err != nil {
		t.Fatal(err)
	}
	r.examples = append(r.examples, tree)
	return string(text)
}

// check writes the page and compares it with the committed one. filled is a value with the
// defaults that the program fills in: those that the page states must be the same.
func (r *reference) check(t *testing.T, root reflect.Type, filled any) {
	t.Helper()
	r.shown = map[string]bool{}
	r.b.WriteString(r.intro)
	r.section("", root, "")
	text, err := yaml.Marshal(filled)
	if err != nil {
		t.Fatal(err)
	}
	var defaults map[string]any
	if err := yaml.Unmarshal(text, &defaults); err != nil {
		t.Fatal(err)
	}
	for _, f := range r.rows("", root, "") {
		r.checkDefault(t, f, defaults)
	}
	for _, m := range r.missing {
		t.Error(m)
	}
	file := filepath.Join("..", "..", "docs", "reference", r.file)
	if *update {
		if err := os.WriteFile(file, r.b.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if committed, err := os.ReadFile(file); err != nil || !bytes.Equal(committed, r.b.Bytes()) {
		t.Errorf("docs/reference/%s is stale (%v): make update", r.file, err)
	}
}

// checkDefault compares a default that is stated as a value with the program's.
func (r *reference) checkDefault(t *testing.T, f row, defaults map[string]any) {
	t.Helper()
	if want := lookUp(defaults, f.path); strings.HasPrefix(f.fallback, "`") && want != "" && f.fallback != "`"+want+"`" {
		t.Errorf("%s: the stated default is %s, the program's is %s", f.path, f.fallback, want)
	}
	if f.nested != nil {
		for _, in := range r.rows(f.path, f.nested, "") {
			r.checkDefault(t, in, defaults)
		}
	}
}

// section writes the table of a struct, then those of the structs in it.
func (r *reference) section(path string, t reflect.Type, change string) {
	title := "Fields"
	if path != "" {
		title = "`" + path + "`"
	}
	head, line := "| field | type | default | meaning | example |", "|---|---|---|---|---|"
	if r.change {
		head, line = head+" while it runs |", line+"---|"
	}
	fmt.Fprintf(&r.b, "\n## %s\n\n%s\n%s\n", title, head, line)
	rows := r.rows(path, t, change)
	for _, f := range rows {
		example := ""
		if f.nested != nil {
			example = "[below](#" + strings.ToLower(strings.ReplaceAll(f.path, ".", "")) + ")"
		} else if v := r.exampleOf(f.path); v != "" {
			example = "`" + strings.ReplaceAll(v, "\n", `\n`) + "`" // a row of a table has one line
			r.shown[f.of] = true
		} else if !r.shown[f.of] {
			r.missing = append(r.missing, f.path+" has no example in testdata")
		}
		name := f.path[strings.LastIndex(f.path, ".")+1:]
		cells := []string{"`" + name + "`", f.kind, f.fallback, f.meaning, example}
		if r.change {
			cells = append(cells, f.change)
		}
		for i, c := range cells {
			cells[i] = strings.ReplaceAll(c, "|", `\|`)
		}
		fmt.Fprintf(&r.b, "| %s |\n", strings.Join(cells, " | "))
	}
	for _, f := range rows {
		if f.nested != nil {
			r.section(f.path, f.nested, f.change)
		}
	}
}

// rows returns the fields of a struct, with those of structs embedded in it.
func (r *reference) rows(path string, t reflect.Type, change string) []row {
	var out []row
	for i := range t.NumField() {
		f := t.Field(i)
		at := change
		if own := f.Tag.Get("change"); own != "" {
			at = own
		}
		if f.Anonymous {
			out = append(out, r.rows(path, f.Type, at)...)
			continue
		}
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		text := f.Tag.Get("doc")
		if text == "" {
			text = r.comments[t.Name()+"."+f.Name]
		}
		x := row{path: strings.TrimPrefix(path+"."+name, "."), change: at, of: t.Name() + "." + f.Name}
		x.kind, x.nested = kindOf(f.Type)
		x.meaning, x.fallback = cutDefault(text)
		if x.fallback == "" && !strings.Contains(options, "omit") {
			x.fallback = "required"
		}
		if x.meaning == "" {
			r.missing = append(r.missing, x.path+" has no text that says what it means")
		}
		out = append(out, x)
	}
	return out
}

// cutDefault splits a field's text from its default: "cores; default 1" from a value,
// "name; default: the machine's" from words.
func cutDefault(text string) (meaning, fallback string) {
	i := strings.LastIndex("; "+text, "; default")
	if i < 0 {
		return text, ""
	}
	fallback = strings.TrimPrefix(("; " + text)[i:], "; default")
	if words, ok := strings.CutPrefix(fallback, ":"); ok {
		fallback = strings.TrimSpace(words)
	} else {
		fallback = "`" + strings.TrimSpace(fallback) + "`"
	}
	return strings.TrimPrefix(("; " + text)[:i], "; "), fallback
}

// kindOf returns the name of a type for people, and the struct that it holds.
func kindOf(t reflect.Type) (string, reflect.Type) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case t == reflect.TypeFor[api.Quantity]():
		return "size", nil
	case t == reflect.TypeFor[api.Devices]():
		return "numbers by name", nil
	case t == reflect.TypeFor[api.Labels]():
		return "list of text", nil
	case reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()):
		return "text", nil
	}
	switch t.Kind() {
	case reflect.Struct:
		return "fields", t
	case reflect.Slice:
		of, nested := kindOf(t.Elem())
		return "list of " + of, nested
	case reflect.Bool:
		return "true or false", nil
	case reflect.Int:
		return "number", nil
	}
	return "text", nil
}

func (r *reference) exampleOf(path string) string {
	for _, tree := range r.examples {
		if v := lookUp(tree, path); v != "" {
			return v
		}
	}
	return ""
}

// lookUp returns the value at a path as text. Of a list of objects it takes the first.
func lookUp(tree any, path string) string {
	for name := range strings.SplitSeq(path, ".") {
		if list, ok := tree.([]any); ok && len(list) > 0 {
			tree = list[0]
		}
		m, _ := tree.(map[string]any)
		tree = m[name]
	}
	switch v := tree.(type) {
	case nil:
		return ""
	case map[string]any:
		var parts []string
		for _, name := range slices.Sorted(maps.Keys(v)) {
			parts = append(parts, fmt.Sprint(name, ": ", v[name]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case []any:
		var parts []string
		for _, one := range v {
			parts = append(parts, fmt.Sprint(one))
		}
		return strings.Join(parts, ", ")
	}
	return fmt.Sprint(tree)
}
