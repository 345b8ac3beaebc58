package client

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
)

const fetchTimeout = 10 * time.Second

// Fingerprint is the lower-hex SHA-256 of a certificate's DER, as tokens carry
// it of the cluster's CA.
func Fingerprint(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return hex.EncodeToString(sum[:])
}

// FetchCA gets the cluster's CA certificate, in PEM, from the chain that the
// host at addr (https://host:port or host:port) shows, and checks that it is
// the one whose SHA-256 (DER, lower hex) is fingerprint and that it signed the
// host's own certificate. Nothing is sent but the handshake: a token goes out
// only once the CA is pinned. A server that shows another CA is
// ErrWrongCluster. If that CA was retired, the result is the CA that it has
// handed over to.
func FetchCA(ctx context.Context, addr, fingerprint string) ([]byte, error) {
	return fetchCA(ctx, nil, addr, fingerprint)
}

// FetchAnyCA is FetchCA from the first of several hosts that can be reached. A host that is
// silent does not hold up the others. dial is as in Config.
func FetchAnyCA(ctx context.Context, dial Dial, addrs []string, fingerprint string) ([]byte, error) {
	type result struct {
		ca  []byte
		err error
	}
	var fetching sync.WaitGroup
	defer fetching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan result, len(addrs))
	last := result{err: fmt.Errorf("fetch CA: %w: no address is given", ErrUnavailable)}
	for started, ended := 0, 0; ended < len(addrs); {
		var next <-chan time.Time
		if started < len(addrs) {
			addr := addrs[started]
			fetching.Go(func() {
				ca, err := fetchCA(ctx, dial, addr, fingerprint)
				results <- result{ca, err}
			})
			started, next = started+1, time.After(headStart)
		}
		select {
		case <-next:
		case last = <-results:
			if ended++; !errors.Is(last.err, ErrUnavailable) {
				return last.ca, last.err
			}
		}
	}
	return nil, last.err
}

func fetchCA(ctx context.Context, dial Dial, addr, fingerprint string) ([]byte, error) {
	base, err := NormalizeHost(addr)
	if err != nil {
		return nil, fmt.Errorf("fetch CA: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	// Trust is decided below, by fingerprint.
	state, err := dial.handshake(ctx, base, &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true})
	if err != nil {
		return nil, fmt.Errorf("fetch CA: %w: %w", ErrUnavailable, &connectError{host: base, err: err})
	}
	return pickCA(state.PeerCertificates, strings.ToLower(strings.TrimSpace(fingerprint)), base)
}

func pickCA(chain []*x509.Certificate, fingerprint, host string) ([]byte, error) {
	for _, ca := range chain {
		if Fingerprint(ca) != fingerprint {
			continue
		}
		if !ca.IsCA {
			return nil, fmt.Errorf("fetch CA: %w: %s shows a certificate with the right fingerprint that is no CA", ErrWrongCluster, host)
		}
		pool := x509.NewCertPool()
		pool.AddCert(ca)
		if err := verifyChain(chain, pool); err != nil {
			return nil, fmt.Errorf("fetch CA: %s: %w", host, err)
		}
		if len(chain) > 2 && chain[0].CheckSignatureFrom(chain[1]) == nil && chain[1].CheckSignatureFrom(chain[1]) == nil {
			ca = chain[1]
		}
		return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: ca.Raw}), nil
	}
	shown := "none"
	if n := len(chain); n > 0 {
		shown = Fingerprint(chain[n-1])
	}
	if len(shown) >= 16 && strings.HasPrefix(fingerprint, shown[:16]) {
		return nil, fmt.Errorf("fetch CA: the token is damaged: only the start of its fingerprint is that of %s. Copy the token again", host)
	}
	return nil, fmt.Errorf("fetch CA: %w: the token belongs to the cluster whose CA has fingerprint %.16s…, and %s shows %.16s…",
		ErrWrongCluster, fingerprint, host, shown)
}
