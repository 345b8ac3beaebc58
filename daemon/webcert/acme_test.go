//go:build programs

package webcert

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/daemon/config"
	"vcn/internal/hostroute"
)

const eabKey = "c2l4dHktZm91ciBieXRlcyBhcmUgbm90IG5lZWRlZCBoZXJl"

// site is hosts with one name, and Debian's pebble as their ACME server. The name leads to the last host only.
type site struct {
	t     *testing.T
	acme  config.ACME
	hosts []*Keeper
	addrs []string
	roots string // of the certificates that pebble issues
}

// RoundTrip is the network between the hosts.
func (s *site) RoundTrip(r *http.Request) (*http.Response, error) {
	anyHost := func(*http.Request) (hostroute.Sender, bool) { return hostroute.Sender{}, true }
	mux, w := hostroute.NewMux(anyHost), httptest.NewRecorder()
	s.hosts[r.URL.Host[0]-'a'].Register(mux)
	mux.ServeHTTP(w, r)
	return w.Result(), nil
}

func newSite(t *testing.T, hosts int) *site {
	// An address of its own keeps the fixed ports apart from those of other tests.
	ip := net.IPv4(127, byte(1+rand.N(250)), byte(rand.N(256)), byte(1+rand.N(250)))
	dir, server := t.TempDir(), newPair(t, day, ip)
	files := server.files(t, dir)
	s := &site{t: t, acme: config.ACME{Directory: fmt.Sprintf("https://%s:14000/dir", ip), Names: []string{name}, Mail: "op@vcn.test", CAFile: files.CertFile,
		EABKeyID: "site", EABKeyFile: write(t, filepath.Join(dir, "eab"), eabKey+"\n")}}
	for i := range hosts {
		cfg := Config{Pages: config.Pages{ACME: s.acme}, File: filepath.Join(t.TempDir(), "acme.json"), HostID: string(rune('a' + i)), Log: quiet,
			HTTPClient: func(string) *http.Client { return &http.Client{Transport: s} }}
		cfg.Peers = func() (peers []Peer) {
			for _, k := range s.hosts {
				if k.cfg.HostID != cfg.HostID {
					peers = append(peers, Peer{k.cfg.HostID, k.Wish()})
				}
			}
			return peers
		}
		s.hosts = append(s.hosts, New(cfg))
		s.addrs = append(s.addrs, serve(t, s.hosts[i], newPair(t, day)))
	}
	_, port, _ := net.SplitHostPort(s.addrs[hosts-1])
	conf := fmt.Sprintf(`{"pebble": {"listenAddress": "%[1]s:14000", "managementListenAddress": "%[1]s:15000", "certificate": %[2]q, "privateKey": %[3]q,
		"httpPort": %[4]s, "tlsPort": %[4]s, "externalAccountBindingRequired": true, "externalAccountMACKeys": {"site": %[5]q}}}`, ip, files.CertFile, files.KeyFile, port, eabKey)
	s.start("pebble-challtestsrv", "-dns01", ip.String()+":8053", "-management", ip.String()+":8055", "-defaultIPv4", "127.0.0.1", "-defaultIPv6", "", "-http01", "", "-https01", "", "-tlsalpn01", "")
	s.start("pebble", "-config", write(t, filepath.Join(dir, "pebble.json"), conf), "-dnsserver", ip.String()+":8053")
	for _, port := range []string{"8053", "14000", "15000"} {
		s.await(net.JoinHostPort(ip.String(), port))
	}
	trust := &tls.Config{RootCAs: x509.NewCertPool()}
	trust.RootCAs.AppendCertsFromPEM([]byte(server.chain))
	res, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}).Get(fmt.Sprintf("https://%s:15000/roots/0", ip))
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	roots, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	s.roots = string(roots)
	return s
}

// start runs a program until the test ends.
func (s *site) start(program string, args ...string) {
	var out bytes.Buffer
	cmd := exec.CommandContext(s.t.Context(), program, args...)
	cmd.Env = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"}
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = &out, &out, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		s.t.Fatalf("%v: deploy/install-deps test installs it", err)
	}
	s.t.Cleanup(func() {
		if cmd.Wait(); s.t.Failed() {
			s.t.Logf("%s:\n%s", program, &out)
		}
	})
}

func (s *site) await(addr string) {
	for end := time.Now().Add(2 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
		conn, err := net.Dial("tcp", addr)
		if err == nil {
			conn.Close()
			return
		}
		if time.Now().After(end) {
			s.t.Fatal(err)
		}
	}
}

