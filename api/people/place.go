package people

import (
	"fmt"
	"strings"

	"vcn/api"
)

// Place says what becomes of a person on a cluster that has accounts already.
type Place int

// Places.
const (
	New     Place = iota // gets an account
	Has                  // has an account
	Keyless              // can only get an account with a one-time code
	Taken                // somebody else has the account
	Waits                // has a one-time code, and has not used it yet
)

// place gives each person the account that is this person's already, and refuses a list by which
// somebody would get another person's.
func (r *reader) place(k Known, accountSize int) {
	all := k.holders()
	own := make([]*holder, len(r.people)) // what is a person's for sure
	claimed := map[string]bool{}
	for i := range r.people {
		if r.stopped() {
			return
		}
		p := &r.people[i]
		if own[i] = all.sureOf(p); own[i] != nil {
			claimed[own[i].Account] = true
		} else if p.claims() {
			claimed[p.Account] = true
		}
	}
	for i := range r.people {
		p := &r.people[i]
		h := own[i]
		if h == nil {
			h = all.formerOf(p, claimed)
		}
		r.rename(p, h, k.HomesUnknown && all.byAccount[p.former.plain] == nil && all.byAccount[p.Account] == nil)
	}
	if k.Apart {
		r.separate(all, own, accountSize)
	}
	first := map[string]int{} // who has the best right to each account
	for i, p := range r.people {
		if j, ok := first[p.Account]; !ok || own[j] == nil && own[i] != nil {
			first[p.Account] = i
		}
	}
	for i := range r.people {
		p := &r.people[i]
		p.Link = k.Links
		if j := first[p.Account]; j != i {
			r.refuseTwo(p, &r.people[j], k.HomesUnknown)
		} else if own[i] != nil || r.checkDoubt(p, all, first) {
			r.settle(p, all.byAccount[p.Account], own[i] != nil, k.Rekey)
			r.noteSharedMarks(p, all, first)
		}
	}
}

// claims is true if the list spells the account out. That is how its author says whose an account is.
func (p *Person) claims() bool { return strings.ToLower(p.Login) == p.Account }

// rename gives a person the account of a holder. Without one, on a volume whose homes are not all
// known, the account is the former one: a home of that name may be there.
func (r *reader) rename(p *Person, h *holder, unknown bool) {
	switch {
	case h != nil && h.Account != p.Account:
		if h.kind != ofSpec {
			r.note("%s (line %d) keeps the account %s, and does not get %s", p.Label(), p.Line, h.Account, p.Account)
		}
		p.Account = h.Account
	case h == nil && unknown && p.former.plain != p.Account:
		r.note("%s (line %d) gets the account %s and not %s: an earlier version may have made a home of that name on the data volume",
			p.Label(), p.Line, p.former.plain, p.Account)
		p.Account = p.former.plain
	}
}

// refuseTwo refuses a person who would get the account of another one on the list.
func (r *reader) refuseTwo(p, other *Person, homesUnknown bool) {
	why, remedy := "is a namesake", `Give one of them another account in a column "login", or a fuller name`
	switch {
	case p.Login != "" && strings.EqualFold(p.Login, other.Login):
		why, remedy = "has the same login", "Give each a login of their own, or write the name alike if it is one person. If this column holds no logins, give it another title"
	case !alike(fold(p.Name), fold(other.Name)) && (api.User{Keys: p.Keys}).SharesKey(api.User{Keys: other.Keys}):
		why, remedy = "has the same key", "Give each a key of their own"
	case homesUnknown && p.former.account != "" && other.former.account != "" && p.former.account != other.former.account:
		remedy += fmt.Sprintf(". If an earlier version made their homes from this very list, these are %s (line %d) and %s (line %d)",
			other.former.account, other.Line, p.former.account, p.Line)
	}
	r.bad(p.Line, p.Label(), fmt.Sprintf("an account of one's own: %s (line %d) %s, and both would get %s. %s", other.Label(), other.Line, why, p.Account, remedy))
}

// checkDoubt refuses a person to whom a former version may have given another account, beside a
// namesake who has left the list. taken has the accounts of the list's people.
func (r *reader) checkDoubt(p *Person, all holders, taken map[string]int) bool {
	h := all.byAccount[p.former.byMail]
	if _, others := taken[p.former.byMail]; h == nil || others || p.Login != "" || h.Admin || !h.mayBe(p) {
		return true
	}
	r.bad(p.Line, p.Label(), fmt.Sprintf(`this person's account in a column "login": %s, or %s if that is the same person's. Earlier versions named a namesake after the address`,
		p.Account, h.Account))
	return false
}

// settle gives a person the place beside the holder of the account, if it has one.
func (r *reader) settle(p *Person, h *holder, sure, rekey bool) {
	if p.Place = New; len(p.Keys) == 0 && !p.Link {
		p.Place = Keyless
	}
	if h == nil {
		return
	}
	m := match(p.Identity(), h.Person)
	said := sure || p.claims() && m.alike
	namesake := !said && h.isNot(p)
	present := h.kind == ofSpec || h.kind == ofUser
	shared := h.sharedKeys(p)
	otherKeys := shared == 0 && len(p.Keys) > 0 && len(h.Keys) > 0
	switch {
	case namesake, otherKeys && !present && !said:
		r.bad(p.Line, p.Label(), fmt.Sprintf(`another account in a column "login", as %s. If it is the same person, write %s there`, h.whose(), h.Account))
	case otherKeys && present && !(said && rekey && h.kind == ofUser):
		p.Place = Taken
	case present:
		if h.kind == ofUser && h.Member == "" {
			p.Recorded = h.Person
		}
		if p.Place = Has; shared < len(p.Keys) && !(rekey && h.kind == ofUser) {
			r.note("%s (line %d) has a key that the account %s does not have, and it is left out; vcnctl user key sets the keys of an account", p.Label(), p.Line, p.Account)
		}
	case h.kind == ofCode && p.Place == Keyless:
		p.Place = Waits
	case h.kind == ofHome && !said:
		r.bad(p.Line, p.Label(), fmt.Sprintf(`an account in a column "login", because the home %[1]s exists and only the name links it to this row. `+
			`Write %[1]s there if it is the same person, and another account for a namesake`, h.Account))
	}
}
