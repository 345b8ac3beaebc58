package rescue

import (
	"errors"
	"fmt"
	"time"

	"vcn/cluster"
	"vcn/cluster/pki"
	"vcn/daemon/config"
	"vcn/daemon/control"
	"vcn/daemon/identity"
	"vcn/fsm"
)

// RenewCertificate gives a stopped host a new certificate if its own is not valid now, and reports whether it did. It signs
// with the CA in the host's copy of the state, because after years without power no other host could. A certificate that is
// not valid yet is replaced, too: this function has made it while the clock was years ahead.
func RenewCertificate(c config.Config, id *identity.Identity) (renewed bool, err error) {
	if validNow(id.Cert) {
		return false, nil
	}
	state := fsm.New(quiet)
	conf, err := id.ClusterConfig(c, state, quiet)
	if err != nil {
		return false, err
	}
	if _, err := cluster.ReadRemains(conf); err != nil && !errors.Is(err, cluster.ErrNoRemains) {
		return false, err
	}
	v := state.View()
	if _, made := v.Meta(); !made {
		return false, errors.New("this host has no copy of the control state")
	}
	if !validNow(control.HostsCA(v).CertPEM) {
		return false, errors.New("by this host's clock the CA is not valid either")
	}
	csr, err := pki.ProofCSR(id.Key, id.HostID, id.Name)
	if err != nil {
		return false, err
	}
	next, err := control.Credentials(v, func(ca pki.CA) ([]byte, error) { return ca.Renew(csr, id.Cert, id.HostID, id.Name, id.CA) })
	if err != nil {
		return false, err
	}
	id.SetCredentials(next)
	if err := identity.Save(c.DataDir, *id); err != nil {
		return true, fmt.Errorf("keep the new certificate: %w", err)
	}
	return true, nil
}

func validNow(certPEM []byte) bool {
	cert, err := pki.ParseCert(certPEM)
	now := time.Now()
	return err == nil && !now.Before(cert.NotBefore) && !now.After(cert.NotAfter)
}
