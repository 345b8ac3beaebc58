package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"vcn/api"
	"vcn/api/client"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/daemon/httpapi/sshpool"
)

// BenchmarkAppWebsockets has 200 people with a websocket each to an application that echoes. They reach
// it directly over TLS, through their own ssh tunnels, and through a host. All ends share this machine.
func BenchmarkAppWebsockets(b *testing.B) {
	people, keys, blocks := 200, 20, 32
	if testing.Short() {
		people, keys, blocks = 4, 2, 2
	}
	s := newAppSite(b, people)
	ways := []struct {
		name    string
		dial    func(account string) (string, *websocket.DialOptions)
		sockets []*websocket.Conn
		took    []time.Duration
		rates   []float64
	}{{name: "direct", dial: s.directly}, {name: "ssh", dial: s.byTunnel}, {name: "host", dial: s.byHost}}
	for i := range ways {
		for _, u := range s.cluster.Spec.Users {
			address, options := ways[i].dial(u.Name)
			ws, _, err := websocket.Dial(b.Context(), address, options)
			if err != nil {
				b.Fatal(err)
			}
			b.Cleanup(func() { ws.CloseNow() })
			ways[i].sockets = append(ways[i].sockets, ws)
		}
	}
	const rounds, block = 3, 32 << 10
	for b.Loop() {
		for range rounds { // the ways take turns, so that other load meets all
			for i := range ways {
				w := &ways[i]
				w.took = append(w.took, echoOnAll(b, w.sockets, keys, 1, 100*time.Millisecond)...)
				began := time.Now()
				echoOnAll(b, w.sockets, blocks, block, 0)
				w.rates = append(w.rates, float64(people*blocks*block)/1e6/time.Since(began).Seconds())
			}
		}
	}
	b.ReportMetric(0, "ns/op")
	for _, w := range ways {
		slices.Sort(w.took)
		slices.Sort(w.rates)
		b.ReportMetric(w.took[len(w.took)/2].Seconds()*1000, w.name+"-p50-ms")
		b.ReportMetric(w.took[len(w.took)*99/100].Seconds()*1000, w.name+"-p99-ms")
		b.ReportMetric(w.rates[len(w.rates)/2], w.name+"-MB/s")
	}
}

// echoOnAll sends messages on all websockets at once, each after the echo of the last, and returns how
// long the echoes took.
func echoOnAll(b *testing.B, sockets []*websocket.Conn, messages, size int, every time.Duration) []time.Duration {
	took := make([]time.Duration, len(sockets)*messages)
	var all sync.WaitGroup
	for i, ws := range sockets {
		all.Go(func() {
			message := make([]byte, size)
			time.Sleep(every * time.Duration(i) / time.Duration(len(sockets))) // people do not type in step
			for m := range messages {
				began := time.Now()
				err := ws.Write(b.Context(), websocket.MessageBinary, message)
				if err == nil {
					_, err = readMessage(b.Context(), ws, message)
				}
				if err != nil {
					b.Error(err)
					return
				}
				took[i*messages+m] = time.Since(began)
				time.Sleep(every)
			}
		})
	}
	all.Wait()
	return took
}

// readMessage reads one message that fits into a buffer.
func readMessage(ctx context.Context, ws *websocket.Conn, buffer []byte) (int, error) {
	_, r, err := ws.Reader(ctx)
	if err != nil {
		return 0, err
	}
	n, _ := io.ReadFull(r, buffer) // the message may be shorter; the next read repeats any other error
	_, err = io.Copy(io.Discard, r)
	return n, err
}

// appSite is one host with a running cluster, whose application echoes.
type appSite struct {
	b            *testing.B
	rig          *controltest.Rig
	cluster      api.Reservation
	api          *client.Client
	host, direct *httptest.Server
	tunnels      *sshpool.Pool
}

