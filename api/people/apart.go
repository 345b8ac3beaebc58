package people

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// numberTail is how many digits of a student number an account shows. Classmates see the account.
const numberTail = 4

// separate gives namesakes accounts of their own, for [Known.Apart]. Whoever has an account or a login
// keeps it. own has the holder that is each person's for sure.
func (r *reader) separate(all holders, own []*holder, size int) {
	sharing := map[string]int{}
	for _, p := range r.people {
		sharing[p.Account]++
	}
	s := separation{all: all, size: size, taken: map[string]bool{}, byMail: map[string]int{}, counted: map[string]int{}}
	var namesakes []*Person
	for i := range r.people {
		p := &r.people[i]
		if own[i] == nil && p.Login == "" && (sharing[p.Account] > 1 || all.byAccount[p.Account].isNot(p)) {
			namesakes = append(namesakes, p)
			s.byMail[s.ofMail(p)]++
		} else {
			s.taken[p.Account] = true
		}
	}
	// The order of the list must not decide who gets which account.
	slices.SortStableFunc(namesakes, func(p, q *Person) int {
		return cmp.Or(cmp.Compare(p.Account, q.Account), cmp.Compare(p.onlyOwn(), q.onlyOwn()), cmp.Compare(p.Number, q.Number), cmp.Compare(p.Name, q.Name))
	})
	var told []string
	for _, p := range namesakes {
		if sharing[p.Account] == 1 {
			r.noteOtherAddress(p, all.byAccount[p.Account])
		}
		p.Account = cmp.Or(s.account(p), p.Account) // without one the list is refused
		s.taken[p.Account] = true
		told = append(told, fmt.Sprintf("%s (%s) gets %s", p.Label(), cmp.Or(p.Mail, p.Number, fmt.Sprint("line ", p.Line)), p.Account))
	}
	const most = 10
	if len(told) > most {
		told = append(told[:most], fmt.Sprintf("and %d more", len(told)-most))
	}
	if len(told) > 0 {
		r.note("namesakes get accounts of their own: %s", strings.Join(told, "; "))
	}
}

// isNot is true of a holder that is somebody else for sure, or of whom nobody can tell any more. h may be nil.
func (h *holder) isNot(p *Person) bool {
	if h == nil {
		return false
	}
	m := match(p.Identity(), h.Person)
	return h.Erased && p.Login == "" || !m.alike || m.login == differ || m.mail == differ || m.number == differ
}

// separation finds free accounts for namesakes.
type separation struct {
	all     holders
	size    int
	taken   map[string]bool // by people of the list
	byMail  map[string]int  // how many namesakes have each first part of an address
	counted map[string]int  // the last count that each account has got
}

func (s separation) ofMail(p *Person) string { return fit(accountOf(localPart(p.Mail)), s.size) }

// account returns a free account from what only this person has: the address, the number or a key. Rows
// with nothing but one name are equal, so they are counted. It is empty if nothing fits.
func (s separation) account(p *Person) string {
	var tries []string
	if account := s.ofMail(p); s.byMail[account] == 1 {
		tries = append(tries, account)
	}
	if digits := plainNumber(strings.Map(onlyDigit, p.Number)); digits != "" {
		tries = append(tries, s.with(p.Account, digits[max(len(digits)-numberTail, 0):]), s.with(p.Account, digits))
	}
	mark := cmp.Or(p.onlyOwn(), p.Number)
	if mark != "" {
		tries = append(tries, numbered(p.Account, mark, s.taken, s.size))
	}
	if i := slices.IndexFunc(tries, func(a string) bool { return a != "" && !s.taken[a] && s.all.byAccount[a] == nil }); i >= 0 {
		return tries[i]
	}
	for {
		account := p.Account
		if s.counted[p.Account]++; s.counted[p.Account] > 1 {
			account = s.with(account, strconv.Itoa(s.counted[p.Account]))
		}
		if h := s.all.byAccount[account]; account == "" || !s.taken[account] && (h == nil || mark == "" && !h.isNot(p)) {
			return account
		}
	}
}

// with returns an account that ends in a tail. It is empty if the tail leaves no room.
func (s separation) with(account, tail string) string {
	if s.size < len(tail)+2 {
		return ""
	}
	return fit(account, s.size-len(tail)-1) + "-" + tail
}

func onlyDigit(r rune) rune {
	if r < '0' || r > '9' {
		return -1
	}
	return r
}
