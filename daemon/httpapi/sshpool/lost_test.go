package sshpool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"
)

func TestOutputThatARestartCutsShortEndsWithAnError(t *testing.T) {
	f, logins := course(t, 1)
	f.Tunnel = func(_, _, _ string) (net.Conn, error) {
		near, far := net.Pipe()
		go fmt.Fprint(far, "half")
		return near, nil
	}
	ch, err := poolOf(t, f).Tunnel(t.Context(), logins[0], "unix", "/run/app")
	if err != nil {
		t.Fatal(err)
	}
	defer ch.Close()
	if _, err := io.ReadFull(ch, make([]byte, len("half"))); err != nil {
		t.Fatal(err)
	}
	f.Restart()
	if rest, err := io.ReadAll(ch); !errors.Is(err, ErrNoAnswer) {
		t.Errorf("the tunnel ends with %q, %v; want ErrNoAnswer", rest, err)
	}
}

// resetConn is a connection to a machine that loses power. Its end shows only when a later write is reset.
type resetConn struct {
	net.Conn
	off    *atomic.Bool
	reset  context.Context
	notice context.CancelFunc
}

func (c resetConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil {
		<-c.reset.Done()
	}
	return n, err
}

func (c resetConn) Write(b []byte) (int, error) {
	if c.off.Load() {
		c.notice()
	}
	return c.Conn.Write(b)
}

func TestACommandRunsAfterAllConnectionsOfItsAccountHaveDiedUnnoticed(t *testing.T) {
	f, logins := course(t, 1)
	f.Run = func(_, _ string, stdio io.ReadWriter) int {
		_, _ = io.Copy(io.Discard, stdio)
		return 0
	}
	var off atomic.Bool
	p := New(t.Context(), func(ctx context.Context, l Login) (net.Conn, error) {
		conn, err := f.Dial(ctx, l.Reservation)
		reset, notice := context.WithCancel(t.Context())
		return resetConn{conn, &off, reset, notice}, err
	})
	var sessions []*Channel
	for range SessionsMax {
		ch, err := p.Command(t.Context(), logins[0], "wait")
		if err != nil {
			t.Fatal(err)
		}
		defer ch.Close()
		sessions = append(sessions, ch)
	}
	for _, ch := range sessions {
		ch.CloseWrite()
		if _, _, err := ch.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	off.Store(true)
	f.Restart()
	ch, err := p.Command(t.Context(), logins[0], "wait")
	if err != nil {
		t.Fatal(err)
	}
	ch.Close()
}

// closingConn reports that Close was called, and takes one more write before it closes.
type closingConn struct {
	net.Conn
	closed  context.Context
	closing context.CancelFunc
}

func (c closingConn) Close() error {
	c.closing()
	return nil
}

func (c closingConn) Write(b []byte) (int, error) {
	if c.closed.Err() != nil {
		return len(b), c.Conn.Close()
	}
	return c.Conn.Write(b)
}

// serveInvalidPacket refuses the first channel of a connection, and then sends a packet for that channel. The
// client's ssh library gives such a connection up.
func serveInvalidPacket(l net.Listener, hostKey ssh.Signer) {
	tcp, err := l.Accept()
	if err != nil {
		return
	}
	defer tcp.Close()
	config := &ssh.ServerConfig{NoClientAuth: true}
	config.AddHostKey(hostKey)
	conn, channels, _, err := ssh.NewServerConn(tcp, config)
	if err != nil {
		return
	}
	if asked, ok := <-channels; ok {
		_ = asked.Reject(ssh.Prohibited, "no tunnels")
		_ = asked.(ssh.Channel).CloseWrite()
	}
	_ = conn.Wait()
}

// A connection that ends has a moment in which it reads no more, and still takes writes. The test holds it there.
func TestACommandDoesNotWaitForAConnectionThatIsEnding(t *testing.T) {
	f, logins := course(t, 1)
	alice := logins[0]
	hostKey, err := ssh.ParsePrivateKey(alice.Key)
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go serveInvalidPacket(l, hostKey)
	first, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()

	closed, closing := context.WithCancel(t.Context())
	defer closing()
	p := New(t.Context(), func(ctx context.Context, l Login) (net.Conn, error) {
		if closed.Err() == nil {
			return closingConn{first, closed, closing}, nil
		}
		return f.Dial(ctx, l.Reservation)
	})
	before := alice
	before.HostKey = string(ssh.MarshalAuthorizedKey(hostKey.PublicKey()))
	if _, err := p.Tunnel(t.Context(), before, "unix", "/run/app"); !errors.Is(err, ErrRefused) {
		t.Fatalf("the first tunnel: %v", err)
	}
	<-closed.Done()
	ch, err := p.Command(t.Context(), alice, "true")
	if err != nil {
		t.Fatal(err)
	}
	ch.Close()
}
