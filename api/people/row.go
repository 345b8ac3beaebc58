package people

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"vcn/internal/lazyregexp"
)

// values are the cells of a row by their roles. Each role has the cells of its best rank.
type values [handle + 1]struct {
	rank  int
	cells []string
}

func (v *values) first(r role) string {
	if len(v[r].cells) == 0 {
		return ""
	}
	return v[r].cells[0]
}

var (
	// asText is how exports keep a spreadsheet from dropping zeros.
	asText = lazyregexp.New(`^="([^"]*)"$`)
	// cellError is what a spreadsheet shows for a formula that fails.
	cellError = lazyregexp.New(`^#(?:N/A|NV|[A-Z/0]+[!?])$`)
)

// valuesOf returns the cells that say who somebody is.
func (t table) valuesOf(x row) *values {
	var v values
	for i, c := range x.cells[:min(len(x.cells), len(t.columns))] {
		col := t.columns[i]
		if c == "" || col.role == unused || col.role == key {
			continue
		}
		if c[0] == '=' {
			c = asText.ReplaceAllString(c, "$1")
		}
		if t.hashed && (col.role == login || col.role == number) && !cellError.MatchString(c) {
			c = strings.TrimPrefix(c, "#")
		}
		if col.role > whole && len(c) <= titleBytesMax && nothing[fold(c)] {
			continue
		}
		switch at := &v[col.role]; {
		case len(at.cells) == 0 || col.rank < at.rank:
			at.rank, at.cells = col.rank, []string{c}
		case col.rank == at.rank:
			at.cells = append(at.cells, c)
		}
	}
	return &v
}

// name returns the name of a row: its parts, unless a column of whole names says more.
func (v *values) name() string {
	first, last := strings.Join(v[given].cells, " "), strings.Join(v[family].cells, " ")
	full := v.first(whole)
	switch {
	case full != "" && (first == "" || last == "" || v[whole].rank < max(v[given].rank, v[family].rank)):
		return spoken(full)
	case first != "" && strings.HasPrefix(v.first(family), first+" "): // a form's own column "Name"
		return squeezed(v.first(family))
	}
	return squeezed(first + " " + last)
}

// person returns who a row names.
func (v *values) person(t table) Person {
	p := Person{Name: v.name(), Login: v.first(login), Mail: v.first(mail), Number: v.first(number)}
	if m := mailbox.FindStringSubmatch(p.Mail); m != nil && !isKeyLike(p.Mail) {
		p.Name = cmp.Or(p.Name, displayName(p.Mail))
		p.Mail = m[1]
	}
	if shortened.MatchString(p.Number) { // many people have what a spreadsheet has left of it
		p.Number = ""
	}
	if id := v.first(identifier); strings.ContainsAny(id, " ,") && !strings.Contains(id, "@") {
		p.Name = spoken(id)
	} else if p.Login == "" && id != "" {
		p.Login, v[login].rank = id, rankMore
	}
	if v[login].rank == rankMore && address.MatchString(p.Login) { // people log in to the platform with it
		p.Login, p.Mail = localPart(p.Login), cmp.Or(p.Mail, p.Login)
	}
	if p.Label() == "" {
		p.Login = v.first(handle)
	}
	if p.Label() == "" && !t.named {
		p.Login = v.first(number)
	}
	return p.addressed()
}

