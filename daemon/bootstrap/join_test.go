package bootstrap

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/certificate"
	"vcn/daemon/control"
	"vcn/daemon/identity"
)

// A member that was off for too long joins again as who it was: with a token, and
// the key that it has.
func TestMemberWithAnEndedCertificateComesBack(t *testing.T) {
	ca, err := pki.NewCA("c1", "test")
	if err != nil {
		t.Fatal(err)
	}
	signed := func(id string) (cert, key []byte) {
		csr, key, err := pki.NewCSR(id, "h1")
		if err == nil {
			cert, err = ca.SignHost(csr, id, "h1", nil, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		return cert, key
	}
	was := identity.Identity{ClusterID: "c1", HostID: "id-1", Name: "h1", CA: ca.CertPEM, GossipKey: []byte("gossip")}
	synctest.Test(t, func(*testing.T) { was.Cert, was.Key = signed(was.HostID) }) // in the year 2000
	c := firstHost(t)
	if err := identity.SaveNew(c.DataDir, was); err != nil {
		t.Fatal(err)
	}

	cert, key := signed("other")
	pair, err := tls.X509KeyPair(append(cert, ca.CertPEM...), key)
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in api.JoinRequest
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil || r.URL.Path != api.PathJoin || !pki.Proves([]byte(in.CSR), []byte(in.Cert)) {
			http.Error(w, "no", http.StatusBadRequest)
			return
		}
		renewed, err := ca.Renew([]byte(in.CSR), []byte(in.Cert), in.HostID, in.Name)
		if err != nil {
			t.Error(err)
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(api.JoinResponse{ClusterID: "c1", CA: string(ca.CertPEM), Cert: string(renewed), GossipKey: "Z29zc2lw", Peers: []string{"10.0.0.9:7445"}})
	}))
	s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	s.StartTLS()
	defer s.Close()
	token := func(cluster string) string {
		text, _, err := control.NewToken(cluster, ca.CertPEM, api.TokenJoin)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	if _, err := Join(t.Context(), c, []string{s.URL}, token("c2")); !errors.Is(err, identity.ErrExists) {
		t.Errorf("with a token of another cluster: %v", err)
	}
	got, err := Join(t.Context(), c, []string{s.URL}, token("c1"))
	if err != nil {
		t.Fatal(err)
	}
	kept, err := identity.Load(c.DataDir)
	if err != nil || kept.HostID != was.HostID || string(kept.Key) != string(was.Key) || string(kept.GossipKey) != "gossip" || string(kept.Cert) != string(got.Cert) {
		t.Errorf("kept %+v, %v", kept, err)
	}
	if _, err := certificate.Open(kept, slog.New(slog.DiscardHandler)); err != nil {
		t.Errorf("it does not start: %v", err)
	}
	// Now it is a member like any other, and does not join.
	if _, err := Join(t.Context(), c, []string{s.URL}, token("c1")); !errors.Is(err, identity.ErrExists) {
		t.Errorf("joined twice: %v", err)
	}
}
