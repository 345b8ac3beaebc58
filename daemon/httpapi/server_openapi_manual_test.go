package httpapi_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"sigs.k8s.io/yaml"

	"vcn/api"
)

// validator checks values against docs/openapi.json. Its library shares no code with the one that makes the document.
type validator struct {
	document
	compiler *jsonschema.Compiler
	routes   *http.ServeMux
}

func newValidator(t *testing.T) *validator {
	v := &validator{parseDocument(t, committed), jsonschema.NewCompiler(), http.NewServeMux()}
	v.compiler.AssertFormat()
	for route, methods := range v.Paths {
		for method := range methods {
			v.routes.Handle(strings.ToUpper(method)+" "+route, http.NotFoundHandler())
		}
	}
	return v
}

// route returns the keys of a request's operation in the document. They are empty if it has none.
func (v *validator) route(r *http.Request) (route, method string) {
	_, pattern := v.routes.Handler(r)
	method, route, _ = strings.Cut(pattern, " ")
	return route, strings.ToLower(method)
}

// validate checks JSON or YAML against the schema that some keys lead to, below "paths".
func (v *validator) validate(text []byte, keys ...string) error {
	pointer := "#/paths"
	for _, key := range keys {
		pointer += "/" + url.PathEscape(strings.ReplaceAll(key, "/", "~1"))
	}
	schema, err := v.compiler.Compile(committed + pointer + "/schema")
	if err != nil {
		return err
	}
	if text, err = yaml.YAMLToJSON(text); err != nil {
		return err
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

func (v *validator) validateBody(body []byte, route, method string) error {
	return v.validate(body, route, method, "requestBody", "content", "application/json")
}

// parameter returns the index of a parameter, or -1.
func (op operation) parameter(in, name string) int {
	return slices.Index(op.Parameters, struct{ Name, In string }{name, in})
}

// blocksOf returns the blocks of code in one language.
func blocksOf(page, language string) (blocks []string) {
	for _, m := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```$").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// readManual returns the text of each page, by its path.
func readManual(t *testing.T) map[string]string {
	pages := map[string]string{}
	for _, pattern := range []string{"README.md", "docs/*.md", "docs/*/*.md"} {
		for _, file := range must[[]string](t)(filepath.Glob("../../" + pattern)) {
			pages[strings.TrimPrefix(file, "../../")] = string(must[[]byte](t)(os.ReadFile(file)))
		}
	}
	return pages
}

func TestRoutesInTheManualAreInTheDocument(t *testing.T) {
	v, found := newValidator(t), 0
	mention := regexp.MustCompile("`(GET|POST|PUT|PATCH|DELETE) (?:/v1)?(/[^` ]+)`")
	for page, text := range readManual(t) {
		for _, m := range mention.FindAllStringSubmatch(text, -1) {
			found++
			r := httptest.NewRequest(m[1], "/v1"+m[2], nil)
			route, method := v.route(r)
			if route == "" {
				t.Errorf("%s: %s is no route", page, m[0])
			}
			for name := range r.URL.Query() {
				if v.Paths[route][method].parameter("query", name) < 0 {
					t.Errorf("%s: %s has no parameter %s", page, m[0], name)
				}
			}
		}
	}
	if found == 0 {
		t.Error("the manual names no route")
	}
}

// notARequest matches the examples of vcnd.yaml whose first field is also one of a specification.
var notARequest = regexp.MustCompile(`^notify:\n +mailCommand:|^shares:\n.* path:`)

// TestBodiesInTheManualAreValid checks the specifications and projects, whole or in part. TestExamplesOfTheAPIPageRun
// checks what the scripts send.
func TestBodiesInTheManualAreValid(t *testing.T) {
	v, found := newValidator(t), 0
	pages := readManual(t)
	delete(pages, "docs/reference/rolls.md") // its examples are of roll.yaml
	for page, text := range pages {
		for _, block := range blocksOf(text, "yaml") {
			for _, example := range v.requestsIn(block) {
				found++
				if err := v.validateExample(example); err != nil {
					t.Errorf("%s: %v\n%s", page, err, example)
				}
			}
		}
	}
	if found < 14 {
		t.Errorf("found only %d examples", found)
	}
	for _, wrong := range []string{"name: mine", "workers: [{count: many}]", "slots: {}", "name: p\nquota: 1"} {
		if v.validateExample(wrong) == nil {
			t.Errorf("%q counts as valid", wrong)
		}
	}
}

// requestsIn returns the examples of requests in a block of YAML.
func (v *validator) requestsIn(block string) []string {
	first, _, _ := strings.Cut(block, ":")
	_, isField := v.Components.Schemas["Spec"].Properties[first]
	switch {
	case first == "  - {name":
		return []string{"workers:\n" + block}
	case !isField || notARequest.MatchString(block):
		return nil
	case strings.Contains(block, "\n"+first+":"): // several values of one field
		return slices.Collect(strings.Lines(block))
	}
	return []string{block}
}

// validateExample checks a project or a specification. One without a name is a part, and gets the fields that it lacks.
func (v *validator) validateExample(example string) error {
	var fields map[string]any
	if err := yaml.Unmarshal([]byte(example), &fields); err != nil {
		return err
	}
	if fields["quota"] != nil {
		return v.validateBody([]byte(example), api.PathProjects+"/{name}", "put")
	}
	if fields["name"] == nil {
		for field, value := range map[string]string{"name": "mine", "slot": "{start: asap, for: 1h}", "workers": "[{count: 1}]"} {
			if fields[field] == nil {
				example += fmt.Sprintf("\n%s: %s", field, value)
			}
		}
	}
	return v.validateBody([]byte(example), api.PathReservations, "post")
}
