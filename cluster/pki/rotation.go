package pki

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"time"
)

// Credentials are what a host needs, beside its own key, to speak to other hosts and to clients.
type Credentials struct {
	CA        []byte // PEM of the CA that signs the certificates of hosts
	Cert      []byte // PEM of the host's certificate
	GossipKey []byte // encrypts what the host sends
	// Shown is the chain, in PEM, that clients of the API get. It is for the same key as Cert. Empty
	// stands for Cert and CA.
	Shown []byte
	Trust Trust
}

// Trust is the part of Credentials that rotations bring about.
type Trust struct {
	// Serial rises with each step of a rotation. It is 0 until a leader has confirmed the host's credentials.
	Serial uint64
	// Rotating says that the leader waits for hosts to acknowledge Serial.
	Rotating bool `json:",omitempty"`
	// OtherCA and OtherGossipKey are accepted, too. They are the next ones, or the previous ones.
	OtherCA        []byte `json:",omitempty"`
	OtherGossipKey []byte `json:",omitempty"`
	// Pins has the KeyID of each host by its id. While there are pins, a certificate counts only with the
	// pinned key, because a thief may have the key of the CA.
	Pins map[string]string `json:",omitempty"`
	// Handovers lead from earlier CAs to the present one. The newest comes first.
	Handovers []Handover `json:",omitempty"`
	// Era and Forgotten bound what earlier CAs are still believed for: Raft groups up to this era, and
	// the expulsions of these hosts.
	Era       uint64   `json:",omitempty"`
	Forgotten []string `json:",omitempty"`
}

// Handover is a CA's word on the CA that replaced it.
type Handover struct {
	Former []byte // PEM of the CA that was replaced
	Link   []byte // PEM of the next CA's name and key, signed by Former
}

// Petition is a host's request for its present credentials.
type Petition struct {
	CSR []byte // PEM, for the key that the host has
	Has uint64 // the Serial that the host uses and has saved

	// The host that takes the request fills in the rest.
	Host     string `json:"-"`
	Cert     []byte `json:"-"` // PEM; the handshake has proved that the asker has its key, and nothing else
	Believed bool   `json:"-"` // Cert would pass on any other connection
	Leads    bool   `json:"-"` // the host that takes the request leads
}

// CAs returns the certificates of the CAs that the host believes.
func (c *Credentials) CAs() [][]byte {
	if c.Trust.OtherCA == nil {
		return [][]byte{c.CA}
	}
	return [][]byte{c.CA, c.Trust.OtherCA}
}

// Formers returns the certificates of the CAs that were replaced, newest first.
func (t *Trust) Formers() (out [][]byte) {
	for _, h := range t.Handovers {
		out = append(out, h.Former)
	}
	return out
}

// SignedInEra reports whether a statement about a Raft group of an era is signed by a CA that may speak of it.
func (c *Credentials) SignedInEra(era uint64, statement, signature []byte) bool {
	cas := c.CAs()
	if era <= c.Trust.Era {
		cas = append(cas, c.Trust.Formers()...)
	}
	return slices.ContainsFunc(cas, func(ca []byte) bool { return SignedBy(ca, statement, signature) })
}

// ReadExpulsion returns what a notice says, if a CA has signed it that may speak of that host.
func (c *Credentials) ReadExpulsion(notice string) (e Expulsion, err error) {
	for _, ca := range c.CAs() {
		if e, err = ReadExpulsion(ca, notice); err == nil {
			return e, nil
		}
	}
	for _, ca := range c.Trust.Formers() {
		if e, err := ReadExpulsion(ca, notice); err == nil && slices.Contains(c.Trust.Forgotten, e.HostID) {
			return e, nil
		}
	}
	return Expulsion{}, err
}

// KeyID returns the SHA-256 of a certificate's public key, in lower-case hex.
func KeyID(cert *x509.Certificate) string {
	sum := sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	return hex.EncodeToString(sum[:])
}

// Successor makes the CA that is to replace this one, and the link to it. name is for people.
func (ca CA) Successor(name string) (next CA, link []byte, err error) {
	cert, key, clusterID, err := ca.open()
	if err != nil {
		return next, nil, fmt.Errorf("make next CA: %w", err)
	}
	// Browsers and OpenSSL tell CAs apart by their names.
	if next, err = NewCA(clusterID, name+" "+time.Now().UTC().Format("2006-01-02 15:04:05")); err != nil {
		return next, nil, err
	}
	tmpl, err := ParseCert(next.CertPEM)
	if err != nil {
		return next, nil, err
	}
	der, err := x509.CreateCertificate(rand.Reader, tmpl, cert, tmpl.PublicKey, key)
	if err != nil {
		return next, nil, fmt.Errorf("sign next CA: %w", err)
	}
	return next, encodeCert(der), nil
}

// Successors returns the links in a chain that lead on from one of the roots, oldest first. The chain has
// the newest first. A cluster's CA allows no intermediates, so x509 does not follow links by itself.
func Successors(roots *x509.CertPool, chain []*x509.Certificate) (out []*x509.Certificate) {
	for _, link := range slices.Backward(chain) {
		if !link.IsCA {
			continue
		}
		if _, err := link.Verify(x509.VerifyOptions{Roots: roots}); err == nil {
			out, roots = append(out, link), x509.NewCertPool()
			roots.AddCert(link)
		}
	}
	return out
}

// EncodeCert returns a certificate as PEM.
func EncodeCert(cert *x509.Certificate) []byte { return encodeCert(cert.Raw) }
