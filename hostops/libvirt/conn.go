package libvirt

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	golibvirt "github.com/digitalocean/go-libvirt"
)

const (
	// handshakeTimeout bounds connecting; a healthy libvirtd needs milliseconds.
	handshakeTimeout = 10 * time.Second
	goodbyeTimeout   = 2 * time.Second
	// handshakeGrace is how long a handshake that has all its answers may take to return.
	handshakeGrace = 500 * time.Millisecond
)

// conn is one connection.
type conn struct {
	*golibvirt.Libvirt
	cluster string // of hosts; its domains are ours
	xen     bool
	raw     *tracked
	unhook  func() bool
}

// tracked is a connection, and the dialer for it, that tells when the library has
// read its end. The library's own Disconnected never does if the connection
// breaks just as it is made.
type tracked struct {
	net.Conn
	once  sync.Once
	made  chan struct{} // the handshake has returned
	ended chan struct{}
}

func (t *tracked) Dial() (net.Conn, error) { return t, nil }

// Read is called by the library's reader only, which gives up on any error. The
// library has a data race if it learns of the end while a handshake returns, so the error waits for that.
func (t *tracked) Read(b []byte) (int, error) {
	n, err := t.Conn.Read(b)
	if err != nil {
		select {
		case <-t.made:
		case <-time.After(handshakeGrace): // the handshake waits for an answer, and needs the error
		}
		t.once.Do(func() { close(t.ended) })
	}
	return n, err
}

// connect makes a connection that breaks when ctx ends, and with it any call that
// waits on it: at once, or after patience, in which its owner can close it.
func (d *Driver) connect(ctx context.Context, patience time.Duration) (*conn, error) {
	hs, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	dialed, err := (&net.Dialer{}).DialContext(hs, "unix", d.socket)
	if err != nil {
		return nil, fmt.Errorf("connect to libvirtd: %w", err)
	}
	raw := &tracked{Conn: dialed, made: make(chan struct{}), ended: make(chan struct{})}
	c := &conn{Libvirt: golibvirt.NewWithDialer(raw), cluster: d.cluster, xen: d.xen(), raw: raw}
	stop := context.AfterFunc(hs, func() { raw.Close() })
	err = c.ConnectToURI(golibvirt.ConnectURI(d.uri))
	close(raw.made)
	if !stop() && err == nil {
		err = hs.Err()
	}
	if err != nil {
		raw.Close()
		return nil, fmt.Errorf("connect to libvirtd: %w", cause(hs, err))
	}
	c.unhook = context.AfterFunc(ctx, func() {
		if patience == 0 {
			raw.Close()
		} else {
			time.AfterFunc(patience, func() { raw.Close() })
		}
	})
	return c, nil
}

// close says so first, or libvirtd writes an error into its log each time. It
// waits until the library reads no more.
func (c *conn) close() {
	bound := time.AfterFunc(goodbyeTimeout, func() { c.raw.Close() })
	_ = c.ConnectClose() // what was done is done; a libvirtd that is gone needs no goodbye
	bound.Stop()
	c.unhook()
	c.raw.Close()
	<-c.raw.ended
}

// with runs one operation on a connection of its own.
func (d *Driver) with(ctx context.Context, do func(*conn) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(d.life, cancel)
	defer stop()
	c, err := d.connect(ctx, 0)
	if err != nil {
		return err
	}
	defer c.close()
	return cause(ctx, do(c))
}

// cause prefers the context's error: that the connection broke is then only
// how the call was ended.
func cause(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil && !errors.Is(err, ctx.Err()) {
		return fmt.Errorf("%w (%v)", ctx.Err(), err)
	}
	return err
}

// is tells whether libvirt answered with one of these codes.
func is(err error, codes ...golibvirt.ErrorNumber) bool {
	var e golibvirt.Error
	if !errors.As(err, &e) {
		return false
	}
	for _, code := range codes {
		if e.Code == uint32(code) {
			return true
		}
	}
	return false
}
