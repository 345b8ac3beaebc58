package login

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"

	"vcn/api"
	"vcn/cluster/pki"
	"vcn/daemon/config"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/provider"
	"vcn/daemon/webcert"
	"vcn/daemon/webui"
)

// publicCA is one of the system's roots while the tests run.
var publicCA pki.CA

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "roots")
	if err == nil {
		defer os.RemoveAll(dir)
		publicCA, err = pki.NewCA("public", "public")
	}
	file := filepath.Join(dir, "roots.pem")
	if err == nil {
		err = errors.Join(os.WriteFile(file, publicCA.CertPEM, 0o600), os.Setenv("SSL_CERT_FILE", file))
	}
	if err != nil {
		panic(err)
	}
	m.Run()
}

// site is two hosts behind one address, which take turns with the requests.
type site struct {
	*controltest.Rig
	t *testing.T
	// byAddress shows a certificate of the hosts' CA, and byName one of publicCA.
	byAddress, byName string
	issuer            string
	down              atomic.Bool // the provider answers no request
	hosts             [2]atomic.Pointer[webui.Server]
	log               *slog.Logger
	acrValues         atomic.Pointer[[]string] // of the provider's last authorization request
}

func newSite(t *testing.T, withProvider bool) *site {
	return newSiteOf(t, controltest.Options{}, withProvider)
}

func newSiteOf(t *testing.T, o controltest.Options, withProvider bool) *site {
	s := &site{Rig: controltest.New(t, o), t: t, log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))}
	var turn atomic.Int64
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == api.PathLoginLink || r.URL.Path == "/login" { // a link of vcnctl login --web is of one host
			s.hosts[0].Load().ServeHTTP(w, r)
			return
		}
		s.hosts[turn.Add(1)%2].Load().ServeHTTP(w, r)
	}))
	port := front.Listener.Addr().(*net.TCPAddr).Port
	s.byAddress, s.byName = fmt.Sprintf("https://127.0.0.1:%d", port), fmt.Sprintf("https://localhost:%d", port)
	if withProvider {
		s.startProvider()
	}
	s.startHosts()
	files := s.terminal()
	chain, key := s.certificate(publicCA)
	pages := webcert.New(webcert.Config{Pages: config.Pages{CertFile: files.file("cert", string(chain)), KeyFile: files.file("key", string(key))}, Log: s.log})
	own, err := tls.X509KeyPair(s.certificate(s.CA))
	s.check(err)
	front.TLS = pages.TLSConfig(func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &own, nil })
	front.TLS.Certificates, front.EnableHTTP2 = []tls.Certificate{own}, true
	front.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError) // handshakes that clients refuse
	front.StartTLS()
	t.Cleanup(func() { s.hosts[0].Load().Stop(); s.hosts[1].Load().Stop(); front.Close() })
	return s
}

// startHosts starts or restarts both hosts, with a value for login.provider.acr.
func (s *site) startHosts(acr ...string) {
	for i := range s.hosts {
		login := httpapi.Login{Contact: "hpc@example.org", ACR: acr}
		if s.issuer != "" {
			login.ProviderName, login.Provider = "Example University", provider.New(provider.Config{Issuer: s.issuer, ClientID: "vcn", ClientSecret: "secret",
				GroupsClaim: "teams", OperatorGroups: []string{"staff"}, ACR: acr, Log: s.log})
		}
		answers, err := httpapi.New(s.Control, httpapi.Config{HostID: controltest.HostID(0), HostName: "h0", State: s.FSM, Cluster: leading{}, Login: login,
			Log: s.log})
		s.check(err)
		host, err := webui.New(webui.Config{API: answers.Public(), Name: "h0", Version: "test", Log: s.log})
		s.check(err)
		if old := s.hosts[i].Swap(host); old != nil {
			old.Stop()
		}
	}
}

