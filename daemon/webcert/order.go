package webcert

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/acme"
)

const orderTimeMax = 3 * time.Minute

// order gets a certificate with a new key from the ACME server.
func (k *Keeper) order(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, orderTimeMax)
	defer cancel()
	c, err := k.client()
	if err != nil {
		return err
	}
	defer c.HTTPClient.CloseIdleConnections()
	if err := k.register(ctx, c); err != nil {
		return fmt.Errorf("register at the ACME server: %w", err)
	}
	chain, err := k.resume(ctx, c)
	if chain == nil && err == nil {
		chain, err = k.place(ctx, c)
	}
	if err != nil {
		return err
	}
	r := k.kept()
	r.Chain, r.Key, r.Order, r.OrderKey = chainPEM(chain), r.OrderKey, "", ""
	cert, err := parse([]byte(r.Chain), []byte(r.Key))
	if err != nil {
		return fmt.Errorf("read the certificate of the ACME server: %w", err)
	}
	if !k.covers(cert) {
		return fmt.Errorf("the ACME server has sent a certificate for %v only", cert.Leaf.DNSNames)
	}
	k.use(cert)
	return k.keep(r)
}

// place makes a new order, and returns its chain. It keeps the order first, because some servers take longer to sign than one try lasts.
func (k *Keeper) place(ctx context.Context, c *acme.Client) ([][]byte, error) {
	order, err := c.AuthorizeOrder(ctx, acme.DomainIDs(k.cfg.ACME.Names...))
	if err != nil {
		return nil, fmt.Errorf("order by ACME: %w", err)
	}
	for _, url := range order.AuthzURLs {
		if err := k.prove(ctx, c, url); err != nil {
			return nil, fmt.Errorf("prove a name by ACME, on its port 443: %w", err)
		}
	}
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, err
	}
	r := k.kept()
	r.Order, r.OrderKey = order.URI, keyPEM
	_ = k.keep(r) // a full disk must not keep the certificate away; order reports it
	chain, err := finalize(ctx, c, order, k.cfg.ACME.Names, key)
	if err != nil {
		return nil, fmt.Errorf("fetch the certificate by ACME: %w", err)
	}
	return chain, nil
}

// resume returns the chain of the kept order. It returns nil if that order will never give a certificate of use.
func (k *Keeper) resume(ctx context.Context, c *acme.Client) ([][]byte, error) {
	r := k.kept()
	if r.Order == "" {
		return nil, nil
	}
	var chain [][]byte
	order, err := c.WaitOrder(ctx, r.Order)
	if err == nil && order.Status == acme.StatusValid {
		chain, err = c.FetchCert(ctx, order.CertURL, true)
	}
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("wait for the ACME server to sign: %w", err)
	}
	if cert, _ := parse([]byte(chainPEM(chain)), []byte(r.OrderKey)); !k.covers(cert) {
		return nil, nil
	}
	return chain, nil
}

// client returns a client with the account's key. A new key is on disk before the server learns of it.
func (k *Keeper) client() (*acme.Client, error) {
	r := k.kept()
	if r.AccountKey == "" {
		var err error
		if _, r.AccountKey, err = newKey(); err == nil {
			err = k.keep(r)
		}
		if err != nil {
			return nil, err
		}
	}
	block, _ := pem.Decode([]byte(r.AccountKey))
	if block == nil {
		return nil, fmt.Errorf("%s has no key of an account", k.cfg.File)
	}
	key, err := x509.ParseECPrivateKey(block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("read the account's key in %s: %w", k.cfg.File, err)
	}
	trust := &tls.Config{MinVersion: tls.VersionTLS12}
	if path := k.cfg.ACME.CAFile; path != "" {
		roots, err := os.ReadFile(path)
		if err != nil {
			return nil, fmt.Errorf("pages.acme.caFile: %w", err)
		}
		if trust.RootCAs = x509.NewCertPool(); !trust.RootCAs.AppendCertsFromPEM(roots) {
			return nil, fmt.Errorf("pages.acme.caFile: %q: want certificates in PEM", path)
		}
	}
	return &acme.Client{Key: key, DirectoryURL: k.cfg.ACME.Directory, UserAgent: "vcn",
		HTTPClient: &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust}}}, nil
}

