package httpapi

import (
	"bufio"
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"vcn/api"
	"vcn/daemon/httpapi/sshpool"
	"vcn/internal/hostroute"
)

// pathRelay is the route on which a host connects another one to port 22 of a frontend that it carries:
// GET ?reservation=ID&permit=HEX, with an upgrade to relayProtocol. It sees only encrypted bytes.
const (
	pathRelay     = "/internal/relay"
	relayProtocol = "vcn-ssh"
	relayTimeMax  = 20 * time.Second // for opening it
)

// relayStatement is what a permit signs.
func relayStatement(host, reservation string) []byte {
	return fmt.Appendf(nil, "vcn relay\nhost %s\nreservation %s\n", host, reservation)
}

// relayPermit returns the leader's word that the host which asks for a decision may reach a frontend's sshd.
// The frontend's host checks it without the leader, so applications can reconnect while nobody leads.
// The leader itself needs none.
func (s *Server) relayPermit(ctx context.Context, reservation string) (string, error) {
	asker := hostroute.SenderOf(ctx).Host
	if asker == "" {
		return "", nil
	}
	signature, err := s.cfg.Hosts.SignByCA(relayStatement(asker, reservation))
	return hex.EncodeToString(signature), err
}

// mayRelay reports whether the sender of a request is a Raft peer, or has a permit for the reservation.
func (s *Server) mayRelay(r *http.Request, reservation string) bool {
	from := hostroute.SenderOf(r.Context())
	if from.Peer {
		return true
	}
	permit, err := hex.DecodeString(r.URL.Query().Get("permit"))
	return err == nil && s.cfg.Hosts.SignedByCA(relayStatement(from.Host, reservation), permit)
}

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
	query := url.Values{"reservation": {l.Reservation}, "permit": {l.Permit}}
	req := &http.Request{URL: &url.URL{Host: l.Host, Path: pathRelay, RawQuery: query.Encode()},
		Header: http.Header{"Connection": {"Upgrade"}, "Upgrade": {relayProtocol}}}
	_ = req.Write(conn) // or no answer comes
	in := bufio.NewReader(conn)
	res, err := http.ReadResponse(in, req)
	if err == nil && res.StatusCode == http.StatusSwitchingProtocols && inTime() {
		return bufferedConn{conn, in}, nil
	}
	defer conn.Close()
	if p := (&api.Problem{}); err == nil && json.NewDecoder(io.LimitReader(res.Body, problemBytesMax)).Decode(p) == nil && p.Detail != "" {
		return nil, p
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
	reservation := r.URL.Query().Get("reservation")
	if !s.mayRelay(r, reservation) {
		http.Error(w, "the leader has not let the sender reach this frontend", http.StatusForbidden)
		return
	}
	frontend, err := s.dialFrontendHere(r.Context(), reservation)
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
