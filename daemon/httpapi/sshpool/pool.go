package sshpool

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/internal/pause"
)

// Bounds of one host.
const (
	// SessionsMax bounds the shells, commands and transfers of one account.
	SessionsMax = 32

	sessionsPerConnMax  = 8 // sshd's MaxSessions is 10
	accountChannelsMax  = 128
	frontendChannelsMax = 4096
	handshakesMax       = 4 // for each frontend; sshd's MaxStartups drops connections from the tenth on
	dropsMax            = 15

	connectTimeMax   = 2 * time.Minute // with the wait for a turn, when a whole course comes at once
	answerTimeMax    = time.Minute
	keepaliveEvery   = 15 * time.Second
	idleTimeMax      = time.Minute
	pauseAfterADrop  = 100 * time.Millisecond
	keepaliveRequest = "keepalive@openssh.com"
)

// Errors of the pool. Those of its dial function are passed on.
var (
	ErrBusy     = errors.New("too many channels are open")
	ErrHostKey  = errors.New("the frontend shows another host key")
	ErrLogin    = errors.New("the frontend does not let the account in")
	ErrRefused  = errors.New("the frontend refuses the request")
	ErrNoAnswer = errors.New("the frontend does not answer")
)

// Login is one account at one frontend.
type Login struct {
	Reservation string // its id
	Host        string // id of the host that carries the frontend
	Account     string
	Key         []byte // the account's private key, in PEM
	HostKey     string // the frontend's, in the form of authorized_keys
	Permit      string // lets this host reach the frontend through Host; only the dial function reads it
}

// Pool holds connections until they have been idle for a minute, or until its context ends.
type Pool struct {
	life context.Context
	dial func(context.Context, Login) (net.Conn, error)

	mu        sync.Mutex
	frontends map[string]*frontend // by reservation
}

type frontend struct {
	handshakes chan struct{}
	stalled    atomic.Int32 // channels whose users do not read
	channels   int
	conns      map[string][]*conn // by account
}

// conn is one ssh connection. It is in the pool from before its handshake on.
type conn struct {
	login Login
	of    *frontend
	ready chan struct{} // closed when client or err is set
	ended chan struct{} // closed when the client has ended, and with it all its channels

	client *ssh.Client
	err    error

	// The pool's mutex guards these.
	channels, sessions int
	spent              bool // it gets no new channels
	used               time.Time
}

// New returns a pool that reaches port 22 of frontends by dial.
func New(life context.Context, dial func(context.Context, Login) (net.Conn, error)) *Pool {
	return &Pool{life: life, dial: dial, frontends: map[string]*frontend{}}
}

// take counts one more channel on a connection of the account, which may still be connecting.
// sessions is 1 if the channel is a session, else 0.
func (p *Pool) take(l Login, sessions int) (*conn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f := p.frontends[l.Reservation]
	if f == nil {
		f = &frontend{handshakes: make(chan struct{}, handshakesMax), conns: map[string][]*conn{}}
		p.frontends[l.Reservation] = f
	}
	var chosen *conn
	allChannels, allSessions := 1, sessions
	for _, c := range f.conns[l.Account] {
		allChannels, allSessions = allChannels+c.channels, allSessions+c.sessions
		if chosen == nil && !c.spent && c.sessions+sessions <= sessionsPerConnMax {
			chosen = c
		}
	}
	if allSessions > SessionsMax || allChannels > accountChannelsMax || f.channels >= frontendChannelsMax {
		return nil, ErrBusy
	}
	if chosen == nil {
		chosen = &conn{login: l, of: f, ready: make(chan struct{}), ended: make(chan struct{})}
		f.conns[l.Account] = append(f.conns[l.Account], chosen)
		go p.keep(chosen)
	}
	f.channels++
	chosen.channels++
	chosen.sessions += sessions
	return chosen, nil
}

// give undoes take. A spent connection ends with its last channel.
func (p *Pool) give(c *conn, sessions int, spent bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.of.channels--
	c.channels--
	c.sessions -= sessions
	c.used, c.spent = time.Now(), c.spent || spent
	if c.spent && c.channels == 0 && c.client != nil {
		go c.client.Close()
	}
}

// abandon reports whether a connection has had no channel for some time. It gets none from then on.
func (p *Pool) abandon(c *conn, idle time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	unused := c.channels == 0 && time.Since(c.used) >= idle
	c.spent = c.spent || unused
	return unused
}

