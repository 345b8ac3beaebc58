package daemon

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/client"
	"vcn/cluster"
	"vcn/cluster/pki"
	"vcn/daemon/certificate"
	"vcn/daemon/control"
	"vcn/daemon/identity"
	"vcn/daemon/rescue"
	"vcn/internal/pause"
)

// The hosts of the test. h1 and h2 stay.
const (
	stolen  = 3 // a voter
	off     = 4 // through the whole rotation
	late    = 5 // joins before the rotation, and starts after it while no host answers
	joining = 6 // during the rotation
)

func TestKeysAreReplacedAfterATheftWhileAllRuns_Slow(t *testing.T) {
	s := newSite(t)
	var diskFull atomic.Bool // of h2, which so holds the rotation in the phase offer
	s.saving = func(host int, c pki.Credentials) error {
		if host == 2 && c.Trust.OtherCA != nil && diskFull.Load() {
			return errors.New("the disk is full")
		}
		return nil
	}
	s.form()
	op, ctx := s.client(1, 2), t.Context()
	before := s.snapshot()
	loot := s.identity(stolen)
	minted := s.mint(off, control.HostsCA(s.hosts[1].state.View()))
	s.until("before the rotation the CA's word is enough", func() error { return s.knock(minted) })
	if err := s.petition(minted); err == nil {
		t.Error("a certificate for another key gets the credentials of its host")
	}
	early := s.connect(minted)
	endLoad := s.load()
	s.stop(stolen)
	s.stop(off)
	s.declareDead(stolen)
	s.declareDead(off)
	s.until("forget", func() error {
		if _, gone := s.hosts[1].node.Expelled(loot.HostID); gone {
			return nil
		}
		_, err := op.Forget(ctx, "h3", api.ForgetRequest{Reason: "stolen"}, false)
		return fmt.Errorf("h1 has not heard of it: %v", err)
	})

	diskFull.Store(true)
	s.reach(op.RotateCA, func(ca api.CA) bool { return ca.Phase != "" })
	s.reach(nil, func(ca api.CA) bool { return ca.Phase == api.PhaseOffer && slices.Equal(ca.Waiting, []string{"h2"}) })
	early.SetDeadline(time.Now().Add(30 * time.Second)) // the server would end an idle one later
	if _, err := io.ReadAll(early); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the thief's connection from before the rotation stays open")
	}
	s.refuses("during the rotation", loot, minted)
	s.join(joining)
	s.start(joining)
	s.stop(1) // with it goes the leader's term
	s.start(1)
	diskFull.Store(false)
	s.reach(nil, func(ca api.CA) bool { return ca.Phase == "" && ca.Fingerprint != pki.Fingerprint(s.first.CA) })
	endLoad()

	s.refuses("after the rotation", loot, minted)
	s.start(off)
	s.start(stolen)
	for _, n := range []int{2, off, joining} {
		s.awaitMember(n, loot)
	}
	s.until("the forgotten host learns it", func() error { return missing(s.hosts[stolen].forgotten() != "") })
	if id := s.identity(stolen); !bytes.Equal(id.GossipKey, loot.GossipKey) || s.sees(stolen, s.first.HostID) == nil {
		t.Error("the forgotten host is in the gossip again")
	}
	s.stop(stolen)
	s.retire()
	s.rescue(before, loot)
}

// form starts all hosts that are there before the rotation.
func (s *site) form() {
	s.start(1)
	for n := 2; n <= late; n++ {
		if s.join(n); n != late {
			s.start(n)
		}
	}
	s.until("three hosts vote, and four are known", func() error {
		v := s.hosts[1].state.View()
		_, pinned := v.HostPin(s.first.HostID) // the others are since their join
		return missing(s.voters() == 3 && len(v.Hosts()) == 4 && pinned)
	})
}

func (s *site) voters() int { return controlMembers{s.hosts[1].node}.Voters() }

func missing(there bool) error {
	if there {
		return nil
	}
	return errors.New("not yet")
}

// reach waits for a state of the CA. Until then it repeats begin, if that is not nil.
func (s *site) reach(begin func(context.Context) (api.CA, error), want func(api.CA) bool) (ca api.CA) {
	s.t.Helper()
	c := s.client(1)
	s.until("the CA", func() (err error) {
		if ca, err = c.CA(s.t.Context()); err != nil || want(ca) {
			return err
		}
		if begin != nil {
			_, err = begin(s.t.Context())
		}
		return fmt.Errorf("%s; %v", ca.Progress(), err)
	})
	return ca
}