// mustShare fails unless all hosts show browsers the same certificate of pebble, and warn of nothing.
func (s *site) mustShare() *x509.Certificate {
	s.t.Helper()
	for i, k := range s.hosts {
		if err := visit(s.addrs[i], s.roots, &tls.Config{ServerName: name}); err != nil || k.Warning() != "" || !k.current().Leaf.Equal(s.hosts[0].current().Leaf) {
			s.t.Fatalf("host %s: %v, and it warns %q", k.cfg.HostID, err, k.Warning())
		}
	}
	return s.hosts[0].current().Leaf
}

func TestHostsBehindOneNameGetAndRenewOneCertificate(t *testing.T) {
	s := newSite(t, 3)
	a, b, c := s.hosts[0], s.hosts[1], s.hosts[2]
	now := time.Now()
	if b.renew(t.Context(), now); b.current() != nil || !strings.Contains(b.Warning(), "waits for one") {
		t.Fatalf("a host orders before its turn, and warns %q", b.Warning())
	}
	for _, k := range s.hosts {
		k.renew(t.Context(), now)
	}
	first := s.mustShare()
	if again := New(c.cfg); again.due(now) || again.kept() != a.kept() {
		t.Error("after a restart a host lacks the certificate or the account")
	}
	if info, err := os.Stat(c.cfg.File); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("others may read the keys: %v, %v", info, err)
	}
	other := c.cfg
	other.ACME.Directory += "/production"
	if !New(other).due(now) {
		t.Error("a host keeps the certificate of another ACME server")
	}

	// The first host cannot renew. The second does in its turn, and needs no binding for the account of the first.
	for _, k := range s.hosts {
		if k.renew(t.Context(), now); !k.current().Leaf.Equal(first) {
			t.Fatal("a new certificate is renewed")
		}
	}
	a.cfg.ACME.CAFile = write(t, filepath.Join(t.TempDir(), "ca"), newPair(t, day).chain)
	b.cfg.ACME.EABKeyFile = filepath.Join(t.TempDir(), "missing")
	later := first.NotAfter.Add(-day)
	for _, k := range s.hosts {
		k.renew(t.Context(), later)
	}
	if got := a.Warning(); !strings.Contains(got, "getting a new one fails") || !b.current().Leaf.Equal(first) {
		t.Fatalf("the first host warns %q", got)
	}
	time.Sleep(time.Until(first.NotBefore.Add(time.Second))) // certificates tell time in seconds
	b.renew(t.Context(), later.Add(turn))
	a.renew(t.Context(), later.Add(turn))
	c.renew(t.Context(), later.Add(turn))
	if s.mustShare().Equal(first) {
		t.Error("the certificate was not renewed")
	}
}

func TestRefusalOfTheServerIsReportedAndTriedAgainLater(t *testing.T) {
	s := newSite(t, 1)
	k, now := s.hosts[0], time.Now()
	write(t, s.acme.EABKeyFile, strings.ToUpper(eabKey))
	if k.renew(t.Context(), now); !strings.Contains(k.Warning(), "register at the ACME server") {
		t.Fatalf("with a wrong binding it warns %q", k.Warning())
	}
	write(t, s.acme.EABKeyFile, eabKey)
	if k.renew(t.Context(), now.Add(askEvery)); k.current() != nil {
		t.Fatal("it tries again at once")
	}
	k.renew(t.Context(), now.Add(retryFirst))
	s.mustShare()
}

func TestOrderThatOutlastsItsTryIsResumedAfterARestart(t *testing.T) {
	k := newSite(t, 1).hosts[0]
	c, err := k.client()
	if err != nil {
		t.Fatal(err)
	}
	defer c.HTTPClient.CloseIdleConnections()
	if err := k.register(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	signed, err := k.place(t.Context(), c) // the try ends before it has kept this chain
	if err != nil {
		t.Fatal(err)
	}
	again := New(k.cfg)
	if err := again.order(t.Context()); err != nil || !bytes.Equal(again.current().Leaf.Raw, signed[0]) || again.kept().Order != "" {
		t.Errorf("the next try has not taken the certificate of the first: %v", err)
	}
	k.record.Order += "-expired"
	if err := k.order(t.Context()); err != nil || bytes.Equal(k.current().Leaf.Raw, signed[0]) {
		t.Errorf("an order that the server has forgotten is not made anew: %v", err)
	}
}
