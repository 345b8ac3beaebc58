package provider

import (
	"encoding/json"
	"fmt"
	"testing"
)

func TestClaimsAreReadAsProvidersWriteThem(t *testing.T) {
	for _, c := range []struct{ claim, text, want string }{
		{"groups", `{"groups":["b","a","b"],"name":"Ana\n\u001bA","email":"a@example.org"}`, "Ana A|a@example.org|[a b]"},
		{"groups", `{"groups":"a","preferred_username":"ana","email":"a@example.org","email_verified":false}`, "ana||[a]"},
		{"groups", `{"groups":null,"name":7}`, "||[]"},
		{"realm_access.roles", `{"realm_access":{"roles":["a"]},"groups":["b"]}`, "||[a]"},
		{"https://example.org/groups", `{"https://example.org/groups":["a"]}`, "||[a]"},
		{"groups", `{"groups":{"a":1}}`, `the claim groups is {"a":1}: want a list of texts`},
	} {
		var p person
		err := readClaims(&p, func(v any) error { return json.Unmarshal([]byte(c.text), v) }, c.claim)
		got := fmt.Sprintf("%s|%s|%v", p.Name, p.Mail, p.Groups)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.text, got, c.want)
		}
	}
}

func TestAnAddressIsVerifiedOnlyIfTheProviderSaysSoOfIt(t *testing.T) {
	const verified = `{"email":"a@example.org","email_verified":true}`
	for _, c := range []struct {
		token, userinfo string
		want            bool
	}{
		{verified, `{}`, true},
		{`{}`, `{"email":"a@example.org","email_verified":"true"}`, true},
		{`{"email":"a@example.org"}`, `{"email_verified":true}`, false},
		{verified, `{"email":"b@example.org"}`, false},
	} {
		var p person
		for _, text := range []string{c.token, c.userinfo} {
			if err := readClaims(&p, func(v any) error { return json.Unmarshal([]byte(text), v) }, "groups"); err != nil {
				t.Fatal(err)
			}
		}
		if p.MailVerified != c.want {
			t.Errorf("%s and %s: %+v", c.token, c.userinfo, p)
		}
	}
}
