package webui_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"vcn/api"
)

// machineNotation matches what is written for programs and for the command line: a flag, a command, a timestamp in
// RFC 3339, and the name or the path of a field.
var machineNotation = regexp.MustCompile(`(^|[ (])--[a-z]|vcnctl [a-z]|\d{4}-\d\d-\d\dT\d\d:\d\d|` +
	`(^|[ (])[a-z]{2,}[A-Z][a-z]+|\b(slot|atEnd|notify|spec|[a-z]+\[\d+\])\.[a-z]`)

// literalElements show commands, files and input as they are.
var literalElements = []string{"code", "pre", "kbd", "samp", "textarea", "script", "style"}

// quoted matches a value that the visitor has typed.
var quoted = regexp.MustCompile(`“[^”]*”`)

// machineNotations returns the pieces of a page's prose that have such a notation.
func machineNotations(page string) (found []string) {
	root, _ := html.Parse(strings.NewReader(page)) // only the reader can fail
	for n := range root.Descendants() {
		if n.Type == html.TextNode && machineNotation.MatchString(quoted.ReplaceAllString(n.Data, "")) && !isLiteral(n) {
			found = append(found, strings.TrimSpace(n.Data))
		}
	}
	return found
}

func isLiteral(n *html.Node) bool {
	for parent := range n.Ancestors() {
		if slices.Contains(literalElements, parent.Data) {
			return true
		}
	}
	return false
}

// checkNotation is called for each page that a test gets. The manual and the API's reference are exempt, because
// they explain those notations.
func (p shown) checkNotation(t testing.TB) {
	t.Helper()
	isDocumentation := strings.HasPrefix(p.path, "/manual/") || p.path == api.PathDocs
	if !strings.HasPrefix(p.header.Get("Content-Type"), "text/html") || isDocumentation {
		return
	}
	for _, text := range machineNotations(p.text) {
		t.Errorf("%s shows a notation for programs: %s", p.path, text)
	}
}

func TestNotationsForProgramsAreFoundInProse(t *testing.T) {
	for page, want := range map[string]int{
		`<p>Ask again (reserve --wait-for).</p><p>Run vcnctl show.</p>`:                  2,
		`<p>Until 2027-03-01T09:00Z</p><p>The limit waitMax</p><p>Set workers[0].memory`: 3,
		`<p>“--for” does not work. 5 GiB until Mon 1 Mar 09:00, on JupyterHub.</p>`:      0,
		`<p>Run <code>vcnctl reserve --for 8h</code>.</p>`:                               0,
	} {
		if got := machineNotations(page); len(got) != want {
			t.Errorf("%s: found %q, want %d", page, got, want)
		}
	}
}
