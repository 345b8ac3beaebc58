package api

import "strings"

// PathPersonal, followed by a link's code, is a person's own page.
const PathPersonal = "/p/"

// LinkState says how far an invitation has come.
type LinkState string

// The states of a personal link.
const (
	LinkNone       LinkState = "none"
	LinkMade       LinkState = "made"
	LinkMailing    LinkState = "mailing"
	LinkMailed     LinkState = "mailed"
	LinkMailFailed LinkState = "mailFailed"
	LinkUsed       LinkState = "used"
	LinkRevoked    LinkState = "revoked"
)

// Link is one account of a course, and its personal link if it has one.
type Link struct {
	Account string    `json:"account"`
	Admin   bool      `json:"admin,omitempty"`
	Staff   bool      `json:"staff,omitempty" doc:"the account may use sudo where other people work; sheets and CSV files have its link only if it is asked for by name"`
	Person  Identity  `json:"person,omitzero"`
	Keys    int       `json:"keys" doc:"how many ssh keys the account has"`
	Dates   int       `json:"dates" doc:"how many dates that are not over have the account"`
	State   LinkState `json:"state" enum:"none,made,mailing,mailed,mailFailed,used,revoked"`
	Message string    `json:"message,omitempty" doc:"why the last try to mail the link has failed"`
	Path    string    `json:"path,omitempty" doc:"of the person's page, below the address of any host. It is the secret"`
}

// Links are the accounts of a course, by name.
type Links struct {
	Items []Link `json:"items"`
	Site  string `json:"site,omitempty" doc:"the address of the pages, if the operator has stated it"`
	Mails bool   `json:"mails" doc:"the site can mail links"`
}

// SharedAddresses maps each account whose mail address another account has too to such an account.
func (l Links) SharedAddresses() map[string]string {
	first, shared := map[string]string{}, map[string]string{}
	for _, link := range l.Items {
		address := strings.ToLower(link.Person.Mail)
		if other, ok := first[address]; ok && address != "" {
			shared[link.Account], shared[other] = other, link.Account
		} else {
			first[address] = link.Account
		}
	}
	return shared
}

// LinksRequest gives accounts of a course their links.
type LinksRequest struct {
	Accounts []string `json:"accounts,omitempty" doc:"default: all that have never had a link, or with mail, all whose link was neither mailed nor used"`
	Replace  bool     `json:"replace,omitempty" doc:"the named accounts get new links, and their old ones end; default: links stay"`
	Mail     bool     `json:"mail,omitempty" doc:"mail the links to those who have an address; to named accounts also once more"`
}

// LinkCodeSize is the length of a link's code, in small letters and digits. They carry 100 random bits.
const LinkCodeSize = 20

// TokenLink is the kind of a link's token. No answer has it.
const TokenLink TokenKind = "link"

const linkTokenPrefix = "vcn.link."

// LinkToken returns the bearer token of a link's code. It reaches that link's workspace alone.
func LinkToken(code string) string { return linkTokenPrefix + code }

// LinkCode returns the code in the token of a link. ok is false for any other token.
func LinkCode(token string) (code string, ok bool) { return strings.CutPrefix(token, linkTokenPrefix) }
