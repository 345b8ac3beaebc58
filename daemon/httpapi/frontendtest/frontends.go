package frontendtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/crypto/ssh"

	"vcn/api"
	"vcn/fsm"
)

// Defaults of sshd.
const startupsMax, sessionsMax = 10, 10

// Frontends are the frontends of all reservations. Set the hooks before the first connection.
type Frontends struct {
	// Tunnel connects an account to an address in the frontend, of the network "tcp" or "unix". Nil
	// refuses all tunnels.
	Tunnel func(account, network, address string) (net.Conn, error)
	// Run stands in for /bin/sh, and returns the exit status. The command of a shell is empty.
	Run func(account, command string, stdio io.ReadWriter) int
	// SFTPServer is the path of a program that serves SFTP in place of this process. Full does not affect it.
	SFTPServer string

	// Logins counts the connections that have logged in.
	Logins atomic.Int64
	// Full makes each write by SFTP fail, as on a full disk.
	Full atomic.Bool

	tb    testing.TB
	view  func() *fsm.View
	homes string
	bin   string // stand-ins for the programs that need root
	work  sync.WaitGroup

	mu        sync.Mutex
	addresses map[string]string  // by reservation
	conns     map[net.Conn]bool  // those that are open
	disks     map[string]ownDisk // by reservation
}

// New returns frontends that end with the test.
func New(tb testing.TB, view func() *fsm.View) *Frontends {
	f := &Frontends{tb: tb, view: view, homes: filepath.Join(tb.TempDir(), "home"), bin: tb.TempDir(), addresses: map[string]string{}, conns: map[net.Conn]bool{},
		disks: map[string]ownDisk{}}
	for name, program := range map[string]string{"sudo": `shift; exec "$@"`, "chgrp": "", "systemd-run": "exit 1", "fsfreeze": "exit 1"} {
		if err := os.WriteFile(filepath.Join(f.bin, name), []byte("#!/bin/sh\n"+program), 0o755); err != nil {
			tb.Fatal(err)
		}
	}
	tb.Cleanup(f.work.Wait)
	return f
}

// Home returns the directory of an account. All reservations share it, except those with an OwnDisk.
func (f *Frontends) Home(account string) string {
	home := filepath.Join(f.homes, account)
	if err := os.MkdirAll(home, 0o700); err != nil {
		f.tb.Error(err)
	}
	return home
}

// Restart breaks all connections. They are closed when it returns.
func (f *Frontends) Restart() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for tcp := range f.conns {
		tcp.Close()
	}
	clear(f.conns)
}

// Dial connects to the ssh port of a reservation's frontend.
func (f *Frontends) Dial(ctx context.Context, reservation string) (net.Conn, error) {
	f.mu.Lock()
	if f.addresses[reservation] == "" {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			f.mu.Unlock()
			return nil, err
		}
		context.AfterFunc(f.tb.Context(), func() { l.Close() })
		f.addresses[reservation] = l.Addr().String()
		f.work.Go(func() { f.accept(l, reservation) })
	}
	address := f.addresses[reservation]
	f.mu.Unlock()
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

func (f *Frontends) accept(l net.Listener, reservation string) {
	startups := make(chan struct{}, startupsMax)
	for {
		tcp, err := l.Accept()
		if err != nil {
			return
		}
		select {
		case startups <- struct{}{}:
			f.work.Go(func() { f.serve(tcp, reservation, startups) })
		default:
			tcp.Close()
		}
	}
}

func (f *Frontends) serve(tcp net.Conn, reservation string, startups <-chan struct{}) {
	f.mu.Lock()
	f.conns[tcp] = true
	f.mu.Unlock()
	ctx, end := context.WithCancel(f.tb.Context())
	defer end()
	context.AfterFunc(ctx, func() {
		tcp.Close()
		f.mu.Lock()
		defer f.mu.Unlock()
		delete(f.conns, tcp)
	})
	conn, channels, err := f.admit(tcp, reservation)
	if <-startups; err != nil {
		return
	}
	f.Logins.Add(1)
	sessions := make(chan struct{}, sessionsMax)
	for ch := range channels {
		if ch.ChannelType() != "session" {
			f.work.Go(func() { f.tunnel(conn.User(), ch) })
			continue
		}
		select {
		case sessions <- struct{}{}:
			f.work.Go(func() {
				f.session(f.loginOf(reservation, conn.User()), ch)
				<-sessions
			})
		default:
			_ = ch.Reject(ssh.ConnectionFailed, "open failed")
		}
	}
}

// admit lets an account in with its key between the nodes.
func (f *Frontends) admit(tcp net.Conn, reservation string) (*ssh.ServerConn, <-chan ssh.NewChannel, error) {
	r, _ := f.view().Reservation(reservation)
	hostKey, err := ssh.ParsePrivateKey(r.Secrets["base/hostkey/"+api.FrontendName])
	if err != nil {
		return nil, nil, fmt.Errorf("read host key: %w", err)
	}
	config := &ssh.ServerConfig{PublicKeyCallback: func(c ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		known, _, _, _, err := ssh.ParseAuthorizedKey(r.Secrets["users/key/"+c.User()+".pub"])
		if err != nil || !bytes.Equal(known.Marshal(), key.Marshal()) {
			return nil, errors.New("the key is not authorized")
		}
		return nil, nil
	}}
	config.AddHostKey(hostKey)
	conn, channels, requests, err := ssh.NewServerConn(tcp, config)
	if err == nil {
		go ssh.DiscardRequests(requests)
	}
	return conn, channels, err
}

func (f *Frontends) tunnel(account string, asked ssh.NewChannel) {
	var to struct {
		Name string
		Port uint32
		Rest []byte `ssh:"rest"`
	}
	if err := ssh.Unmarshal(asked.ExtraData(), &to); err != nil || f.Tunnel == nil {
		_ = asked.Reject(ssh.Prohibited, "no tunnels")
		return
	}
	network, address := "unix", to.Name
	if asked.ChannelType() == "direct-tcpip" {
		network, address = "tcp", net.JoinHostPort(to.Name, strconv.Itoa(int(to.Port)))
	}
	conn, err := f.Tunnel(account, network, address)
	if err != nil {
		_ = asked.Reject(ssh.ConnectionFailed, err.Error())
		return
	}
	defer conn.Close()
	ch, requests, err := asked.Accept()
	if err != nil {
		return
	}
	go func() { _, _ = io.Copy(conn, ch) }()
	go func() {
		_, _ = io.Copy(ch, conn)
		ch.Close()
	}()
	ssh.DiscardRequests(requests)
}
