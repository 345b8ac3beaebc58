package people

import (
	"strings"

	"vcn/api"
)

// Correction returns the edit that gives an existing account the name, login, address and number of its row. It reports
// false if nothing differs. An empty cell corrects nothing, and neither do the case of an address or dropped zeros.
func (p Person) Correction() (api.PersonEdit, bool) {
	was, e := p.Recorded, api.PersonEdit{Account: p.Account}
	if was == (api.Identity{}) {
		return e, false
	}
	newValue := func(listed string, isSame bool) *string {
		if listed == "" || isSame {
			return nil
		}
		return &listed
	}
	e.Name = newValue(p.Name, p.Name == was.Name)
	e.Login = newValue(p.Login, strings.EqualFold(p.Login, was.Login))
	e.Mail = newValue(p.Mail, strings.EqualFold(p.Mail, was.Mail))
	e.Number = newValue(p.Number, plainNumber(p.Number) == plainNumber(was.Number))
	return e, e.Over(was) != was
}

// Differences describes the correction of a person, one phrase for each field.
func (p Person) Differences() []string {
	e, _ := p.Correction()
	return e.Differences(p.Recorded)
}

// Corrections returns the edits for all people whose rows differ from what their accounts record.
func (l List) Corrections() (edits []api.PersonEdit) {
	for _, p := range l.People {
		if e, differs := p.Correction(); differs {
			edits = append(edits, e)
		}
	}
	return edits
}

// noteOtherAddress notes a row that differs from an existing account only by its address. Nothing tells a corrected
// address from a namesake, and a namesake must not get that account.
func (r *reader) noteOtherAddress(p *Person, h *holder) {
	if h == nil || h.kind != ofUser {
		return
	}
	if m := match(p.Identity(), h.Person); m.alike && m.mail == differ && m.number == unknown {
		r.note("line %d: the account %s has the address %s, so %s counts as another person. "+
			`To correct that address, edit the person, or write %[2]s into a column "login"`,
			p.Line, h.Account, h.Person.Mail, p.Mail)
	}
}

// noteSharedMarks notes a person who has the address or the number of somebody who has an account and is not on the list.
func (r *reader) noteSharedMarks(p *Person, all holders, listed map[string]int) {
	for _, mark := range marksOf(api.Identity{Mail: p.Mail, Number: p.Number}, nil) {
		for _, h := range all.byMark[mark] {
			if _, isListed := listed[h.Account]; h.kind == ofUser && !isListed {
				r.note("%s (line %d) has %s, as the account %s has", p.Label(), p.Line, mark, h.Account)
			}
		}
	}
}
