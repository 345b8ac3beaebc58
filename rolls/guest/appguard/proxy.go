package appguard

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"time"

	"vcn/rolls/guest/node"
)

const (
	accountHeader = "X-Vcn-Account"
	// idleTimeout is longer than the minute for which hosts keep an unused connection.
	idleTimeout = 90 * time.Second
)

// clientKey finds the *client in the context of a request.
type clientKey struct{}

func clientOf(ctx context.Context) *client { return ctx.Value(clientKey{}).(*client) }

// serveHTTP serves the requests of accounts until the listener is closed.
func (g *guard) serveHTTP(l *listener) error {
	server := &http.Server{
		Handler:           http.HandlerFunc(g.forward),
		ConnContext:       func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, clientKey{}, c) },
		ReadHeaderTimeout: idleTimeout,
		IdleTimeout:       idleTimeout,
	}
	return server.Serve(l)
}

func (g *guard) forward(w http.ResponseWriter, r *http.Request) {
	c := clientOf(r.Context())
	account := g.accountOf(c.uid)
	if !account.Admin && !g.openToAll[c.app] {
		http.Error(w, "Only admins may open this application, and only on the frontend.", http.StatusForbidden)
		return
	}
	// An application may answer while it still reads, and may leave the type of its answer open.
	_ = http.NewResponseController(w).EnableFullDuplex()
	w.Header()["Content-Type"] = nil
	transport := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return c.dialPassingEOF(ctx, r.Context()) },
		// A connection to an application carries one request. So none can hide in a body that the application
		// does not read, and none travels on another account's connection.
		DisableKeepAlives:  true,
		DisableCompression: true,
	}
	proxy := httputil.ReverseProxy{
		Transport:     transport,
		FlushInterval: -1,
		Rewrite:       func(r *httputil.ProxyRequest) { rewriteRequest(r, account.Name) },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			http.Error(w, "The application does not answer. It may still be starting.", http.StatusServiceUnavailable)
		},
	}
	// The server cancels the request at the client's EOF. With a context that cannot end, the proxy would do so itself.
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	defer cancel()
	proxy.ServeHTTP(w, r.WithContext(ctx))
}

// accountOf returns the cluster's account of a UID, or the zero value.
func (g *guard) accountOf(uid int) node.Account {
	accounts, _ := g.node.Accounts()
	for _, a := range accounts {
		if a.UID == uid {
			return a
		}
	}
	return node.Account{}
}

// rewriteRequest names the account, and removes all by which a client could name another one.
func rewriteRequest(r *httputil.ProxyRequest, account string) {
	out := r.Out
	out.URL.Scheme, out.URL.Host, out.URL.RawQuery = "http", "localhost", r.In.URL.RawQuery
	out.Host = cmp.Or(r.In.Host, out.URL.Host)
	// Hosts set these for the application, and ReverseProxy has removed them.
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
		if values, ok := r.In.Header[name]; ok {
			out.Header[name] = values
		}
	}
	for name := range out.Header {
		if isReserved(name) {
			delete(out.Header, name)
		}
	}
	out.Trailer = nil // some servers take trailers for headers
	// After another upgrade, such as to HTTP/2, requests would pass unseen. An upgrade lacks "Connection: close",
	// so its body could pass for a request too.
	if !strings.EqualFold(out.Header.Get("Upgrade"), "websocket") || out.ContentLength != 0 {
		out.Header.Del("Upgrade")
		out.Header.Del("Connection")
	}
	if account != "" {
		out.Header.Set(accountHeader, account)
	}
}

// isReserved reports whether a header is vcn's, or says where a request ends. The transport writes the latter itself.
// CGI does not tell punctuation apart.
func isReserved(header string) bool {
	name := strings.Map(func(r rune) rune {
		if 'a' <= r && r <= 'z' || '0' <= r && r <= '9' {
			return r
		}
		return '-'
	}, strings.ToLower(header))
	return strings.HasPrefix(name, "x-vcn-") || name == "content-length" || name == "transfer-encoding"
}
