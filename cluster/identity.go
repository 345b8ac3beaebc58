package cluster

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"vcn/cluster/pki"
)

// Protocols of the one listener, by ALPN (RFC 7301).
const (
	protoRaft  = "vcn-raft/1"
	protoRenew = "vcn-renew/1"
	protoHTTP2 = "h2"
	protoHTTP1 = "http/1.1"
)

// identity is who we are and whom we believe.
type identity struct {
	clusterID, hostID string
	keyPEM            []byte
	expelled          func(hostID string) bool
	now               atomic.Pointer[belief]
	open              connections
}

// belief is one version of a host's credentials, ready for handshakes.
type belief struct {
	pki.Credentials
	roots *x509.CertPool
	cert  tls.Certificate // followed by the links from earlier CAs
}

func (c *Config) credentials() *pki.Credentials {
	return &pki.Credentials{CA: c.CA, Cert: c.Cert, GossipKey: c.GossipKey, Trust: c.Trust}
}

func newIdentity(c *Config, expelled func(hostID string) bool) (*identity, error) {
	id := &identity{clusterID: c.ClusterID, hostID: c.HostID, keyPEM: c.Key, expelled: expelled}
	b, err := id.read(*c.credentials())
	id.now.Store(b)
	return id, err
}

// read checks that credentials are ours, and prepares them for use.
func (id *identity) read(c pki.Credentials) (*belief, error) {
	b := &belief{Credentials: c, roots: x509.NewCertPool()}
	for _, ca := range c.CAs() {
		clusterID, err := pki.ClusterID(ca)
		if err != nil {
			return nil, fmt.Errorf("read cluster CA: %w", err)
		}
		if clusterID != id.clusterID {
			return nil, fmt.Errorf("read cluster CA: made for %q, want %q: %w", clusterID, id.clusterID, ErrWrongCluster)
		}
		b.roots.AppendCertsFromPEM(ca)
	}
	chain := slices.Clone(c.Cert)
	for _, h := range c.Trust.Handovers {
		chain = append(chain, h.Link...)
	}
	var err error
	if b.cert, err = tls.X509KeyPair(chain, id.keyPEM); err == nil && b.cert.Leaf == nil {
		b.cert.Leaf, err = x509.ParseCertificate(b.cert.Certificate[0])
	}
	for _, use := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if err == nil {
			err = id.verifyBy(b, []*x509.Certificate{b.cert.Leaf}, use, id.hostID)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read host certificate: %w", err)
	}
	return b, nil
}

// verify checks chain, usage, cluster, pin and, unless wantHost is empty, host.
func (id *identity) verify(chain []*x509.Certificate, use x509.ExtKeyUsage, wantHost string) error {
	return id.verifyBy(id.now.Load(), chain, use, wantHost)
}

func (id *identity) verifyBy(b *belief, chain []*x509.Certificate, use x509.ExtKeyUsage, wantHost string) error {
	if len(chain) == 0 {
		return fmt.Errorf("verify peer: no certificate: %w", ErrWrongCluster)
	}
	leaf := chain[0]
	_, err := leaf.Verify(x509.VerifyOptions{
		Roots: b.roots, CurrentTime: time.Now(), KeyUsages: []x509.ExtKeyUsage{use},
	})
	if err != nil {
		if _, unknown := errors.AsType[x509.UnknownAuthorityError](err); !unknown {
			return fmt.Errorf("verify peer: %w", err)
		}
		if use == x509.ExtKeyUsageServerAuth && len(pki.Successors(b.roots, chain)) > 0 {
			return fmt.Errorf("verify peer: %w", ErrRotated)
		}
		return fmt.Errorf("verify peer: %w: %w", ErrWrongCluster, err)
	}
	clusterID, hostID, err := pki.ParseIdentity(leaf)
	switch {
	case err != nil:
		return fmt.Errorf("verify peer: %w", err)
	case clusterID != id.clusterID:
		return fmt.Errorf("verify peer: cluster %q, want %q: %w", clusterID, id.clusterID, ErrWrongCluster)
	case wantHost != "" && hostID != wantHost:
		return fmt.Errorf("verify peer: host %q, want %q: %w", hostID, wantHost, ErrWrongHost)
	case hostID != id.hostID && id.expelled(hostID):
		return fmt.Errorf("verify peer: host %q: %w", hostID, ErrExpelled)
	case len(b.Trust.Pins) > 0 && !b.pins(leaf):
		return fmt.Errorf("verify peer: host %q shows another key than the one that is known of it: %w", hostID, ErrWrongHost)
	}
	return nil
}

// pins reports whether a certificate has the key that is pinned for its host, or our own.
func (b *belief) pins(leaf *x509.Certificate) bool {
	_, hostID, _ := pki.ParseIdentity(leaf)
	key := pki.KeyID(leaf)
	return key == b.Trust.Pins[hostID] || key == pki.KeyID(b.cert.Leaf)
}

// server is the TLS side of accept. Verification is wholly ours, so that dial
// and accept follow one rule. Without tickets every connection is verified.
func (id *identity) server() *tls.Config {
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{protoRaft, protoHTTP2, protoHTTP1, protoRenew},
		ClientAuth:             tls.RequireAnyClientCert,
		SessionTicketsDisabled: true,
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &id.now.Load().cert, nil },
		VerifyConnection: func(cs tls.ConnectionState) error {
			if cs.NegotiatedProtocol == protoRenew {
				return nil // the asker's key decides there: see serveRenewal
			}
			return id.verify(cs.PeerCertificates, x509.ExtKeyUsageClientAuth, "")
		},
	}
}

// client is the TLS side of a dial to one host.
func (id *identity) client(wantHost string, protos ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: protos,
		// The name in the address means nothing here; VerifyConnection checks
		// chain and identity instead.
		InsecureSkipVerify:   true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &id.now.Load().cert, nil },
		VerifyConnection: func(cs tls.ConnectionState) error {
			return id.verify(cs.PeerCertificates, x509.ExtKeyUsageServerAuth, wantHost)
		},
	}
}

// peerOf is the host at the other end of a verified connection.
func peerOf(cs *tls.ConnectionState) (string, bool) {
	if cs == nil || len(cs.PeerCertificates) == 0 {
		return "", false
	}
	_, hostID, err := pki.ParseIdentity(cs.PeerCertificates[0])
	return hostID, err == nil
}
