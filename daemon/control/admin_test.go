package control_test

import (
	"bytes"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestTokens(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	tok, err := r.Control.CreateToken(t.Context(), caller.Caller{Name: "op"}, api.TokenRequest{Kind: api.TokenProject, Project: "studio"})
	if err != nil {
		t.Fatal(err)
	}
	text, err := api.ParseToken(tok.Secret)
	if err != nil || text.CAFingerprint != pki.Fingerprint(r.CA.CertPEM) || text.ClusterID != "cluster-1" || text.ID != tok.ID {
		t.Errorf("token is %+v, %v", text, err)
	}
	row, ok := r.FSM.View().TokenByID(tok.ID)
	if !ok || !bytes.Equal(row.Hash, api.HashToken(tok.Secret)) || row.Expires.Sub(row.Created).Round(time.Hour) != 90*24*time.Hour {
		t.Errorf("row is %+v", row)
	}
	if _, err := r.Control.CreateToken(t.Context(), caller.Caller{Name: "op"}, api.TokenRequest{Kind: "king"}); err == nil {
		t.Error("a token of kind king was made")
	}
	if err := r.Control.RevokeToken(t.Context(), caller.Caller{Name: "op"}, tok.ID); err != nil {
		t.Error(err)
	}
	problem(t, r.Control.RevokeToken(t.Context(), caller.Caller{Name: "op"}, tok.ID), api.CodeNotFound)
}

func TestLastOperatorTokenStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		first := r.FSM.View().Tokens()[0].ID
		token := func(kind api.TokenKind, life string) string {
			t.Helper()
			tok, err := r.Control.CreateToken(t.Context(), caller.Caller{Name: "op"}, api.TokenRequest{Kind: kind, For: life})
			if err != nil {
				t.Fatal(err)
			}
			return tok.ID
		}
		token(api.TokenJoin, "")
		token(api.TokenOperator, "1h")
		time.Sleep(2 * time.Hour) // expired, it does not count
		if p := problem(t, r.Control.RevokeToken(t.Context(), caller.Caller{Name: "op"}, first), api.CodeConflict); p.Next == "" {
			t.Errorf("it is %+v, want what to do", p)
		}
		second := token(api.TokenOperator, "")
		other := make(chan error, 1)
		r.Applier.SetHook(func([]byte) error { // while the first is under way
			r.Applier.SetHook(nil)
			go func() { other <- r.Control.RevokeToken(t.Context(), caller.Caller{Name: "op"}, second) }()
			synctest.Wait()
			return nil
		})
		if err := r.Control.RevokeToken(t.Context(), caller.Caller{Name: "op"}, first); err != nil {
			t.Error(err)
		}
		problem(t, <-other, api.CodeConflict)
	})
}

func TestUnknownApplianceIsNamedAndNothingIsBuilt(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	_, err := r.Control.WantImages(t.Context(), api.ImageRequest{Rolls: []string{"slurm"}, Appliances: []string{"worker", "toaster"}})
	if p := problem(t, err, api.CodeInvalid); len(p.Errors) != 1 || p.Errors[0].Field != "appliances[1]" || p.Errors[0].Value != "toaster" {
		t.Errorf("it is %+v, want appliances[1] to be named", p)
	}
	if images := r.FSM.View().Images(); len(images) != 0 {
		t.Errorf("%d images are wanted", len(images))
	}
}