func (p *Pool) remove(c *conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	f, account := c.of, c.login.Account
	if f.conns[account] = slices.DeleteFunc(f.conns[account], func(x *conn) bool { return x == c }); len(f.conns[account]) == 0 {
		delete(f.conns, account)
	}
	if len(f.conns) == 0 {
		delete(p.frontends, c.login.Reservation)
	}
}

// keep makes a connection, and ends it when it is idle or dead.
func (p *Pool) keep(c *conn) {
	client, err := p.connect(c)
	if err != nil {
		p.remove(c)
		c.err = err
		close(c.ready)
		return
	}
	p.mu.Lock()
	c.client = client
	p.mu.Unlock()
	close(c.ready)
	alive, end := context.WithCancel(p.life)
	context.AfterFunc(alive, func() {
		p.remove(c)
		client.Close()
	})
	defer end()
	go func() {
		_ = client.Wait() // its channels tell their users
		close(c.ended)
		end()
	}()
	for pause.For(alive, keepaliveEvery) && !p.abandon(c, idleTimeMax) {
		if !c.answers() {
			return
		}
	}
}

// answers reports whether the frontend answers a keepalive. It closes a connection that stays silent.
func (c *conn) answers() bool {
	late := time.AfterFunc(answerTimeMax, func() { c.client.Close() })
	defer late.Stop()
	_, _, err := c.client.SendRequest(keepaliveRequest, true, nil)
	return err == nil
}

// connect logs in when it is the connection's turn. It tries again if sshd drops the connection at
// once: other hosts and people's own clients count against MaxStartups, too.
func (p *Pool) connect(c *conn) (*ssh.Client, error) {
	ctx, cancel := context.WithTimeout(p.life, connectTimeMax)
	defer cancel()
	select {
	case c.of.handshakes <- struct{}{}:
		defer func() { <-c.of.handshakes }()
	case <-ctx.Done():
		return nil, ErrNoAnswer
	}
	for drops := 1; !p.abandon(c, 0); drops++ {
		client, dropped, err := p.handshake(ctx, c.login)
		if !dropped || drops == dropsMax || !pause.For(ctx, rand.N(time.Duration(drops)*pauseAfterADrop)) {
			return client, err
		}
	}
	return nil, ErrNoAnswer // nobody waits for it any more
}

// handshake dials and logs in. dropped says that the connection ended before the login began.
func (p *Pool) handshake(ctx context.Context, l Login) (_ *ssh.Client, dropped bool, err error) {
	signer, err := ssh.ParsePrivateKey(l.Key)
	if err != nil {
		return nil, false, fmt.Errorf("read key of account %s: %w", l.Account, err)
	}
	hostKey, _, _, _, err := ssh.ParseAuthorizedKey([]byte(l.HostKey))
	if err != nil {
		return nil, false, fmt.Errorf("read host key of frontend: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeMax)
	defer cancel()
	tcp, err := p.dial(ctx, l)
	if err != nil {
		return nil, false, err
	}
	inTime := context.AfterFunc(ctx, func() { tcp.Close() })
	asked := false
	conn, channels, requests, err := ssh.NewClientConn(tcp, "", &ssh.ClientConfig{
		User: l.Account, HostKeyAlgorithms: []string{hostKey.Type()},
		Auth: []ssh.AuthMethod{ssh.PublicKeysCallback(func() ([]ssh.Signer, error) {
			asked = true
			return []ssh.Signer{signer}, nil
		})},
		HostKeyCallback: func(name string, at net.Addr, key ssh.PublicKey) error {
			if ssh.FixedHostKey(hostKey)(name, at, key) != nil {
				return ErrHostKey
			}
			return nil
		},
	})
	var client *ssh.Client
	if err == nil {
		client = ssh.NewClient(conn, channels, requests) // it refuses all that the frontend asks for
	}
	switch {
	case !inTime():
		return nil, false, ErrNoAnswer
	case err == nil:
		return client, false, nil
	case errors.Is(err, ErrHostKey), errors.As(err, new(*ssh.AlgorithmNegotiationError)):
		return nil, false, ErrHostKey
	case asked:
		return nil, false, ErrLogin
	}
	return nil, true, ErrNoAnswer
}
