package names

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/miekg/dns"
)

const (
	// TTL is how long resolvers keep an answer, also that there is no such name.
	TTL = 30 * time.Second

	lookupTimeMax  = 2 * time.Second // resolvers ask another name server after about as long
	questionsMax   = 200             // that are answered at a time; others are dropped, and asked again
	packetBytesMax = 1232            // crosses every network without fragments
)

// Lookup finds the public address of a project's cluster or series. known is true also for a name
// that has no address now.
type Lookup func(ctx context.Context, project, name string) (addr netip.Addr, known bool, err error)

// Config is what New needs.
type Config struct {
	Zone string // without a dot at its end
	// NameServers are the names of the hosts that serve the zone, as its delegation has them.
	NameServers []string
	Lookup      Lookup
	// Apps is the domain of web applications. If it lies in the zone, each name in it has AppsAddress.
	Apps        string
	AppsAddress netip.Addr
	Log         *slog.Logger
}

// Server answers questions about one zone.
type Server struct {
	cfg     Config
	zone    string // canonical
	running chan struct{}
}

// New makes a server. It opens nothing.
func New(cfg Config) *Server {
	return &Server{cfg: cfg, zone: dns.CanonicalName(cfg.Zone), running: make(chan struct{}, questionsMax)}
}

// Serve answers on an address, over UDP and TCP, until ctx ends or one of them fails.
func (s *Server) Serve(ctx context.Context, listen string) error {
	packets, err := net.ListenPacket("udp", listen)
	if err != nil {
		return fmt.Errorf("listen for DNS: %w", err)
	}
	streams, err := net.Listen("tcp", packets.LocalAddr().String())
	if err != nil {
		return errors.Join(fmt.Errorf("listen for DNS: %w", err), packets.Close())
	}
	return s.serve(ctx, packets, streams)
}

