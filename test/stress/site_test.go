//go:build rooted && scenarios

package stress

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptrace"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/config"
	"vcn/internal/qemupath"
	"vcn/test/testbed"
)

const (
	bedName   = "vcnt"
	bedSubnet = 31
	hostCount = 3
	hostCores = 8
	// answerTimeMax is how long vcnctl waits for an answer.
	answerTimeMax = 20 * time.Second
	// waitMax is several times as long as an idle machine needs for anything that a test waits for.
	waitMax = 3 * time.Minute
)

// site is a testbed of three voters with stand-in guests. Its clients ask each host from inside that host's namespace.
type site struct {
	*testbed.Testbed
	t          *testing.T
	began      time.Time
	operator   string // token
	sshKey     string
	transports map[*testbed.Host]*http.Transport
}

// buildPrograms builds vcnd with stand-in guests. It returns a directory that also has the other programs of "make build".
func buildPrograms(t *testing.T, flags ...string) string {
	built, err := filepath.Abs(cmp.Or(os.Getenv("VCN_BIN"), "../../build"))
	must(t, err)
	dir := t.TempDir()
	for _, name := range []string{"vcnctl", "vcn-init", "vcn-guest"} {
		must(t, os.Symlink(filepath.Join(built, name), filepath.Join(dir, name)))
	}
	args := slices.Concat([]string{"build", "-tags=hashicorpmetrics,standin", "-ldflags=-w", "-o", dir}, flags, []string{"vcn/daemon/vcnd"})
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("build vcnd: %v\n%s", err, out)
	}
	return dir
}

// startSite starts the hosts, and takes them down when the test ends. It completes cfg, which names the programs.
func startSite(t *testing.T, cfg testbed.Config) *site {
	cache, err := filepath.Abs(cmp.Or(os.Getenv("VCN_CACHE"), "../../.cache"))
	must(t, err)
	root := filepath.Join(cache, "stress")
	host := testbed.HostConfig{Classes: []api.Class{api.ClassGateway, api.ClassCompute, api.ClassStorage}, CPUs: hostCores, Memory: 16 << 30}
	cfg.Name, cfg.Subnet, cfg.StandIn, cfg.Hosts = bedName, bedSubnet, true, slices.Repeat([]testbed.HostConfig{host}, hostCount)
	cfg.Dir, cfg.Images, cfg.Golden = filepath.Join(root, "run"), filepath.Join(root, "images"), filepath.Join(cache, "images")
	cfg.Configure = func(c *config.Config) {
		c.LogLevel = "info"
		c.Capacity.Storage = 1 << 40 // nothing writes to the disks
		c.Images.FetchNetns = ""     // the images exist, so the hosts need no package sources
	}
	if _, err := os.Stat(cfg.Golden); err != nil {
		t.Fatalf("the images are missing; make %s builds them: %v", t.Name(), err)
	}
	must(t, qemupath.Mkdir(root))
	bed, err := testbed.New(cfg)
	must(t, err)
	t.Cleanup(func() {
		must(t, bed.Down(context.Background()))
		must(t, os.RemoveAll(root))
	})
	s := &site{Testbed: bed, t: t, sshKey: newSSHKey(t), transports: map[*testbed.Host]*http.Transport{}}
	s.operator, err = bed.Up(t.Context())
	must(t, err)
	bed.LogOnFailure(t)

	ca, err := bed.Vcnctl(t.Context(), "ca")
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(ca))
	for _, h := range bed.Hosts {
		// Over HTTP/1, package http would itself repeat a request that has an idempotency key.
		only2 := new(http.Protocols)
		only2.SetHTTP2(true)
		s.transports[h] = &http.Transport{DialContext: h.Dial, TLSClientConfig: &tls.Config{RootCAs: roots}, Protocols: only2}
		t.Cleanup(s.transports[h].CloseIdleConnections)
	}
	s.awaitLeader()
	s.began = time.Now()
	return s
}

