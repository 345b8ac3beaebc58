package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/cluster"
	"vcn/cluster/pki"
	"vcn/daemon/advert"
	"vcn/daemon/bootstrap"
	"vcn/daemon/config"
	"vcn/daemon/identity"
	"vcn/daemon/machine"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/images"
	"vcn/internal/pause"
	"vcn/rolls"
)

// site is a cluster of hosts in this process, on loopback addresses. Its daemons have no machines, so they run
// everything but the agent.
type site struct {
	t     *testing.T
	net   string // the first three numbers of the addresses
	dir   string
	first bootstrap.InitResult
	hosts map[int]*siteHost // those that run
	// saving, if not nil, is called before a host saves credentials.
	saving func(host int, c pki.Credentials) error
	// backups is the repository of the hosts that start from now on; it may be nil.
	backups hostops.Backups
	images  *images.Store // likewise
}

type siteHost struct {
	*Daemon
	stop func()
}

func newSite(t *testing.T) *site {
	s := &site{t: t, net: fmt.Sprintf("127.%d.%d", 1+rand.IntN(254), rand.IntN(256)), dir: t.TempDir(), hosts: map[int]*siteHost{}}
	t.Cleanup(s.stopAll)
	var err error
	s.first, err = bootstrap.Init(s.config(1), bootstrap.InitOptions{ClusterName: "lab", Expect: 1, VLANs: "100-199", Subnets: "10.64.0.0/10", SubnetBits: 20, PublicPool: "192.0.2.10-192.0.2.99/24"})
	s.must(err)
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// until repeats a step until it succeeds. A busy machine may cost the site its leader at any time.
func (s *site) until(what string, step func() error) {
	s.t.Helper()
	for end := time.Now().Add(3 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		err := step()
		if err == nil {
			return
		}
		if time.Now().After(end) {
			s.t.Fatalf("%s: %v", what, err)
		}
	}
}

// config returns that of host n. h4 and h5 never vote.
func (s *site) config(n int) config.Config {
	c := config.Config{Name: fmt.Sprint("h", n), Address: fmt.Sprint(s.net, ".", n), DataDir: filepath.Join(s.dir, fmt.Sprint(n))}
	c.Raft.NeverPeer, c.Raft.DeadAfter = n == 4 || n == 5, "1h"
	s.must(c.Complete())
	return c
}

func (s *site) apiOf(n int) string { c := s.config(n); return "https://" + c.APIAddress() }

// client returns one with the first operator's token and the first CA.
func (s *site) client(hosts ...int) *client.Client {
	conf := client.Config{CA: s.first.CA, Token: s.first.Token}
	for _, n := range hosts {
		conf.Hosts = append(conf.Hosts, s.apiOf(n))
	}
	c, err := client.New(conf)
	s.must(err)
	s.t.Cleanup(c.Close)
	return c
}

// join is "vcnd join" on host n.
func (s *site) join(n int) {
	s.t.Helper()
	c := s.client(1)
	s.until("join", func() error {
		token, err := c.CreateToken(s.t.Context(), api.TokenRequest{Kind: api.TokenJoin})
		if err == nil {
			_, err = bootstrap.Join(s.t.Context(), s.config(n), []string{s.apiOf(1)}, token.Secret)
		}
		return err
	})
}

func (s *site) identity(n int) identity.Identity {
	id, err := identity.Load(s.config(n).DataDir)
	s.must(err)
	return id
}

// start is "vcnd run" on host n.
func (s *site) start(n int) {
	s.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	d := &Daemon{cfg: s.config(n), id: s.identity(n), log: slog.New(slog.DiscardHandler), machine: &machine.Machine{Backups: s.backups, Images: s.images}, members: make(chan struct{}, 1)}
	if os.Getenv("VCN_TEST_LOG") != "" {
		d.log = slog.Default().With("host", d.cfg.Name)
	}
	var err error
	d.catalog, err = rolls.Builtin()
	s.must(err)
	s.must(d.admit(ctx))
	s.must(d.build())
	if saving := s.saving; saving != nil {
		d.cert.Save = func(c pki.Credentials) error {
			if err := saving(n, c); err != nil {
				return err
			}
			return d.saveCredentials(c)
		}
	}
	record := model.Host{ID: d.id.HostID, Name: d.cfg.Name, Internal: d.cfg.Internal.Listen, API: d.cfg.APIAddress(), CPUs: 1, MemoryBytes: 1 << 30}
	register := func(ctx context.Context) error {
		for d.agents.Register(ctx, fsm.HostRegister{Host: record}) != nil && pause.For(ctx, 100*time.Millisecond) {
		}
		return nil
	}
	public, err := d.listenAPI()
	s.must(err)
	s.must(d.node.SetAdvert(cluster.Advert{Extra: advert.Extra{Reads: fsm.FormatReads}.Encode()}))
	d.node.ServeHTTP(d.internalHandler())
	d.node.RunAsLeader("control", d.lead)
	server := &http.Server{Handler: d.web.Public(), ErrorLog: slog.NewLogLogger(d.log.Handler(), slog.LevelDebug)}
	var parts sync.WaitGroup
	parts.Go(func() { server.Serve(public[0]) })
	for _, part := range []func(context.Context) error{d.join, register, d.cert.Follow, d.watchCredentials, d.provePeer, d.shutOut} {
		parts.Go(func() { part(ctx) })
	}
	s.hosts[n] = &siteHost{d, func() {
		cancel()
		d.web.Stop()
		server.Close()
		parts.Wait()
		d.node.Shutdown(context.Background())
		d.tell.Close()
		d.closeTrail()
	}}
}

func (s *site) stop(n int) {
	s.hosts[n].stop()
	delete(s.hosts, n)
}

func (s *site) stopAll() {
	for n := range s.hosts {
		s.stop(n)
	}
}

// sees returns an error unless host n has another one alive in its gossip.
func (s *site) sees(n int, hostID string) error {
	for _, m := range s.hosts[n].node.Members() {
		if m.HostID == hostID && m.Status == cluster.StatusAlive {
			return nil
		}
	}
	return fmt.Errorf("h%d does not hear host %s", n, hostID)
}

// declareDead spares a test the leader's patience with a host that was stopped.
func (s *site) declareDead(n int) {
	id := s.identity(n).HostID
	s.until("a stopped host counts as dead", func() error {
		for other := range s.hosts {
			if s.sees(other, id) == nil {
				return fmt.Errorf("h%d still hears h%d", other, n)
			}
		}
		entry, err := fsm.Encode(fsm.HostStatusSet{Host: id, Status: model.HostDead}, time.Now())
		s.must(err)
		for _, h := range s.hosts {
			if _, _, err = h.node.Apply(s.t.Context(), entry); err == nil {
				break
			}
		}
		return err
	})
}
