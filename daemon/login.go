package daemon

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/httpapi"
	"vcn/daemon/provider"
)

// openLogin reads the files that the configuration names. It asks nothing of the provider.
func openLogin(l config.Login, log *slog.Logger) (out httpapi.Login, err error) {
	out.Contact = l.Contact
	if l.SessionFor != "" {
		if out.SessionLife, err = api.ParseDuration(l.SessionFor); err != nil {
			return out, fmt.Errorf("read login.sessionFor: %w", err)
		}
	}
	p := l.Provider
	if p.Issuer == "" {
		return out, nil
	}
	c := provider.Config{Issuer: p.Issuer, ClientID: p.ClientID, Scopes: p.Scopes, GroupsClaim: cmp.Or(p.GroupsClaim, "groups"), OperatorGroups: p.OperatorGroups,
		TrustedMailDomains: p.TrustedMailDomains, SkipUserinfo: p.SkipUserinfo, ACR: p.ACR, Log: log}
	if p.GroupsFor != "" {
		if c.GroupsFor, err = api.ParseDuration(p.GroupsFor); err != nil {
			return out, fmt.Errorf("read login.provider.groupsFor: %w", err)
		}
	}
	if p.ClientSecretFile != "" {
		secret, err := os.ReadFile(p.ClientSecretFile)
		if err != nil {
			return out, fmt.Errorf("read login.provider.clientSecretFile: %w", err)
		}
		c.ClientSecret = strings.TrimSpace(string(secret))
	}
	if p.CAFile != "" {
		pem, err := os.ReadFile(p.CAFile)
		if err != nil {
			return out, fmt.Errorf("read login.provider.caFile: %w", err)
		}
		if c.Roots = x509.NewCertPool(); !c.Roots.AppendCertsFromPEM(pem) {
			return out, fmt.Errorf("read login.provider.caFile: %s has no certificate in PEM", p.CAFile)
		}
	}
	_, rest, _ := strings.Cut(p.Issuer, "://")
	host, _, _ := strings.Cut(rest, "/")
	out.Provider, out.ProviderName = provider.New(c), cmp.Or(p.Name, host)
	out.ACR, out.HelpdeskGroups = p.ACR, p.HelpdeskGroups
	return out, nil
}
