package netboot

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/pin/tftp/v3"

	"vcn/api"
	"vcn/internal/pause"
)

// Ports on the installation network, beside those of DHCP and TFTP.
const (
	PortFiles    = 7446 // kernel, initrd and image, by HTTP
	PortMachines = 7447 // what machines report, by TLS
	portTFTP     = 69

	tryAgain          = 10 * time.Second
	headerReadTimeMax = 10 * time.Second
)

// Config is what New needs.
type Config struct {
	Dir  string // where orders are kept
	Link string // the card in the installation network
	Image
	// HostConfig returns the vcnd.yaml of a new host with that address.
	HostConfig func(r api.InstallRequest, address string) (string, error)
	Underlay   Underlay
	Log        *slog.Logger
}

// Service installs machines on one network.
type Service struct {
	cfg    Config
	orders *orders
	image  imageState
	cert   tls.Certificate
	pin    string // SHA-256 of cert
	log    *slog.Logger

	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup // of building

	mu   sync.Mutex
	self netip.Addr // on the link; what the machines are told
}

// New opens the service. It answers nobody before Serve.
func New(cfg Config) (*Service, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	o, err := openOrders(cfg.Dir)
	if err != nil {
		return nil, err
	}
	cert, err := newCertificate()
	if err != nil {
		return nil, fmt.Errorf("make a certificate for machines: %w", err)
	}
	pin := sha256.Sum256(cert.Certificate[0])
	s := &Service{cfg: cfg, orders: o, image: imageState{Image: cfg.Image}, cert: cert, pin: hex.EncodeToString(pin[:]), log: cfg.Log}
	s.life, s.end = context.WithCancel(context.Background())
	if a, err := cfg.Image.about(); err == nil && a.Stamp == cfg.Stamp {
		s.image.now = a
	}
	return s, nil
}

// Serve answers on the link until ctx ends. A link that is not there yet is tried again.
func (s *Service) Serve(ctx context.Context) error {
	defer s.work.Wait()
	defer s.end()
	if len(s.orders.list()) > 0 {
		s.image.want(s.life, &s.work)
	}
	for ctx.Err() == nil {
		if err := s.serve(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("machines cannot be installed", "interface", s.cfg.Link, "err", err)
			pause.For(ctx, tryAgain)
		}
	}
	return nil
}

func (s *Service) serve(ctx context.Context) error {
	self, err := addressOf(s.cfg.Link)
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.self = self
	s.mu.Unlock()
	run, stop := context.WithCancelCause(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	// part runs serve until it fails or ctx ends, when closed is called.
	part := func(serve func() error, closed func()) {
		wg.Go(func() { stop(serve()) })
		wg.Go(func() { <-run.Done(); closed() })
	}
	defer stop(nil)
	p := &proxy{self: self, ordered: s.boots, log: s.log}
	for _, port := range []int{portDHCP, portPXE} {
		d, err := p.listen(s.cfg.Link, port)
		if err != nil {
			return err
		}
		part(d.Serve, func() { d.Close() })
	}
	udp, err := net.ListenPacket("udp4", netip.AddrPortFrom(self, portTFTP).String())
	if err != nil {
		return fmt.Errorf("listen for TFTP: %w", err)
	}
	t := tftp.NewServer(s.sendTFTP, nil)
	part(func() error { return t.Serve(udp) }, t.Shutdown)
	for _, l := range []struct {
		address string
		handler http.Handler
		tls     *tls.Config
	}{{s.files(), s.filesHandler(), nil}, {s.machines(), s.machinesHandler(), &tls.Config{Certificates: []tls.Certificate{s.cert}, MinVersion: tls.VersionTLS13}}} {
		tcp, err := net.Listen("tcp4", l.address)
		if err != nil {
			return fmt.Errorf("listen for machines: %w", err)
		}
		if l.tls != nil {
			tcp = tls.NewListener(tcp, l.tls)
		}
		web := &http.Server{Handler: l.handler, ReadHeaderTimeout: headerReadTimeMax, ErrorLog: slog.NewLogLogger(s.log.Handler(), slog.LevelDebug)}
		part(func() error { return web.Serve(tcp) }, func() { web.Close() })
	}
	s.log.Info("machines can be installed", "interface", s.cfg.Link, "address", self)
	<-run.Done()
	if err := context.Cause(run); ctx.Err() == nil && !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// addressOf returns the first IPv4 address of a link.
func addressOf(link string) (netip.Addr, error) {
	l, err := net.InterfaceByName(link)
	if err != nil {
		return netip.Addr{}, err
	}
	all, err := l.Addrs()
	if err != nil {
		return netip.Addr{}, err
	}
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is4() {
			return p.Addr(), nil
		}
	}
	return netip.Addr{}, errors.New("it has no IPv4 address")
}

func (s *Service) at(port int) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return net.JoinHostPort(s.self.String(), strconv.Itoa(port))
}

func (s *Service) files() string    { return s.at(PortFiles) }
func (s *Service) machines() string { return s.at(PortMachines) }

// boots tells whether a machine shall boot from the network now.
func (s *Service) boots(mac net.HardwareAddr) bool {
	o, ok := s.orders.get(mac.String())
	_, ready := s.image.ready()
	return ok && ready && o.open()
}
