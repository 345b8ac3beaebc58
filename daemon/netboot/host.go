package netboot

import (
	"fmt"
	"strings"

	"vcn/daemon/netboot/wire"
)

// PublicBridge is the bridge that a new gateway gets, with its card in the public network.
const PublicBridge = "br-pub"

const (
	joinToken   = "/etc/vcn/join.token"
	joinService = "/etc/systemd/system/vcn-join.service"
	wants       = "/etc/systemd/system/multi-user.target.wants/"
)

// joinUnit makes the machine a member when it boots for the first time. vcnd starts after it. Then it
// removes itself.
const joinUnit = `[Unit]
Description=join the cluster of hosts
ConditionPathExists=` + joinToken + `
Wants=network-online.target
After=network-online.target
Before=vcnd.service vcnd-target.service
StartLimitIntervalSec=0

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/vcnd join --token-file ` + joinToken + `%s
ExecStart=/bin/rm ` + joinToken + ` ` + joinService + ` ` + wants + `vcn-join.service
Restart=on-failure
RestartSec=5

[Install]
WantedBy=multi-user.target
`

// systemFiles are what makes the installed system this host. conf is its vcnd.yaml, mtu what its underlay needs.
func systemFiles(o order, n wire.Network, mtu int, conf string) []wire.File {
	hosts := ""
	for _, h := range o.Hosts {
		hosts += " --host " + h
	}
	var resolv strings.Builder
	for _, r := range n.Resolvers {
		resolv.WriteString("nameserver " + r + "\n")
	}
	files := []wire.File{
		{Path: "/etc/vcn/vcnd.yaml", Mode: 0o600, Content: conf},
		{Path: joinToken, Mode: 0o600, Content: o.Token + "\n"},
		{Path: "/etc/hostname", Mode: 0o644, Content: o.Name + "\n"},
		{Path: "/etc/hosts", Mode: 0o644, Content: "127.0.0.1 localhost\n127.0.1.1 " + o.Name + "\n::1 localhost ip6-localhost ip6-loopback\n"},
		{Path: "/etc/resolv.conf", Mode: 0o644, Content: resolv.String()},
		{Path: "/etc/default/grub.d/vcn.cfg", Mode: 0o644, Content: loaderSettings(o.Kernel)},
		{Path: joinService, Mode: 0o644, Content: fmt.Sprintf(joinUnit, hosts)},
		{Path: wants + "vcn-join.service", Link: joinService},
		{Path: wants + "vcnd.service", Link: "/usr/lib/systemd/system/vcnd.service"},
		{Path: wants + "vcnd-target.service", Link: "/usr/lib/systemd/system/vcnd-target.service"},
	}
	files = append(files, cardFiles(o, ownNetwork(o, n), mtu)...)
	if len(o.Keys) > 0 {
		files = append(files, wire.File{Path: "/root/.ssh/authorized_keys", Mode: 0o600, Content: strings.Join(o.Keys, "\n") + "\n"})
	}
	if o.Public != "" {
		files = append(files,
			wire.File{Path: "/etc/systemd/network/20-public.netdev", Mode: 0o644, Content: "[NetDev]\nName=" + PublicBridge + "\nKind=bridge\n\n[Bridge]\nForwardDelaySec=0\n"},
			wire.File{Path: "/etc/systemd/network/20-public-card.network", Mode: 0o644, Content: "[Match]\nPermanentMACAddress=" + o.Public + "\n\n[Network]\nBridge=" + PublicBridge + "\n"},
			// The bridge is up without an address: it is the frontends'.
			wire.File{Path: "/etc/systemd/network/20-public.network", Mode: 0o644, Content: "[Match]\nName=" + PublicBridge + "\n\n[Link]\nRequiredForOnline=no\n\n[Network]\nLinkLocalAddressing=no\nIPv6AcceptRA=no\nConfigureWithoutCarrier=yes\n"})
	}
	return files
}

// loaderSettings are those of the disk's GRUB. It shows itself where the kernel does: a machine may have no
// screen.
func loaderSettings(kernel string) string {
	terminal := "console"
	if strings.Contains(kernel, "console=ttyS0") {
		terminal = `console serial"
GRUB_SERIAL_COMMAND="serial --unit=0 --speed=115200`
	}
	return fmt.Sprintf("GRUB_TIMEOUT=2\nGRUB_DISABLE_OS_PROBER=true\nGRUB_CMDLINE_LINUX_DEFAULT=quiet\nGRUB_CMDLINE_LINUX=%q\nGRUB_TERMINAL=\"%s\"\n", kernel, terminal)
}

// ownNetwork configures the card that the machine booted from. Other links that get its hardware address,
// such as those of clusters, are left alone.
func ownNetwork(o order, n wire.Network) string {
	text := "[Match]\nPermanentMACAddress=" + o.MAC + "\n\n[Network]\n"
	if o.Address == "" {
		return text + "DHCP=ipv4\n\n[DHCPv4]\nClientIdentifier=mac\nUseHostname=no\n"
	}
	text += "Address=" + o.Address + "\n"
	if o.Gateway != "" {
		text += "Gateway=" + o.Gateway + "\n"
	}
	return text
}
