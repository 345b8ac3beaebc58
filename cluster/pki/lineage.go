package pki

import (
	"bytes"
	"errors"
)

// Lineage returns the fingerprint of the CA, and then those of the CAs that it has succeeded, as far back as the
// handovers prove it. It fails unless the CA has the private key of its certificate. So whoever has put ca and
// handovers together has had the private key of each CA in the result, or a successor's.
func (ca CA) Lineage(handovers []Handover) ([]string, error) {
	if _, _, _, err := ca.open(); err != nil {
		return nil, err
	}
	next := ca.CertPEM
	lineage := []string{Fingerprint(next)}
	for _, h := range handovers {
		if !h.leadsTo(next) {
			break
		}
		next = h.Former
		lineage = append(lineage, Fingerprint(next))
	}
	return lineage, nil
}

// leadsTo reports whether the former CA has named this one as its successor. It reads no clock, because that of a
// new machine may be wrong.
func (h Handover) leadsTo(nextPEM []byte) bool {
	former, err1 := ParseCert(h.Former)
	link, err2 := ParseCert(h.Link)
	next, err3 := ParseCert(nextPEM)
	if errors.Join(err1, err2, err3) != nil {
		return false
	}
	if !link.IsCA { // every host has a key that the former CA has signed
		return false
	}
	return bytes.Equal(link.RawSubjectPublicKeyInfo, next.RawSubjectPublicKeyInfo) && link.CheckSignatureFrom(former) == nil
}
