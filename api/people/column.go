package people

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
)

// Use is what a column is read as.
type Use string

// Uses of columns.
const (
	UseName      Use = "name"
	UseFirstName Use = "first-name"
	UseLastName  Use = "last-name"
	UseMail      Use = "mail"
	UseLogin     Use = "login"
	UseNumber    Use = "number"
	UseKey       Use = "key"
	Unused       Use = "unused"
	// UseMixed says that each cell is read as what it looks like: a name, an address or a key.
	UseMixed Use = "by-content"
)

// Uses returns the uses that a [Layout] can choose.
func Uses() []Use {
	return []Use{UseName, UseFirstName, UseLastName, UseMail, UseLogin, UseNumber, UseKey, Unused}
}

var useOfRole = [...]Use{unused: Unused, given: UseFirstName, family: UseLastName, whole: UseName, mail: UseMail,
	login: UseLogin, key: UseKey, number: UseNumber, identifier: UseMixed, handle: UseLogin}

// Limits of columns. Each column of a table is compared with each other one.
const (
	columnsMax    = 1000
	allColumnsMax = 20_000 // below all headers of a list together
)

// Column says how a column with content was read. It repeats no cell: lists also hold grades and passwords.
type Column struct {
	// ID is the letter that a spreadsheet shows. Below a later header with another title, that header's line follows: B12.
	ID     string `json:"id"`
	Title  string `json:"title,omitempty"`
	Use    Use    `json:"use"`
	Chosen bool   `json:"chosen,omitempty"` // by the layout
	// Group counts the groups of people that stand side by side, from 1.
	Group int `json:"group,omitempty"`
	// UnusedLines has the lines whose cell is left out in whole or in part, although the column is used.
	UnusedLines []int `json:"unusedLines,omitempty"`

	cells int
	doubt string // why the author may expect another use
}

// Label returns the column's letter and title.
func (c Column) Label() string {
	if c.Title == "" {
		return c.ID
	}
	return fmt.Sprintf("%s %q", c.ID, c.Title)
}

// Reading returns the column's use in words.
func (c Column) Reading() string {
	text := strings.ReplaceAll(string(c.Use), "-", " ")
	if c.Group > 0 && c.Use != Unused {
		text += fmt.Sprintf(" in group %d", c.Group)
	}
	if len(c.UnusedLines) > 0 {
		text += ", but unused or cut in " + someLines(c.UnusedLines)
	}
	return text
}

// LeavesOut reports whether some content of the column is not used.
func (c Column) LeavesOut() bool { return c.Use == Unused || len(c.UnusedLines) > 0 }

// someLines names the first of some lines.
func someLines(lines []int) string {
	const most = 10
	text := strings.ReplaceAll(strings.Trim(fmt.Sprint(lines[:min(len(lines), most)]), "[]"), " ", ", ")
	if len(lines) == 1 {
		return "line " + text
	} else if len(lines) > most {
		text += fmt.Sprintf(" and %d more", len(lines)-most)
	}
	return "lines " + text
}

// letter returns what a spreadsheet calls a column.
func letter(i int) string {
	if i < 0 {
		return ""
	}
	return letter(i/26-1) + string(rune('A'+i%26))
}

// survey gives a table a column for each cell, also beyond its header. It is false if there are too many.
func (t *table) survey(firstHead row) bool {
	width := t.head.width()
	for _, x := range t.rows {
		width = max(width, x.width())
	}
	if width > columnsMax {
		return false
	}
	t.columns, t.about = slices.Concat(t.columns, make(columns, width))[:width], make([]Column, width)
	for i := range t.about {
		t.about[i] = Column{ID: letter(i), Title: shorten(squeezed(api.Hide(t.head.cell(i))))}
		if t.head.cell(i) != firstHead.cell(i) {
			t.about[i].ID += strconv.Itoa(t.head.line)
		}
	}
	for _, x := range t.rows {
		for i, c := range x.cells {
			if c != "" && !strings.HasPrefix(c, "```") { // the fence of a table in Markdown
				t.about[i].cells++
			}
		}
	}
	return true
}

// report adds the columns of a table to those of the list. Tables with the same titles share theirs.
func (r *reader) report(t table, otherwise Use) {
	for _, c := range t.about {
		if c.cells == 0 && !c.Chosen {
			continue
		}
		c.Use = cmp.Or(c.Use, otherwise)
		if i := slices.IndexFunc(r.columns, func(had Column) bool { return had.ID == c.ID && had.Use == c.Use }); i >= 0 {
			r.columns[i].UnusedLines = append(r.columns[i].UnusedLines, c.UnusedLines...)
			continue
		}
		if c.Use == Unused && c.Title == "" {
			c.doubt = cmp.Or(c.doubt, "it has no title")
		} else if (c.Use == UseName || c.Use == UseLastName) && 2*len(c.UnusedLines) > c.cells {
			c.doubt = cmp.Or(c.doubt, "if it names other people, choose the use of each column of names")
		}
		r.columns = append(r.columns, c)
		switch {
		case c.doubt == "" || c.Chosen:
		case c.Use == Unused:
			r.note("the column %s is not used: %s", c.Label(), c.doubt)
		default:
			r.note("the column %s is read as %s: %s", c.Label(), c.Reading(), c.doubt)
		}
	}
}

// markUnused records the cells of a row that have not become part of its person.
func (t table) markUnused(x row, p Person) {
	fields := []string{p.Name, p.Login, p.Mail, p.Number}
	for i, c := range x.cells {
		if c == "" || t.columns[i].role == unused || t.columns[i].role == key || slices.Contains(fields, c) {
			continue
		}
		own := p.Name + " " + p.Login + " " + p.Number
		if strings.Contains(c, "@") && strings.Contains(c, p.Mail) {
			own += " mailto " + p.Mail
		}
		has, words := strings.Fields(fold(own[:min(len(own), len(fields)*api.IdentitySizeMax)])), strings.Fields(fold(c))
		if len(words) == 0 || slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(has, w) }) {
			t.about[i].UnusedLines = append(t.about[i].UnusedLines, x.line)
		}
	}
}
