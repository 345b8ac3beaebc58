package provider

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/coreos/go-oidc/v3/oidc"

	"vcn/api"
)

// checkACR returns the claim acr of an ID token, and refuses a token without a value that the site accepts.
// The request proves nothing: a provider may ignore acr_values, and a browser can remove them.
func (c *Client) checkACR(id *oidc.IDToken) (string, error) {
	var all object
	if err := id.Claims(&all); err != nil {
		return "", fmt.Errorf("read the ID token: %w", err)
	}
	acr := readACR(all["acr"])
	if len(c.cfg.ACR) == 0 || slices.Contains(c.cfg.ACR, acr) {
		return acr, nil
	}
	c.cfg.Log.Warn("login refused: the ID token has no value of login.provider.acr", "subject", id.Subject,
		"acr", describeClaim(all["acr"]), "amr", describeClaim(all["amr"]), "accepted", c.cfg.ACR)
	return "", &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden,
		Detail: "this site needs a login with a second factor, and the identity provider has not confirmed one",
		Next:   "log in again, and use your second factor. If you have none, set one up at the identity provider first. If you have used it, tell the operator"}
}

// readACR returns the claim as a text, or "" if it is neither a text nor a number.
func readACR(claim json.RawMessage) string {
	var text string
	if json.Unmarshal(claim, &text) == nil {
		return text
	}
	var level json.Number
	if json.Unmarshal(claim, &level) == nil {
		return level.String()
	}
	return ""
}

// describeClaim returns a claim for the log.
func describeClaim(claim json.RawMessage) string {
	return fmt.Sprintf("%.200s", cmp.Or(string(claim), "absent"))
}
