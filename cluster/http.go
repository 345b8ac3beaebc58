package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"vcn/internal/hostroute"
)

// web is the internal HTTP: server side on our listener, client side by host id.
type web struct {
	server    *http.Server
	transport *http.Transport
	own       *hostroute.Mux // the routes under /_cluster/
	handler   atomic.Pointer[http.Handler]
}

func (n *Node) newWeb() *web {
	w := &web{own: hostroute.NewMux(n.Identify)}
	n.routes(w.own)
	mux := http.NewServeMux()
	mux.Handle("/_cluster/", w.own)
	mux.HandleFunc("/", func(rw http.ResponseWriter, r *http.Request) {
		h := w.handler.Load()
		if h == nil {
			rw.Header().Set("Retry-After", "1")
			http.Error(rw, "starting", http.StatusServiceUnavailable)
			return
		}
		(*h).ServeHTTP(rw, r)
	})
	h2 := &http.HTTP2Config{SendPingTimeout: 5 * time.Second, PingTimeout: 5 * time.Second}
	// The server waits longer, so the client's ping serves both ends. The leader has a connection from every host.
	// Its ping may queue behind megabytes of an image or of a node's memory, and a migration that breaks restarts the node.
	served := &http.HTTP2Config{SendPingTimeout: h2.SendPingTimeout + time.Second, PingTimeout: 45 * time.Second}
	w.server = &http.Server{
		Handler:           n.requirePeer(mux),
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		HTTP2:             served,
		ErrorLog:          slog.NewLogLogger(n.log.Handler(), slog.LevelDebug),
	}
	w.transport = &http.Transport{
		ForceAttemptHTTP2:   true,
		HTTP2:               h2,
		MaxIdleConnsPerHost: 4,
		IdleConnTimeout:     time.Minute,
		DialTLSContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			hostID, _, err := net.SplitHostPort(addr)
			if err != nil {
				return nil, err
			}
			return n.dialHost(ctx, hostID, protoHTTP2, protoHTTP1)
		},
	}
	return w
}

func (w *web) serve(l net.Listener, log *slog.Logger) {
	if err := w.server.Serve(l); err != nil && !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
		log.Error("internal HTTP stopped", "err", err)
	}
}

// requirePeer is the belt to the handshake's braces. A host may have been expelled since then.
func (n *Node) requirePeer(h http.Handler) http.Handler {
	return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if id, ok := PeerHost(r); !ok || n.out.has(id) {
			http.Error(rw, "no host certificate", http.StatusForbidden)
			return
		}
		h.ServeHTTP(rw, r)
	})
}

// PeerHost is the authenticated id of the host that sent an internal request.
func PeerHost(r *http.Request) (hostID string, ok bool) { return peerOf(r.TLS) }

// Identify is the hostroute.Identify of the internal listener.
func (n *Node) Identify(r *http.Request) (hostroute.Sender, bool) {
	id, ok := PeerHost(r)
	if !ok {
		return hostroute.Sender{}, false
	}
	from := hostroute.Sender{Host: id, Peer: n.trustsAsPeer(id)}
	if from.Peer {
		leader, _, _ := n.Leader()
		from.Leads = leader == id
	}
	return from, true
}

// Routes lists the routes under /_cluster/.
func (n *Node) Routes() []hostroute.Route { return n.web.own.Routes() }

// ServeHTTP sets the handler of internal requests; before that they get 503.
// Paths under /_cluster/ belong to this package.
func (n *Node) ServeHTTP(h http.Handler) { n.web.handler.Store(&h) }

// hostTripper sends every request to one host, whatever the URL's host says.
type hostTripper struct {
	hostID   string
	base     http.RoundTripper
	expelled func(hostID string) bool
}

func (t hostTripper) RoundTrip(r *http.Request) (*http.Response, error) {
	if t.expelled(t.hostID) {
		return nil, fmt.Errorf("ask host %s: %w", t.hostID, ErrExpelled)
	}
	r2 := *r
	r2.URL = new(url.URL)
	*r2.URL = *r.URL
	r2.URL.Scheme, r2.URL.Host = "https", t.hostID
	return t.base.RoundTrip(&r2)
}

// HTTPClient speaks to one host's internal handler, over connections pinned to
// its id: request any https URL, its host part is ignored. It has no timeout of its own:
// give requests a context. Redirects are not followed. Connections are shared
// by all clients of the node and end with it.
func (n *Node) HTTPClient(hostID string) *http.Client {
	return &http.Client{
		Transport:     hostTripper{hostID: hostID, base: n.web.transport, expelled: n.out.has},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// DialContext opens a TLS connection to a host's listener, pinned to its id,
// with ALPN http/1.1. Errors: ErrUnknownHost, ErrWrongHost, ErrWrongCluster.
func (n *Node) DialContext(ctx context.Context, hostID string) (net.Conn, error) {
	return n.dialHost(ctx, hostID, protoHTTP1)
}

func (n *Node) dialHost(ctx context.Context, hostID string, protos ...string) (net.Conn, error) {
	addr, err := n.addressOf(hostID)
	if err != nil {
		return nil, err
	}
	conn, err := n.dial(ctx, hostID, addr, protos...)
	if err != nil {
		return nil, err // not conn: a nil *tls.Conn is no nil net.Conn
	}
	return conn, nil
}
