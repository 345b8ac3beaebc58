package provider

import (
	"crypto/rand"
	"crypto/rsa"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"vcn/api"
)

// stub serves a provider that adds claims to its ID token and to userinfo. Without any, userinfo answers 401.
func stub(t *testing.T, key *rsa.PrivateKey, nonce, token, userinfo string) (issuer string) {
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "k", Algorithm: oidc.RS256}}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch self := "http://" + r.Host; r.URL.Path {
		case "/keys":
			keys.ServeHTTP(w, r)
		case "/token":
			claims := fmt.Sprintf(`{"iss":%q,"aud":"vcn","sub":"7","exp":%d,"nonce":%q,%s}`, self, time.Now().Add(time.Hour).Unix(), nonce, token)
			fmt.Fprintf(w, `{"access_token":"a","id_token":%q}`, oidctest.SignIDToken(key, "k", oidc.RS256, claims))
		case "/userinfo":
			if userinfo == "" {
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprintf(w, `{"sub":"7",%s}`, userinfo)
		default:
			fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":"%[1]s/keys","token_endpoint":"%[1]s/token","userinfo_endpoint":"%[1]s/userinfo"}`, self)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func TestLoginsWorkWithWhatCommonProvidersSend(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	const trusted, foreign = `"email":"a@Uni.example"`, `"email":"a@not-uni.example"`
	type outcome struct {
		name                                  string
		verified, operator, withheld, refused bool
	}
	for name, c := range map[string]struct {
		token, userinfo string
		skip            bool
		want            outcome
	}{
		"Entra ID verifies":     {foreign + `,"xms_edov":true`, foreign, false, outcome{verified: true}},
		"Entra ID denies":       {trusted + `,"xms_edov":false`, trusted, false, outcome{}},
		"Entra ID, many groups": {`"_claim_names":{"groups":"src1"},"_claim_sources":{"src1":{"endpoint":"https://graph.example"}}`, foreign, false, outcome{withheld: true}},
		"Entra ID, hasgroups":   {`"hasgroups":true`, foreign, false, outcome{withheld: true}},
		"CILogon":               {`"given_name":"Ana","family_name":"Lind"`, trusted, false, outcome{name: "Ana Lind", verified: true}},
		"CILogon, other domain": {foreign, foreign, false, outcome{}},
		"Keycloak":              {`"groups":["/staff"]`, trusted + `,"email_verified":false`, false, outcome{operator: true}},
		"AD FS":                 {`"upn":"ana@uni.example",` + trusted, "", true, outcome{name: "ana@uni.example", verified: true}},
		"userinfo fails":        {trusted, "", false, outcome{refused: true}},
	} {
		req := api.ProviderRequest{Secret: rand.Text(), Code: "c"}
		req.State = derive("state", req)
		p, err := New(Config{Issuer: stub(t, key, derive("nonce", req), c.token, c.userinfo), ClientID: "vcn", GroupsClaim: "groups", OperatorGroups: []string{"/staff"},
			TrustedMailDomains: []string{"uni.example"}, SkipUserinfo: c.skip, Log: slog.New(slog.DiscardHandler)}).Finish(t.Context(), req)
		if got := (outcome{p.Name, p.MailVerified, p.Operator, p.GroupsWithheld, err != nil}); got != c.want {
			t.Errorf("%s: %+v (%v), want %+v", name, got, err, c.want)
		}
	}
}
