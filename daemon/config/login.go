package config

import (
	"fmt"
	"net/netip"
	"net/url"
	"path/filepath"
	"reflect"
	"strings"
	"time"
	"unicode"

	"vcn/api"
)

const acrBytesMax = 200

// Login is how people log in. It is the same on every host, as any may lead.
type Login struct {
	// Contact is whom people without a project shall ask, such as hpc@example.org; default: a
	// project's manager or the operator.
	Contact string `json:"contact,omitempty"`
	// SessionFor is how long a login lasts, 5m-365d; default: 24h at the provider, and 90d by an invitation.
	SessionFor string   `json:"sessionFor,omitempty"`
	Provider   Provider `json:"provider,omitempty,omitzero"` // the site's OpenID Connect provider
}

// Provider is the site's OpenID Connect provider.
type Provider struct {
	// Issuer is the provider's address, exactly as its tokens have it; default: none, and people come by invitations.
	Issuer   string `json:"issuer,omitempty"`
	Name     string `json:"name,omitempty"`     // what the page of the login calls it; default: the issuer's host
	ClientID string `json:"clientID,omitempty"` // vcn's name at the provider; needed with issuer
	// ClientSecretFile is the file with the client's secret; default: vcn is a public client.
	ClientSecretFile string   `json:"clientSecretFile,omitempty"`
	CAFile           string   `json:"caFile,omitempty"` // CA certificates of the provider in PEM; default: the system's
	Scopes           []string `json:"scopes,omitempty"` // scopes beside openid, profile and email, such as groups; default: none
	// GroupsClaim is the claim with a person's groups, or a path such as realm_access.roles; default groups.
	GroupsClaim    string   `json:"groupsClaim,omitempty"`
	OperatorGroups []string `json:"operatorGroups,omitempty"` // groups whose people are operators; default: none
	// HelpdeskGroups are the groups whose people read the state of the whole site and enlarge homes; default: none.
	HelpdeskGroups []string `json:"helpdeskGroups,omitempty"`
	// GroupsFor is how long groups give roles after a person's last login, 1h-365d, and at least as long as that login; default 90d.
	GroupsFor string `json:"groupsFor,omitempty"`
	// TrustedMailDomains are the domains whose addresses count as verified if the provider does not say whether they are; default: none.
	TrustedMailDomains []string `json:"trustedMailDomains,omitempty"`
	SkipUserinfo       bool     `json:"skipUserinfo,omitempty"` // true reads the ID token alone, as AD FS needs it; default false
	// ACR lists the values of the claim acr that stand for a login with a second factor, such as
	// https://refeds.org/profile/mfa. A login at the provider needs one of them, and vcn asks for the first; default: none, and any login counts.
	ACR []string `json:"acr,omitempty"`
}

// checkLogin checks what needs neither a file nor the provider.
func (c *Config) checkLogin(bad func(field string, value any, want string)) {
	if d, err := api.ParseDuration(c.Login.SessionFor); c.Login.SessionFor != "" && (err != nil || d < 5*time.Minute || d > 365*24*time.Hour) {
		bad("login.sessionFor", c.Login.SessionFor, "5m to 365d")
	}
	p := c.Login.Provider
	if reflect.ValueOf(p).IsZero() {
		return
	}
	if !safeIssuer(p.Issuer) {
		bad("login.provider.issuer", p.Issuer, "an address such as https://login.example.org/realms/staff")
	}
	if d, err := api.ParseDuration(p.GroupsFor); p.GroupsFor != "" && (err != nil || d < time.Hour || d > 365*24*time.Hour) {
		bad("login.provider.groupsFor", p.GroupsFor, "1h to 365d")
	}
	for _, domain := range p.TrustedMailDomains {
		if strings.Trim(domain, "abcdefghijklmnopqrstuvwxyz0123456789.-") != "" || domain != strings.Trim(domain, ".") || domain == "" {
			bad("login.provider.trustedMailDomains", domain, "what follows the @, in small letters, such as example.org; name each subdomain")
		}
	}
	for _, acr := range p.ACR {
		if acr == "" || len(acr) > acrBytesMax || strings.ContainsFunc(acr, unicode.IsSpace) {
			bad("login.provider.acr", acr, fmt.Sprintf("1-%d characters without spaces in each entry of the list, such as https://refeds.org/profile/mfa", acrBytesMax))
		}
	}
	if p.ClientID == "" {
		bad("login.provider.clientID", "", "the name under which the provider knows vcn")
	}
	for _, f := range [][2]string{{"login.provider.clientSecretFile", p.ClientSecretFile}, {"login.provider.caFile", p.CAFile}} {
		if f[1] != "" && !filepath.IsAbs(f[1]) {
			bad(f[0], f[1], "an absolute path")
		}
	}
}

// safeIssuer reports whether an issuer is reached over TLS, or without leaving the host.
func safeIssuer(issuer string) bool {
	u, err := url.Parse(issuer)
	if err != nil || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return false
	}
	addr, _ := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" || u.Scheme == "http" && (addr.IsLoopback() || u.Hostname() == "localhost")
}
