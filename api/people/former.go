package people

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/api"
)

// former is what versions that did not record whose an account is made of a row. Their accounts and
// homes are still there, and only their names lead to them. So the rules in this file never change.
type former struct {
	plain   string // the account of the row alone
	account string // the account beside the namesakes of this list; may be empty
	byOrder bool   // another order of the rows would have given another account
	// byMail and byNumber are the accounts that the row would have got beside some namesake.
	byMail, byNumber string
	identity         string
}

// nameFormer works out the former accounts of all people.
func (r *reader) nameFormer(text string, size int) {
	rows := formerRows(text)
	namesakes := map[string][]*Person{}
	for i := range r.people {
		p := &r.people[i]
		was, ok := rows[p.Line]
		if !ok || p.beside || was.Label() == "" || was.tooLong() {
			was = *p
		}
		was.Mail, was.Keys = cmp.Or(was.Mail, p.Mail), p.Keys
		f := former{plain: cmp.Or(was.ownAccount(size), p.Account), byMail: fit(accountOf(localPart(was.Mail)), size), identity: was.onlyOwn()}
		f.account = f.plain
		if f.identity != "" {
			f.byNumber = numbered(f.plain, f.identity, nil, size)
		}
		p.former = f
		namesakes[f.plain] = append(namesakes[f.plain], p)
	}
	taken := map[string]bool{}
	for account := range namesakes {
		taken[account] = true
	}
	for _, account := range slices.Sorted(maps.Keys(namesakes)) {
		if same := namesakes[account]; len(same) > 1 && r.ctx.Err() == nil {
			tellApart(same, taken, size)
		}
	}
}

func (p Person) tooLong() bool {
	return max(len(p.Name), len(p.Login), len(p.Mail)) > api.IdentitySizeMax
}

// tellApart gives namesakes their former accounts: by their addresses, or else by numbers.
func tellApart(same []*Person, taken map[string]bool, size int) {
	byMail := map[string]int{}
	for _, p := range same {
		byMail[p.former.byMail]++
	}
	slices.SortStableFunc(same, func(p, q *Person) int { return cmp.Compare(p.former.identity, q.former.identity) })
	for _, p := range same {
		f := &p.former
		switch {
		case len(same) > api.UsersMax: // no cluster has taken this list
			f.account = ""
		case f.byMail != "" && byMail[f.byMail] == 1 && (f.byMail == f.plain || !taken[f.byMail]):
			f.account = f.byMail
		default:
			f.account, f.byOrder = numbered(f.plain, f.identity, taken, size), f.identity == ""
		}
		taken[f.account] = true
	}
}

// onlyOwn returns what only this person has.
func (p Person) onlyOwn() string {
	who := strings.ToLower(cmp.Or(p.Login, p.Mail))
	if who == "" && len(p.Keys) > 0 {
		who = api.KeyBlob(slices.MinFunc(p.Keys, func(a, b string) int { return cmp.Compare(api.KeyBlob(a), api.KeyBlob(b)) }))
	}
	return who
}

// numbered returns an account with a number that is made from a text, and that is free. It is empty
// if no cluster could have had so many.
func numbered(account, identity string, taken map[string]bool, size int) string {
	const tailSize = len("-000")
	if size <= tailSize {
		return ""
	}
	sum := sha256.Sum256([]byte(identity))
	n, stem := binary.BigEndian.Uint32(sum[:]), strings.TrimRight(fit(account, size-tailSize), "-_")
	for i := range uint32(api.UsersMax) {
		if out := fmt.Sprintf("%s-%03d", stem, (n+i)%1000); !taken[out] {
			return out
		}
	}
	return ""
}

// formerRows returns the people of a table by their lines, as those versions read its columns. The
// header was the row with the most titles of headers, below narrower rows only.
func formerRows(text string) map[int]Person {
	var roles []role
	var separator rune
	most, headLine := 0, 0
	for _, sep := range separatorsOf(text) {
		rows := firstRows(text, sep)
		for i, x := range rows {
			own, known, names := formerRoles(x.cells)
			if known > most && names && !isKeyText(x.raw) && !slices.ContainsFunc(rows[:i], func(above row) bool { return above.filled() >= x.filled() }) {
				roles, separator, most, headLine = own, sep, known, x.line
			}
		}
	}
	if most == 0 {
		return nil
	}
	out := map[int]Person{}
	for x := range rowsOf(text, separator) {
		if x.line > headLine {
			out[x.line] = formerPerson(roles, x)
		}
	}
	return out
}

func formerRoles(titles []string) (roles []role, known int, names bool) {
	for _, title := range titles {
		title, _, _ = strings.Cut(title, "(")
		r := lookUp(roleOfTitle(), fold(title))
		if roles = append(roles, r); r != unused {
			known, names = known+1, names || r != key
		}
	}
	as := whole
	if slices.Contains(roles, given) {
		as = family
	} else if slices.Contains(roles, family) {
		as = given
	}
	for i, r := range roles {
		if r == either {
			roles[i] = as
		}
	}
	return roles, known, names
}

// formerPerson reads a row. The first column of each role counted.
func formerPerson(roles []role, x row) Person {
	var v values
	for i, c := range x.cells[:min(len(x.cells), len(roles))] {
		if r := roles[i]; c != "" && r != unused && r != key && (r <= whole || !nothing[fold(c)]) {
			v[r].cells = append(v[r].cells, c)
		}
	}
	name := strings.Join(append(v[given].cells, v[family].cells...), " ")
	return Person{Name: cmp.Or(name, spoken(v.first(whole))), Login: v.first(login), Mail: v.first(mail)}.addressed()
}
