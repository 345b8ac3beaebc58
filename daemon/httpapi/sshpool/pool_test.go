package sshpool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/internal/caller"
)

// course returns the frontend of a cluster with some accounts, and their logins.
func course(t *testing.T, accounts int) (*frontendtest.Frontends, []Login) {
	rig, spec := controltest.New(t, controltest.Options{}), controltest.Spec("lab", 1)
	for i := 1; i < accounts; i++ {
		spec.Users = append(spec.Users, api.User{Name: fmt.Sprint("student", i), Keys: []string{controltest.Key}})
	}
	booked, err := rig.Control.Reserve(t.Context(), caller.Caller{Grants: []caller.Grant{{Role: caller.Operator}}}, spec)
	if err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	r, _ := rig.FSM.View().Reservation(booked.ID)
	var logins []Login
	for _, u := range spec.Users {
		logins = append(logins, Login{Reservation: r.ID, Account: u.Name, Key: rig.Control.AccountKey(r, u.Name), HostKey: rig.Control.HostKey(r, api.FrontendName)})
	}
	return frontendtest.New(t, rig.FSM.View), logins
}

func poolOf(t *testing.T, f *frontendtest.Frontends) *Pool {
	return New(t.Context(), func(ctx context.Context, l Login) (net.Conn, error) { return f.Dial(ctx, l.Reservation) })
}

func TestACourseLogsInAtOnceWithinTheBoundsOfSSHD(t *testing.T) {
	f, logins := course(t, 30)
	var dials atomic.Int64
	p := New(t.Context(), func(ctx context.Context, l Login) (net.Conn, error) {
		conn, err := f.Dial(ctx, l.Reservation)
		if dials.Add(1) <= 3 && err == nil {
			conn.Close() // as sshd does when others log in, too
		}
		return conn, err
	})
	var all sync.WaitGroup
	for _, l := range logins {
		all.Go(func() {
			if err := p.Reach(t.Context(), l); err != nil {
				t.Errorf("%s: %v", l.Account, err)
			}
		})
	}
	if all.Wait(); dials.Load() > 30+3+6 {
		t.Errorf("%d connections for 30 accounts: the handshakes did not take turns", dials.Load())
	}
}

func TestSessionsShareConnectionsUpToABound(t *testing.T) {
	f, logins := course(t, 1)
	f.Run = func(_, _ string, stdio io.ReadWriter) int {
		_, _ = io.Copy(io.Discard, stdio)
		return 0
	}
	p := poolOf(t, f)
	var last *Channel
	for range SessionsMax {
		var err error
		if last, err = p.Command(t.Context(), logins[0], "wait"); err != nil {
			t.Fatal(err)
		}
		defer last.Close()
	}
	if _, err := p.Command(t.Context(), logins[0], "wait"); !errors.Is(err, ErrBusy) || f.Logins.Load() != SessionsMax/sessionsPerConnMax {
		t.Errorf("one more session: %v, after %d logins", err, f.Logins.Load())
	}
	last.Close()
	_, _, _ = last.Wait(t.Context())
	if err := p.Reach(t.Context(), logins[0]); err != nil {
		t.Errorf("after one has ended: %v", err)
	}
}

func TestCommandsAndTunnelsWorkAfterARestart(t *testing.T) {
	f, logins := course(t, 2)
	f.Tunnel = func(account, network, address string) (net.Conn, error) {
		if address == "/closed" {
			return nil, errors.New("nothing listens")
		}
		near, far := net.Pipe()
		go func() { fmt.Fprint(far, account, " ", network, " ", address); far.Close() }()
		return near, nil
	}
	p, alice := poolOf(t, f), logins[0]
	for network, address := range map[string]string{"tcp": "127.0.0.1:8000", "unix": "/run/app"} {
		ch, err := p.Tunnel(t.Context(), alice, network, address)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := io.ReadAll(ch); err != nil || string(got) != "alice "+network+" "+address {
			t.Errorf("the tunnel says %q, %v", got, err)
		}
		ch.Close()
		f.Restart()
	}
	ch, err := p.Command(t.Context(), alice, "cat; echo no >&2; exit 3")
	if err != nil {
		t.Fatal(err)
	}
	defer ch.Close()
	fmt.Fprint(ch, "input")
	ch.CloseWrite()
	out, _ := io.ReadAll(ch)
	if status, stderr, err := ch.Wait(t.Context()); string(out) != "input" || status != 3 || stderr != "no\n" || err != nil {
		t.Errorf("the command says %q and %q, and ends with %d, %v", out, stderr, status, err)
	}
	if _, err := p.Tunnel(t.Context(), alice, "unix", "/closed"); !errors.Is(err, ErrRefused) {
		t.Errorf("a tunnel to nothing: %v", err)
	}
	logins[1].Key = alice.Key
	if err := p.Reach(t.Context(), logins[1]); !errors.Is(err, ErrLogin) {
		t.Errorf("with another account's key: %v", err)
	}
}

// piped returns a pool whose frontend works in virtual time. It lets everybody in, answers keepalives if
// alive is set, and never answers a request for a channel.
func piped(t *testing.T, l *Login, alive bool) *Pool {
	hostKey, err := ssh.ParsePrivateKey(l.Key)
	if err != nil {
		t.Fatal(err)
	}
	l.HostKey = string(ssh.MarshalAuthorizedKey(hostKey.PublicKey()))
	return New(t.Context(), func(context.Context, Login) (net.Conn, error) {
		near, a := net.Pipe()
		b, far := net.Pipe()
		go func() { _, _ = io.Copy(a, b); a.Close() }() // both sides write first
		go func() { _, _ = io.Copy(b, a); b.Close() }()
		go func() {
			config := &ssh.ServerConfig{NoClientAuth: true}
			config.AddHostKey(hostKey)
			if _, _, requests, err := ssh.NewServerConn(far, config); err == nil && alive {
				ssh.DiscardRequests(requests)
			}
		}()
		return near, nil
	})
}

func TestIdleAndDeadConnectionsEnd(t *testing.T) {
	_, logins := course(t, 1)
	l := logins[0]
	synctest.Test(t, func(t *testing.T) {
		holds := func(p *Pool) bool {
			synctest.Wait()
			p.mu.Lock()
			defer p.mu.Unlock()
			return len(p.frontends) > 0
		}
		idle, dead := piped(t, &l, true), piped(t, &l, false)
		if err := idle.Reach(t.Context(), l); err != nil || !holds(idle) {
			t.Fatalf("no connection is kept: %v", err)
		}
		if _, err := dead.Command(t.Context(), l, "true"); !errors.Is(err, ErrNoAnswer) {
			t.Errorf("a silent frontend: %v", err)
		}
		time.Sleep(2 * keepaliveEvery)
		if holds(idle) || holds(dead) {
			t.Errorf("the idle connection is kept: %t, the dead one: %t", holds(idle), holds(dead))
		}
	})
}
