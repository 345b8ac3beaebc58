package netboot

import (
	"log/slog"
	"net"
	"net/netip"
	"testing"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/iana"
)

func TestOnlyOrderedMachinesGetALoader(t *testing.T) {
	ours, other := net.HardwareAddr{0x52, 0x54, 0, 0, 0, 1}, net.HardwareAddr{0x52, 0x54, 0, 0, 0, 2}
	p := &proxy{self: netip.MustParseAddr("10.9.0.2"), ordered: func(mac net.HardwareAddr) bool { return mac.String() == ours.String() }, log: slog.New(slog.DiscardHandler)}
	const pxe = "PXEClient:Arch:00000:UNDI:002001"
	for name, c := range map[string]struct {
		mac   net.HardwareAddr
		class string
		arch  iana.Arch
		kind  dhcpv4.MessageType
		port  int
		want  string
		reply dhcpv4.MessageType
	}{
		"BIOS":                        {ours, pxe, iana.INTEL_X86PC, dhcpv4.MessageTypeDiscover, portDHCP, fileBIOS, dhcpv4.MessageTypeOffer},
		"UEFI":                        {ours, pxe, iana.EFI_X86_64, dhcpv4.MessageTypeDiscover, portDHCP, fileUEFI, dhcpv4.MessageTypeOffer},
		"UEFI that says byte code":    {ours, pxe, iana.EFI_BC, dhcpv4.MessageTypeDiscover, portDHCP, fileUEFI, dhcpv4.MessageTypeOffer},
		"firmware that asks again":    {ours, pxe, iana.EFI_X86_64, dhcpv4.MessageTypeRequest, portPXE, fileUEFI, dhcpv4.MessageTypeAck},
		"an address is the site's":    {ours, pxe, iana.INTEL_X86PC, dhcpv4.MessageTypeRequest, portDHCP, "", 0},
		"a machine that nobody wants": {other, pxe, iana.INTEL_X86PC, dhcpv4.MessageTypeDiscover, portDHCP, "", 0},
		"a system that has booted":    {ours, "", iana.INTEL_X86PC, dhcpv4.MessageTypeDiscover, portDHCP, "", 0},
		"another processor":           {ours, pxe, iana.EFI_ARM64, dhcpv4.MessageTypeDiscover, portDHCP, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			req, err := dhcpv4.NewDiscovery(c.mac, dhcpv4.WithMessageType(c.kind), dhcpv4.WithOption(dhcpv4.OptClassIdentifier(c.class)),
				dhcpv4.WithOption(dhcpv4.OptClientArch(c.arch)), dhcpv4.WithGeneric(dhcpv4.OptionClientMachineIdentifier, []byte("\x00uuid")))
			if err != nil {
				t.Fatal(err)
			}
			res, err := p.answer(req, c.port)
			if err != nil {
				t.Fatal(err)
			}
			if c.want == "" {
				if res != nil {
					t.Errorf("answered with %s", res.Summary())
				}
				return
			}
			if res == nil {
				t.Fatal("not answered")
			}
			if got := res.Options.Has(dhcpv4.OptionVendorSpecificInformation); got != (c.want == fileBIOS) {
				t.Errorf("option 43 is sent: %v; want it for BIOS only", got)
			}
			if res.BootFileName != c.want || res.BootFileNameOption() != c.want || res.MessageType() != c.reply || !res.ServerIPAddr.Equal(net.IPv4(10, 9, 0, 2)) ||
				!res.YourIPAddr.IsUnspecified() || res.ClassIdentifier() != pxeClass || string(res.Options.Get(dhcpv4.OptionClientMachineIdentifier)) != "\x00uuid" {
				t.Errorf("answered with %s", res.Summary())
			}
		})
	}
}
