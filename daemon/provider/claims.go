package provider

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"vcn/fsm"
)

// object is a JSON object whose members are not read yet.
type object map[string]json.RawMessage

// person is what the provider has said so far.
type person struct {
	fsm.Claims
	mailDenied bool // it has called an address unverified
}

// readClaims adds what an ID token or userinfo says to what is known of a person.
func readClaims(to *person, decode func(any) error, groupsClaim string) error {
	var all object
	if err := decode(&all); err != nil {
		return err
	}
	// CILogon may send only the parts of a name, and AD FS only upn.
	to.Name = cmp.Or(all.text("name"), to.Name, strings.TrimSpace(all.text("given_name")+" "+all.text("family_name")), all.text("preferred_username"), all.text("upn"))
	// xms_edov is Entra ID's word for it. A provider that says neither may let people enter any address.
	said := cmp.Or(string(all["email_verified"]), string(all["xms_edov"]))
	if verified, err := strconv.ParseBool(strings.Trim(said, `"`)); err == nil && !verified {
		to.mailDenied = true
	} else {
		mail := cmp.Or(all.text("email"), to.Mail)
		to.MailVerified = to.MailVerified && mail == to.Mail || all.text("email") != "" && verified
		to.Mail = mail
	}
	// Entra ID sends one of these in place of too many groups.
	to.GroupsWithheld = to.GroupsWithheld || all.find("_claim_names."+groupsClaim) != nil || all["has"+groupsClaim] != nil
	raw := all.find(groupsClaim)
	var groups []string
	if len(raw) > 0 && raw[0] == '"' { // some providers send a single group without a list
		raw = slices.Concat([]byte("["), raw, []byte("]"))
	}
	if len(raw) > 0 && json.Unmarshal(raw, &groups) != nil {
		return fmt.Errorf("the claim %s is %.80s: want a list of texts", groupsClaim, raw)
	}
	to.Groups = slices.Compact(slices.Sorted(slices.Values(append(to.Groups, groups...))))
	return nil
}

// text returns a member as one line, or "" if it is no text. People choose their own names.
func (o object) text(name string) string {
	var s string
	if json.Unmarshal(o[name], &s) != nil {
		return ""
	}
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}

// find returns the member of a name, or else that of a path such as realm_access.roles.
func (o object) find(name string) json.RawMessage {
	if raw, ok := o[name]; ok {
		return raw
	}
	var inner object
	if head, rest, ok := strings.Cut(name, "."); ok && json.Unmarshal(o[head], &inner) == nil {
		return inner.find(rest)
	}
	return nil
}
