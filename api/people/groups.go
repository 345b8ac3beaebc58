package people

import (
	"slices"
	"strings"
)

// groupsMax bounds the groups that stand side by side.
const groupsMax = 30

// groups returns a table for each group of people that stands beside the others. Most tables have one.
func (t table) groups() []table {
	anchors := t.anchors()
	if len(anchors) < 2 || len(anchors) > groupsMax {
		return []table{t.group(0)}
	}
	numbered := t.about[anchors[0]].Title != t.about[anchors[1]].Title
	group := 1
	for i := range t.about {
		if group < len(anchors) && (i == anchors[group] || i > anchors[group-1] && t.about[i].isGap()) {
			group++
		}
		a := &t.about[i]
		if same := t.repeats(i, numbered); len(same) == len(anchors) && (a.Title != "" || a.Chosen) {
			a.Group = 1 + slices.Index(same, i)
		} else if anchors[1] > anchors[0]+1 {
			a.Group = group
		} else if a.Chosen {
			a.Group = 1
		} else if t.columns[i].role != unused { // Name 1, Name 2, Email
			a.doubt = "nothing shows to whom of a row it belongs"
		}
	}
	t.about[anchors[1]].doubt = "several people seem to stand side by side"
	var out []table
	for n := range anchors {
		out = append(out, t.group(n+1))
	}
	return out
}

// isGap is true of an empty column, which people leave between tables.
func (c Column) isGap() bool { return c.cells == 0 && c.Title == "" }

// anchors returns the columns that each name another person of a row.
func (t table) anchors() []int {
	who := func(x row, i int) string { return fold(shorten(localPart(x.cell(i)))) }
	named := false // one person may have several addresses or logins
	for _, r := range []role{whole, given, family, login, mail} {
		first := slices.IndexFunc(t.columns, func(c column) bool { return c.role == r })
		if first < 0 {
			continue
		}
		switch same := t.repeats(first, r <= whole); {
		case len(same) < 2:
		case slices.ContainsFunc(t.about[first:same[1]], Column.isGap):
			return same
		case named, r < whole && same[1] == first+1: // two given names
		case t.about[same[1]].Chosen, t.about[first].cells > 0 && t.mostly(same[1], func(x row) bool {
			return x.cell(first) == "" || !alike(who(x, first), who(x, same[1])) // a form may ask for a name that it has recorded
		}):
			return same
		}
		named = true
	}
	return nil
}

// repeats returns the columns with the role of one, which have its title or were chosen like it. With
// numbered, "Name 2" repeats "Name 1".
func (t table) repeats(i int, numbered bool) (same []int) {
	stem := func(i int) string {
		if numbered {
			return strings.TrimRight(t.about[i].Title, " ._#()0123456789")
		}
		return t.about[i].Title
	}
	for j, c := range t.columns {
		if c.role == t.columns[i].role && (strings.EqualFold(stem(i), stem(j)) || t.about[i].Chosen && t.about[j].Chosen) {
			same = append(same, j)
		}
	}
	return same
}

// group returns the table without the cells of other groups, and without those that the layout leaves out.
func (t table) group(n int) table {
	all := t.rows
	t.columns, t.rows, t.beside = slices.Clone(t.columns), nil, n > 1
	for i, a := range t.about {
		if a.Group != n {
			t.columns[i] = column{}
		}
	}
	for _, x := range all {
		x.cells = slices.Clone(x.cells)
		for i, a := range t.about[:x.width()] {
			if a.Group != n || a.Chosen && t.columns[i].role == unused {
				x.cells[i] = ""
			}
		}
		if x.filled() > 0 {
			t.rows = append(t.rows, x)
		}
	}
	return t
}