func newAppSite(b *testing.B, people int) *appSite {
	echo := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ws, err := websocket.Accept(w, r, nil)
		for buffer, n := make([]byte, 32<<10), 0; err == nil; {
			if n, err = readMessage(r.Context(), ws, buffer); err == nil {
				err = ws.Write(r.Context(), websocket.MessageBinary, buffer[:n])
			}
		}
	})
	s := &appSite{b: b, rig: controltest.New(b, controltest.Options{}), direct: httptest.NewTLSServer(echo)}
	app := httptest.NewServer(echo)
	frontends := frontendtest.New(b, s.rig.FSM.View)
	frontends.Tunnel = func(_, _, _ string) (net.Conn, error) { return net.Dial("tcp", app.Listener.Addr().String()) }
	s.tunnels = sshpool.New(b.Context(), func(ctx context.Context, l sshpool.Login) (net.Conn, error) {
		return frontends.Dial(ctx, l.Reservation)
	})
	answers, err := httpapi.New(s.rig.Control, httpapi.Config{HostID: controltest.HostID(0), State: s.rig.FSM, Cluster: soleHost{}, Frontend: frontends.Dial})
	if err != nil {
		b.Fatal(err)
	}
	s.host = httptest.NewTLSServer(answers.WithApps(answers.Public()))
	b.Cleanup(func() { answers.Stop(); s.host.Close(); s.direct.Close(); app.Close() })
	spec := controltest.Spec("course", 1)
	spec.Rolls, spec.Users = []string{"jupyter"}, nil
	for i := range people {
		spec.Users = append(spec.Users, api.User{Name: fmt.Sprint("student", i), Keys: []string{controltest.Key}})
	}
	if s.api, err = client.New(client.Config{Hosts: []string{s.host.URL}, Token: s.rig.Operator, Transport: s.host.Client().Transport}); err == nil {
		s.cluster, err = s.api.Reserve(b.Context(), spec, "")
	}
	if err != nil {
		b.Fatal(err)
	}
	s.rig.Settle()
	return s
}

func (s *appSite) directly(string) (string, *websocket.DialOptions) {
	return s.direct.URL, &websocket.DialOptions{HTTPClient: s.direct.Client()}
}

func (s *appSite) byTunnel(account string) (string, *websocket.DialOptions) {
	r, _ := s.rig.FSM.View().Reservation(s.cluster.ID)
	login := sshpool.Login{Reservation: r.ID, Account: account, Key: s.rig.Control.AccountKey(r, account), HostKey: s.rig.Control.HostKey(r, api.FrontendName)}
	return "http://localhost", &websocket.DialOptions{HTTPClient: &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return s.tunnels.Tunnel(ctx, login, "tcp", "127.0.0.1:8000")
		}}}}
}

func (s *appSite) byHost(account string) (string, *websocket.DialOptions) {
	at, err := s.api.OpenApp(s.b.Context(), s.cluster.ID, account, "jupyter", "")
	if err != nil {
		s.b.Fatal(err)
	}
	u, err := url.Parse(at.URL)
	if err != nil {
		s.b.Fatal(err)
	}
	entered := httptest.NewRecorder()
	s.host.Config.Handler.ServeHTTP(entered, httptest.NewRequest("GET", at.URL, nil))
	return s.host.URL, &websocket.DialOptions{HTTPClient: s.host.Client(), Host: u.Host, HTTPHeader: http.Header{"Cookie": entered.Header()["Set-Cookie"]}}
}

// soleHost is a cluster of hosts in which this one leads.
type soleHost struct{}

func (soleHost) IsLeader() bool                     { return true }
func (soleHost) IsPeer() bool                       { return true }
func (soleHost) Barrier(context.Context) error      { return nil }
func (soleHost) Leader() (string, string, bool)     { return controltest.HostID(0), "", true }
func (soleHost) LastContact() (time.Duration, bool) { return 0, true }
func (soleHost) StateAge() (time.Duration, bool)    { return 0, true }
func (soleHost) VerifyLeader(context.Context) error { return nil }
func (soleHost) HTTPClient(string) *http.Client     { return nil }
func (soleHost) Members() []httpapi.Member          { return nil }
func (soleHost) DialContext(context.Context, string) (net.Conn, error) {
	return nil, errors.New("there is no other host")
}
