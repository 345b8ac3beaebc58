package pki

import (
	"crypto/rand"
	"crypto/x509"
	"errors"
	"slices"
	"testing"
)

func TestLineageEndsWhereAHandoverProvesNothing(t *testing.T) {
	first, err1 := NewCA("c1", "lab")
	second, toSecond, err2 := first.Successor("lab")
	third, toThird, err3 := second.Successor("lab")
	stranger, err4 := NewCA("c1", "lab")
	strangersNext, fromStranger, err5 := stranger.Successor("lab")
	if err := errors.Join(err1, err2, err3, err4, err5); err != nil {
		t.Fatal(err)
	}
	ofHost, hostCert := caWithKeyOfAHost(t, first)
	for name, c := range map[string]struct {
		ca        CA
		handovers []Handover
		want      []CA
	}{
		"no rotation":                   {first, nil, []CA{first}},
		"two rotations":                 {third, []Handover{{second.CertPEM, toThird}, {first.CertPEM, toSecond}}, []CA{third, second, first}},
		"a gap":                         {third, []Handover{{first.CertPEM, toSecond}}, []CA{third}},
		"the link to another CA":        {stranger, []Handover{{first.CertPEM, toSecond}}, []CA{stranger}},
		"a link that another CA signed": {strangersNext, []Handover{{first.CertPEM, fromStranger}}, []CA{strangersNext}},
		"a host's certificate as link":  {ofHost, []Handover{{first.CertPEM, hostCert}}, []CA{ofHost}},
		"no certificates":               {first, []Handover{{}}, []CA{first}},
		"a certificate without its key": {CA{first.CertPEM, stranger.KeyPEM}, nil, nil},
		"a certificate without any key": {CA{CertPEM: first.CertPEM}, nil, nil},
	} {
		var want []string
		for _, ca := range c.want {
			want = append(want, Fingerprint(ca.CertPEM))
		}
		if got, err := c.ca.Lineage(c.handovers); !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%s: %.8s, %v; want %.8s", name, got, err, want)
		}
	}
}

// caWithKeyOfAHost returns a self-signed CA, and a host certificate that ca has signed for the same key.
func caWithKeyOfAHost(t *testing.T, ca CA) (own CA, hostCert []byte) {
	csr, keyPEM, err1 := NewCSR("h1", "h1")
	hostCert, err2 := ca.SignHost(csr, "h1", "h1", nil, nil)
	key, err3 := parseKey(keyPEM)
	template, err4 := ParseCert(ca.CertPEM)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		t.Fatal(err)
	}
	template.PublicKey = key.Public()
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return CA{encodeCert(der), keyPEM}, hostCert
}
