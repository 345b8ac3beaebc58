package client

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// headStart is how long a host has for its handshake before others are tried beside it (RFC 8305).
	headStart = 250 * time.Millisecond
	// probeGap spaces these tries, so that a slow network does not cost a handshake with every host.
	probeGap = 100 * time.Millisecond
)

// Dial opens a TCP connection to the address of a host.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

func (d Dial) orDirect() Dial {
	if d == nil {
		return (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	return d
}

// handshake connects to a host (https://host:port), and hangs up. It sends no request.
func (d Dial) handshake(ctx context.Context, host string, conf *tls.Config) (tls.ConnectionState, error) {
	address := strings.TrimPrefix(host, "https://")
	raw, err := d.orDirect()(ctx, "tcp", address)
	if err != nil {
		return tls.ConnectionState{}, err
	}
	conf = conf.Clone()
	conf.ServerName, _, _ = net.SplitHostPort(address) // NormalizeHost has checked it
	conf.NextProtos = []string{"h2", "http/1.1"}
	conn := tls.Client(raw, conf)
	defer conn.Close()
	err = conn.HandshakeContext(ctx)
	return conn.ConnectionState(), err
}

// errOvertaken ends an attempt that has sent nothing, because another host is nearer.
var errOvertaken = errors.New("another host has answered first")

// attemptNearest makes one attempt, on the current host or on one that overtakes it. It returns
// the index of that host.
func (c *Client) attemptNearest(ctx context.Context, k call, body []byte) (int64, http.Header, error) {
	i := c.current.Load()
	if c.tls != nil {
		header, err := c.attemptOrLeave(ctx, i, k, body)
		if !errors.Is(err, errOvertaken) {
			return i, header, err
		}
		i = c.current.Load()
	}
	header, err := c.attempt(ctx, c.hosts[i], k, body)
	return i, header, err
}

// attemptOrLeave is attempt on host i. While the attempt has no connection, the other hosts are
// tried. If one of them answers first, it becomes the current host, and the error is errOvertaken.
func (c *Client) attemptOrLeave(ctx context.Context, i int64, k call, body []byte) (http.Header, error) {
	ctx, leave := context.WithCancelCause(ctx)
	defer leave(nil)
	probing, stop := context.WithCancel(ctx)
	var decided, connected atomic.Bool
	var probes sync.WaitGroup
	for n := int64(1); n < int64(len(c.hosts)); n++ {
		probes.Go(func() {
			select {
			case <-probing.Done():
				return
			case <-time.After(headStart + time.Duration(n-1)*probeGap):
			}
			other := (i + n) % int64(len(c.hosts))
			if _, err := c.dial.handshake(probing, c.hosts[other], c.tls); err == nil && decided.CompareAndSwap(false, true) {
				c.current.CompareAndSwap(i, other)
				leave(errOvertaken)
			}
		})
	}
	header, err := c.attempt(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
		connected.Store(true)
		decided.Store(true)
		stop()
	}}), c.hosts[i], k, body)
	stop()
	probes.Wait()
	if err != nil && errors.Is(context.Cause(ctx), errOvertaken) {
		if connected.Load() { // in the same instant, so the request may have left
			return nil, &connectError{host: c.hosts[i], sent: true, err: context.Canceled}
		}
		return nil, errOvertaken
	}
	return header, err
}
