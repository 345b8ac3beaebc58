package webui_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/fstest"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/daemon/hostcheck/hostchecktest"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/diskstore"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/daemon/webui"
	"vcn/hostops/fake"
)

// stage is the pages over the real API and its real state, in one process and without
// guests. Hosts report that all they are asked for is there when the test says so.
type stage struct {
	*controltest.Rig
	t      testing.TB
	server *webui.Server
	http   *httptest.Server // TLS
	api    *client.Client   // an operator's
	// meters, if it is set, is what the first host says of its nodes.
	meters func() []httpapi.Metered
	load   api.LoadHistory // of every cluster
	manual fstest.MapFS    // empty at first, as on a host without the manual

	frontends *frontendtest.Frontends
	checks    *hostchecktest.Site
	barriers  atomic.Uint64 // each is an entry of the log that the state does not see
	// stateTime, if it is set, marks the API's answers to the pages as stale.
	stateTime atomic.Pointer[time.Time]

	changedFields sync.Map // see recordChanges
}

func newStage(t testing.TB, o controltest.Options, edits ...func(*httpapi.Config)) *stage {
	t.Helper()
	s := &stage{Rig: controltest.New(t, o), t: t, manual: fstest.MapFS{}}
	s.frontends = frontendtest.New(t, s.FSM.View)
	s.checks = hostchecktest.New(t, s.FSM, s.Control)
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	first, _ := s.FSM.View().Host(controltest.HostID(0))
	config := httpapi.Config{
		ImagePackages: func(_ context.Context, digest string) (api.ImagePackages, error) {
			return api.ImagePackages{Digest: digest}, nil
		},
		Audit: s.Trail(), Checker: s.checks, Images: diskstore.Store{Images: fake.New(fake.Config{}).Images()},
		HostID: first.ID, HostName: first.Name, Version: "test", State: s.FSM, Cluster: onlyHost{s.Gossip, &s.barriers}, Log: log,
		Console: fakeConsole, Terminal: fakeTerminal, Frontend: s.frontends.Dial,
		Slices:      sync.OnceValue(func() httpapi.Slices { return &frontendtest.Slices{} }),
		Snapshots:   httpapi.Snapshots{List: s.snapshotCopies, Wake: func() {}},
		LoadHistory: func(string) api.LoadHistory { return s.load },
		DayOfLoad:   func(string) api.LoadHistory { return busyNight() },
		Packages: func(_ context.Context, _, words string, _ int) (found []api.Package, _ error) {
			if strings.Contains("gfortran", words) {
				found = []api.Package{{Name: "gfortran", Version: "4:14.2.0-1", Size: 1536 * api.KiB, Description: "GNU Fortran 95 compiler"}}
			}
			return found, nil
		},
		Meters: func(context.Context) ([]httpapi.Metered, error) {
			if s.meters == nil {
				return nil, errors.New("there are no machines")
			}
			return s.meters(), nil
		},
	}
	for _, edit := range edits {
		edit(&config)
	}
	answers, err := httpapi.New(s.Control, config)
	if err == nil {
		s.server, err = webui.New(webui.Config{API: s.recordChanges(s.markStale(answers.Public())), Name: first.Name, Version: "test", Log: log, Programs: programs(),
			Site: webui.Site{Name: "Example Computing Centre", Contact: "hpc@example.org", Help: "https://hpc.example.org/help", Manual: s.manual}})
	}
	if err != nil {
		t.Fatal(err)
	}
	s.http = httptest.NewTLSServer(answers.Limited(s.server, webui.Token))
	t.Cleanup(func() { s.server.Stop(); answers.Stop(); s.http.Close() })
	s.api = s.as(s.Operator)
	return s
}

// snapshotCopies says that the first hosts keep the present state.
func (s *stage) snapshotCopies(context.Context) (copies []api.SnapshotCopy, _ error) {
	v := s.FSM.View()
	meta, _ := v.Meta()
	hosts := v.Machines()
	for _, h := range hosts[:min(len(hosts), 3)] {
		copies = append(copies, api.SnapshotCopy{Host: h.Name, Current: true, Snapshot: api.Snapshot{Time: v.Clock(), SealedTo: meta.SnapshotKey}})
	}
	return copies, nil
}

