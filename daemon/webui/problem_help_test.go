package webui

import (
	"maps"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

var (
	headingLine = regexp.MustCompile(`(?m)^#+ (.+)$`)
	notInAnchor = regexp.MustCompile(`[^\w -]`)
)

// headingsOf returns the headings of a page of the manual by their anchors. Its title has the empty one.
func headingsOf(t *testing.T, page string) map[string]string {
	t.Helper()
	text, err := os.ReadFile("../../" + page)
	if err != nil {
		t.Fatal(err)
	}
	all := headingLine.FindAllStringSubmatch(string(text), -1)
	headings := map[string]string{"": all[0][1]}
	for _, m := range all {
		headings[strings.Join(strings.Fields(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), "")), "-")] = m[1]
	}
	return headings
}

func TestErrorsLinkToSectionsThatTheManualHas(t *testing.T) {
	sections := []manualSection{helpWithAnything, helpWithLogin, helpWithLimits, helpWithLoad}
	sections = slices.AppendSeq(slices.AppendSeq(sections, maps.Values(kindHelp)), maps.Values(fieldHelp))
	for _, help := range codeHelp {
		if help.page != "" {
			sections = append(sections, help.manualSection)
		}
	}
	for _, section := range sections {
		page, anchor, _ := strings.Cut(section.page, "#")
		if got := headingsOf(t, page)[anchor]; got != section.Heading {
			t.Errorf("%s has the heading %q, want %q", section.page, got, section.Heading)
		}
	}
}

func TestEachCodeOfTheAPIHasATitle(t *testing.T) {
	field, _ := reflect.TypeFor[api.Problem]().FieldByName("Code")
	for code := range strings.SplitSeq(field.Tag.Get("enum"), ",") {
		if codeHelp[api.Code(code)].title == "" {
			t.Errorf("the code %q is missing in codeHelp", code)
		}
	}
}

func TestAnErrorHasItsCauseAsItsTitle(t *testing.T) {
	conflict := func(detail string) *api.Problem {
		return &api.Problem{Status: http.StatusConflict, Title: "Conflict", Code: api.CodeConflict, Detail: detail}
	}
	for _, c := range []struct {
		in          *api.Problem
		title, help string
	}{
		{conflict("the cluster lab is parked: resume it first"), "The cluster lab is parked", "A change is refused"},
		{conflict("it has run since 2030-01-08T17:06:00Z"), "This is not possible now", "A change is refused"},
		{conflict(strings.Repeat("many words ", 9)), "This is not possible now", "A change is refused"},
		{&api.Problem{Status: http.StatusNotFound}, "Nothing has this name", "A cluster or a volume is not found"},
		{&api.Problem{Code: api.CodeNoFit, Limit: "quota", Detail: "this is beyond the quota"}, "This is beyond the quota", "Approval"},
		{api.Invalid("", []api.FieldError{{Field: "spec.expose[1]", Want: "a port"}}), "Invalid input: Open ports", "Open or forward a port"},
		{api.Invalid("", []api.FieldError{{Field: "until", Want: "a day"}}), "Invalid input: Until", "Troubleshooting"},
		{errDeadLink, "This link does not work", "I cannot log in"},
	} {
		if title, help := problemTitle(c.in), problemPageOf(view{}.Reader(), c.in).Help.Heading; title != c.title || help != c.help {
			t.Errorf("%q has the title %q and the help %q, want %q and %q", c.in.Detail, title, help, c.title, c.help)
		}
	}
}
