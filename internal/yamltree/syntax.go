package yamltree

import (
	"bytes"
	"fmt"
	"io"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"vcn/internal/lazyregexp"
)

// Error says where a text is not YAML, and what would be right. It does not quote the line, which
// may hold a secret.
type Error struct {
	Line int // from 1; 0 if no single line is wrong
	Want string
	// OverLimit says that the text exceeds a limit, and may be correct otherwise. Want then repeats nothing of it.
	OverLimit bool
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return "want " + e.Want
	}
	return fmt.Sprintf("line %d: want %s", e.Line, e.Want)
}

// remedies translate the parser's messages, by a part of each.
var remedies = []struct{ problem, want string }{
	{"mapping values are not allowed", `quotes around a value that contains ": ", or the indentation of the lines above`},
	{"did not find expected key", "the indentation of the fields above, and nothing after a closing quote or bracket"},
	{"did not find expected '-'", "the indentation of the list's other entries, and nothing after a closing quote or bracket"},
	{"block sequence entries", `a line of its own for each entry that begins with "- "`},
	{"could not find expected ':'", "a colon and a space after the field's name"},
	{"did not find expected ',' or ']'", "commas between entries, a closing ], and quotes around entries with brackets or braces"},
	{"did not find expected ',' or '}'", "commas between fields, a closing }, and quotes around values with brackets or braces"},
	{"did not find expected node content", "a value, and a closing bracket for each opening one"},
	{"unexpected end of stream", "a closing quote"},
	{"unexpected document indicator", "a closing quote"},
	{"escape", "single quotes around text with backslashes"},
	{"hexdecimal", "single quotes around text with backslashes"},
	{"alphabetic or numeric", `quotes around a name or value that begins with * or &, as in "*"`},
	{"unknown anchor", "quotes around a value that begins with *, or an earlier value that is marked with & and this name"},
	{"cannot start any token", "quotes around a value that begins with @, % or `"},
	{"comment or line break", "quotes around a value that begins with > or |, or its text on the next line"},
	{"tag", "quotes around a value that begins with !"},
	{"control characters", "text without control characters"},
	{"max depth", wantShallow},
}

var (
	parserMessage       = lazyregexp.New(`(?s)^(?:yaml: )?(?:line (\d+): )?(.*)$`)
	gluedToColon        = lazyregexp.New(`^ *[A-Za-z]+:[^\s/]`)
	goesOnAfterBrackets = lazyregexp.New(`^ *(?:-|\w+:) +(?:\[[^]]*\]|\{\{[^}]*\}\}) *[^\s#,\]]`)
)

// lineReader gives the parser at most one line at a time, and so knows how far the parser has come.
type lineReader struct {
	text []byte
	read int // bytes
}

func (r *lineReader) Read(p []byte) (int, error) {
	if r.read == len(r.text) {
		return 0, io.EOF
	}
	n := copy(p, r.text[r.read:])
	if end := bytes.IndexByte(p[:n], '\n'); end >= 0 {
		n = end + 1
	}
	r.read += n
	return n, nil
}

// syntaxError explains the error with which the parser has stopped after so many bytes of a text.
func syntaxError(text []byte, read int, err error) *Error {
	m := parserMessage.FindStringSubmatch(err.Error())
	named, _ := strconv.Atoi(m[1]) // 0 if it names none
	e := &Error{Line: faultyLine(text[:read], max(named, 1), m[2]), Want: "YAML or JSON; put text with special characters in quotes"}
	if cause := slip(text, e.Line); cause != nil {
		return cause
	}
	for _, r := range remedies {
		if strings.Contains(m[2], r.problem) {
			e.Want = r.want
			break
		}
	}
	return e
}

// The search for a faulty line parses parts of the text again. These constants bound its work.
const (
	searchCostMax = 256 << 10 // of all parts together; a byte costs 1
	entryCost     = 64        // of each field and list entry
)

