package provider

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"vcn/api"
	"vcn/fsm"
)

const (
	stepTimeMax    = 10 * time.Second // of all requests of one step; clients wait 20 s for an answer
	connectionsMax = 64
)

// Config is what New needs.
type Config struct {
	Issuer, ClientID, ClientSecret string
	Scopes                         []string // beside openid, profile and email
	GroupsClaim                    string
	OperatorGroups                 []string
	GroupsFor                      time.Duration // zero: the default
	TrustedMailDomains             []string
	SkipUserinfo                   bool
	ACR                            []string       // a login needs one of these; empty: any login counts
	Roots                          *x509.CertPool // nil: the system's
	Log                            *slog.Logger
}

// Client logs people in at one provider. Many goroutines may use it. Its errors are *api.Problem.
type Client struct {
	cfg   Config
	http  *http.Client
	found atomic.Pointer[oidc.Provider]
}

// New returns a client. It asks nothing of the provider.
func New(cfg Config) *Client {
	return &Client{cfg: cfg, http: &http.Client{Timeout: stepTimeMax, Transport: &http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: &tls.Config{RootCAs: cfg.Roots},
		MaxConnsPerHost: connectionsMax, IdleConnTimeout: 30 * time.Second,
	}}}
}

// Begin returns the address at which a browser logs in.
func (c *Client) Begin(ctx context.Context, r api.ProviderRequest) (string, error) {
	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, c.http), stepTimeMax)
	defer cancel()
	p, err := c.discover(ctx)
	if err != nil {
		return "", c.failure(err)
	}
	options := []oauth2.AuthCodeOption{oidc.Nonce(derive("nonce", r)), oauth2.S256ChallengeOption(derive("verifier", r))}
	if len(c.cfg.ACR) > 0 { // given several values, Keycloak takes the lowest, and one that it does not know counts as none
		options = append(options, oauth2.SetAuthURLParam("acr_values", c.cfg.ACR[0]))
	}
	return c.flow(p, r).AuthCodeURL(derive("state", r), options...), nil
}

// Finish returns who has logged in. With the refusal of a login without a second factor it returns whose that was.
func (c *Client) Finish(ctx context.Context, r api.ProviderRequest) (fsm.Claims, error) {
	if r.State != derive("state", r) {
		return fsm.Claims{}, refusal("this login was not begun in this browser, or a later one has replaced it")
	}
	ctx, cancel := context.WithTimeout(oidc.ClientContext(ctx, c.http), stepTimeMax)
	defer cancel()
	claims, err := c.finish(ctx, r)
	if err != nil {
		return claims, c.failure(err)
	}
	return claims, nil
}

func (c *Client) finish(ctx context.Context, r api.ProviderRequest) (none fsm.Claims, err error) {
	p, err := c.discover(ctx)
	if err != nil {
		return none, err
	}
	token, err := c.flow(p, r).Exchange(ctx, r.Code, oauth2.VerifierOption(derive("verifier", r)))
	if err != nil {
		return none, fmt.Errorf("exchange the code: %w", err)
	}
	text, _ := token.Extra("id_token").(string)
	id, err := p.Verifier(&oidc.Config{ClientID: c.cfg.ClientID}).Verify(ctx, text)
	if err != nil {
		return none, fmt.Errorf("verify the ID token: %w", err)
	}
	if id.Nonce != derive("nonce", r) {
		return none, refusal("the provider's answer is for another login")
	}
	out := person{Claims: fsm.Claims{Issuer: c.cfg.Issuer, Subject: id.Subject, GroupsFor: c.cfg.GroupsFor}}
	if out.ACR, err = c.checkACR(id); err != nil {
		return fsm.Claims{Issuer: out.Issuer, Subject: out.Subject}, err
	}
	if err := readClaims(&out, id.Claims, c.cfg.GroupsClaim); err != nil {
		return none, fmt.Errorf("read the ID token: %w", err)
	}
	// Some providers tell groups here alone. A login without them would take the person's roles away.
	if p.UserInfoEndpoint() != "" && !c.cfg.SkipUserinfo {
		info, err := p.UserInfo(ctx, oauth2.StaticTokenSource(token))
		if err != nil {
			return none, fmt.Errorf("ask for userinfo (AD FS needs login.provider.skipUserinfo): %w", err)
		}
		if info.Subject != id.Subject {
			return none, refusal("the provider's answers are about two people")
		}
		if err := readClaims(&out, info.Claims, c.cfg.GroupsClaim); err != nil {
			return none, fmt.Errorf("read userinfo: %w", err)
		}
	}
	out.Operator = slices.ContainsFunc(out.Groups, func(g string) bool { return slices.Contains(c.cfg.OperatorGroups, g) })
	if _, domain, _ := strings.Cut(out.Mail, "@"); !out.mailDenied && slices.Contains(c.cfg.TrustedMailDomains, strings.ToLower(domain)) {
		out.MailVerified = true
	}
	if out.GroupsWithheld = out.GroupsWithheld && len(out.Groups) == 0; out.GroupsWithheld {
		c.cfg.Log.Warn("the provider has withheld a person's groups, so they give no role", "subject", out.Subject,
			"next", "let it send only the groups that are assigned to vcn, or use app roles and login.provider.groupsClaim: roles")
	}
	return out.Claims, nil
}

// discover returns the provider's description. It asks until it has had an answer once.
func (c *Client) discover(ctx context.Context) (*oidc.Provider, error) {
	if p := c.found.Load(); p != nil {
		return p, nil
	}
	p, err := oidc.NewProvider(ctx, c.cfg.Issuer)
	if err != nil {
		return nil, fmt.Errorf("discover the provider: %w", err)
	}
	c.found.Store(p)
	return p, nil
}

func (c *Client) flow(p *oidc.Provider, r api.ProviderRequest) *oauth2.Config {
	return &oauth2.Config{ClientID: c.cfg.ClientID, ClientSecret: c.cfg.ClientSecret, Endpoint: p.Endpoint(), RedirectURL: r.Origin + api.PageCallback,
		Scopes: append([]string{oidc.ScopeOpenID, "profile", "email"}, c.cfg.Scopes...)}
}

// derive returns one of the values of a login. None of them tells another, or the secret.
func derive(purpose string, r api.ProviderRequest) string {
	sum := sha256.Sum256([]byte(purpose + " " + r.Secret))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

func refusal(detail string) *api.Problem {
	return &api.Problem{Status: http.StatusUnauthorized, Code: api.CodeUnauthorized, Detail: detail, Next: "log in again"}
}

// failure returns what anybody may read of an error. The cause goes to the log.
func (c *Client) failure(err error) error {
	if p, ok := errors.AsType[*api.Problem](err); ok {
		return p
	}
	if e, ok := errors.AsType[*oauth2.RetrieveError](err); ok && e.ErrorCode == "invalid_grant" {
		return refusal("the provider does not take this login any more: it was used, or it is too old")
	}
	c.cfg.Log.Warn("login at the provider failed", "issuer", c.cfg.Issuer, "err", err)
	// 503 would tell clients to try the other hosts, which all ask the leader.
	return &api.Problem{Status: http.StatusFailedDependency, Code: api.CodeConflict, Detail: "the provider " + c.cfg.Issuer + " does not answer as it should",
		Next: "try again later; the operator finds the cause in the leader's log (journalctl -u vcnd)"}
}
