package passwd

import (
	"io/fs"
	"slices"
	"strings"
)

// The places of fields in a line.
const (
	passwordField = 1
	numberField   = 2 // the UID in passwd, the GID in group
	groupField    = 3 // in passwd
	membersField  = 3 // in group and gshadow
)

// Table is one of the files.
type Table struct {
	Path string      // without the leading slash
	Mode fs.FileMode // for a file that is new

	lines    []string
	byName   map[string]int    // the first line of each name
	byNumber map[string]string // a name for each value of numberField
	changed  bool
}

func (t *Table) parse(text string) {
	t.byName, t.byNumber = map[string]int{}, map[string]string{}
	for line := range strings.Lines(strings.TrimRight(text, "\n")) {
		t.appendLine(strings.TrimSuffix(line, "\n"))
	}
	t.changed = false
}

// Content returns the text of the file.
func (t *Table) Content() []byte { return []byte(strings.Join(t.lines, "\n") + "\n") }

func (t *Table) has(name string) bool {
	_, ok := t.byName[name]
	return ok
}

// line returns the line of a name, or "".
func (t *Table) line(name string) string {
	if i, ok := t.byName[name]; ok {
		return t.lines[i]
	}
	return ""
}

func (t *Table) appendLine(line string) {
	name := field(line, 0)
	if !t.has(name) {
		t.byName[name] = len(t.lines)
	}
	t.byNumber[field(line, numberField)] = name
	t.lines, t.changed = append(t.lines, line), true
}

// setLine replaces the line of a name, or adds it.
func (t *Table) setLine(line string) {
	name := field(line, 0)
	if i, ok := t.byName[name]; !ok {
		t.appendLine(line)
	} else if t.lines[i] != line {
		t.byNumber[field(line, numberField)] = name
		t.lines[i], t.changed = line, true
	}
}

// rename gives the line of a name another name, if the table has it.
func (t *Table) rename(from, to string) {
	if i, ok := t.byName[from]; ok && from != "" {
		delete(t.byName, from)
		t.byName[to] = i
		t.setLine(to + strings.TrimPrefix(t.lines[i], from))
	}
}

// members returns the members of a group.
func (t *Table) members(group string) []string {
	return strings.FieldsFunc(field(t.line(group), membersField), func(r rune) bool { return r == ',' })
}

// setMembers sets the members of a group, if the table has it.
func (t *Table) setMembers(group string, names []string) {
	if line := t.line(group); line != "" && !slices.Equal(names, t.members(group)) {
		t.setLine(line[:strings.LastIndexByte(line, ':')+1] + strings.Join(names, ","))
	}
}

func field(line string, n int) string {
	for range n {
		_, line, _ = strings.Cut(line, ":")
	}
	value, _, _ := strings.Cut(line, ":")
	return value
}
