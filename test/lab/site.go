package lab

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"strings"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/dhcpv4/server4"

	"vcn/hostops/images"
	"vcn/rolls"
)

const siteLeaseSeconds = 3600

// SiteDHCP answers on a cable as the DHCP server of a site does: whoever asks gets that address. It knows
// nothing of booting from the network. The host needs an Address there.
func SiteDHCP(t TB, c *Cable, host, gives netip.Prefix) {
	t.Helper()
	self := net.IP(host.Addr().AsSlice())
	answer := func(conn net.PacketConn, peer net.Addr, req *dhcpv4.DHCPv4) {
		kind := map[dhcpv4.MessageType]dhcpv4.MessageType{dhcpv4.MessageTypeDiscover: dhcpv4.MessageTypeOffer, dhcpv4.MessageTypeRequest: dhcpv4.MessageTypeAck}[req.MessageType()]
		if kind == dhcpv4.MessageTypeNone {
			return
		}
		res, err := dhcpv4.NewReplyFromRequest(req, dhcpv4.WithMessageType(kind), dhcpv4.WithYourIP(net.IP(gives.Addr().AsSlice())),
			dhcpv4.WithOption(dhcpv4.OptServerIdentifier(self)), dhcpv4.WithNetmask(net.CIDRMask(gives.Bits(), 32)), dhcpv4.WithLeaseTime(siteLeaseSeconds))
		if err == nil {
			_, err = conn.WriteTo(res.ToBytes(), peer)
		}
		if err != nil {
			fmt.Println("the site's DHCP server:", err) // the test may have ended
		}
	}
	var s *server4.Server
	err := c.Do(func() (err error) {
		s, err = server4.NewServer(bridgeName, &net.UDPAddr{IP: net.IPv4zero, Port: dhcpv4.ServerPort}, answer)
		return err
	})
	if err != nil {
		t.Fatalf("start the site's DHCP server: %v", err)
	}
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve() }()
	t.Cleanup(func() { _ = s.Close(); <-done })
}

// SitePackages answers on a cable as a site's mirror does, with the packages that this machine's mirrors have for a
// system. It returns what a machine there writes to sources.list(5) and to apt.conf(5). The host needs an Address there.
func SitePackages(t TB, c *Cable, host netip.Prefix, system rolls.System) (sources, options string) {
	t.Helper()
	list, err := images.Mirrors(t.Context(), system)
	if err != nil {
		t.Fatalf("read this machine's package sources: %v", err)
	}
	all, err := images.FetchOptions(t.Context())
	if err != nil {
		t.Fatalf("%v", err)
	}
	for line := range strings.Lines(all) {
		if strings.HasPrefix(line, "Acquire::Check-") { // proxies are this machine's own way
			options += line
		}
	}
	var l net.Listener
	err = c.Do(func() (err error) {
		l, err = new(net.ListenConfig).Listen(context.WithoutCancel(t.Context()), "tcp4", net.JoinHostPort(host.Addr().String(), "0"))
		return err
	})
	if err != nil {
		t.Fatalf("start the site's mirror: %v", err)
	}
	mux := http.NewServeMux()
	for i, line := range list {
		f := strings.Fields(line) // deb URI RELEASE COMPONENT...
		from, err := url.Parse(f[1])
		if err != nil {
			t.Fatalf("read the package source %q: %v", line, err)
		}
		path := fmt.Sprintf("/%d", i)
		mux.Handle(path+"/", http.StripPrefix(path, &httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(from) }, ErrorLog: log.New(io.Discard, "", 0), // apt says what it misses
		}))
		f[1] = "http://" + l.Addr().String() + path
		sources += strings.Join(f, " ") + "\n"
	}
	s := &http.Server{Handler: mux}
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve(l) }()
	t.Cleanup(func() { _ = s.Close(); <-done })
	return sources, options
}
