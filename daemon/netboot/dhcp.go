package netboot

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/dhcpv4/server4"
	"github.com/insomniacslk/dhcp/iana"
)

// Ports of PXE (Preboot Execution Environment 2.1, section 2.2).
const (
	portDHCP = 67
	portPXE  = 4011
	pxeClass = "PXEClient"
)

// bootNow is PXE's option 43 with discovery control 8: take the boot file that this answer names, and
// look for no other boot server. Only BIOS gets it. Some UEFI firmwares ignore an offer that has it, and
// without it they ask portPXE.
var bootNow = []byte{6, 1, 8, 255}

// proxy answers firmware beside the site's DHCP server: it gives no address, only the name of a loader.
type proxy struct {
	self    netip.Addr
	ordered func(mac net.HardwareAddr) bool
	log     *slog.Logger
}

// answer returns what a request gets on a port, or nil: it is none of a firmware that looks for a
// loader, or nobody ordered that machine.
func (p *proxy) answer(req *dhcpv4.DHCPv4, port int) (*dhcpv4.DHCPv4, error) {
	kind := map[int]dhcpv4.MessageType{portDHCP: dhcpv4.MessageTypeDiscover, portPXE: dhcpv4.MessageTypeRequest}[port]
	if req.OpCode != dhcpv4.OpcodeBootRequest || req.MessageType() != kind || !strings.HasPrefix(req.ClassIdentifier(), pxeClass) {
		return nil, nil
	}
	loader := loaderOf(req.ClientArch())
	if loader == "" || !p.ordered(req.ClientHWAddr) {
		return nil, nil
	}
	reply := dhcpv4.MessageTypeOffer
	if port == portPXE {
		reply = dhcpv4.MessageTypeAck
	}
	self := net.IP(p.self.AsSlice())
	res, err := dhcpv4.NewReplyFromRequest(req, dhcpv4.WithMessageType(reply), dhcpv4.WithServerIP(self),
		dhcpv4.WithOption(dhcpv4.OptServerIdentifier(self)), dhcpv4.WithOption(dhcpv4.OptClassIdentifier(pxeClass)),
		dhcpv4.WithOption(dhcpv4.OptTFTPServerName(p.self.String())), dhcpv4.WithOption(dhcpv4.OptBootFileName(loader)))
	if err != nil {
		return nil, fmt.Errorf("answer %s: %w", req.ClientHWAddr, err)
	}
	res.BootFileName = loader
	if loader == fileBIOS {
		res.UpdateOption(dhcpv4.OptGeneric(dhcpv4.OptionVendorSpecificInformation, bootNow))
	}
	if id := req.Options.Get(dhcpv4.OptionClientMachineIdentifier); id != nil {
		res.UpdateOption(dhcpv4.OptGeneric(dhcpv4.OptionClientMachineIdentifier, id))
	}
	return res, nil
}

// loaderOf is the first file for a kind of firmware (RFC 4578, section 2.1), or nothing.
func loaderOf(archs []iana.Arch) string {
	for _, a := range archs {
		switch a {
		case iana.INTEL_X86PC:
			return fileBIOS
		case iana.EFI_X86_64, iana.EFI_BC: // many firmwares of 64 bits say EFI_BC
			return fileUEFI
		}
	}
	return ""
}

// listen answers on one port of a link until the connection is closed.
func (p *proxy) listen(link string, port int) (*server4.Server, error) {
	s, err := server4.NewServer(link, &net.UDPAddr{IP: net.IPv4zero, Port: port}, func(conn net.PacketConn, peer net.Addr, req *dhcpv4.DHCPv4) {
		res, err := p.answer(req, port)
		if err == nil && res != nil {
			_, err = conn.WriteTo(res.ToBytes(), peer)
			p.log.Info("machine asks for a loader", "mac", req.ClientHWAddr.String(), "gets", res.BootFileName)
		}
		if err != nil {
			p.log.Warn("cannot answer a machine that asks for a loader", "mac", req.ClientHWAddr.String(), "err", err)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("listen for DHCP on %s, port %d: %w", link, port, err)
	}
	return s, nil
}
