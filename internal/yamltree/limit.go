package yamltree

import (
	"bytes"
	"fmt"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

// Limit is the size in bytes that a document may have when its aliases are expanded. The document may have one value
// for every bytesPerValue bytes of the limit. Scalars, lists and maps are values, and keys are not.
type Limit int

const (
	bytesPerValue = 16
	depthMax      = 32  // levels of lists and maps
	keyBytesMax   = 256 // the path of each value repeats the keys above it
)

func (l Limit) values() int { return int(l) / bytesPerValue }

// size is the size of a value, with all values inside it.
type size struct{ values, bytes, depth int }

// check returns an error if a value of this size exceeds the limit.
func (l Limit) check(s size) *Error {
	switch {
	case s.values > l.values():
		return overLimit(0, fmt.Sprintf("at most %d values; each field and list entry is one, also each time that an alias repeats it", l.values()))
	case s.bytes > int(l):
		return overLimit(0, fmt.Sprintf("at most %d bytes, counting each alias as the text that it stands for", l))
	case s.depth > depthMax:
		return tooDeep()
	}
	return nil
}

func overLimit(line int, want string) *Error { return &Error{Line: line, Want: want, OverLimit: true} }

var wantShallow = fmt.Sprintf("fewer levels of lists and fields, at most %d", depthMax)

func tooDeep() *Error { return overLimit(0, wantShallow) }

func keyTooLong(line int) *Error {
	return overLimit(line, fmt.Sprintf("field names of at most %d bytes", keyBytesMax))
}

// checkText refuses a YAML text that would be expensive to parse. The library builds all nodes before it
// returns any, and has no limit of its own.
func (l Limit) checkText(text []byte) *Error {
	if !utf8.Valid(text) { // the library also reads UTF-16, which would get past the checks below
		return &Error{Want: "text in UTF-8"}
	}
	if hasTagDirective(text) {
		return overLimit(0, "no %TAG directive")
	}
	if countEntries(text) > l.values() {
		return overLimit(0, fmt.Sprintf("at most %d values; each field, list entry and comma of a YAML text counts as one", l.values()))
	}
	return nil
}

// hasTagDirective reports whether a line begins with %TAG. The parser copies the prefix of such a directive into
// each node that uses it.
func hasTagDirective(text []byte) bool {
	for {
		before, after, found := bytes.Cut(text, []byte("%TAG"))
		if !found {
			return false
		}
		if last, _ := utf8.DecodeLastRune(before); len(before) == 0 || isLineBreak(last) || last == '\ufeff' {
			return true
		}
		text = after
	}
}

func isLineBreak(r rune) bool {
	return r == '\n' || r == '\r' || r == '\u0085' || r == '\u2028' || r == '\u2029'
}

// countEntries counts the punctuation that can begin a field or a list entry. The parser makes at most three
// nodes for each. Punctuation in quotes and comments counts too, because only the parser can tell it apart.
func countEntries(text []byte) int {
	count, awaitsColon := 0, false
	for i, c := range text {
		switch c {
		case '[', '{', ',':
			count++
			awaitsColon = true
		case '-', '?', ':':
			if next, _ := utf8.DecodeRune(text[i+1:]); next != ' ' && next != '\t' && !isLineBreak(next) {
				continue
			}
			if c != ':' || !awaitsColon { // in "{a: 1, b: 2}", the brace and the comma have counted the fields
				count++
			}
			awaitsColon = false
		}
	}
	return count
}

// expansion measures nodes as if their aliases were expanded. It visits each node once.
type expansion struct {
	limit    Limit
	anchored map[*yaml.Node]size // the anchored nodes that are measured completely
}

// checkExpansion refuses a document that exceeds the limit when its aliases are expanded.
func (l Limit) checkExpansion(root *yaml.Node) *Error {
	_, err := expansion{l, map[*yaml.Node]size{}}.measure(root, 0)
	return err
}

// measure returns the size of a node that is inside level lists and maps.
func (e expansion) measure(n *yaml.Node, level int) (size, *Error) {
	if n.Kind == yaml.AliasNode {
		s, complete := e.anchored[n.Alias]
		if !complete { // an anchor precedes its aliases, so the alias is inside the anchored node
			return s, overLimit(n.Line, "no alias of a value that contains itself")
		}
		return s, nil
	}
	if level > depthMax {
		return size{}, tooDeep()
	}
	total := size{values: 1, bytes: len(n.Value)}
	for i, child := range n.Content {
		s, err := e.measure(child, level+1)
		if err != nil {
			return s, err
		}
		if isKey := n.Kind == yaml.MappingNode && i%2 == 0; isKey {
			if s.bytes > keyBytesMax {
				return s, keyTooLong(child.Line)
			}
			s.values--
		}
		total = size{total.values + s.values, total.bytes + s.bytes, max(total.depth, s.depth+1)}
		if err := e.limit.check(total); err != nil {
			return total, err
		}
	}
	if n.Anchor != "" {
		e.anchored[n] = total
	}
	return total, nil
}
