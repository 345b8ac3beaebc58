package provider

import (
	"crypto/rand"
	"crypto/rsa"
	"errors"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"testing"

	"vcn/api"
)

func TestOnlyAnAcceptedACROfTheIDTokenLogsIn(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	const mfa = "https://refeds.org/profile/mfa"
	for name, c := range map[string]struct{ token, acr, logged string }{
		"the first value":  {token: `"acr":"` + mfa + `"`, acr: mfa},
		"the second value": {token: `"acr":"2"`, acr: "2"},
		"a number":         {token: `"acr":2`, acr: "2"},
		"a lower level":    {token: `"acr":"1"`, logged: `acr="\"1\""`},
		"a higher level":   {token: `"acr":"3"`, logged: `acr="\"3\""`},
		"the whole list":   {token: `"acr":"` + mfa + ` 2"`, logged: "subject=7"},
		"an array":         {token: `"acr":["2"]`, logged: `acr="[\"2\"]"`},
		"null":             {token: `"acr":null`, logged: "acr=null"},
		"only amr":         {token: `"amr":["mfa"]`, logged: `acr=absent amr="[\"mfa\"]"`},
	} {
		req := api.ProviderRequest{Secret: rand.Text(), Code: "c"}
		req.State = derive("state", req)
		var log strings.Builder
		issuer := stub(t, key, derive("nonce", req), c.token, `"acr":"2"`) // userinfo does not count
		claims, err := New(Config{Issuer: issuer, ClientID: "vcn", ACR: []string{mfa, "2"}, Log: slog.New(slog.NewTextHandler(&log, nil))}).Finish(t.Context(), req)
		p, _ := errors.AsType[*api.Problem](err)
		if refused := p != nil && p.Code == api.CodeForbidden; claims.ACR != c.acr || refused != (c.acr == "") {
			t.Errorf("%s: acr %q, %v; want %q", name, claims.ACR, err, c.acr)
		}
		if !strings.Contains(log.String(), c.logged) {
			t.Errorf("%s: the log lacks %s: %s", name, c.logged, &log)
		}
	}
}

func TestTheRequestHasACRValuesOnlyIfTheSiteDemandsSome(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	issuer := stub(t, key, "", "", "")
	for _, c := range []struct{ acr, want []string }{{nil, nil}, {[]string{"gold", "2"}, []string{"gold"}}} {
		address, err1 := New(Config{Issuer: issuer, ACR: c.acr}).Begin(t.Context(), api.ProviderRequest{})
		u, err2 := url.Parse(address)
		if err := errors.Join(err1, err2); err != nil || !slices.Equal(u.Query()["acr_values"], c.want) {
			t.Errorf("%q: %s, %v", c.acr, address, err)
		}
	}
}
