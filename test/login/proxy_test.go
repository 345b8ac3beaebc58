package login

import (
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cluster/pki"
	"vcn/fsm"
)

// startProxy starts a reverse proxy with a certificate of some CA. It counts the requests that have a token.
func (s *site) startProxy(ca pki.CA, tokens *atomic.Int32) (byName string) {
	hosts, err := url.Parse(s.byAddress)
	s.check(err)
	proxy := httputil.NewSingleHostReverseProxy(hosts)
	proxy.Transport = s.visitor().http.Transport
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			tokens.Add(1)
		}
		proxy.ServeHTTP(w, r)
	}))
	pair, err := tls.X509KeyPair(s.certificate(ca))
	s.check(err)
	front.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	front.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // handshakes that clients refuse
	front.StartTLS()
	s.t.Cleanup(front.Close)
	return strings.Replace(front.URL, "127.0.0.1", "localhost", 1)
}

// useTokenThrough uses the operator's token at a proxy, from the environment and from a context.
func (s *site) useTokenThrough(proxy string) {
	for _, h := range s.FSM.View().Hosts() { // a context learns these addresses, and only the proxy is to answer
		h.API = "127.0.0.1:1"
		s.Apply(fsm.HostRegister{Host: h})
	}
	script := s.operator()
	script.env["VCN_HOST"] = proxy
	script.run(app.ExitError, "project", "list").says("VCN_SYSTEM_ROOTS=1")
	script.env["VCN_SYSTEM_ROOTS"] = "1"
	script.run(0, "project", "create", "physics")

	c := s.terminal()
	c.run(0, "context", "add", "site", "--host", proxy, "--token", s.Operator, "--system-roots")
	c.run(0, "project", "show", "physics").says("physics")
}

func TestATokenWorksThroughAProxyThatIsTrustedByName(t *testing.T) {
	s := newSite(t, false)
	s.useTokenThrough(s.startProxy(publicCA, new(atomic.Int32)))
}

func TestATokenIsNotSentToAProxyThatIsNotVerified(t *testing.T) {
	s := newSite(t, false)
	unknownCA, err := pki.NewCA("unknown", "unknown")
	s.check(err)
	foreign, err := api.ParseToken(s.Operator)
	s.check(err)
	foreign.ClusterID, foreign.CAFingerprint = "other", pki.Fingerprint(unknownCA.CertPEM)
	var tokens atomic.Int32
	trusted := s.startProxy(publicCA, &tokens)
	for _, c := range []struct{ host, token, systemRoots, says string }{
		{trusted, s.Operator, "false", "add --system-roots"},
		{trusted, foreign.String(), "true", "another cluster"},
		{strings.Replace(trusted, "localhost", "127.0.0.1", 1), s.Operator, "true", "by the name in its certificate"},
		{s.startProxy(unknownCA, &tokens), s.Operator, "true", "does not trust"},
	} {
		for _, command := range []string{"list", "context add site"} {
			args := append(strings.Fields(command), "--host", c.host, "--token", c.token, "--system-roots="+c.systemRoots)
			s.terminal().run(app.ExitError, args...).says(c.says)
		}
	}
	if n := tokens.Load(); n > 0 {
		t.Errorf("the proxies have seen %d tokens", n)
	}
}
