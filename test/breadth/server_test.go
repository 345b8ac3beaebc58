package breadth

import (
	"context"
	"crypto/tls"
	"errors"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/cluster/pki"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/webui"
	"vcn/fsm/model"
)

// server is the leader of a site: the API and the web UI behind a meter.
type server struct {
	*site
	handler http.Handler
	url     string
	home    string // of vcnctl

	labels atomic.Pointer[pprof.LabelSet] // of the current step, for profiles
	mu     sync.Mutex                     // lets one request run at a time, so that the process's time is that request's
	served []served
}

// served is one request that the server has answered.
type served struct {
	request *http.Request
	cost
}

// cost is the processor time that the server has taken, and the size of its answer before compression.
type cost struct {
	cpu   time.Duration
	bytes int
}

func newServer(s *site) *server {
	answers, err := httpapi.New(s.Control, httpapi.Config{
		HostID: controltest.HostID(0), HostName: "h0", Version: "test", State: s.FSM, Cluster: soleLeader{s.Gossip}, Audit: s.trail,
		Rate: httpapi.Rate{PerCaller: 1e6, PerAddress: 1e6},
		Snapshots: httpapi.Snapshots{Make: s.snapshot, Wake: func() {},
			List: func(context.Context) ([]api.SnapshotCopy, error) { return nil, nil }},
	})
	s.must(err)
	pages, err := webui.New(webui.Config{API: answers.Public()})
	s.must(err)
	srv := &server{site: s, handler: answers.Limited(pages, webui.Token), home: s.tb.TempDir()}

	csr, key, err := pki.NewCSR(controltest.HostID(0), "h0")
	s.must(err)
	cert, err := s.CA.SignHost(csr, controltest.HostID(0), "h0", nil, []net.IP{net.IPv4(127, 0, 0, 1)})
	s.must(err)
	pair, err := tls.X509KeyPair(slices.Concat(cert, s.CA.CertPEM), key)
	s.must(err)
	listener := httptest.NewUnstartedServer(srv)
	listener.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	listener.StartTLS()
	s.tb.Cleanup(func() { pages.Stop(); answers.Stop(); listener.Close() })
	srv.url = listener.URL
	return srv
}

func (s *site) snapshot() ([]byte, error) {
	v := s.FSM.View()
	meta, _ := v.Meta()
	return snapshot.Pack(api.Snapshot{Cluster: meta.Name, ClusterID: meta.ClusterID, Time: v.Clock(), Index: v.Index()}, v.WriteSnapshot)
}

// ServeHTTP answers a request of vcnctl. The client gets the answer only when it is complete, so that its own work is
// not counted as the server's.
func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	pprof.SetGoroutineLabels(pprof.WithLabels(r.Context(), *s.labels.Load()))
	answer := s.serve(r)
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w) // vcnctl reports what it has missed
}

// serve answers a request and notes its cost. It ends an event stream after the first event.
func (s *server) serve(r *http.Request) *httptest.ResponseRecorder {
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	r.Header.Del("Accept-Encoding")
	answer := firstEvent{httptest.NewRecorder(), cancel}
	s.mu.Lock()
	defer s.mu.Unlock()
	before := processorTime()
	s.handler.ServeHTTP(answer, r.WithContext(ctx))
	s.served = append(s.served, served{r, cost{processorTime() - before, answer.Body.Len()}})
	return answer.ResponseRecorder
}

// takeServed returns the requests since its last call.
func (s *server) takeServed() (all []served) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all, s.served = s.served, nil
	return all
}

type firstEvent struct {
	*httptest.ResponseRecorder
	leave func()
}

func (f firstEvent) Flush() {
	if strings.HasPrefix(f.Header().Get("Content-Type"), "text/event-stream") {
		f.leave()
	}
}

// processorTime returns what this process has used so far.
func processorTime() time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		panic(err) // the arguments are valid
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// soleLeader is a cluster in which this host leads. The other hosts are alive, and refuse each connection at once.
type soleLeader struct{ gossip *controltest.Gossip }

var errNoHost = errors.New("the other hosts exist only in the state")

func (soleLeader) IsLeader() bool                                        { return true }
func (soleLeader) IsPeer() bool                                          { return true }
func (soleLeader) Barrier(context.Context) error                         { return nil }
func (soleLeader) VerifyLeader(context.Context) error                    { return nil }
func (soleLeader) Leader() (string, string, bool)                        { return controltest.HostID(0), "", true }
func (soleLeader) LastContact() (time.Duration, bool)                    { return 0, true }
func (soleLeader) StateAge() (time.Duration, bool)                       { return 0, true }
func (l soleLeader) HTTPClient(string) *http.Client                      { return &http.Client{Transport: l} }
func (soleLeader) RoundTrip(*http.Request) (*http.Response, error)       { return nil, errNoHost }
func (soleLeader) DialContext(context.Context, string) (net.Conn, error) { return nil, errNoHost }

func (l soleLeader) Members() (all []httpapi.Member) {
	for _, m := range l.gossip.Members() {
		member := httpapi.Member{HostID: m.HostID, Status: model.HostAlive}
		if m.Votes {
			member.Raft = "voter"
		}
		all = append(all, member)
	}
	return all
}
