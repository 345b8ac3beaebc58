package breadth

import (
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"vcn/cli"
	"vcn/daemon/webui"
	"vcn/daemon/webui/webuitest"
)

// surface is all that must be timed, as the product's own tables have it.
type surface struct {
	mux      *http.ServeMux
	names    map[string]string // by pattern: the id of a route's operation, or the pattern of a page
	commands []string
}

func readSurface(tb testing.TB) *surface {
	s := &surface{mux: http.NewServeMux(), names: map[string]string{}, commands: prefixed("vcnctl ", cli.CommandNames()...)}
	var document struct {
		Paths map[string]map[string]struct{ OperationID string }
	}
	text, err := os.ReadFile("../../docs/openapi.json")
	if err == nil {
		err = json.Unmarshal(text, &document)
	}
	if err != nil {
		tb.Fatal(err)
	}
	for path, operations := range document.Paths {
		for method, operation := range operations {
			s.names[strings.ToUpper(method)+" "+path] = operation.OperationID
		}
	}
	pages, err := webui.New(webui.Config{})
	if err != nil {
		tb.Fatal(err)
	}
	for _, pattern := range webuitest.Patterns(pages) {
		if strings.HasPrefix(pattern, "GET ") {
			s.names[pattern] = pattern
		}
	}
	for pattern := range s.names {
		s.mux.Handle(pattern, http.NotFoundHandler())
	}
	return s
}

// all returns the names of all routes, pages and commands.
func (s *surface) all() []string {
	return slices.Concat(slices.Sorted(maps.Values(s.names)), s.commands)
}

// nameOf returns the name of the route or the page that answers a request, if any.
func (s *surface) nameOf(r *http.Request) string {
	_, pattern := s.mux.Handler(r)
	return s.names[pattern]
}

// timedBy returns the names of what a step times.
func (s *surface) timedBy(st step) []string {
	if !st.isCommand() {
		return []string{s.nameOf(request(st.line))}
	}
	command := ""
	if i := slices.IndexFunc(s.commands, func(c string) bool { return strings.HasPrefix(st.line+" ", c+" ") }); i >= 0 {
		command = s.commands[i]
	}
	return []string{command, st.route}
}

// writtenSteps returns the steps of reads and changes. Those of reads have no role.
func writtenSteps() []step {
	steps := slices.Concat(changes...)
	for _, line := range reads {
		steps = append(steps, step{line: line})
	}
	return steps
}

// allReads returns reads, and a line for each other route and page with the method GET that is not exempt.
func (s *surface) allReads() []string {
	written := map[string]bool{}
	for _, st := range writtenSteps() {
		for _, name := range s.timedBy(st) {
			written[name] = true
		}
	}
	lines := slices.Clone(reads)
	for _, pattern := range slices.Sorted(maps.Keys(s.names)) {
		if name := s.names[pattern]; strings.HasPrefix(pattern, "GET ") && !written[name] && !isExempt(name) {
			lines = append(lines, samples.Replace(pattern))
		}
	}
	return lines
}

func TestEachRouteCommandAndPageIsTimedOrExempt(t *testing.T) {
	s := readSurface(t)
	steps, all := slices.Concat(changes...), s.all()
	for _, line := range s.allReads() {
		steps = append(steps, step{line: line})
	}
	timed := map[string]bool{}
	for _, st := range steps {
		for _, word := range placeholder.FindAllString(st.line, -1) {
			if placeholders[word] == nil {
				t.Errorf("%s: nothing stands for %s. Add it to samples or to placeholders.", st.line, word)
			}
		}
		if st.route != "" && !slices.Contains(all, st.route) {
			t.Errorf("%s: the API has no operation %s", st.line, st.route)
		}
		for _, name := range s.timedBy(st) {
			timed[name] = true
		}
	}
	for _, name := range all {
		switch {
		case !timed[name] && !isExempt(name):
			t.Errorf("%s is not timed. Add a step to reads or changes, or a reason to exempt.", name)
		case timed[name] && isExempt(name):
			t.Errorf("%s is timed. Remove it from exempt.", name)
		}
	}
	for _, entry := range slices.Concat(slices.Collect(maps.Values(exempt))...) {
		if !slices.ContainsFunc(all, func(name string) bool { return matches(entry, name) }) {
			t.Errorf("%s does not exist. Remove it from exempt.", entry)
		}
	}
}
