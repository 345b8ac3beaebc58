package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"vcn/cli/app"
	"vcn/cli/proxy"
)

// behindProxy is a name that only the test's proxy knows.
const behindProxy = "hosts.invalid:7443"

// newProxy starts a proxy that wants a password, and leads behindProxy to the host.
func newProxy(t *testing.T, h *realHost) (address string, tunnels *atomic.Int64) {
	tunnels = new(atomic.Int64)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != behindProxy || r.Header.Get("Proxy-Authorization") != "Basic bWU6c2VjcmV0" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		host, err1 := net.Dial("tcp", strings.TrimPrefix(h.url, "https://"))
		client, _, err2 := http.NewResponseController(w).Hijack()
		if err := errors.Join(err1, err2); err != nil {
			t.Error(err)
			return
		}
		defer client.Close()
		tunnels.Add(1)
		_, _ = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(host, client); host.Close() }()
		_, _ = io.Copy(client, host)
	}))
	t.Cleanup(s.Close)
	return s.Listener.Addr().String(), tunnels
}

func TestRequestsAndTheCAGoThroughTheProxy(t *testing.T) {
	h := newRealHost(t)
	address, tunnels := newProxy(t, h)
	for value, want := range map[string]struct {
		code int
		says string
	}{
		"http://me:secret@" + address: {app.ExitOK, ""},
		"me:wrong@" + address:         {app.ExitUnavailable, "407 Proxy Authentication Required\nTo reach the hosts without the proxy, add their addresses to NO_PROXY."},
		"ftp://me:secret@" + address:  {app.ExitUsage, "HTTPS_PROXY: \"" + address + "\": want an address such as"},
	} {
		var stderr bytes.Buffer
		a := h.app(io.Discard, &stderr)
		getenv := a.Getenv
		a.Getenv = func(name string) string {
			if name == "https_proxy" {
				return value
			}
			return getenv(name)
		}
		code := run(t.Context(), a, []string{"list", "--host", behindProxy})
		if said := stderr.String(); code != want.code || !strings.Contains(said, want.says) || strings.Contains(said, "me:") {
			t.Errorf("%s: exit code %d: %s", value, code, said)
		}
	}
	if n := tunnels.Load(); n != 2 {
		t.Errorf("%d tunnels, want one for the CA and one for the request", n)
	}
}

func TestNoProxyExceptsHosts(t *testing.T) {
	env := map[string]string{"HTTPS_PROXY": "socks5://127.0.0.1:1", "NO_PROXY": "192.0.2.0/28, .lab.invalid"}
	dial, err := proxy.FromEnvironment(func(name string) string { return env[name] })
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // nothing is dialled; the error says which way was taken
	for address, want := range map[string]bool{"192.0.2.9:7443": false, "a.lab.invalid:7443": false, "127.0.0.1:7443": false, "192.0.2.99:7443": true} {
		var through *proxy.Error
		if _, err := dial(ctx, "tcp", address); errors.As(err, &through) != want {
			t.Errorf("%s through the proxy: want %v: %v", address, want, err)
		}
	}
}