// faultyLine returns the first line with which a text has a problem. The parser has stopped in the text's last line,
// usually a line or two after the fault. It has named the line first, which is often the beginning of the
// enclosing block. So the search goes back from the last line in growing steps, as far as its budget allows.
func faultyLine(text []byte, first int, problem string) int {
	last := 1 + bytes.Count(bytes.TrimSuffix(text, []byte("\n")), []byte("\n"))
	budget := searchCostMax
	for step := 1; first < last; step *= 2 {
		line := max(last-step, (first+last)/2)
		head := firstLines(text, line)
		if budget -= len(head) + entryCost*countEntries(head); budget < 0 {
			if strings.Contains(problem, "end of stream") { // the parser names the line of the open quote
				return first
			}
			break
		}
		if err := yaml.Unmarshal(head, new(yaml.Node)); err != nil && strings.HasSuffix(err.Error(), problem) {
			last = line
		} else {
			first = line + 1
		}
	}
	return last
}

func firstLines(text []byte, n int) []byte {
	end := 0
	for line := range bytes.Lines(text) {
		if n--; n < 0 {
			break
		}
		end += len(line)
	}
	return text[:end]
}

// slip finds a common slip in the faulty line or beside it, such as a character that people do not
// see. It is a more likely cause than the parser's message names.
func slip(text []byte, faulty int) *Error {
	n := 0
	for line := range bytes.Lines(text) {
		n++
		rest := bytes.TrimLeft(line, " \t")
		switch {
		case bytes.HasPrefix(line, []byte("```")):
			return &Error{Line: n, Want: "no lines with ```: they are of Markdown"}
		case n < faulty-1 || n > faulty+1:
		case bytes.ContainsRune(line, '\u00a0'):
			return &Error{Line: n, Want: "plain spaces: the line has a no-break space, as web pages and word processors make it"}
		case bytes.ContainsRune(line[:len(line)-len(rest)], '\t'):
			return &Error{Line: n, Want: "spaces: the line is indented with a tab"}
		case n <= faulty && gluedToColon.Match(line):
			return &Error{Line: n, Want: "a space after the colon"}
		case n == faulty && goesOnAfterBrackets.Match(line):
			return &Error{Line: n, Want: "quotes around a value that begins with [ or {{"}
		}
	}
	return nil
}

// Lines returns the line of each field and list entry of a text, by paths such as a.b[2].c. It
// leaves out what aliases stand for, and is empty if the text is not YAML. It checks no limit, so read the text first.
func Lines(text []byte) map[string]int {
	lines := map[string]int{}
	var walk func(path string, n *yaml.Node, depth int)
	walk = func(path string, n *yaml.Node, depth int) {
		for i, c := range n.Content {
			at, line := fmt.Sprintf("%s[%d]", path, i), c.Line
			if n.Kind == yaml.MappingNode {
				if i%2 == 0 {
					continue
				}
				key := n.Content[i-1]
				at, line = strings.TrimPrefix(fmt.Sprintf("%s.%.100s", path, key.Value), "."), key.Line
			}
			if lines[at] = line; depth < 8 {
				walk(at, c, depth+1)
			}
		}
	}
	var doc yaml.Node
	if yaml.Unmarshal(text, &doc) == nil && len(doc.Content) > 0 {
		walk("", doc.Content[0], 0)
	}
	return lines
}

// HasSecondDocument looks for a document marker after content. At the start of
// a line it can be nothing else: block text is indented.
func HasSecondDocument(data []byte) bool {
	content := false
	for line := range bytes.Lines(data) {
		t := bytes.TrimRight(line, " \t\r\n")
		switch {
		case bytes.Equal(t, []byte("---")) || bytes.HasPrefix(t, []byte("--- ")):
			if content {
				return true
			}
			content = len(t) > 3 // "--- {…}" has content on its own line
		case len(t) > 0 && t[0] != '#' && t[0] != '%':
			content = true
		}
	}
	return false
}
