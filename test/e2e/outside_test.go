//go:build rooted

package e2e

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"vcn/daemon/config"
	"vcn/test/testbed"
)

// siteName is what only the site's name server knows.
const siteName = "packages.site.test"

// nodesConfig points clusters at what this test runs on the public network.
func nodesConfig(public string) config.Nodes {
	return config.Nodes{
		Resolvers: []string{public}, TimeServers: []string{public},
		PackageSources: []string{"deb [trusted=yes] http://" + siteName + "/ ./"},
	}
}

// outside has a worker of alpha find names and packages through its frontend.
func (l *life) outside(t *testing.T) {
	l.serveNames(t)
	serveSite(t)
	const script = `getent -s dns hosts compute-1 | sed 's/^[0-9.]* *//'
getent -s dns ahostsv4 frontend.cluster.internal | sed -n 's/ *STREAM.*//p' | grep -c '^10[.]'
getent hosts compute-0.cluster.internal >/dev/null && echo full names without the name server
sudo apt-get -qq update && sudo apt-get -qq -y install vcn-hello >/dev/null 2>&1 </dev/null && vcn-hello
`
	const want = "compute-1.cluster.internal\n1\nfull names without the name server\nhello from outside\n"
	if got := l.run(t, convergeMax, "alpha", "compute-0", script); got != want {
		t.Errorf("a worker finds\n%swant\n%s", got, want)
	}
}

func (l *life) throughAHost(t *testing.T) {
	if got := ctl(t, "ssh", "alpha", "--via", "host", "-i", l.key, "--", "whoami") + ctl(t, "audit"); !strings.HasPrefix(got, "alice") || !strings.Contains(got, "relay ssh") {
		t.Errorf("the login and the audit trail say:\n%s", got)
	}
}

// names asks every host for the address of alpha, also the one that has no state.
func (l *life) names(t *testing.T) {
	for _, h := range bed.Hosts {
		q := new(dns.Msg).SetQuestion("alpha.e2e."+testbed.Zone+".", dns.TypeA)
		until(t, convergeMax, "the name of alpha at "+h.Name, func(ctx context.Context) (bool, string) {
			a, _, err := new(dns.Client).ExchangeContext(ctx, q, net.JoinHostPort(h.Address, "53"))
			if err != nil || len(a.Answer) != 1 {
				return false, fmt.Sprint(err, a)
			}
			record, ok := a.Answer[0].(*dns.A)
			return ok && record.A.String() == l.alpha.Frontend.Address, a.Answer[0].String()
		})
	}
}

// serveNames answers for siteName on the public network, and for nothing else.
func (l *life) serveNames(t *testing.T) {
	t.Helper()
	addr := net.JoinHostPort(bed.PublicAddress(), "53")
	conn, err := net.ListenPacket("udp", addr)
	if err != nil {
		t.Fatal(err)
	}
	s := &dns.Server{PacketConn: conn, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, q *dns.Msg) {
		m := new(dns.Msg).SetReply(q)
		if len(q.Question) != 1 || q.Question[0].Name != siteName+"." {
			m.Rcode = dns.RcodeNameError
		} else if q.Question[0].Qtype == dns.TypeA {
			m.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: siteName + ".", Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 60}, A: net.ParseIP(bed.PublicAddress())}}
		}
		_ = w.WriteMsg(m)
	})}
	go func() { _ = s.ActivateAndServe() }()
	t.Cleanup(func() { _ = conn.Close() })
}

// serveSite serves a repository with one package.
func serveSite(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	tree := filepath.Join(dir, "tree")
	write := func(name, text string, mode os.FileMode) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	const control = "Package: vcn-hello\nVersion: 1\nArchitecture: all\nMaintainer: Site <site@example.org>\nDescription: says hello\n"
	write(filepath.Join(tree, "DEBIAN/control"), control, 0o644)
	write(filepath.Join(tree, "usr/bin/vcn-hello"), "#!/bin/sh\necho hello from outside\n", 0o755)
	deb := filepath.Join(dir, "vcn-hello.deb")
	if out, err := exec.CommandContext(t.Context(), "dpkg-deb", "--root-owner-group", "--build", tree, deb).CombinedOutput(); err != nil {
		t.Fatalf("build a package: %v: %s", err, out)
	}
	b, err := os.ReadFile(deb)
	if err != nil {
		t.Fatal(err)
	}
	packages := fmt.Sprintf("%sFilename: ./vcn-hello.deb\nSize: %d\nSHA256: %x\n\n", control, len(b), sha256.Sum256(b))
	write(filepath.Join(dir, "Packages"), packages, 0o644)
	write(filepath.Join(dir, "Release"), fmt.Sprintf("Suite: site\nDate: %s\nSHA256:\n %x %d Packages\n",
		time.Now().UTC().Format(time.RFC1123), sha256.Sum256([]byte(packages)), len(packages)), 0o644)
	listener, err := net.Listen("tcp", net.JoinHostPort(bed.PublicAddress(), "80"))
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewUnstartedServer(http.FileServer(http.Dir(dir)))
	s.Listener.Close()
	s.Listener = listener
	s.Start()
	t.Cleanup(s.Close)
}

// ports reaches the scheduler and the file server of alpha's frontend from outside. Both listen
// on every network card. The specification exposes the first; a change exposes the other instead.
func (l *life) ports(t *testing.T) {
	const scheduler, files = "6817", "2049"
	check := func(port, want string) {
		t.Helper()
		patience := dropMax
		if want == open {
			patience = askMax
		}
		if got := dial(l.alpha.Frontend.Address, port, patience); got != want {
			t.Errorf("port %s: %s, want it %s", port, got, want)
		}
	}
	check(scheduler, open)
	check(files, dropped)
	ctl(t, "change", "alpha", "--expose", files)
	check(files, open) // the command has waited for the frontend
	check(scheduler, dropped)
}

// What dial returns, beside errors.
const (
	open    = "open"
	dropped = "dropped"
)

// dropMax is how long a port is silent that counts as dropped.
const dropMax = 2 * time.Second

// dial connects to a port from the public network.
func dial(addr, port string, limit time.Duration) string {
	conn, err := net.DialTimeout("tcp", net.JoinHostPort(addr, port), limit)
	var timeout net.Error
	switch {
	case err == nil:
		_ = conn.Close()
		return open
	case errors.As(err, &timeout) && timeout.Timeout():
		return dropped
	}
	return err.Error()
}

// stale makes this machine, a neighbour on the public network, remember another card
// for an address.
func stale(t *testing.T, addr string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), "ip", "neigh", "replace", addr, "lladdr", "02:00:00:00:00:99", "dev", bed.PublicLink(), "nud", "stale").CombinedOutput(); err != nil {
		t.Fatalf("remember another card: %v: %s", err, out)
	}
}

// announced fails unless the machine has heard of the right card since.
func announced(t *testing.T, addr string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "ip", "neigh", "show", addr).CombinedOutput()
	if err != nil || strings.Contains(string(out), "02:00:00:00:00:99") || !strings.Contains(string(out), "lladdr") {
		t.Errorf("the neighbours still know another card for %s: %v, %s", addr, err, out)
	}
}