func (s *site) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) certificate(ca pki.CA) (chain, key []byte) {
	csr, key, err := pki.NewCSR(controltest.HostID(0), "h0")
	s.check(err)
	cert, err := ca.SignHost(csr, controltest.HostID(0), "h0", []string{"localhost"}, []net.IP{net.IPv4(127, 0, 0, 1)})
	s.check(err)
	return append(cert, ca.CertPEM...), key
}

func (s *site) startProvider() {
	server := httptest.NewUnstartedServer(nil)
	s.issuer = fmt.Sprintf("http://localhost:%d/", server.Listener.Addr().(*net.TCPAddr).Port) // the browser reaches no other name
	client := storage.WebClient("vcn", "secret", s.byAddress+api.PageCallback, s.byName+api.PageCallback)
	handler := exampleop.SetupServer(s.issuer, withTeams{storage.NewStorageWithClients(accounts{}, map[string]*storage.Client{"vcn": client}), &s.acrValues}, slog.New(slog.DiscardHandler), false)
	server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.down.Load() {
			http.Error(w, "down", http.StatusServiceUnavailable)
			return
		}
		handler.ServeHTTP(w, r)
	})
	server.Start()
	s.t.Cleanup(server.Close)
}

// accounts gives everybody an account at the provider, with this password.
type accounts struct{}

const password = "correct horse"

func (accounts) ExampleClientID() string                       { return "example" }
func (a accounts) GetUserByUsername(name string) *storage.User { return a.GetUserByID(name) }
func (accounts) GetUserByID(id string) *storage.User {
	return &storage.User{ID: id, Username: id, Password: password, FirstName: id, LastName: "Muster", Email: id + "@example.org", EmailVerified: true}
}

const mfa = "https://refeds.org/profile/mfa"

// withTeams tells some groups in the ID token alone, and others in userinfo alone. Only olga has a second factor,
// which she uses if the last request has asked for it.
type withTeams struct {
	*storage.Storage
	acrValues *atomic.Pointer[[]string]
}

func (s withTeams) CreateAuthRequest(ctx context.Context, r *oidc.AuthRequest, user string) (op.AuthRequest, error) {
	s.acrValues.Store(new([]string(r.ACRValues)))
	return s.Storage.CreateAuthRequest(ctx, r, user)
}

func (s withTeams) SetUserinfoFromRequest(ctx context.Context, info *oidc.UserInfo, token op.IDTokenRequest, scopes []string) error {
	info.AppendClaims("teams", map[string][]string{"ana": {"physicists"}}[token.GetSubject()])
	if token.GetSubject() == "olga" && slices.Contains(*s.acrValues.Load(), mfa) {
		info.AppendClaims("acr", mfa)
	}
	return s.Storage.SetUserinfoFromRequest(ctx, info, token, scopes)
}

func (s withTeams) SetUserinfoFromToken(ctx context.Context, info *oidc.UserInfo, id, subject, origin string) error {
	info.AppendClaims("teams", map[string][]string{"ana": {"chemists"}, "olga": {"staff"}}[subject])
	return s.Storage.SetUserinfoFromToken(ctx, info, id, subject, origin)
}

// leading is a cluster of hosts in which this one leads.
type leading struct{}

func (leading) IsLeader() bool                     { return true }
func (leading) IsPeer() bool                       { return true }
func (leading) Barrier(context.Context) error      { return nil }
func (leading) Leader() (string, string, bool)     { return controltest.HostID(0), "", true }
func (leading) LastContact() (time.Duration, bool) { return 0, true }
func (leading) StateAge() (time.Duration, bool)    { return 0, true }
func (leading) VerifyLeader(context.Context) error { return nil }
func (leading) Members() []httpapi.Member          { return nil }
func (l leading) HTTPClient(string) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, host string) (net.Conn, error) { return l.DialContext(ctx, host) }}}
}
func (leading) DialContext(context.Context, string) (net.Conn, error) {
	return nil, errors.New("there is no other host")
}
