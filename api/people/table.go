package people

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// headerRowsMax is how many rows a header may stand below: titles, dates, names of classes.
const headerRowsMax = 20

// row is a line of a table that is not empty.
type row struct {
	cells []string
	line  int
	raw   string // as the list has it
}

func (r row) filled() int {
	n := 0
	for _, c := range r.cells {
		if c != "" {
			n++
		}
	}
	return n
}

// cell returns a cell, which is empty beyond the row's end.
func (r row) cell(i int) string {
	if i >= len(r.cells) {
		return ""
	}
	return r.cells[i]
}

// width counts the cells up to the last one that is not empty.
func (r row) width() int {
	n := len(r.cells)
	for n > 0 && r.cells[n-1] == "" {
		n--
	}
	return n
}

// first returns the first cell that is not empty, and its column.
func (r row) first() (string, int) {
	i := slices.IndexFunc(r.cells, func(c string) bool { return c != "" })
	return r.cells[i], i
}

// table is a list with columns.
type table struct {
	separator rune
	head      row
	columns   columns
	about     []Column // one for each column; groups share it
	beside    bool     // it is a group to the right of the first
	known     int      // of its titles
	above     []row    // titles
	rows      []row
	named     bool // a column has names, logins or addresses
	hashed    bool // each login has a '#' before it
}

// findHeader returns a table without its rows. Its separator is the one that gives a header with the
// most titles that are known.
func findHeader(text string) (best table, ok bool) {
	for _, sep := range separatorsOf(text) {
		rows := firstRows(text, sep)
		for i, r := range rows {
			c, known := titles(r.cells)
			if known > best.known && c.identify() && isHeader(rows, i, c, known) {
				best = table{separator: sep, head: r, columns: c, known: known, above: rows[:i]}
			}
			if best.known > 1 && best.separator == sep {
				break // a later header begins another table
			}
		}
	}
	return best, best.known > 0
}

// isHeader is true if a row with known titles is not a row of people. One word is weak evidence: a
// person may be called so, and a column of roles says "Student".
func isHeader(rows []row, i int, c columns, known int) bool {
	r := rows[i]
	if isKeyLike(r.raw) || slices.ContainsFunc(r.cells, address.MatchString) {
		return false
	}
	if known > 1 {
		return true
	}
	at := slices.IndexFunc(c, func(x column) bool { return x.role != unused })
	if i+1 < len(rows) && at < len(rows[i+1].cells) && rows[i+1].cells[at] == r.cells[at] {
		return false
	}
	if len(r.cells) == 2 && at == 1 && len(r.cells[1]) <= len("Nome") && c[1].role != mail && strings.TrimSpace(r.raw) == r.cells[0]+", "+r.cells[1] && fold(r.cells[1]) != "name" {
		return false // "Okon, Ime"
	}
	return !slices.ContainsFunc(rows[:i], func(above row) bool {
		text, _ := above.first()
		title := nobodyIn(text) != "" || strings.Contains(text, " ") && strings.ContainsAny(text, "0123456789") && !strings.Contains(text, "@")
		return above.filled() >= r.filled() && !title
	})
}

// separatorsOf returns the separators that a text may have. Excel names it in a first line.
func separatorsOf(text string) []rune {
	if hasSeparatorLine(text) {
		return []rune{rune(text[len("sep=")])}
	}
	return []rune{';', '\t', ',', '|'}
}

func hasSeparatorLine(text string) bool {
	return strings.IndexByte(text, '\n') == len("sep=;") && strings.EqualFold(text[:len("sep=")], "sep=")
}

// firstRows returns the rows among which a header may be.
func firstRows(text string, separator rune) []row {
	var out []row
	for r := range rowsOf(text, separator) {
		if out = append(out, r); len(out) == headerRowsMax {
			break
		}
	}
	return out
}

// rowsOf cuts a text into rows.
func rowsOf(text string, separator rune) iter.Seq[row] {
	if hasSeparatorLine(text) {
		text = text[len("sep=;"):]
	}
	return func(yield func(row) bool) {
		c := csvOf(text, separator)
		c.LazyQuotes = true
		for {
			from := c.InputOffset()
			cells, err := c.Read()
			if err != nil { // the end: lazy quotes are no errors
				return
			}
			line, _ := c.FieldPos(0)
			r := row{cells, line, text[from:c.InputOffset()]}
			for i := range r.cells {
				r.cells[i] = strings.TrimSpace(r.cells[i])
			}
			if r.filled() > 0 && !yield(r) {
				return
			}
		}
	}
}

func csvOf(text string, separator rune) *csv.Reader {
	c := csv.NewReader(strings.NewReader(text))
	c.Comma, c.FieldsPerRecord, c.TrimLeadingSpace = separator, -1, separator != '\t'
	return c
}