// load makes tokens until its result is called. That checks that no confirmed one is lost.
func (s *site) load() (end func()) {
	c := s.client(2, 1)
	ctx, cancel := context.WithCancel(s.t.Context())
	var made []string
	var running sync.WaitGroup
	running.Go(func() {
		for pause.For(ctx, 200*time.Millisecond) {
			if token, err := c.CreateToken(ctx, api.TokenRequest{Kind: api.TokenProject, Project: "studio"}); err == nil {
				made = append(made, token.ID)
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
		s.until("all changes are there", func() error {
			v := s.hosts[1].state.View()
			return missing(len(made) > 0 && !slices.ContainsFunc(made, func(id string) bool { _, ok := v.TokenByID(id); return !ok }))
		})
	}
}

// mint returns what a thief makes with the CA's key: the identity of host n, with another key.
func (s *site) mint(n int, ca pki.CA) identity.Identity {
	id := s.identity(n)
	csr, key, err := pki.NewCSR(id.HostID, id.Name)
	s.must(err)
	id.Key = key
	id.Cert, err = ca.SignHost(csr, id.HostID, id.Name, nil, nil)
	s.must(err)
	return id
}

// connect opens a connection to h1's internal listener, as a client that believes any server.
func (s *site) connect(id identity.Identity) net.Conn {
	pair, err := tls.X509KeyPair(id.Cert, id.Key)
	s.must(err)
	var conn net.Conn
	s.until("connect", func() (err error) {
		conn, err = tls.Dial("tcp", s.config(1).Internal.Listen, &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true, NextProtos: []string{"http/1.1"}})
		return err
	})
	s.t.Cleanup(func() { conn.Close() })
	fmt.Fprint(conn, "GET /_cluster/raft/standing HTTP/1.1\r\nHost: h1\r\n\r\n")
	return conn
}

// knock returns nil if h1 answers a request of a host.
func (s *site) knock(id identity.Identity) error {
	conn := s.connect(id)
	defer conn.Close()
	_, err := conn.Read(make([]byte, 1))
	return err
}

// petition returns nil if h1 gives a host its credentials.
func (s *site) petition(id identity.Identity) error {
	c := s.config(99)
	conf, err := id.InquiryConfig(c, slog.New(slog.DiscardHandler))
	s.must(err)
	q, err := cluster.NewInquiry(conf, c.Internal.Listen, []string{s.config(1).Gossip.Listen})
	s.must(err)
	_, _, _, err = certificate.Fetch(s.t.Context(), id, q.Renew)
	return err
}

func (s *site) refuses(when string, thieves ...identity.Identity) {
	s.t.Helper()
	for _, id := range thieves {
		if s.knock(id) == nil {
			s.t.Errorf("%s the thief gets in as %s", when, id.Name)
		}
		s.until(when+" the thief is refused new keys as "+id.Name, func() error {
			err := s.petition(id)
			if err == nil {
				s.t.Fatalf("%s the thief gets the keys as %s", when, id.Name)
			}
			return missing(errors.Is(err, cluster.ErrRefused))
		})
	}
}

// awaitMember waits until host n has only new keys, gossips with h1, and passes a request to the leader.
func (s *site) awaitMember(n int, old identity.Identity) {
	s.t.Helper()
	c := s.client(n)
	s.until(fmt.Sprint("h", n, " is a member"), func() error {
		id := s.identity(n)
		if bytes.Equal(id.CA, old.CA) || bytes.Equal(id.GossipKey, old.GossipKey) || id.Trust.OtherCA != nil || id.Trust.OtherGossipKey != nil {
			return errors.New("it has old keys")
		}
		_, err := c.CA(s.t.Context())
		return errors.Join(err, s.sees(1, id.HostID))
	})
}

// plainClient returns nil if a client with nothing but x509's own rules believes h2. So are curl and the releases.
func (s *site) plainClient(ca []byte) error {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	c := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "h2"}, DisableKeepAlives: true}}
	res, err := c.Get(s.apiOf(2) + "/nothing")
	if err == nil {
		res.Body.Close()
	}
	return err
}

// retire moves clients to the new CA.
func (s *site) retire() {
	if err := s.plainClient(s.first.CA); err != nil {
		s.t.Errorf("the rotation has locked out a client with the old CA: %v", err)
	}
	s.reach(s.client(1).RetireCA, func(ca api.CA) bool { return ca.Fingerprint == ca.ClientFingerprint })
	ca := s.reach(nil, func(ca api.CA) bool { return ca.Progress() == "" }) // by a client that has the old CA
	s.until("a client with the new CA", func() error { return s.plainClient([]byte(ca.Certificate)) })
	got, err := client.FetchCA(s.t.Context(), s.apiOf(2), pki.Fingerprint(s.first.CA))
	if err != nil || string(got) != ca.Certificate {
		s.t.Errorf("an old token does not lead to the new CA: %v", err)
	}
	s.join(7)
}

func (s *site) snapshot() (path string) {
	b, err := s.hosts[1].keeper.Make()
	s.must(err)
	path = filepath.Join(s.t.TempDir(), "snapshot")
	s.must(os.WriteFile(path, b, 0o600))
	return path
}

// rescue loses all hosts, and goes on from h1's log, and then from a snapshot on a new machine.
func (s *site) rescue(before string, loot identity.Identity) {
	ctx, after := s.t.Context(), s.snapshot()
	for machine, want := range map[int]string{8: "has a newer CA", 7: "has another CA"} {
		s.until("a snapshot with the stolen CA is refused", func() error {
			_, err := rescue.PlanRestore(ctx, s.config(machine), before, rescue.RestoreOptions{Replace: true})
			return missing(err != nil && strings.Contains(err.Error(), want))
		})
	}
	s.until("h1 alone is no majority", func() error { return missing(s.voters() == 3) })
	s.stopAll()
	s.start(late)
	plan, err := rescue.PlanRecovery(ctx, s.config(1), rescue.RecoverOptions{})
	s.must(err)
	s.must(plan.Do())
	s.start(1)
	s.awaitMember(late, loot)

	s.until("restore", func() error {
		if plan, err = rescue.PlanRestore(ctx, s.config(8), after, rescue.RestoreOptions{Replace: true, Older: true}); err != nil {
			return err
		}
		var text strings.Builder
		plan.Describe(&text)
		return missing(strings.Contains(text.String(), "h1 leads"))
	})
	s.must(plan.Do())
	s.start(8)
	s.until("h1 follows the restored group", func() error {
		return errors.Join(s.hosts[8].node.Join(ctx, []string{s.config(1).Gossip.Listen}), missing(s.hosts[1].node.Era() == 2))
	})
}
