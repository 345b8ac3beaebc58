package sshpool

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"
)

const (
	kindSession    = "session"
	stderrBytesMax = 1 << 10
	// openAttemptsMax is one more than the connections of an account. All of them may have died unnoticed.
	openAttemptsMax = SessionsMax/sessionsPerConnMax + 1
)

// Channel is a shell, a command, a subsystem or a tunnel. It is a net.Conn without deadlines. Its
// user has to close it.
type Channel struct {
	ssh    ssh.Channel
	in     *io.PipeWriter
	out    *io.PipeReader
	close  func()
	closed chan struct{} // by both sides; the fields below are set then

	status int
	exited bool
	stderr []byte
}

// request is a request on a session (RFC 4254, section 6).
type request struct {
	name    string
	payload []byte
}

type windowSize struct{ Columns, Rows, Width, Height uint32 }

func text(s string) []byte { return ssh.Marshal(struct{ Text string }{s}) }

// Shell starts the account's login shell on a terminal of a type and size.
func (p *Pool) Shell(ctx context.Context, l Login, term string, columns, rows int) (*Channel, error) {
	pty := append(text(term), ssh.Marshal(windowSize{Columns: uint32(columns), Rows: uint32(rows)})...)
	return p.open(ctx, l, kindSession, nil, request{"pty-req", append(pty, text("\x00")...)}, request{"shell", nil})
}

// Command has the account's shell run a command.
func (p *Pool) Command(ctx context.Context, l Login, command string) (*Channel, error) {
	return p.open(ctx, l, kindSession, nil, request{"exec", text(command)})
}

// Subsystem starts a subsystem of sshd, such as sftp.
func (p *Pool) Subsystem(ctx context.Context, l Login, name string) (*Channel, error) {
	return p.open(ctx, l, kindSession, nil, request{"subsystem", text(name)})
}

// Tunnel connects as the account to an address in the frontend: "tcp" with IP:PORT, or "unix" with a
// path. The error is ErrRefused if nothing listens there, or if the account may not connect.
func (p *Pool) Tunnel(ctx context.Context, l Login, network, address string) (*Channel, error) {
	if network == "unix" {
		return p.open(ctx, l, "direct-streamlocal@openssh.com", ssh.Marshal(struct {
			Path, Reserved string
			ReservedToo    uint32
		}{Path: address}))
	}
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, fmt.Errorf("open tunnel: %w", err)
	}
	return p.open(ctx, l, "direct-tcpip", ssh.Marshal(struct {
		Host     string
		Port     uint32
		From     string
		FromPort uint32
	}{Host: to.Addr().String(), Port: uint32(to.Port()), From: "127.0.0.1"}))
}

// Reach returns nil if the account is logged in, and has room for a session.
func (p *Pool) Reach(ctx context.Context, l Login) error {
	c, err := p.connected(ctx, l, 1)
	if err == nil {
		p.give(c, 1, false)
	}
	return err
}

// connected is take, and waits until the connection has logged in.
func (p *Pool) connected(ctx context.Context, l Login, sessions int) (*conn, error) {
	c, err := p.take(l, sessions)
	if err != nil {
		return nil, err
	}
	select {
	case <-c.ready:
		err = c.err
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err != nil {
		p.give(c, sessions, false)
		return nil, err
	}
	return c, nil
}

// open returns a channel on which the frontend has granted all requests. ctx bounds only the opening.
func (p *Pool) open(ctx context.Context, l Login, kind string, extra []byte, requests ...request) (*Channel, error) {
	sessions := 0
	if kind == kindSession {
		sessions = 1
	}
	for attempt := 1; ; attempt++ {
		c, err := p.connected(ctx, l, sessions)
		if err != nil {
			return nil, err
		}
		spent := false
		ch, err := await(ctx, func() (*Channel, error) {
			raw, news, err := c.openChannel(kind, extra)
			if err == nil {
				return start(c, raw, news, requests, func() { p.give(c, sessions, false) })
			}
			// A refused session means that this sshd allows fewer on a connection.
			refused := errors.As(err, new(*ssh.OpenChannelError))
			spent = !refused || kind == kindSession
			if p.give(c, sessions, spent); refused {
				return nil, ErrRefused
			}
			return nil, ErrNoAnswer
		})
		if ch == nil && err == nil {
			return nil, errors.Join(ErrNoAnswer, context.Cause(ctx))
		}
		if !spent || attempt == openAttemptsMax {
			return ch, err
		}
	}
}

// openChannel asks the frontend for a channel, and returns at the latest when the connection ends.
//
// Before version 0.59, OpenChannel of x/crypto never returns if it is called while the connection is ending.
// It adds the channel after the others were closed, and nothing reads the answer. Its goroutine is lost then.
func (c *conn) openChannel(kind string, extra []byte) (ssh.Channel, <-chan *ssh.Request, error) {
	type result struct {
		raw  ssh.Channel
		news <-chan *ssh.Request
		err  error
	}
	done := make(chan result, 1)
	go func() {
		raw, news, err := c.client.OpenChannel(kind, extra)
		done <- result{raw, news, err}
	}()
	select {
	case r := <-done:
		return r.raw, r.news, r.err
	case <-c.ended:
		return nil, nil, ErrNoAnswer
	}
}

// await returns what open returns, or nil and nil if that takes too long. It closes a channel that comes late.
func await(ctx context.Context, open func() (*Channel, error)) (*Channel, error) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeMax)
	defer cancel()
	type result struct {
		ch  *Channel
		err error
	}
	done := make(chan result)
	go func() {
		ch, err := open()
		select {
		case done <- result{ch, err}:
		case <-ctx.Done():
			if ch != nil {
				ch.Close()
			}
		}
	}()
	select {
	case r := <-done:
		return r.ch, r.err
	case <-ctx.Done():
		return nil, nil
	}
}