// readRow reads a row as a person, as keys of the person above, or as nobody.
func (r *reader) readRow(t table, x row) {
	v := t.valuesOf(x)
	p := v.person(t)
	p.Line, p.beside = x.line, t.beside
	first, at := x.first()
	inColumn := at < len(t.columns) && t.columns[at].role != unused
	if first[0] == '#' && !cellError.MatchString(first) && (p.Label() == "" || inColumn && !t.hashed && t.columns[at].role != number) {
		r.skipRow(x, isComment)
		return
	}
	if !strings.ContainsFunc(first, unicode.IsLetter) && rule.MatchString(x.raw) || strings.HasPrefix(first, "```") && x.filled() == 1 {
		r.skipRow(x, isNobody)
		return
	}
	if x.filled() == 1 && isKeyText(first) && isOptions(first[:keyAt(first)]) { // below its owner's row, in any column
		r.addKeys(x.line, r.readKeys(x.line, first))
		return
	}
	if why := nobodyIn(slices.Concat(v[given].cells, v[family].cells, v[whole].cells, v[login].cells, v[mail].cells, v[identifier].cells)...); why != "" && !slices.ContainsFunc(x.cells, isKeyCell) {
		if why != isHeading || x.filled() == 1 || !fullName.MatchString(p.Name) {
			r.skipRow(x, why)
			return
		}
		r.note("line %d: %q is read as a person, although it may be a heading", x.line, shorten(p.Name))
	}
	if extra := t.overflow(x); extra != "" {
		r.bad(x.line, extra, fmt.Sprintf("at most %d fields, as the header has. Put quotes around a field with %q in it", len(t.head.cells), t.separator))
		return
	}
	keyCells := 0
	for i, c := range x.cells {
		if c != "" && t.columns[i].role == key && (p.Label() != "" || isKeyCell(c)) {
			keys := r.keysOfCell(t, x, i)
			if p.Keys = append(p.Keys, keys...); len(keys) == 0 {
				t.about[i].UnusedLines = append(t.about[i].UnusedLines, x.line)
			}
			keyCells++
		}
	}
	switch {
	case p.isTestStudent():
		r.skipRow(x, isTest)
	case t.isSetting(x, p):
		r.skipRow(x, isTotal)
	case r.refuseLines(x.line, slices.Concat(v[given].cells, v[family].cells, v[whole].cells, v[identifier].cells, v[login].cells, []string{p.Name})...):
	case p.Label() != "":
		r.add(p)
		t.markUnused(x, p)
	case keyCells == x.filled():
		r.addKeys(x.line, p.Keys)
	case keyCells > 0: // an answer without a name: the person above it is somebody else
		r.bad(x.line, "", "the name, the login or the address of the key's owner in its column")
	default:
		r.skipRow(x, cmp.Or(nobodyIn(first), isNobody))
	}
}

// refuseLines refuses a name whose cell has several lines, and reports whether it has. The cell may name two people.
func (r *reader) refuseLines(line int, cells ...string) bool {
	i := slices.IndexFunc(cells, func(c string) bool { return strings.ContainsAny(c, "\n\r\v\u2028\u2029"+lineBreak) })
	if i >= 0 {
		r.bad(line, shorten(squeezed(cells[i])), "one name on one line, but the cell has several lines. Give each person a row, or remove the line break")
	}
	return i >= 0
}

// overflow returns a cell beyond the header that a separator inside a field may have pushed there. No field
// has a tab, and an address in the last column shows that nothing has moved.
func (t table) overflow(x row) string {
	n := len(t.head.cells)
	if t.separator == '\t' || n == 0 || x.width() <= n || t.columns[n-1].role == mail && address.MatchString(x.cells[n-1]) {
		return ""
	}
	for i := n; i < len(x.cells); i++ {
		if x.cells[i] != "" && !t.about[i].Chosen {
			return x.cells[i]
		}
	}
	return ""
}

// isSetting is true of the row of points in a gradebook of Canvas, in any language: it is indented,
// and has no id.
func (t table) isSetting(x row, p Person) bool {
	indented := strings.HasPrefix(strings.TrimLeft(x.raw, "\n\""), "    ")
	return indented && min(len(x.cells), len(t.head.cells)) > 2 && t.head.cells[1] == "ID" && x.cells[1] == "" && p.Login+p.Mail+p.Number == "" && len(p.Keys) == 0
}

// keysOfCell returns the keys of a cell. Where a form asks for them, people also answer in words.
func (r *reader) keysOfCell(t table, x row, i int) []string {
	c := x.cells[i]
	if t.columns[i].rank == rankUsual || isKeyCell(c) || pubFile.MatchString(c) && !strings.Contains(c, " ") {
		return r.readKeys(x.line, c)
	}
	if !nothing[fold(c)] {
		answer := "the answer"
		if words := onlyWords(c); words != "" {
			answer = fmt.Sprintf("%q", words)
		}
		r.note("line %d: %s in the column %q is no ssh key, and is left out", x.line, answer, t.about[i].Title)
	}
	return nil
}
