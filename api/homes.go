package api

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"
	"time"
	"unicode"
)

// IdentitySizeMax bounds each part of an [Identity], in bytes.
const IdentitySizeMax = 254

// Identity is what a list of people says of the owner of an account. It tells this person from a
// namesake on a later list.
type Identity struct {
	Name   string `json:"name,omitempty" doc:"as people write it"`
	Login  string `json:"login,omitempty" doc:"as the list has it"`
	Mail   string `json:"mail,omitempty" doc:"address"`
	Number string `json:"number,omitempty" doc:"such as a student number"`
}

// Home says whose the files of an account are. They outlive the account.
type Home struct {
	Account string   `json:"account"`
	Admin   bool     `json:"admin,omitempty"`
	Person  Identity `json:"person,omitzero" doc:"none: the account was not made from a list, or by a version that did not record this"`
	Member  string   `json:"member,omitempty" doc:"id of the member who had the account first. It stays when person is erased"`
	Keys    []string `json:"keys,omitempty" doc:"fingerprints of the ssh keys that the account had last"`

	PersonUntil time.Time `json:"personUntil,omitzero" doc:"when a data volume erases person, unless a cluster has the account again before"`
	Erased      bool      `json:"erased,omitempty" doc:"person was erased. A list gives the home only to a row with its login or its key"`
}

// Home returns the record of an account's home.
func (u User) Home() Home {
	h := Home{Account: u.Name, Admin: u.Admin, Person: u.Person, Member: u.Member}
	for _, k := range u.Keys {
		h.Keys = append(h.Keys, KeyFingerprint(k))
	}
	return h
}

// KeyFingerprint returns the fingerprint of a line of authorized_keys, as ssh shows it. It is empty
// if the line has no key.
func KeyFingerprint(line string) string {
	key, err := base64.StdEncoding.DecodeString(KeyBlob(line))
	if err != nil || len(key) == 0 {
		return ""
	}
	sum := sha256.Sum256(key)
	return "SHA256:" + base64.RawStdEncoding.EncodeToString(sum[:])
}

// KeyWithoutComment returns a line of authorized_keys up to the end of its key. Any other text stays as it is.
func KeyWithoutComment(line string) string {
	blob := KeyBlob(line)
	if before, _, found := strings.Cut(line, blob); found && blob != "" {
		return before + blob
	}
	return line
}

func (c *checker) identity(field string, p Identity) {
	for _, part := range [][2]string{{"name", p.Name}, {"login", p.Login}, {"mail", p.Mail}, {"number", p.Number}} {
		if len(part[1]) > IdentitySizeMax || strings.ContainsFunc(part[1], unicode.IsControl) {
			c.bad(field+"."+part[0], part[1], fmt.Sprintf("one line of at most %d bytes", IdentitySizeMax))
		}
	}
}