// start serves an open channel, and makes the requests. Pipes stand between the channel and its user,
// because only the other side can end a read or write on an ssh channel.
func start(on *conn, raw ssh.Channel, news <-chan *ssh.Request, requests []request, give func()) (*Channel, error) {
	toSend, in := io.Pipe()
	out, received := io.Pipe()
	c := &Channel{ssh: raw, in: in, out: out, closed: make(chan struct{})}
	var closedByUser atomic.Bool
	c.close = sync.OnceFunc(func() {
		closedByUser.Store(true)
		out.Close()
		toSend.Close()
		go raw.Close()
	})
	go func() {
		_, err := io.Copy(raw, toSend)
		toSend.CloseWithError(err)
		_ = raw.CloseWrite() // fails if the channel is closed
	}()
	ending := make(chan error, 1) // nil if the frontend has ended the output, ErrNoAnswer if the connection has
	go func() {
		err := on.deliver(received, raw)
		if err == nil {
			err = <-ending
		}
		received.CloseWithError(err)
		_, _ = io.Copy(io.Discard, raw) // the frontend may go on after the user has closed the channel
	}()
	go func() {
		var reading sync.WaitGroup
		reading.Go(func() {
			c.stderr, _ = io.ReadAll(io.LimitReader(raw.Stderr(), stderrBytesMax))
			_, _ = io.Copy(io.Discard, raw.Stderr())
			// Both streams have ended, though the user may not have read all output yet. The ssh library
			// also reports a lost connection as io.EOF, so only a keepalive can tell the two apart.
			if !closedByUser.Load() && !on.answers() {
				ending <- ErrNoAnswer
			}
			close(ending)
		})
		for req := range news {
			var exit struct{ Status uint32 }
			if req.Type == "exit-status" && ssh.Unmarshal(req.Payload, &exit) == nil {
				c.status, c.exited = int(exit.Status), true
			}
			_ = req.Reply(false, nil) // fails if the channel is closed
		}
		reading.Wait()
		give()
		close(c.closed)
	}()
	for _, req := range requests {
		if ok, err := raw.SendRequest(req.name, true, req.payload); !ok {
			if c.Close(); err != nil {
				return nil, ErrNoAnswer
			}
			return nil, ErrRefused
		}
	}
	return c, nil
}

// Read reads what the other side writes: for a session, its standard output. If the connection is lost, the
// output may be incomplete, and it ends with ErrNoAnswer instead of io.EOF.
func (c *Channel) Read(b []byte) (int, error) { return c.out.Read(b) }

// Write writes to the other side.
func (c *Channel) Write(b []byte) (int, error) { return c.in.Write(b) }

// CloseWrite ends the other side's input.
func (c *Channel) CloseWrite() error { return c.in.Close() }

// Close ends the channel, and all reads and writes on it. It does not wait.
func (c *Channel) Close() error {
	c.close()
	return nil
}

// Resize tells a shell the size of its terminal.
func (c *Channel) Resize(columns, rows int) error {
	_, err := c.ssh.SendRequest("window-change", false, ssh.Marshal(windowSize{Columns: uint32(columns), Rows: uint32(rows)}))
	return err
}

// Wait waits for the end of a session whose output was read. It returns the exit status and the first
// KiB of standard error. The error is ErrNoAnswer if there is no status: the program was killed, or the
// connection was lost.
func (c *Channel) Wait(ctx context.Context) (status int, stderr string, err error) {
	select {
	case <-c.closed:
	case <-ctx.Done():
		return 0, "", context.Cause(ctx)
	}
	if !c.exited {
		err = ErrNoAnswer
	}
	return c.status, string(c.stderr), err
}

// LocalAddr returns an empty address.
func (*Channel) LocalAddr() net.Addr { return &net.TCPAddr{} }

// RemoteAddr returns an empty address.
func (*Channel) RemoteAddr() net.Addr { return &net.TCPAddr{} }

// SetDeadline is not supported: close the channel instead.
func (*Channel) SetDeadline(time.Time) error { return errors.ErrUnsupported }

// SetReadDeadline is not supported.
func (*Channel) SetReadDeadline(time.Time) error { return errors.ErrUnsupported }

// SetWriteDeadline is not supported.
func (*Channel) SetWriteDeadline(time.Time) error { return errors.ErrUnsupported }
