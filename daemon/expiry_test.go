package daemon

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/certificate"
	"vcn/daemon/control"
	"vcn/daemon/identity"
)

// shiftCertificate replaces the certificate of a stopped host by one that was made so many years later.
func (s *site) shiftCertificate(n int, ca pki.CA, years int) {
	id := s.identity(n)
	signer, err := tls.X509KeyPair(ca.CertPEM, ca.KeyPEM)
	s.must(err)
	cert, err := pki.ParseCert(id.Cert)
	s.must(err)
	cert.NotBefore = time.Now().AddDate(years, 0, 0)
	cert.NotAfter = cert.NotBefore.Add(pki.HostValid)
	cert.Raw, err = x509.CreateCertificate(rand.Reader, cert, signer.Leaf, cert.PublicKey, signer.PrivateKey)
	s.must(err)
	id.Cert, id.Shown = pki.EncodeCert(cert), nil
	s.must(identity.Save(s.config(n).DataDir, id))
}

func TestASiteStartsAfterAllCertificatesHaveEnded(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.start(1)
	for _, n := range []int{2, 4} {
		s.join(n)
		s.start(n)
	}
	s.until("h2 has the state", func() error {
		if hosts := len(s.hosts[2].state.View().Machines()); hosts != 3 {
			return fmt.Errorf("it knows %d hosts", hosts)
		}
		return nil
	})
	ca := control.HostsCA(s.hosts[1].state.View())
	s.stopAll()
	s.shiftCertificate(1, ca, -5)
	s.shiftCertificate(2, ca, 5) // it has started once with a wrong clock
	s.shiftCertificate(4, ca, -5)

	s.start(1)
	s.start(2)
	follower := &Daemon{cfg: s.config(4), id: s.identity(4), log: slog.New(slog.DiscardHandler)}
	if err := follower.admit(t.Context()); !errors.Is(err, certificate.ErrEnded) {
		t.Errorf("a host without the state: %v", err)
	}
	s.join(4)
	s.start(4)
	for _, n := range []int{1, 2, 4} {
		c := s.client(n)
		s.until("each host passes a change to the leader", func() error {
			_, err := c.CreateToken(t.Context(), api.TokenRequest{Kind: api.TokenJoin})
			return err
		})
	}
}
