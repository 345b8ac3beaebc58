package httpapi

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
	"vcn/daemon/httpapi/sshpool"
)

// pathRelay is the route on which a host connects another one to port 22 of a frontend that it carries:
// GET ?reservation=ID, with an upgrade to relayProtocol. It sees only encrypted bytes.
const (
	pathRelay     = "/internal/relay"
	relayProtocol = "vcn-ssh"
	relayTimeMax  = 20 * time.Second // for opening it
)

// dialFrontend connects to the ssh port of a frontend, wherever that is.
func (s *Server) dialFrontend(ctx context.Context, l sshpool.Login) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, relayTimeMax)
	defer cancel()
	if l.Host == s.cfg.HostID {
		return s.dialFrontendHere(ctx, l.Reservation)
	}
	conn, err := s.cfg.Cluster.DialContext(ctx, l.Host)
	if err != nil {
		s.cfg.Log.Debug("cannot reach the host of a frontend", "peer", l.Host, "err", err)
		return nil, carrierSilent()
	}
	inTime := context.AfterFunc(ctx, func() { conn.Close() })
	req := &http.Request{URL: &url.URL{Host: l.Host, Path: pathRelay, RawQuery: url.Values{"reservation": {l.Reservation}}.Encode()},
		Header: http.Header{"Connection": {"Upgrade"}, "Upgrade": {relayProtocol}}}
	_ = req.Write(conn) // or no answer comes
	in := bufio.NewReader(conn)
	res, err := http.ReadResponse(in, req)
	if err == nil && res.StatusCode == http.StatusSwitchingProtocols && inTime() {
		return bufferedConn{conn, in}, nil
	}
	defer conn.Close()
	if p := (&api.Problem{}); err == nil && json.NewDecoder(io.LimitReader(res.Body, problemBytesMax)).Decode(p) == nil && p.Detail != "" {
		return nil, unlessOlder(p, pathRelay, "the host that carries the frontend")
	}
	return nil, carrierSilent()
}

func (s *Server) dialFrontendHere(ctx context.Context, reservation string) (net.Conn, error) {
	if s.cfg.Frontend == nil {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "this host carries no frontends", "")
	}
	return s.cfg.Frontend(ctx, reservation)
}

// bufferedConn is a connection of which some bytes were read ahead.
type bufferedConn struct {
	net.Conn
	in *bufio.Reader
}

func (c bufferedConn) Read(b []byte) (int, error) { return c.in.Read(b) }

// serveRelay carries bytes between another host and a frontend until one of them closes. The other
// host's keepalives notice a dead frontend, and those of TCP notice a dead host.
func (s *Server) serveRelay(w http.ResponseWriter, r *http.Request) {
	frontend, err := s.dialFrontendHere(r.Context(), r.URL.Query().Get("reservation"))
	if err != nil {
		writeProblem(w, err)
		return
	}
	defer frontend.Close()
	w.Header().Set("Connection", "Upgrade")
	w.Header().Set("Upgrade", relayProtocol)
	w.WriteHeader(http.StatusSwitchingProtocols)
	host, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		s.cfg.Log.Debug("cannot relay to a frontend", "err", err)
		return
	}
	defer host.Close()
	carry(s.life, bufferedConn{host, buffered.Reader}, frontend)
}

// carry copies both ways until one side ends, or ctx does. The caller then closes both.
func carry(ctx context.Context, a, b io.ReadWriter) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	pass := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from) // the ssh client notices the end
		end()
	}
	go pass(a, b)
	go pass(b, a)
	<-ctx.Done()
}
