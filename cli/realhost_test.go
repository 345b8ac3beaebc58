package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/diskstore"
	"vcn/hostops/fake"
)

// realHost is the real API over real state, without guests.
type realHost struct {
	*controltest.Rig
	url, home string
	// trouble, if it is set, serves each request, with the API's handler at hand.
	trouble atomic.Pointer[func(http.ResponseWriter, *http.Request, http.Handler)]
}

func newRealHost(t *testing.T) *realHost {
	t.Helper()
	h := &realHost{Rig: controltest.New(t, controltest.Options{}), home: t.TempDir()}
	answers, err := httpapi.New(httpapi.Config{HostID: controltest.HostID(0), HostName: "h0", State: h.FSM, Control: h.Control, Cluster: leading{}, Audit: h.Trail(),
		Images: diskstore.Store{Images: fake.New(fake.Config{}).Images()},
		Log:    slog.New(slog.DiscardHandler), PeerHost: func(*http.Request) (string, bool) { return "", false }})
	if err != nil {
		t.Fatal(err)
	}
	csr, key, err := pki.NewCSR(controltest.HostID(0), "h0")
	if err != nil {
		t.Fatal(err)
	}
	cert, err := h.CA.SignHost(csr, controltest.HostID(0), "h0", nil, []net.IP{net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair(append(cert, h.CA.CertPEM...), key)
	if err != nil {
		t.Fatal(err)
	}
	public := answers.Public()
	srv := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if trouble := h.trouble.Load(); trouble != nil {
			(*trouble)(w, r, public)
		} else {
			public.ServeHTTP(w, r)
		}
	}))
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	srv.StartTLS()
	t.Cleanup(srv.Close)
	h.url = srv.URL
	return h
}

// file writes a file, and returns its path.
func (h *realHost) file(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(h.home, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// vcnctl runs a command as an operator.
func (h *realHost) vcnctl(ctx context.Context, args ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	env := map[string]string{"HOME": h.home, "TZ": "UTC", "USER": "alice", "VCN_HOST": h.url, "VCN_TOKEN": h.Operator}
	code = Main(ctx, args, strings.NewReader(""), &out, &errs, func(k string) string { return env[k] })
	return code, out.String(), errs.String()
}

// leading is a cluster of hosts in which this one leads.
type leading struct{}

func (leading) IsLeader() bool                     { return true }
func (leading) IsPeer() bool                       { return true }
func (leading) Barrier(context.Context) error      { return nil }
func (leading) Leader() (string, string, bool)     { return controltest.HostID(0), "", true }
func (leading) LastContact() (time.Duration, bool) { return 0, true }
func (leading) HTTPClient(string) *http.Client     { return http.DefaultClient }
func (leading) Members() []httpapi.Member          { return nil }
func (leading) DialContext(context.Context, string) (net.Conn, error) {
	return nil, errors.New("there is no other host")
}