func (s *Server) serve(ctx context.Context, packets net.PacketConn, streams net.Listener) error {
	// By default an idle server of packets wakes up every two seconds, only to wait again.
	servers := []*dns.Server{{PacketConn: packets, Handler: s, ReadTimeout: time.Hour, UDPSize: packetBytesMax}, {Listener: streams, Handler: s}}
	ended := make(chan error, len(servers))
	for _, d := range servers {
		go func() { ended <- d.ActivateAndServe() }()
	}
	var err error
	left := len(servers)
	select {
	case <-ctx.Done():
	case err = <-ended:
		left--
	}
	// Closing ends a server in whatever state it is; its own Shutdown refuses one that has not begun.
	err = errors.Join(err, ignoreClosed(packets.Close()), ignoreClosed(streams.Close()))
	for range left {
		<-ended // it says that its socket was closed
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func ignoreClosed(err error) error {
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// ServeDNS answers one question.
func (s *Server) ServeDNS(w dns.ResponseWriter, q *dns.Msg) {
	select {
	case s.running <- struct{}{}:
		defer func() { <-s.running }()
	default:
		return
	}
	a := s.answer(q)
	size := dns.MinMsgSize
	if opt := q.IsEdns0(); opt != nil {
		a.SetEdns0(packetBytesMax, opt.Do()) // RFC 3225, section 3
		size = min(int(opt.UDPSize()), packetBytesMax)
	}
	if w.LocalAddr().Network() == "udp" {
		a.Truncate(size)
	}
	if err := w.WriteMsg(a); err != nil {
		s.cfg.Log.Debug("cannot send DNS answer", "err", err)
	}
}

// refusal returns the code for a message that gets no answer from the zone; RcodeSuccess for others.
func (s *Server) refusal(q *dns.Msg) int {
	var opts []*dns.OPT
	for _, rr := range q.Extra {
		if opt, ok := rr.(*dns.OPT); ok {
			opts = append(opts, opt)
		}
	}
	switch {
	case len(q.Question) != 1 || len(opts) > 1: // RFC 6891, section 6.1.1
		return dns.RcodeFormatError
	case len(opts) == 1 && opts[0].Version() != 0: // section 6.1.3
		return dns.RcodeBadVers
	case q.Opcode != dns.OpcodeQuery:
		return dns.RcodeNotImplemented
	}
	ask := q.Question[0]
	if ask.Qclass != dns.ClassINET || !dns.IsSubDomain(s.zone, dns.CanonicalName(ask.Name)) || ask.Qtype == dns.TypeAXFR || ask.Qtype == dns.TypeIXFR {
		return dns.RcodeRefused
	}
	return dns.RcodeSuccess
}

func (s *Server) answer(q *dns.Msg) *dns.Msg {
	a := new(dns.Msg).SetReply(q)
	if a.Rcode = s.refusal(q); a.Rcode != dns.RcodeSuccess {
		return a
	}
	ask := q.Question[0]
	name := dns.CanonicalName(ask.Name)
	a.Authoritative = true
	labels := dns.SplitDomainName(strings.TrimSuffix(name, s.zone))
	_, parent, _ := strings.Cut(name, ".")
	apps := dns.CanonicalName(s.cfg.Apps)
	switch {
	case len(labels) == 0:
		s.answerZone(a, ask)
	case parent == apps: // before clusters: none may draw an application's visitors to its frontend
		answerAddress(a, ask, s.cfg.AppsAddress)
	case len(labels) == 1, dns.IsSubDomain(name, apps): // a project, or above the applications: names may be below it
	case len(labels) == 2:
		s.answerCluster(a, ask, labels[1], labels[0])
	default:
		a.Rcode = dns.RcodeNameError
	}
	if len(a.Answer) == 0 && a.Rcode != dns.RcodeServerFailure {
		a.Ns = []dns.RR{s.soa()}
	}
	return a
}

func (s *Server) answerCluster(a *dns.Msg, ask dns.Question, project, cluster string) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeMax)
	defer cancel()
	addr, known, err := s.cfg.Lookup(ctx, project, cluster)
	switch {
	case err != nil:
		s.cfg.Log.Debug("cannot look up the address of a cluster", "err", err)
		a.Authoritative, a.Rcode = false, dns.RcodeServerFailure
	case !known:
		a.Rcode = dns.RcodeNameError
	default:
		answerAddress(a, ask, addr)
	}
}

func answerAddress(a *dns.Msg, ask dns.Question, addr netip.Addr) {
	switch {
	case addr.Is4() && (ask.Qtype == dns.TypeA || ask.Qtype == dns.TypeANY):
		a.Answer = []dns.RR{&dns.A{Hdr: header(ask.Name, dns.TypeA), A: addr.AsSlice()}}
	case addr.Is6() && (ask.Qtype == dns.TypeAAAA || ask.Qtype == dns.TypeANY):
		a.Answer = []dns.RR{&dns.AAAA{Hdr: header(ask.Name, dns.TypeAAAA), AAAA: addr.AsSlice()}}
	}
}

func (s *Server) answerZone(a *dns.Msg, ask dns.Question) {
	if ask.Qtype == dns.TypeSOA || ask.Qtype == dns.TypeANY {
		a.Answer = append(a.Answer, s.soa())
	}
	if ask.Qtype == dns.TypeNS || ask.Qtype == dns.TypeANY {
		for _, n := range s.cfg.NameServers {
			a.Answer = append(a.Answer, &dns.NS{Hdr: header(s.zone, dns.TypeNS), Ns: dns.CanonicalName(n)})
		}
	}
}

// soa is the same on every host, as there are no transfers that would want a serial number.
func (s *Server) soa() dns.RR {
	first := s.zone
	if len(s.cfg.NameServers) > 0 {
		first = dns.CanonicalName(s.cfg.NameServers[0])
	}
	const hour = 3600
	return &dns.SOA{Hdr: header(s.zone, dns.TypeSOA), Ns: first, Mbox: "hostmaster." + s.zone, Serial: 1,
		Refresh: hour, Retry: hour, Expire: 24 * hour, Minttl: uint32(TTL / time.Second)}
}

func header(name string, kind uint16) dns.RR_Header {
	return dns.RR_Header{Name: name, Rrtype: kind, Class: dns.ClassINET, Ttl: uint32(TTL / time.Second)}
}
