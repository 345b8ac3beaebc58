package webcert

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api/client"
	"vcn/daemon/config"
)

const (
	name = "vcn.test"
	day  = 24 * time.Hour
)

var quiet = slog.New(slog.DiscardHandler)

// pair is a certificate that has signed itself, and its key.
type pair struct{ chain, key string }

// newPair makes one of 90 days that has some time left.
func newPair(t *testing.T, left time.Duration, ips ...net.IP) pair {
	t.Helper()
	key, text, err := newKey()
	if err != nil {
		t.Fatal(err)
	}
	end := time.Now().Add(left)
	c := &x509.Certificate{DNSNames: []string{name, "*.apps.test"}, IPAddresses: ips, NotBefore: end.Add(-90 * day), NotAfter: end, IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return pair{chainPEM([][]byte{der}), text}
}

func write(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (p pair) files(t *testing.T, dir string) config.Pages {
	t.Helper()
	return config.Pages{CertFile: write(t, filepath.Join(dir, "cert"), p.chain), KeyFile: write(t, filepath.Join(dir, "key"), p.key)}
}

// serve answers as a host does whose own certificate is own. It returns the address.
func serve(t *testing.T, k *Keeper, own pair) string {
	t.Helper()
	cert, err := parse([]byte(own.chain), []byte(own.key))
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", k.TLSConfig(func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return cert, nil }))
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{ErrorLog: slog.NewLogLogger(quiet.Handler(), slog.LevelDebug), Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, "{}")
	})}
	go s.Serve(l)
	t.Cleanup(func() { s.Close() })
	return l.Addr().String()
}

// visit shakes hands as a client that trusts roots.
func visit(addr, roots string, conf *tls.Config) error {
	conf.RootCAs = x509.NewCertPool()
	conf.RootCAs.AppendCertsFromPEM([]byte(roots))
	conn, err := tls.Dial("tcp", addr, conf)
	if err == nil {
		conn.Close()
	}
	return err
}

func TestCertificateServesApplicationsOrIsWarnedOf(t *testing.T) {
	public := newPair(t, 60*day)
	pages := public.files(t, t.TempDir())
	pages.Apps = "apps.test:443"
	k := New(Config{Pages: pages, Log: quiet})
	if err := visit(serve(t, k, newPair(t, 60*day)), public.chain, &tls.Config{ServerName: "jupyter-1.apps.test"}); err != nil || k.Warning() != "" {
		t.Errorf("a browser gets %v, and the warning is %q", err, k.Warning())
	}
	pages.Apps = "other.test"
	if w := New(Config{Pages: pages, Log: quiet}).Warning(); !strings.Contains(w, "lacks the name *.other.test") {
		t.Errorf("the warning is %q", w)
	}
}

func TestBrowsersAndVcnctlGetTheirOwnCertificateUnderOneName(t *testing.T) {
	public, own := newPair(t, 60*day), newPair(t, 60*day, net.IPv4(127, 0, 0, 1))
	addr := serve(t, New(Config{Pages: public.files(t, t.TempDir()), Log: quiet}), own)
	for what, conf := range map[string]*tls.Config{
		"a browser":                 {ServerName: name},
		"a browser without TLS 1.2": {ServerName: name, MinVersion: tls.VersionTLS13, ClientSessionCache: tls.NewLRUClientSessionCache(1)},
	} {
		if err := visit(addr, public.chain, conf); err != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := visit(addr, own.chain, &tls.Config{}); err != nil {
		t.Errorf("a browser that asks by address: %v", err)
	}
	c, err := client.New(client.Config{Hosts: []string{name + ":7443"}, CA: []byte(own.chain), Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, addr)
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Policy(t.Context()); err != nil {
		t.Errorf("the client of the API: %v", err)
	}
}

func TestFilesAreReadAgainAndBrokenOnesKeepTheLastGoodCertificate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		first, next, last := newPair(t, 60*day), newPair(t, 80*day), newPair(t, 3*day)
		k := New(Config{Pages: first.files(t, dir), Log: quiet})
		go k.Run(t.Context())
		for _, tc := range []struct {
			what         string
			files, serve pair
			warning      string
		}{
			{"the same", first, first, ""},
			{"a key that is still the old one", pair{next.chain, first.key}, first, "does not match"},
			{"an empty file", pair{"", next.key}, first, "failed to find any PEM data"},
			{"half a chain", pair{next.chain + first.chain[:200], next.key}, first, "breaks off"},
			{"one that has ended", newPair(t, -day), first, "is valid only from"},
			{"a new one", next, next, ""},
			{"one that ends soon", last, last, "put a new one into " + k.cfg.CertFile},
		} {
			tc.files.files(t, dir)
			time.Sleep(readEvery)
			synctest.Wait()
			if got := k.Warning(); (got == "") != (tc.warning == "") || !strings.Contains(got, tc.warning) || chainPEM(k.current().Certificate) != tc.serve.chain {
				t.Errorf("%s: it serves the one that ends at %v, and warns %q; want %q", tc.what, k.current().Leaf.NotAfter, got, tc.warning)
			}
		}
	})
}

func TestHostStartsWithoutItsFiles(t *testing.T) {
	own := newPair(t, 60*day)
	missing := filepath.Join(t.TempDir(), "missing")
	k := New(Config{Pages: config.Pages{CertFile: missing, KeyFile: missing}, Log: quiet})
	if err := visit(serve(t, k, own), own.chain, &tls.Config{ServerName: name}); err != nil || !errors.Is(k.failed, os.ErrNotExist) || !strings.Contains(k.Warning(), missing) {
		t.Errorf("%v, and it warns %q", err, k.Warning())
	}
}

func TestNothingHappensWithoutAConfiguration(t *testing.T) {
	k := New(Config{})
	if err := k.Run(t.Context()); err != nil || k.Warning() != "" || k.Wish() != "" {
		t.Errorf("%v, warning %q, wish %q", err, k.Warning(), k.Wish())
	}
}
