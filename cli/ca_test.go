package cli

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"vcn/cli/app"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
)

func TestCAWritesTheSuccessorOfARetiredCA(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	next, link, err := rig.CA.Successor("lab")
	noError(t, err)
	csr, key, err := pki.NewCSR(controltest.HostID(0), "h0")
	noError(t, err)
	cert, err := next.SignHost(csr, controltest.HostID(0), "h0", nil, []net.IP{net.IPv4(127, 0, 0, 1)})
	noError(t, err)
	pair, err := tls.X509KeyPair(slices.Concat(cert, next.CertPEM, link, rig.CA.CertPEM), key)
	noError(t, err)
	host := httptest.NewUnstartedServer(nil)
	host.TLS, host.Config.ErrorLog = &tls.Config{Certificates: []tls.Certificate{pair}}, log.New(io.Discard, "", 0)
	host.StartTLS()
	defer host.Close()
	file := filepath.Join(t.TempDir(), "config.yaml")
	saved, err := json.Marshal(app.Config{Current: "lab", Contexts: []app.SavedContext{{Name: "lab", Hosts: []string{host.URL}, CA: string(rig.CA.CertPEM), Token: rig.Operator}}})
	noError(t, err)
	noError(t, os.WriteFile(file, saved, 0o600))
	writes := func(want pki.CA, note string) {
		t.Helper()
		var stdout, stderr safeBuffer
		code := Main(t.Context(), []string{"ca", "--config", file}, strings.NewReader(""), &stdout, &stderr, func(string) string { return "" })
		if code != app.ExitOK || stdout.String() != string(want.CertPEM) || !strings.Contains(stderr.String(), note) {
			t.Errorf("exit code %d, want the CA %s and %q:\n%s", code, pki.Fingerprint(want.CertPEM), note, stderr.String())
		}
	}
	writes(next, "vcnctl ca update")
	host.Close()
	writes(rig.CA, "no host has confirmed")
}
