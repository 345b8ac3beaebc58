package config

import (
	"strings"
	"testing"
)

func TestLoginIsCheckedWithoutTheProvider(t *testing.T) {
	for want, login := range map[string]Login{
		"": {Provider: Provider{Issuer: "https://login.example.org", ClientID: "vcn"}},
		"login.provider.groupsFor login.provider.trustedMailDomains": {Provider: Provider{Issuer: "https://login.example.org", ClientID: "vcn", GroupsFor: "1m", TrustedMailDomains: []string{"example.org", "*.example.org"}}},

		"login.sessionFor":                {SessionFor: "1m"},
		"login.provider.issuer":           {Provider: Provider{Issuer: "http://login.example.org", ClientID: "vcn"}},
		"login.provider.acr":              {Provider: Provider{Issuer: "https://login.example.org", ClientID: "vcn", ACR: []string{"2", "gold silver"}}},
		"login.provider.clientID":         {Provider: Provider{Issuer: "http://127.0.0.1:9998"}},
		"login.provider.clientSecretFile": {Provider: Provider{Issuer: "https://login.example.org", ClientID: "vcn", ClientSecretFile: "secret"}},
	} {
		var bad []string
		(&Config{Login: login}).checkLogin(func(field string, _ any, _ string) { bad = append(bad, field) })
		if got := strings.Join(bad, " "); got != want {
			t.Errorf("%+v: wrong are %q, want %q", login, got, want)
		}
	}
}
