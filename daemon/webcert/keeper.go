package webcert

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/acme"

	"vcn/daemon/config"
	"vcn/internal/pause"
)

const (
	readEvery = 5 * time.Second
	// warnBefore is how long before its end a certificate is warned of, or a quarter of its life if that is less.
	warnBefore = 14 * 24 * time.Hour
	// extensionResumes is psk_key_exchange_modes of RFC 8446.
	extensionResumes = 45
)

// Config is what New needs.
type Config struct {
	config.Pages
	// The rest is for ACME.
	File       string // keeps the account and the certificate
	HostID     string
	Peers      func() []Peer                  // the other living hosts that use ACME
	HTTPClient func(host string) *http.Client // reaches only the host with this id
	Log        *slog.Logger
}

// Keeper holds the pages' certificate. Without one in the configuration it does nothing.
type Keeper struct {
	cfg   Config
	tries attempts // only Run uses it

	mu      sync.Mutex
	cert    *tls.Certificate // the last good one, or nil
	failed  error            // why it is not the newest
	record  record
	answers map[string]answer // by name
}

// New reads the certificate that is on disk. One that is missing or broken is a warning, and no reason
// to keep a host from starting.
func New(cfg Config) *Keeper {
	k := &Keeper{cfg: cfg, answers: map[string]answer{}}
	switch {
	case cfg.CertFile != "":
		k.report(k.readFiles())
	case k.Wish() != "":
		k.report(k.load())
	}
	return k
}

// Run keeps the certificate fresh until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	switch {
	case k.cfg.CertFile != "":
		for pause.For(ctx, readEvery) {
			k.report(k.readFiles())
		}
	case k.Wish() != "":
		// The first pause lets gossip find the other hosts.
		for wait := askEvery; pause.For(ctx, wait); {
			wait = k.renew(ctx, time.Now())
		}
	}
	return nil
}

// readFiles takes the operator's files into use if they are good.
func (k *Keeper) readFiles() error {
	chain, err1 := os.ReadFile(k.cfg.CertFile)
	key, err2 := os.ReadFile(k.cfg.KeyFile)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	cert, err := parse(chain, key)
	if err != nil {
		return fmt.Errorf("%s and %s: %w", k.cfg.CertFile, k.cfg.KeyFile, err)
	}
	if now := time.Now(); k.current() != nil && (now.Before(cert.Leaf.NotBefore) || now.After(cert.Leaf.NotAfter)) {
		return fmt.Errorf("%s is valid only from %s until %s", k.cfg.CertFile, utc(cert.Leaf.NotBefore), utc(cert.Leaf.NotAfter))
	}
	k.use(cert)
	return nil
}

// parse is tls.X509KeyPair, which alone would take a chain that breaks off.
func parse(chain, key []byte) (*tls.Certificate, error) {
	cert, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return nil, err
	}
	rest := chain
	for block := new(pem.Block); block != nil; {
		block, rest = pem.Decode(rest)
	}
	if bytes.Contains(rest, []byte("-")) || bytes.Count(chain, []byte("-----BEGIN CERTIFICATE")) != len(cert.Certificate) {
		return nil, errors.New("the chain of certificates breaks off")
	}
	if _, err := x509.ParseCertificates(slices.Concat(cert.Certificate...)); err != nil {
		return nil, err
	}
	if len(cert.Leaf.DNSNames) == 0 {
		return nil, errors.New("the certificate has no DNS name")
	}
	return &cert, nil
}

func (k *Keeper) current() *tls.Certificate {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.cert
}

func (k *Keeper) use(cert *tls.Certificate) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.cert == nil || !k.cert.Leaf.Equal(cert.Leaf) {
		k.cfg.Log.Info("the pages have a new certificate", "names", cert.Leaf.DNSNames, "ends", cert.Leaf.NotAfter)
	}
	k.cert = cert
}

// report notes how the last attempt to get a certificate has ended.
func (k *Keeper) report(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil && (k.failed == nil || k.failed.Error() != err.Error()) {
		k.cfg.Log.Warn("cannot get the certificate of the pages", "err", err)
	}
	k.failed = err
}

// Warning says in one line what is wrong with the certificate; else it is empty.
func (k *Keeper) Warning() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	var state string
	switch {
	case k.cert != nil:
		leaf := k.cert.Leaf
		left := time.Until(leaf.NotAfter)
		if k.failed == nil && left > min(warnBefore, leaf.NotAfter.Sub(leaf.NotBefore)/4) {
			return k.appsWarning(leaf)
		}
		state = "the certificate of the pages ends at " + utc(leaf.NotAfter)
		if left < 0 {
			state = "the certificate of the pages ended at " + utc(leaf.NotAfter)
		}
	case k.cfg.CertFile == "" && k.Wish() == "":
		return ""
	default:
		state = "the pages have no certificate that browsers trust"
	}
	switch {
	case k.failed != nil:
		return fmt.Sprintf("%s, and getting a new one fails: %.400s", state, strings.Join(strings.Fields(k.failed.Error()), " "))
	case k.cfg.CertFile != "":
		return state + "; put a new one into " + k.cfg.CertFile
	}
	return state + "; this host waits for one by ACME"
}

// appsWarning says that a certificate lacks the names of web applications; else it is empty.
func (k *Keeper) appsWarning(leaf *x509.Certificate) string {
	wildcard := "*." + k.cfg.AppsName()
	if k.cfg.Apps == "" || slices.ContainsFunc(leaf.DNSNames, func(n string) bool { return strings.EqualFold(n, wildcard) }) {
		return ""
	}
	return "the certificate of the pages lacks the name " + wildcard + ", so browsers warn of each web application; get one with that name, as docs/howto/login.md#a-domain-for-notebooks describes"
}

// TLSConfig returns the configuration of the API's listeners. hosts returns the host's own certificate.
func (k *Keeper) TLSConfig(hosts func(*tls.ClientHelloInfo) (*tls.Certificate, error)) *tls.Config {
	conf := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	if k.Wish() != "" {
		conf.NextProtos = append(conf.NextProtos, acme.ALPNProto)
	}
	conf.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if slices.Equal(hello.SupportedProtos, []string{acme.ALPNProto}) {
			return k.answerFor(hello.ServerName)
		}
		if cert := k.current(); cert != nil && !pinsHosts(hello) && cert.Leaf.VerifyHostname(hello.ServerName) == nil {
			return cert, nil
		}
		return hosts(hello)
	}
	return conf
}

// pinsHosts reports whether the client is api/client, of any release, which trusts the hosts' CA alone.
// It offers only TLS 1.3 and resumes no session. Browsers and curl offer TLS 1.2, or resumption, or both.
func pinsHosts(hello *tls.ClientHelloInfo) bool {
	return slices.Equal(hello.SupportedVersions, []uint16{tls.VersionTLS13}) && !slices.Contains(hello.Extensions, extensionResumes)
}

func utc(t time.Time) string { return t.UTC().Format(time.RFC3339) }
