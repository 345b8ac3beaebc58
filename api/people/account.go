package people

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/gosimple/unidecode"

	"vcn/api"
)

// AccountSizeMax is how long an account can be.
const AccountSizeMax = 31

// spelled are letters that are written with two where accents are missing.
var spelled = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "ß", "ss", "'", "", "’", "", "`", "", "´", "", "ʼ", "")

// Spell returns a text in small Latin letters without accents, as accounts are spelled.
func Spell(text string) string {
	return strings.ToLower(strings.ReplaceAll(unidecode.Unidecode(spelled.Replace(strings.ToLower(text))), "'", ""))
}

// accountOf makes an account of a name, a login or the first part of an address. It is empty if
// there is neither a letter nor a digit.
func accountOf(text string) string {
	parts := strings.FieldsFunc(Spell(text), func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	account := strings.Trim(strings.Join(parts, "-"), "-_")
	if account != "" && api.AccountFault(account[:min(len(account), AccountSizeMax)]) != "" {
		account = "u-" + account // it begins with a digit, or is the system's own
	}
	return account
}

// fit shortens an account: it loses names in the middle first, and then its end.
func fit(account string, size int) string {
	for len(account) > size {
		parts := strings.Split(account, "-")
		if len(parts) < 3 {
			return strings.TrimRight(account[:size], "-_")
		}
		account = strings.Join(slices.Delete(parts, 1, 2), "-")
	}
	return account
}

func localPart(mail string) string {
	local, _, _ := strings.Cut(mail, "@")
	local, _, _ = strings.Cut(local, "+")
	return local
}

// ownAccount returns the account that a row gives by itself: the login, or else the name, or else the
// first part of the address.
func (p Person) ownAccount(size int) string {
	return fit(cmp.Or(accountOf(p.Login), accountOf(p.Name), accountOf(localPart(p.Mail))), size)
}

// FreeAccount returns an account for a name, or else for a mail address. It counts on while that is taken.
func FreeAccount(name, mail string, taken func(account string) bool) string {
	base := cmp.Or(accountOf(localPart(name)), accountOf(localPart(mail)), "person")
	account := fit(base, AccountSizeMax)
	for n := 2; taken(account) || api.AccountFault(account) != ""; n++ {
		suffix := "-" + strconv.Itoa(n)
		account = accountOf(fit(base, AccountSizeMax-len("u-"+suffix)) + suffix)
	}
	return account
}

// nameAccounts gives each person the own account.
func (r *reader) nameAccounts(size int) {
	told := false
	for i := range r.people {
		p := &r.people[i]
		p.Account = p.ownAccount(size)
		if !told && p.Login == "" && strings.ContainsFunc(p.Name, func(r rune) bool { return unicode.Is(unicode.Han, r) }) {
			told = true
			r.note(`Chinese characters are read as Mandarin, also in Japanese and Korean names: %s (line %d) becomes %s. A column "login" gives other accounts`,
				p.Name, p.Line, p.Account)
		}
	}
}
