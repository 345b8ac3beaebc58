package control

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/fsm"
	"vcn/fsm/model"
)

// HostsCA returns the CA that signs for hosts. The one in fsm.Meta signs for clients.
func HostsCA(v *fsm.View) pki.CA {
	k := v.Keyring().Used
	return pki.CA{CertPEM: k.CACert, KeyPEM: k.CAKey}
}

// Lineage returns the fingerprints of the CA whose private key a state holds, and of those that this CA has succeeded.
func Lineage(v *fsm.View) ([]string, error) { return HostsCA(v).Lineage(trustOf(v).Handovers) }

// Credentials returns those of one host. sign makes the host's certificate with a CA.
func Credentials(v *fsm.View, sign func(pki.CA) ([]byte, error)) (c pki.Credentials, err error) {
	k := v.Keyring()
	c = pki.Credentials{CA: k.Used.CACert, GossipKey: k.Used.GossipKey, Trust: trustOf(v)}
	if c.Cert, err = sign(HostsCA(v)); err != nil {
		return c, err
	}
	meta, _ := v.Meta()
	leaf, older := c.Cert, k.Handovers
	if !bytes.Equal(meta.CACert, c.CA) {
		if leaf, err = sign(pki.CA{CertPEM: meta.CACert, KeyPEM: meta.CAKey}); err != nil {
			return c, err
		}
		older = nil
		if i := slices.IndexFunc(k.Handovers, func(h model.Handover) bool { return bytes.Equal(h.Former, meta.CACert) }); i >= 0 {
			older = k.Handovers[i+1:]
		}
	}
	// A client finds the CA that its token names in the chain, and the way from there.
	c.Shown = slices.Concat(leaf, meta.CACert)
	for _, h := range older {
		c.Shown = slices.Concat(c.Shown, h.Link, h.Former)
	}
	return c, nil
}

func trustOf(v *fsm.View) pki.Trust {
	k := v.Keyring()
	t := pki.Trust{Serial: k.Serial, Rotating: k.Phase != "", OtherCA: k.Other.CACert, OtherGossipKey: k.Other.GossipKey}
	if k.Phase == api.PhasePin || k.Other.CACert != nil {
		t.Pins = map[string]string{}
		for _, p := range v.HostPins() {
			t.Pins[p.Host] = p.Key
		}
	}
	for _, h := range k.Handovers {
		t.Handovers = append(t.Handovers, pki.Handover(h))
	}
	if len(t.Handovers) > 0 {
		t.Era = v.Era()
		for _, f := range v.ExpelledHosts() {
			t.Forgotten = append(t.Forgotten, f.ID)
		}
	}
	return t
}

// Grant returns the present credentials of a host that has shown the key which the state knows of it. The CA's
// word alone is not enough, because a thief may have the CA's key. Any host with the state may be asked. The leader
// also records the key of a host that shows it for the first time, and the host's acknowledgement.
func (c *Control) Grant(ctx context.Context, p pki.Petition) (none pki.Credentials, err error) {
	v := c.cfg.State.View()
	k := v.Keyring()
	if k.Serial == 0 {
		return none, errors.New("it has no state, or some hosts still run an older program")
	}
	cert, err := pki.ParseCert(p.Cert)
	if err = errors.Join(err, forgotten(v, p.Host)); err != nil {
		return none, err
	}
	pin, known := v.HostPin(p.Host)
	_, registered := v.Host(p.Host)
	first := !known && registered && p.Believed && p.Leads
	if !first && pin.Key != pki.KeyID(cert) || !pki.Proves(p.CSR, p.Cert) {
		return none, fmt.Errorf("this key is not known as that of host %s", p.Host)
	}
	if first || p.Leads && k.Phase != "" && p.Has == k.Serial && pin.Has != p.Has {
		if _, err := c.apply(ctx, fsm.HostPinSet{Host: p.Host, Key: pki.KeyID(cert), Has: p.Has}); err != nil {
			return none, err
		}
		v = c.cfg.State.View()
	}
	return Credentials(v, func(ca pki.CA) ([]byte, error) {
		return ca.Renew(p.CSR, p.Cert, p.Host, cert.Subject.CommonName, everyCA(v)...)
	})
}

// everyCA returns the certificates of the CAs that may have signed what a host has.
func everyCA(v *fsm.View) [][]byte {
	k := v.Keyring()
	out := [][]byte{k.Used.CACert}
	for _, h := range k.Handovers {
		out = append(out, h.Former)
	}
	return out
}

// pinKey records the key in a certificate that a new host is about to get. The host may start only after a rotation.
func (c *Control) pinKey(ctx context.Context, v *fsm.View, host string, certPEM []byte) error {
	cert, err := pki.ParseCert(certPEM)
	if err == nil && v.Keyring().Serial > 0 {
		_, err = c.apply(ctx, fsm.HostPinSet{Host: host, Key: pki.KeyID(cert)})
	}
	return problem(err)
}

// checkPin refuses a certificate that is for another key than the one known of its host.
func checkPin(v *fsm.View, h model.Host, certPEM []byte) error {
	cert, err := pki.ParseCert(certPEM)
	if pin, known := v.HostPin(h.ID); err == nil && known && pin.Key != pki.KeyID(cert) {
		return refuse(api.CodeForbidden, "this is not the key of host "+h.Name, "a host keeps its key; if the host runs an older vcnd, upgrade it")
	}
	return err
}
