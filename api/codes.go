package api

import (
	"fmt"
	"strings"
	"time"
)

// CodesRequest asks for one-time codes, with which people set the ssh keys of accounts that a
// cluster does not have yet.
type CodesRequest struct {
	Accounts []CodeAccount `json:"accounts" doc:"one for each person, 1-1100"`
}

// CodeAccount is an account that comes to be when its owner sets a key.
type CodeAccount struct {
	Name  string `json:"name" doc:"1-31 of a-z, 0-9, '_' and '-', starting with a letter; no account of the system or of the cluster"`
	Admin bool   `json:"admin,omitempty" doc:"may use sudo on the nodes"`
	// Person becomes that of the account.
	Person Identity `json:"person,omitzero" doc:"whose account it is; a list of people sets it"`
}

// KeyCode lets one person set the key of one account, once.
type KeyCode struct {
	Account string    `json:"account"`
	Admin   bool      `json:"admin,omitempty"`
	Person  Identity  `json:"person,omitzero"`
	Code    string    `json:"code,omitempty" doc:"only in the answer that makes it; a bearer token for PUT /v1/key, and for nothing else"`
	Expires time.Time `json:"expires" doc:"when the slot ends, wherever it moves to"`
}

// KeyRequest sets the keys of the account that a code is for.
type KeyRequest struct {
	Keys []string `json:"keys" doc:"ssh public keys, as in authorized_keys, 1-50"`
}

// KeyAnswer says where the account is.
type KeyAnswer struct {
	Cluster       string    `json:"cluster"`
	Account       string    `json:"account"`
	Start         time.Time `json:"start"`
	End           time.Time `json:"end"`
	Address       string    `json:"address,omitempty" doc:"of the frontend, once it runs"`
	HostKey       string    `json:"hostKey,omitempty" doc:"the frontend's ssh public host key, once it runs"`
	BehindNAT     bool      `json:"behindNat,omitempty" doc:"the frontend has no address that plain ssh can reach"`
	Config        string    `json:"config,omitempty" enum:"current,updating,failed,deferred" doc:"whether the frontend has the account, as of a node; the answer waits some seconds for that"`
	ConfigMessage string    `json:"configMessage,omitempty" doc:"why it lacks the account"`
}

// CodeID returns the id of the token that is an account's code.
func CodeID(reservation, account string) string { return reservation + "_" + account }

// SplitCodeID returns the reservation and the account of a code, by its token's id.
func SplitCodeID(id string) (reservation, account string) {
	reservation, account, _ = strings.Cut(id, "_") // ids of reservations have none
	return reservation, account
}

// Validate checks a request for codes.
func (r CodesRequest) Validate() []FieldError {
	var c checker
	c.number("accounts", len(r.Accounts), 1, AccountsMax)
	seen := map[string]bool{}
	for i, a := range r.Accounts {
		at := fmt.Sprintf("accounts[%d].name", i)
		if want := AccountFault(a.Name); want != "" {
			c.bad(at, a.Name, want)
		} else if seen[a.Name] {
			c.bad(at, a.Name, "each account once")
		}
		seen[a.Name] = true
		c.identity(fmt.Sprintf("accounts[%d].person", i), a.Person)
	}
	return c.errs
}

// Validate checks the keys that somebody sets.
func (r KeyRequest) Validate() []FieldError {
	var c checker
	c.keys("keys", r.Keys)
	return c.errs
}
