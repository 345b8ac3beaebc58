package pki

import (
	"crypto/x509"
	"testing"
)

func TestLinksLeadOnlyForwardFromAKnownCA(t *testing.T) {
	ca, err := NewCA("c1", "lab")
	if err != nil {
		t.Fatal(err)
	}
	cas, chain := []CA{ca}, []*x509.Certificate(nil)
	for range 3 {
		var link []byte
		if ca, link, err = ca.Successor("lab"); err != nil {
			t.Fatal(err)
		}
		cert, _ := ParseCert(link)
		cas, chain = append(cas, ca), append([]*x509.Certificate{cert}, chain...)
	}
	for i, ca := range cas {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(ca.CertPEM)
		if got := len(Successors(roots, chain)); got != 3-i {
			t.Errorf("CA %d has %d successors, want %d", i, got, 3-i)
		}
	}
}

func TestAReplacedCAIsBelievedOnlyForWhatItSaidInItsTime(t *testing.T) {
	old, err := NewCA("c1", "lab")
	if err != nil {
		t.Fatal(err)
	}
	next, link, err := old.Successor("lab")
	if err != nil {
		t.Fatal(err)
	}
	c := Credentials{CA: next.CertPEM, Trust: Trust{Handovers: []Handover{{old.CertPEM, link}}, Era: 1, Forgotten: []string{"gone"}}}
	for host, want := range map[string]bool{"gone": true, "member": false} {
		notice, _ := old.Expel(Expulsion{HostID: host})
		if _, err := c.ReadExpulsion(notice); (err == nil) != want {
			t.Errorf("the old CA's expulsion of %s: %v", host, err)
		}
	}
	statement := []byte("a raft group")
	signature, _ := old.Sign(statement)
	if !c.SignedInEra(1, statement, signature) || c.SignedInEra(2, statement, signature) {
		t.Error("the old CA must be believed for era 1, and for no later one")
	}
}
