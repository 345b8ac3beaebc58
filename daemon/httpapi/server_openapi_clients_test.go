package httpapi_test

import (
	"encoding/json"
	"os"
	"path"
	"regexp"
	"slices"
	"testing"

	"vcn/api"
	"vcn/internal/kept"
)

// These tests keep the promises to clients that are generated from the document. oasdiff, in "make lint", keeps the others.

// parseDocument reads an OpenAPI document from a file.
func parseDocument(t *testing.T, file string) (d document) {
	t.Helper()
	if err := json.Unmarshal(must[[]byte](t)(os.ReadFile(file)), &d); err != nil {
		t.Fatal(err)
	}
	return d
}

// collect adds the named schemas that s contains to found.
func (d document) collect(s schema, found map[string]schema) {
	if s.Ref != "" {
		name := path.Base(s.Ref)
		if _, seen := found[name]; seen {
			return
		}
		s = d.Components.Schemas[name]
		found[name] = s
	}
	if s.Items != nil {
		d.collect(*s.Items, found)
	}
	var values schema
	if json.Unmarshal(s.AdditionalProperties, &values) == nil {
		d.collect(values, found)
	}
	for _, alternative := range s.OneOf {
		d.collect(alternative, found)
	}
	for _, property := range s.Properties {
		d.collect(property, found)
	}
}

// schemasInUse returns the named schemas of requests and of answers.
func (d document) schemasInUse() (requests, answers map[string]schema) {
	requests, answers = map[string]schema{}, map[string]schema{}
	for _, methods := range d.Paths {
		for _, op := range methods {
			if op.RequestBody != nil {
				d.collect(op.RequestBody.Content["application/json"].Schema, requests)
			}
			for _, answer := range op.Responses {
				for _, form := range answer.Content {
					d.collect(form.Schema, answers)
				}
			}
		}
	}
	return requests, answers
}

func TestOnlyAnswersMayHaveUnknownFields(t *testing.T) {
	requests, answers := parseDocument(t, committed).schemasInUse()
	for name, s := range answers {
		if string(s.AdditionalProperties) != "true" {
			t.Errorf("%s is in answers, and allows no new field", name)
		}
		delete(requests, name)
	}
	for name, s := range requests {
		if string(s.AdditionalProperties) != "false" {
			t.Errorf("%s is only in requests, and allows fields that hosts refuse", name)
		}
	}
	if len(requests) == 0 || len(answers) == 0 {
		t.Errorf("found %d schemas of requests and %d of answers", len(requests), len(answers))
	}
}

func TestRequestsNeedNoFieldThatHasADefault(t *testing.T) {
	namesDefault := regexp.MustCompile(`\bdefault\b|\bempty:`)
	requests, _ := parseDocument(t, committed).schemasInUse()
	for name, s := range requests {
		for _, field := range s.Required {
			if namesDefault.MatchString(s.Properties[field].Description) {
				t.Errorf("%s.%s has a default and is required: give it omitempty, or add it to describeDefaults", name, field)
			}
		}
	}
}

// enumValues returns the values that a field, or each of its items, may have.
func (s schema) enumValues() []string {
	if s.Items != nil {
		return s.Items.Enum
	}
	return s.Enum
}

// A generated client fails at a value that its enum lacks.
func TestEnumsOfAnswersGainNoValue(t *testing.T) {
	today := parseDocument(t, committed).Components.Schemas
	kept.Each(t, func(t *testing.T, file string, _ []byte) {
		_, answers := parseDocument(t, file).schemasInUse()
		for name, s := range answers {
			for field, property := range s.Properties {
				was, is := property.enumValues(), today[name].Properties[field].enumValues()
				gained := is == nil || slices.ContainsFunc(is, func(value string) bool { return !slices.Contains(was, value) })
				if was != nil && gained {
					t.Errorf("%s.%s was one of %q, and is now one of %q: put what is new into a new field", name, field, was, is)
				}
			}
		}
	})
}

// An answer must match exactly one schema of a oneOf. Open schemas differ only by the fields that they require.
func TestAlternativeAnswersStayDistinct(t *testing.T) {
	today := parseDocument(t, committed).Components.Schemas
	check := func(t *testing.T, file string, _ []byte) {
		d := parseDocument(t, file)
		for pair := range d.alternatives() {
			sent, other := pair[0], pair[1]
			lacks := func(field string) bool {
				_, has := today[sent].Properties[field]
				return !has
			}
			if !slices.ContainsFunc(d.Components.Schemas[other].Required, lacks) {
				t.Errorf("%s has all fields that %s requires, so a client cannot tell them apart", sent, other)
			}
		}
	}
	check(t, committed, nil)
	kept.Each(t, check)
}

// alternatives returns each ordered pair of schemas that one answer may have.
func (d document) alternatives() map[[2]string]bool {
	pairs := map[[2]string]bool{}
	for _, methods := range d.Paths {
		for _, op := range methods {
			for _, answer := range op.Responses {
				all := answer.Content["application/json"].Schema.OneOf
				for i, first := range all {
					for _, second := range all[:i] {
						a, b := path.Base(first.Ref), path.Base(second.Ref)
						pairs[[2]string{a, b}], pairs[[2]string{b, a}] = true, true
					}
				}
			}
		}
	}
	return pairs
}

func TestRoutesOfProjectsTakeTheProjectHeader(t *testing.T) {
	d := parseDocument(t, committed)
	for route, want := range map[string]bool{api.PathReservations: true, api.PathReservations + "/{id}": true, api.PathEvents: true, api.PathLogin: false} {
		if got := d.Paths[route]["get"].parameter("header", api.HeaderProject) >= 0; got != want {
			t.Errorf("GET %s has the parameter %s: %v, want %v", route, api.HeaderProject, got, want)
		}
	}
}