// register makes the account unless the server knows it. An external binding may be good only once.
func (k *Keeper) register(ctx context.Context, c *acme.Client) error {
	if _, err := c.GetReg(ctx, ""); !errors.Is(err, acme.ErrNoAccount) {
		return err
	}
	a, account := k.cfg.ACME, &acme.Account{}
	if a.Mail != "" {
		account.Contact = []string{"mailto:" + a.Mail}
	}
	if a.EABKeyID != "" {
		text, err := os.ReadFile(a.EABKeyFile)
		if err != nil {
			return fmt.Errorf("pages.acme.eabKeyFile: %w", err)
		}
		key, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(strings.TrimSpace(string(text)), "="))
		if err != nil || len(key) == 0 {
			return fmt.Errorf("pages.acme.eabKeyFile: %q: want a file with the HMAC key in base64url, as the CA shows it", a.EABKeyFile)
		}
		account.ExternalAccountBinding = &acme.ExternalAccountBinding{KID: a.EABKeyID, Key: key}
	}
	if _, err := c.Register(ctx, account, acme.AcceptTOS); !errors.Is(err, acme.ErrAccountAlreadyExists) {
		return err
	}
	return nil
}

// prove passes the challenge for one name (RFC 8737), unless the server needs none.
func (k *Keeper) prove(ctx context.Context, c *acme.Client, url string) error {
	authz, err := c.GetAuthorization(ctx, url)
	if err != nil || authz.Status == acme.StatusValid {
		return err
	}
	i := slices.IndexFunc(authz.Challenges, func(c *acme.Challenge) bool { return c.Type == "tls-alpn-01" })
	if i < 0 && authz.Wildcard {
		return fmt.Errorf("the server wants *.%s proved by DNS, which vcnd cannot do: get files by another ACME client", authz.Identifier.Value)
	}
	if i < 0 {
		return fmt.Errorf("the server does not offer the challenge tls-alpn-01 for %s", authz.Identifier.Value)
	}
	key, keyPEM, err := newKey()
	if err != nil {
		return err
	}
	cert, err := c.TLSALPN01ChallengeCert(authz.Challenges[i].Token, authz.Identifier.Value, acme.WithKey(key))
	if err != nil {
		return err
	}
	if err := k.spreadAnswer(ctx, []byte(chainPEM(cert.Certificate)+keyPEM)); err != nil {
		return err
	}
	if _, err := c.Accept(ctx, authz.Challenges[i]); err != nil {
		return err
	}
	_, err = c.WaitAuthorization(ctx, url)
	return err
}

// finalize has the server sign, and returns the chain.
func finalize(ctx context.Context, c *acme.Client, order *acme.Order, names []string, key crypto.Signer) ([][]byte, error) {
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: names}, key)
	if err != nil {
		return nil, err
	}
	if _, err := c.WaitOrder(ctx, order.URI); err != nil {
		return nil, err
	}
	chain, _, err := c.CreateOrderCert(ctx, order.FinalizeURL, csr, true)
	if err == nil {
		return chain, nil
	}
	// The library waits at an address that servers need not name when they sign later.
	if done, again := c.WaitOrder(ctx, order.URI); again == nil && done.Status == acme.StatusValid {
		return c.FetchCert(ctx, done.CertURL, true)
	}
	return nil, err
}

func newKey() (key *ecdsa.PrivateKey, text string, err error) {
	if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, "", err
	}
	der, err := x509.MarshalECPrivateKey(key)
	return key, string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})), err
}

func chainPEM(chain [][]byte) string {
	var text []byte
	for _, der := range chain {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return string(text)
}