// as is the API for the bearer of a token.
func (s *stage) as(token string) *client.Client {
	s.t.Helper()
	c, err := client.New(client.Config{Hosts: []string{s.http.URL}, Token: token, Transport: s.http.Client().Transport})
	if err != nil {
		s.t.Fatal(err)
	}
	return c
}

// token makes a project's token.
func (s *stage) token(project string) string {
	s.t.Helper()
	made, err := s.api.CreateToken(context.Background(), api.TokenRequest{Kind: api.TokenProject, Project: project})
	if err != nil {
		s.t.Fatal(err)
	}
	return made.Secret
}

func (s *stage) reserve(spec api.Spec) api.Reservation {
	s.t.Helper()
	r, err := s.api.Reserve(context.Background(), spec, "")
	if err != nil {
		s.t.Fatal(err)
	}
	return r
}

// visitor is a browser without scripts.
type visitor struct {
	s    *stage
	http *http.Client
}

// visitor logs in with a token, or not at all if it is empty.
func (s *stage) visitor(token string) *visitor {
	s.t.Helper()
	v := &visitor{s, &http.Client{Transport: s.http.Client().Transport, Jar: newJar(), Timeout: time.Minute}}
	if token != "" {
		if page := v.post("/login", url.Values{"token": {token}}); page.status != http.StatusOK {
			s.t.Fatalf("login answers %d: %s", page.status, page.text)
		}
	}
	return v
}

// shown is a page that a visitor sees, after all redirects.
type shown struct {
	status int
	path   string
	header http.Header
	text   string
}

func (v *visitor) get(path string) shown { return v.do(http.MethodGet, path, nil) }

func (v *visitor) post(path string, form url.Values) shown { return v.do(http.MethodPost, path, form) }

func (v *visitor) do(method, path string, form url.Values, header ...string) shown {
	v.s.t.Helper()
	if form != nil {
		header = append(header, "Content-Type", "application/x-www-form-urlencoded")
	}
	return v.send(method, path, strings.NewReader(form.Encode()), header...)
}

// send sends any body.
func (v *visitor) send(method, path string, body io.Reader, header ...string) shown {
	v.s.t.Helper()
	req, err := http.NewRequest(method, v.s.http.URL+path, body)
	if err != nil {
		v.s.t.Fatal(err)
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := v.http.Do(req)
	if err != nil {
		v.s.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		v.s.t.Fatal(err)
	}
	page := shown{resp.StatusCode, resp.Request.URL.RequestURI(), resp.Header, string(text)}
	page.checkNotation(v.s.t)
	return page
}

// wants fails the test unless the page has each text.
func (p shown) wants(t *testing.T, texts ...string) {
	t.Helper()
	for _, want := range texts {
		if !strings.Contains(p.text, want) {
			t.Errorf("%s (%d) does not say %q:\n%s", p.path, p.status, want, p.text)
		}
	}
}

// onlyHost is a cluster of hosts in which this one leads.
type onlyHost struct {
	gossip   *controltest.Gossip
	barriers *atomic.Uint64
}

func (onlyHost) IsLeader() bool                     { return true }
func (onlyHost) IsPeer() bool                       { return true }
func (h onlyHost) Barrier(context.Context) error    { h.barriers.Add(1); return nil }
func (onlyHost) Leader() (string, string, bool)     { return controltest.HostID(0), "", true }
func (onlyHost) LastContact() (time.Duration, bool) { return 0, true }
func (onlyHost) StateAge() (time.Duration, bool)    { return 0, true }
func (onlyHost) VerifyLeader(context.Context) error { return nil }
func (onlyHost) HTTPClient(string) *http.Client     { return &http.Client{Transport: silent{}} }
func (onlyHost) DialContext(context.Context, string) (net.Conn, error) {
	return nil, errors.New("there is no other host")
}
func (h onlyHost) Members() []httpapi.Member {
	var all []httpapi.Member
	for _, m := range h.gossip.Members() {
		raft := "follower"
		if m.Votes {
			raft = "voter"
		}
		all = append(all, httpapi.Member{HostID: m.HostID, Status: m.Status, Raft: raft})
	}
	return all
}

func (p shown) has(text string) bool { return strings.Contains(p.text, text) }

// silent is the way to hosts that do not answer. Nothing leaves the process.
type silent struct{}

func (silent) RoundTrip(req *http.Request) (*http.Response, error) {
	return nil, fmt.Errorf("%s is not there", req.URL.Host)
}