func newSSHKey(t *testing.T) string {
	public, _, err := ed25519.GenerateKey(nil)
	must(t, err)
	key, err := ssh.NewPublicKey(public)
	must(t, err)
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

// now returns the time since the site was ready.
func (s *site) now() time.Duration { return time.Since(s.began) }

// client returns a client of one host. Unless cfg says otherwise, it repeats requests for up to waitMax.
func (s *site) client(h *testbed.Host, cfg client.Config) *client.Client {
	cfg.Hosts, cfg.Transport, cfg.RetryFor = []string{h.API()}, s.transports[h], cmp.Or(cfg.RetryFor, waitMax)
	c, err := client.New(cfg)
	if err != nil {
		panic(err) // the testbed's addresses are valid
	}
	return c
}

// as returns a client of one host with this token.
func (s *site) as(token string, h *testbed.Host) *client.Client {
	return s.client(h, client.Config{Token: token})
}

// awaitLeader waits until all hosts are alive, vote and name the same leader. It returns the leader's index.
func (s *site) awaitLeader() (leader int) {
	must(s.t, testbed.Wait(s.t.Context(), waitMax, "all hosts to follow one leader", func() (bool, string) {
		var leaders []string
		for _, h := range s.Hosts {
			status, err := s.client(h, client.Config{Token: s.operator, RetryFor: noRetry}).Status(s.t.Context(), client.StatusQuery{})
			if err != nil {
				return false, err.Error()
			}
			if status.HostsAlive != hostCount || status.Voters != hostCount {
				return false, h.Name + " misses a host"
			}
			leaders = append(leaders, status.Leader)
		}
		leader = slices.IndexFunc(s.Hosts, func(h *testbed.Host) bool { return h.Name == leaders[0] })
		return leader >= 0 && len(slices.Compact(slices.Clone(leaders))) == 1, "they follow " + strings.Join(leaders, ", ")
	}))
	return leader
}

// noRetry is a client.Config.RetryFor that allows one attempt.
const noRetry = time.Nanosecond

// addProject creates a project, and returns a token of it.
func (s *site) addProject(spec api.ProjectSpec) string {
	_, err := s.as(s.operator, s.Hosts[0]).ApplyProject(s.t.Context(), spec)
	must(s.t, err)
	return s.addToken(api.TokenRequest{Kind: api.TokenProject, Project: spec.Name}).Secret
}

func (s *site) addToken(r api.TokenRequest) api.Token {
	token, err := s.as(s.operator, s.Hosts[0]).CreateToken(s.t.Context(), r)
	must(s.t, err)
	return token
}

// clusterSpec returns the specification of a cluster with one core in each node.
func (s *site) clusterSpec(name, start string, workers int) api.Spec {
	return api.Spec{
		Name: name, Slot: api.Slot{Start: start, For: slotLength.String()}, Rolls: []string{"slurm"},
		Workers: []api.WorkerGroup{{Name: firstGroup, Count: workers}}, Users: []api.User{s.account(firstAccount)},
	}
}

func (s *site) account(name string) api.User { return api.User{Name: name, Keys: []string{s.sshKey}} }

// request is an HTTP request that can be sent several times.
type request struct {
	method, path string
	token, key   string // either may be empty
	body         []byte
	contentType  string // empty: JSON
}

func jsonOf[T any](v T) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err) // the API's types are plain data
	}
	return text
}

// send sends a request exactly once, which package client does not offer with a given idempotency key.
func (s *site) send(h *testbed.Host, r request, timeout time.Duration) (a Attempt) {
	a = Attempt{Host: h.Name, Sent: s.now(), Status: NotSent}
	defer func() { a.Answered = s.now() }()
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	var connected atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }})
	req, err := http.NewRequestWithContext(ctx, r.method, "https://"+h.API()+r.path, bytes.NewReader(r.body))
	if err != nil {
		panic(err) // the tests' paths are valid
	}
	req.Header.Set("Content-Type", cmp.Or(r.contentType, "application/json"))
	if r.token != "" {
		req.Header.Set("Authorization", "Bearer "+r.token)
	}
	if r.key != "" {
		req.Header.Set(api.HeaderIdempotencyKey, r.key)
	}
	var body []byte
	res, err := s.transports[h].RoundTrip(req)
	if err == nil {
		defer res.Body.Close()
		body, err = io.ReadAll(res.Body)
	}
	if err != nil {
		if connected.Load() {
			a.Status = NoAnswer
		}
		a.Detail = err.Error()
		return a
	}
	var answer struct{ ID, Detail string }
	_ = json.Unmarshal(body, &answer) // an empty answer or a snapshot has neither
	a.Status, a.Stale, a.ID, a.Detail = res.StatusCode, res.Header.Get(api.HeaderStale) == "true", answer.ID, answer.Detail
	return a
}

// logOf returns all that a host's vcnd has logged.
func (s *site) logOf(h *testbed.Host) string {
	log, err := os.ReadFile(filepath.Join(h.Dir, "vcnd.log"))
	must(s.t, err)
	return string(log)
}

// terms returns the line that each leader has logged at the start of its term.
func (s *site) terms() (lines []string) {
	for _, h := range s.Hosts {
		for line := range strings.Lines(s.logOf(h)) {
			if strings.Contains(line, `msg="this host leads"`) {
				lines = append(lines, h.Name+": "+line)
			}
		}
	}
	return lines
}

// atOnce calls do concurrently with each number below n, and returns all errors.
func atOnce(n int, do func(i int) error) error {
	errs := make([]error, n)
	var calls sync.WaitGroup
	for i := range n {
		calls.Go(func() { errs[i] = do(i) })
	}
	calls.Wait()
	return errors.Join(errs...)
}
