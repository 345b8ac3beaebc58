package people

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"vcn/api"
)

// unite makes one person of entries that are the same one: those with one login, and those with one
// name and the same address, number or key.
func (r *reader) unite() {
	var out []Person
	seen := map[string]int{} // places in out, by marks
	for _, p := range r.people {
		marks, i := p.marks(), len(out)
		for _, m := range marks {
			if j, ok := seen[m]; ok && out[j].same(p) {
				i = j
				break
			}
		}
		for _, m := range marks {
			if _, ok := seen[m]; !ok {
				seen[m] = i
			}
		}
		if i == len(out) {
			out = append(out, p)
			continue
		}
		q := &out[i]
		if q.Account != p.Account {
			r.bad(p.Line, p.Label(), fmt.Sprintf("the name and the login of line %d: it is the same person, who would get both %s and %s", q.Line, q.Account, p.Account))
		}
		q.Mail, q.Number, q.Keys = cmp.Or(q.Mail, p.Mail), cmp.Or(q.Number, p.Number), append(q.Keys, p.Keys...)
		reason := fmt.Sprintf("it is the person of line %d again", q.Line)
		if len(p.Keys) > 0 {
			reason += ", who gets the keys of both"
		}
		r.skipped = append(r.skipped, SkippedRow{p.Line, shorten(p.Label()), reason})
	}
	for i := range out {
		out[i].Keys = distinct(out[i].Keys)
	}
	r.people = out
}

// marks returns the texts by which another entry of this person is found.
func (p Person) marks() []string {
	var out []string
	if p.Login != "" {
		out = append(out, "login "+strings.ToLower(p.Login))
	}
	name := fold(p.Name)
	if p.Mail != "" {
		out = append(out, name+"\nmail "+strings.ToLower(p.Mail))
	}
	if p.Number != "" {
		out = append(out, name+"\nnumber "+plainNumber(p.Number))
	}
	for _, k := range p.Keys {
		out = append(out, name+"\nkey "+api.KeyBlob(k))
	}
	return out
}

// same is true unless two entries with a mark in common say that they are two people.
func (p Person) same(q Person) bool {
	m := match(p.Identity(), q.Identity())
	return m.login != differ && m.number != differ && (m.alike || m.mail == equal || m.number == equal)
}

// agreement says how one field of two people compares.
type agreement int

const (
	unknown agreement = iota // one of them lacks it
	equal
	differ
)

func agree(a, b string) agreement {
	switch {
	case a == "" || b == "":
		return unknown
	case strings.EqualFold(a, b):
		return equal
	}
	return differ
}

// likeness is how two people compare.
type likeness struct {
	login, mail, number agreement
	alike               bool // the names may be those of one person
}

func match(a, b api.Identity) likeness {
	return likeness{agree(a.Login, b.Login), agree(a.Mail, b.Mail), agree(plainNumber(a.Number), plainNumber(b.Number)),
		alike(fold(a.Name), fold(b.Name)) || alike(fold(accountOf(a.Name)), fold(accountOf(b.Name)))}
}

// plainNumber returns a number without the zeros that spreadsheets drop.
func plainNumber(n string) string { return strings.TrimLeft(n, "0") }

// alike is true of folded names that one person may have on two lists: with another family name,
// with a middle name, in another order, or with a shortened given name.
func alike(a, b string) bool {
	x, y := strings.Fields(a), strings.Fields(b)
	if len(x) > len(y) {
		x, y = y, x
	}
	if !slices.ContainsFunc(x, func(word string) bool { return !slices.Contains(y, word) }) {
		return true
	}
	return x[0] == y[0] || x[len(x)-1] == y[len(y)-1] && (strings.HasPrefix(x[0], y[0]) || strings.HasPrefix(y[0], x[0]))
}

// distinct leaves out keys that were there before.
func distinct(keys []string) []string {
	var out []string
	seen := map[string]bool{}
	for _, k := range keys {
		if blob := api.KeyBlob(k); !seen[blob] {
			seen[blob], out = true, append(out, k)
		}
	}
	return out
}

// noteShared says who can log in as somebody else, as after a cell was copied, and who may be on the
// list twice.
func (r *reader) noteShared() {
	first := map[string]*Person{}
	shared := func(p *Person, mark, what string) {
		if q, ok := first[mark]; ok {
			r.note("%s (line %d) and %s (line %d) have the same %s", q.Label(), q.Line, p.Label(), p.Line, what)
		} else {
			first[mark] = p
		}
	}
	for i := range r.people {
		p := &r.people[i]
		for _, k := range p.Keys {
			shared(p, api.KeyBlob(k), "key: each can log in as the other")
		}
		if p.Mail != "" {
			shared(p, strings.ToLower(p.Mail), "address, and get an account each")
		}
	}
}