// readTable reads the people of a table, and of the tables below it that have headers of their own.
func (r *reader) readTable(t table) {
	for _, x := range t.above {
		if r.checkQuotes(t, x) {
			r.skipRow(x, fmt.Sprintf("it stands above the header in line %d", t.head.line))
		}
	}
	if t.known == 1 && t.columns.best(login) != rankChosen && t.head.filled() == 1 {
		r.skipRow(t.head, "it is taken for the title of the column")
	}
	for rest, firstHead := t.rows, t.head; r.checkQuotes(t, t.head); {
		next := slices.IndexFunc(rest, func(x row) bool { return r.ctx.Err() == nil && t.endsAt(x) })
		if t.rows = rest; next >= 0 {
			t.rows = rest[:next]
		}
		r.readRows(t, firstHead)
		if next < 0 || r.stopped() {
			return
		}
		upper := t.head
		t.head, rest = rest[next], rest[next+1:]
		if !slices.Equal(t.head.cells, upper.cells) {
			t.above = nil
		}
		if next == 0 && upper.line == firstHead.line { // a header of two lines
			t.above, t.head = []row{upper}, t.head.below(upper)
			firstHead.cells = t.head.cells
		}
		t.columns, t.known = titles(t.head.cells)
		r.skipRow(t.head, "it is another header")
	}
}

// below returns a header whose gaps have the titles of the line above it.
func (r row) below(upper row) row {
	cells := make([]string, max(len(r.cells), len(upper.cells)))
	for i := range cells {
		cells[i] = cmp.Or(r.cell(i), upper.cell(i))
	}
	return row{cells, r.line, r.raw}
}

// endsAt is true of a row that is a header again: it repeats the titles, or it has a title and
// nothing else where the table has a name, a login or an address.
func (t table) endsAt(x row) bool {
	if slices.Equal(x.cells, t.head.cells) {
		return true
	}
	for i, c := range x.cells[:min(len(x.cells), len(t.columns))] {
		if role := t.columns[i].role; role != unused && role < key && c != "" && titled(c).role == unused {
			return false
		}
	}
	c, known := titles(x.cells)
	return known > 1 && c.names() && !isKeyLike(x.raw) && !strings.Contains(x.raw, "@")
}

// skipRow notes a row that names nobody.
func (r *reader) skipRow(x row, reason string) {
	text, _ := x.first()
	if slices.ContainsFunc(x.cells, isKeyLike) {
		text = x.raw
	}
	r.skip(x.line, text, reason)
}

// readRows reads the rows below one header.
func (r *reader) readRows(t table, firstHead row) {
	fits := t.survey(firstHead)
	if r.widths += len(t.columns); !fits || len(r.columns) > columnsMax || r.widths > allColumnsMax {
		r.bad(t.head.line, "", fmt.Sprintf("a list of at most %d columns, and %d below all of its headers together", columnsMax, allColumnsMax))
		return
	}
	t.rows = slices.DeleteFunc(slices.Clone(t.rows), func(x row) bool { return r.stopped() || !r.checkQuotes(t, x) })
	r.choose(t)
	t.guessKeys()
	t.dropThirdParties()
	t.guessSplitNames()
	for _, g := range t.groups() {
		g.preferChosen()
		g.guessMail()
		g.named, r.open = g.columns.names(), false
		before := len(r.people)
		for _, x := range g.rows {
			if r.stopped() {
				return
			}
			r.readRow(g, x)
		}
		r.noteColumns(g, r.people[before:])
		for i, c := range g.columns {
			if c.role != unused {
				t.about[i].Use = useOfRole[c.role]
			}
		}
	}
	r.report(t, Unused)
}

// noteColumns says which column gives the accounts, where the author may expect another one.
func (r *reader) noteColumns(t table, people []Person) {
	var logins, others []string
	for rank := range rankVague + 1 {
		for i, c := range t.columns {
			if title := fmt.Sprintf("%q", t.about[i].Title); c.role == login && c.rank == rank {
				logins = append(logins, title)
			} else if c.role == unused && rank == 0 && t.about[i].Title != "" && t.about[i].Group == 0 {
				others = append(others, title)
			}
		}
	}
	const titlesMax = 10
	switch {
	case len(people) == 0:
	case len(logins) > 1:
		r.note("accounts are made from the column %s; %s counts only where that is empty", logins[0], strings.Join(logins[1:min(len(logins), titlesMax)], " or "))
	case len(others) > 0 && !slices.ContainsFunc(people, func(p Person) bool { return p.Name+p.Login != "" }):
		r.note(`accounts are made from the addresses, and these columns are left out: %s. For other accounts, title a column "name" or "login"`,
			strings.Join(others[:min(len(others), titlesMax)], ", "))
	}
}

// checkQuotes refuses a row that has swallowed the lines below it.
func (r *reader) checkQuotes(t table, x row) bool {
	if !strings.Contains(strings.Trim(x.raw, "\n"), "\n") {
		return true
	}
	_, err := csvOf(x.raw, t.separator).Read()
	swallowed := err != nil
	for _, c := range x.cells {
		if _, below, more := strings.Cut(c, "\n"); more && !isKeyText(c) {
			for line := range strings.Lines(below) {
				between := strings.Count(line, string(t.separator)) - strings.Count(line, ", ") // prose has a space after a comma
				swallowed = swallowed || between >= max(1, len(t.columns)-1)
			}
		}
	}
	if swallowed {
		r.bad(x.line, "", `a second " after the one that opens a field`)
	}
	return !swallowed
}
