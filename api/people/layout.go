package people

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
)

// Layout corrects how a list is read. The zero value leaves all of it to the reader.
type Layout struct {
	// Header is the number of the line with the titles, or "none".
	Header string
	// Columns are choices such as "B=mail" or "Supervisor=unused": a [Column.ID] or a title, and one of [Uses].
	Columns []string
}

// Given reports whether the layout corrects anything.
func (l Layout) Given() bool { return l.Header != "" || len(l.Columns) > 0 }

// choice is an entry of [Layout.Columns].
type choice struct {
	column string
	role   role
	found  bool
}

// noHeader is the header's line in a table that has none.
const noHeader = -1

// takeLayout checks a layout, and keeps it for the list.
func (r *reader) takeLayout(l Layout) {
	if n, err := strconv.Atoi(l.Header); err == nil && n > 0 {
		r.header = n
	} else if strings.EqualFold(l.Header, "none") {
		r.header = noHeader
	} else if l.Header != "" {
		r.badLayout("header", l.Header, `the number of the line with the titles, or "none"`)
	}
	if len(l.Columns) > columnsMax {
		r.badLayout("column", "", fmt.Sprintf("at most %d choices", columnsMax))
		return
	}
	for _, text := range l.Columns {
		i := strings.LastIndexByte(text, '=')
		use := slices.Index(useOfRole[:], Use(strings.ReplaceAll(fold(text[i+1:]), " ", "-")))
		if i < 1 || use < 0 || !slices.Contains(Uses(), useOfRole[use]) {
			r.badLayout("column", text, fmt.Sprintf("a column's letter or title, '=', and one of %s, such as B=mail", Uses()))
			continue
		}
		r.choices = append(r.choices, choice{column: strings.TrimSpace(text[:i]), role: role(use)})
	}
}

func (r *reader) badLayout(field, value, want string) {
	r.faults = append(r.faults, api.FieldError{Field: field, Value: value, Want: want})
}

func (c choice) hasTitle(title string) bool {
	return title != "" && strings.EqualFold(squeezed(title), c.column)
}

// findTable reads a text as a table. It is false of a text that has neither a header nor a layout. The
// table then has the columns that a layout could name.
func (r *reader) findTable(text string) (table, bool) {
	t, ok := findHeader(text)
	if !ok {
		t.separator = commonSeparator(text, len(r.choices) > 1)
	}
	rows := slices.Collect(rowsOf(text, t.separator))
	at := slices.IndexFunc(rows, func(x row) bool { return x.line == cmp.Or(r.header, t.head.line) })
	if !ok && r.header == 0 {
		at = slices.IndexFunc(rows[:min(len(rows), headerRowsMax)], func(x row) bool {
			return slices.ContainsFunc(r.choices, func(c choice) bool {
				return len(c.column) > 1 && slices.ContainsFunc(x.cells[:min(len(x.cells), columnsMax)], c.hasTitle)
			})
		})
	}
	t = table{separator: t.separator, rows: rows[at+1:]}
	if at >= 0 {
		t.above, t.head = rows[:at], rows[at]
		t.columns, t.known = titles(t.head.cells)
	} else if r.header > 0 {
		r.badLayout("header", strconv.Itoa(r.header), "a line of the list that is not empty")
	}
	if len(t.columns) == 1 && t.columns[0].role == unused {
		t.columns[0].role = whole
	}
	return t, at >= 0 || len(r.choices) > 0
}

// commonSeparator returns the separator that a text has most often. A comma before a space is part
// of a name, unless several columns are expected and nothing else separates them.
func commonSeparator(text string, several bool) rune {
	count := func(sep rune) int { return strings.Count(strings.ReplaceAll(text, ", ", ""), string(sep)) }
	best := slices.MaxFunc(separatorsOf(text), func(a, b rune) int { return cmp.Compare(count(a), count(b)) })
	if several && count(best) == 0 {
		return ','
	}
	return best
}

// choose gives columns the roles that the layout names. A letter goes before a title.
func (r *reader) choose(t table) {
	for n := range r.choices {
		c := &r.choices[n]
		byID := slices.IndexFunc(t.about, func(a Column) bool { return strings.EqualFold(a.ID, c.column) })
		for i := range t.about {
			if i != byID && (byID >= 0 || !c.hasTitle(t.head.cell(i))) {
				continue
			}
			if t.about[i].Chosen && t.columns[i].role != c.role {
				r.badLayout("column", c.column, "one use for each column")
			}
			c.found, t.about[i].Chosen, t.columns[i] = true, true, column{c.role, rankChosen}
		}
	}
}

// checkChoices refuses choices of columns that the list does not have.
func (r *reader) checkChoices() {
	for _, c := range r.choices {
		if !c.found {
			r.badLayout("column", c.column, "the letter or the title of one column of the list")
		}
	}
}

// preferChosen keeps other columns from filling the gaps of a chosen one: they may be another person's.
// Beside a chosen part of the name, a column "name" is the other part.
func (t table) preferChosen() {
	var chosen [handle + 1]bool
	for i, c := range t.columns {
		chosen[c.role] = chosen[c.role] || t.about[i].Chosen
	}
	for i, c := range t.columns {
		switch {
		case t.about[i].Chosen || c.role == unused || c.role == key:
		case chosen[c.role], c.role == identifier && chosen[whole]:
			t.columns[i] = column{}
		case c.role == whole && chosen[family] && !t.columns.has(given):
			t.columns[i].role = given
		case c.role == whole && chosen[given] && !t.columns.has(family):
			t.columns[i].role = family
		}
	}
}