func TestSignJoin(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	csr, key, err := pki.NewCSR("host-new", "hn")
	if err != nil {
		t.Fatal(err)
	}
	req := api.JoinRequest{HostID: "host-new", Name: "hn", CSR: string(csr)}
	res, err := r.Control.SignJoin(t.Context(), req, "10.9.0.77:5555")
	if err != nil {
		t.Fatal(err)
	}
	cert, err := pki.ParseCert([]byte(res.Cert))
	if err != nil {
		t.Fatal(err)
	}
	if cluster, host, err := pki.ParseIdentity(cert); cluster != "cluster-1" || host != "host-new" || err != nil {
		t.Errorf("identity is %s %s %v", cluster, host, err)
	}
	if err := cert.VerifyHostname("10.9.0.77"); err != nil {
		t.Error(err)
	}
	if res.CA != string(r.CA.CertPEM) || len(res.Peers) != 3 || res.GossipKey == "" || strings.Contains(res.Cert, string(key)) {
		t.Errorf("answer is %+v", res)
	}
	for _, status := range []string{model.HostAlive, model.HostDead, model.HostLeft} {
		r.Apply(fsm.HostStatusSet{Host: controltest.HostID(0), Status: status})
		for _, name := range []string{"hn", "h0"} { // h0 is its name
			csr, _, err := pki.NewCSR(controltest.HostID(0), name)
			if err != nil {
				t.Fatal(err)
			}
			taken := api.JoinRequest{HostID: controltest.HostID(0), Name: name, CSR: string(csr)}
			res, err := r.Control.SignJoin(t.Context(), taken, "10.9.0.77:5555")
			problem(t, err, api.CodeConflict)
			if res.Cert != "" || res.GossipKey != "" {
				t.Errorf("the id of a host that is %s was given away as %s", status, name)
			}
		}
	}
	req.HostID, req.Name = "host-new", "h1"
	_, err = r.Control.SignJoin(t.Context(), req, "10.9.0.77:5555")
	problem(t, err, api.CodeConflict)
	req.Name, req.CSR = "hn", "no request"
	_, err = r.Control.SignJoin(t.Context(), req, "10.9.0.77:5555")
	problem(t, err, api.CodeInvalid)
}

// A host renews its certificate; one whose certificate has ended comes back with
// a token and the key that it has, and nobody else in its name.
func TestMembersRenewTheirCertificates(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := controltest.HostID(0)
	csr, key, err := pki.NewCSR(id, "h0")
	if err != nil {
		t.Fatal(err)
	}
	old, err := r.CA.SignHost(csr, id, "h0", []string{"h0.example"}, []net.IP{net.IPv4(10, 9, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	good := func(cert []byte, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		c, err := pki.ParseCert(cert)
		if err != nil {
			t.Fatal(err)
		}
		if cluster, host, err := pki.ParseIdentity(c); cluster != "cluster-1" || host != id || err != nil {
			t.Errorf("identity is %s %s %v", cluster, host, err)
		}
		for _, name := range []string{"h0.example", "10.9.0.1"} {
			if err := c.VerifyHostname(name); err != nil {
				t.Error(err)
			}
		}
	}
	other, _, err := pki.NewCSR(id, "h0")
	if err != nil {
		t.Fatal(err)
	}
	good(r.Control.RenewHost(t.Context(), id, other, old))
	_, err = r.Control.RenewHost(t.Context(), controltest.HostID(1), other, old)
	problem(t, err, api.CodeInvalid)
	_, err = r.Control.RenewHost(t.Context(), "nobody", other, old)
	problem(t, err, api.CodeNotFound)

	proof, err := pki.ProofCSR(key, id, "h0")
	if err != nil {
		t.Fatal(err)
	}
	res, err := r.Control.SignJoin(t.Context(), api.JoinRequest{HostID: id, Name: "h0", CSR: string(proof), Cert: string(old)}, "10.9.0.77:5555")
	good([]byte(res.Cert), err)
	if res.CA != string(r.CA.CertPEM) || len(res.Peers) == 0 {
		t.Errorf("answer is %+v", res)
	}
	// The certificate is no secret; the key is.
	res, err = r.Control.SignJoin(t.Context(), api.JoinRequest{HostID: id, Name: "h0", CSR: string(other), Cert: string(old)}, "10.9.0.77:5555")
	problem(t, err, api.CodeConflict)
	if res.Cert != "" {
		t.Error("a host's name was given away")
	}
}
