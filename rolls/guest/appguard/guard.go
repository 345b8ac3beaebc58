package appguard

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"path"
	"strings"
	"sync"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/passwd"
)

const (
	appList = "/etc/vcn/apps"
	// connectionsMax holds for each account, and for all strangers together.
	connectionsMax = 256
	acceptPause    = 100 * time.Millisecond
	// nobody is the UID of a client that is not on this node.
	nobody = 65534
)

// stream is a connection by TCP or by a socket.
type stream interface {
	net.Conn
	CloseWrite() error
}

// client is a connection to an application.
type client struct {
	stream
	uid  int
	app  string // its port or path
	dial func(context.Context) (net.Conn, error)
	// release frees its place among connectionsMax.
	release func()
	// requests is what the HTTP server reads.
	requests io.Reader
}

func (c *client) Read(p []byte) (int, error) {
	if c.requests == nil {
		c.requests = withHost(c.stream)
	}
	return c.requests.Read(p)
}

func (c *client) Close() error {
	c.release()
	return c.stream.Close()
}

type guard struct {
	node      node.Node
	openToAll map[string]bool // by port or path: whether accounts without sudo may connect

	mu          sync.Mutex
	connections map[int]int // by UID
}

// Serve guards the applications. It returns only with an error.
func Serve(n node.Node) error {
	log.SetFlags(0) // the journal has the time
	list, err := os.ReadFile(n.Path(appList))
	if err != nil {
		return err
	}
	g := &guard{node: n, openToAll: map[string]bool{}, connections: map[int]int{}}
	for line := range strings.SplitSeq(string(list), "\n") {
		if who, app, ok := strings.Cut(line, " "); ok {
			g.openToAll[app] = g.openToAll[app] || who != "admins"
		}
	}
	ports, err := listenOnPorts()
	if err != nil {
		return fmt.Errorf("listen for the ports of applications: %w", err)
	}
	for app := range g.openToAll {
		if path.IsAbs(app) {
			go g.guardSocket(app)
		}
	}
	return g.serveHTTP(&listener{Listener: ports, guard: g, identify: identifyByTCP})
}

// listener hands the connections of accounts to an HTTP server, and relays those of the system itself.
type listener struct {
	net.Listener
	guard    *guard
	identify func(net.Conn) (*client, error)
}

func (l *listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		if err != nil {
			log.Print(err)
			time.Sleep(acceptPause)
			continue
		}
		switch c, err := l.identify(conn); {
		case err != nil || !l.guard.admit(c):
			conn.Close()
		case c.uid < passwd.UserIDMin:
			go relay(c)
		default:
			return c, nil
		}
	}
}

// admit counts a connection, unless its account has too many.
func (g *guard) admit(c *client) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.connections[c.uid] >= connectionsMax {
		return false
	}
	g.connections[c.uid]++
	c.release = sync.OnceFunc(func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.connections[c.uid]--
	})
	return true
}

// relay passes bytes on as they are, until both sides have ended.
func relay(c *client) {
	defer c.Close()
	app, err := c.dial(context.Background())
	if err != nil {
		return
	}
	defer app.Close()
	copyAll := func(to, from stream) {
		_, _ = io.Copy(to, from)
		_ = to.CloseWrite()
	}
	var sending sync.WaitGroup
	sending.Go(func() { copyAll(app.(stream), c.stream) })
	copyAll(c.stream, app.(stream))
	sending.Wait()
}
