package api

import (
	"fmt"
	"slices"
	"strings"

	"vcn/internal/lists"
)

// isAccountName reports whether a name matches userShape. A change of a large course checks 100 000 names,
// for which a regular expression is too slow.
func isAccountName(name string) bool {
	for i, c := range []byte(name) {
		mayFollow := '0' <= c && c <= '9' || c == '_' || c == '-'
		if isLetter := 'a' <= c && c <= 'z'; !isLetter && (i == 0 || !mayFollow) {
			return false
		}
	}
	return name != "" && len(name) <= 31
}

// AccountFault returns what is wanted instead of a name that no account can have. It is empty if
// the name is right.
func AccountFault(name string) string {
	switch {
	case isSystemUser(name) || strings.HasPrefix(name, "systemd-"):
		return "a name that is not the system's own"
	case !isAccountName(name):
		return wantUser
	}
	return ""
}

// users checks accounts. With keyless, the keys may come from a profile or by a one-time code.
func (c *checker) users(field string, users []User, keyless bool) {
	if len(users) == 0 {
		c.bad(field, "", "at least one, such as {name: alice, keys: [\"ssh-ed25519 AAAA…\"]}")
		return
	}
	if len(users) > AccountsMax {
		c.bad(field, fmt.Sprintf("%d users", len(users)), fmt.Sprintf("at most %d", AccountsMax))
		return
	}
	// An account that equals a stored one needs no check of its person and its keys. A large course has a thousand
	// such accounts on each occurrence.
	prefix, suffix := lists.CommonEnds(c.stored, users, (*User).Equal)
	storedKeys := map[string][]string{}
	for _, u := range c.stored[prefix : len(c.stored)-suffix] {
		storedKeys[u.Name] = u.Keys
	}
	seen := map[string]bool{} // has only the names of changed accounts, because the stored names are unique
	for _, u := range users[prefix : len(users)-suffix] {
		seen[u.Name] = false
	}
	for i := range users {
		u, before := &users[i], len(c.errs)
		repeated, isChanged := seen[u.Name]
		if want := AccountFault(u.Name); want != "" {
			c.bad(".name", u.Name, want)
		} else if repeated {
			c.bad(".name", u.Name, "a name no other user has")
		}
		if isChanged {
			seen[u.Name] = true
			c.identity(".person", u.Person)
			hasNewKeys := len(u.Keys) > 0 && !slices.Equal(u.Keys, storedKeys[u.Name])
			lacksKeys := len(u.Keys) == 0 && !keyless && !u.Link
			if hasNewKeys || lacksKeys {
				c.keys(".keys", u.Keys)
			}
		}
		for k := before; k < len(c.errs); k++ { // formatting the path of each account would take longer than its checks
			c.errs[k].Field = fmt.Sprintf("%s[%d]%s", field, i, c.errs[k].Field)
		}
	}
}

func (c *checker) keys(field string, keys []string) {
	if len(keys) == 0 {
		c.bad(field, "", "at least one ssh public key: there are no passwords")
	} else if len(keys) > KeysMax {
		c.bad(field, fmt.Sprintf("%d keys", len(keys)), fmt.Sprintf("at most %d", KeysMax))
		return
	}
	for i, k := range keys {
		if want := checkKey(k); want != "" {
			c.bad(fmt.Sprintf("%s[%d]", field, i), showKey(k), want)
		}
	}
}
