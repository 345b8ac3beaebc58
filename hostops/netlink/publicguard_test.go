//go:build rooted || lab

package netlink

import (
	"encoding/binary"
	"net"
	"slices"

	"golang.org/x/sys/unix"
)

// station is a sender or receiver on the public network.
type station struct{ mac, ip string }

var (
	own       = station{"02:76:63:00:01:09", "192.0.2.9"}
	neighbour = station{"02:76:63:00:01:0a", "192.0.2.10"}
	gateway   = station{"52:54:00:00:00:fe", "192.0.2.254"}
	everybody = station{"ff:ff:ff:ff:ff:ff", "192.0.2.255"}
)

func (s station) bytes() (mac, ip []byte) {
	mac, _ = net.ParseMAC(s.mac)
	return mac, net.ParseIP(s.ip).To4()
}

// frame makes a frame that ends in a word.
type frame func(word string) []byte

func be16(v int) []byte { return binary.BigEndian.AppendUint16(nil, uint16(v)) }

func ether(from, to station, protocol int, payload ...[]byte) frame {
	source, _ := from.bytes()
	target, _ := to.bytes()
	return func(word string) []byte {
		return slices.Concat(target, source, be16(protocol), slices.Concat(payload...), []byte(word))
	}
}

// arp is a frame of from in which claims says who it is.
func arp(from, claims station, protocol, operation int) frame {
	mac, ip := claims.bytes()
	return ether(from, everybody, protocol, []byte{0, 1, 8, 0, 6, 4}, be16(operation), mac, ip, make([]byte, 6), []byte{192, 0, 2, 254})
}

func udp(from, to station, port int) frame { return udpAfter(0, from, to, port) }

// udpAfter is UDP after some bytes of IP options. It holds VXLAN of cluster 21.
func udpAfter(options int, from, to station, port int) frame {
	_, source := from.bytes()
	_, target := to.bytes()
	return func(word string) []byte {
		inner := slices.Concat([]byte{8, 0, 0, 0, 0x76, 0, 21, 0}, testFrame(broadcast, nil, word))
		packet := slices.Concat([]byte{0x9c, 0x40}, be16(port), be16(8+len(inner)), []byte{0, 0}, inner)
		header := slices.Concat([]byte{byte(0x45 + options/4), 0}, be16(20+options+len(packet)),
			[]byte{0, 0, 0, 0, 64, unix.IPPROTO_UDP, 0, 0}, source, target, make([]byte, options))
		return summed(ether(from, to, unix.ETH_P_IP, header, packet)(""))
	}
}

// summed sets the checksum of a frame's IPv4 header: a bridge with br_netfilter looks at it.
func summed(b []byte) []byte {
	header, sum := b[etherBytes:][:b[etherBytes]&0xf*4], 0
	clear(header[10:12])
	for pair := range slices.Chunk(header, 2) {
		sum += int(binary.BigEndian.Uint16(pair))
	}
	copy(header[10:], be16(^(sum + sum>>16)))
	return b
}

// with replaces two bytes of the frame.
func (f frame) with(offset, value int) frame {
	return func(word string) []byte {
		b := f(word)
		copy(b[offset:], be16(value))
		if slices.Equal(b[12:14], be16(unix.ETH_P_IP)) {
			return summed(b)
		}
		return b
	}
}

func (f frame) tagged(tags ...testTag) frame {
	return func(word string) []byte {
		b := f(word)
		for _, tag := range slices.Backward(tags) {
			b = slices.Insert(b, 12, slices.Concat(be16(int(tag.protocol)), be16(int(tag.vlan)))...)
		}
		return b
	}
}

var (
	allowedOut = map[string]frame{
		"ARP":                  arp(own, own, unix.ETH_P_ARP, 1),
		"QEMU's announcement":  arp(own, station{own.mac, "0.0.0.0"}, unix.ETH_P_RARP, rarpRequest),
		"UDP after options":    udpAfter(8, own, gateway, 53),
		"to a far address":     udp(own, station{gateway.mac, "203.0.113.200"}, 123),
		"a later fragment":     udp(own, gateway, dhcpClientPort).with(ipFragment, 185),
		"TCP to DHCP's number": udp(own, gateway, dhcpClientPort).with(ipProtocol-1, 64<<8|unix.IPPROTO_TCP),
	}
	allowedIn = map[string]frame{
		"ARP":                  arp(gateway, gateway, unix.ETH_P_ARP, 1),
		"ARP that asks for it": arp(gateway, gateway, unix.ETH_P_ARP, 1).with(arpTo+2, 0x0209),
		"from a far address":   udp(station{gateway.mac, "203.0.113.200"}, own, 123),
		"a priority":           udp(gateway, own, 53).tagged(testTag{0x8100, 5 << 13}),
	}
)

// forbiddenBoth returns frames that pass in neither direction. Each has one fault.
func forbiddenBoth(driver string, from, to station) map[string]frame {
	out := map[string]frame{
		"a DHCP offer":                         udp(from, to, dhcpClientPort),
		"a DHCP request":                       udp(from, to, dhcpServerPort),
		"a DHCP offer after options":           udpAfter(8, from, to, dhcpClientPort),
		"a fragment that ends before its port": udp(from, to, 53).with(ipLength, 22).with(ipFragment, 0x2000),
		"a broadcast":                          udp(from, everybody, defaultPort),
		"a router advertisement": ether(from, station{mac: "33:33:00:00:00:01"}, unix.ETH_P_IPV6,
			[]byte{0x60, 0, 0, 0, 0, 32, unix.IPPROTO_ICMPV6, 255}, net.ParseIP("fe80::9"), net.ParseIP("ff02::1"), []byte{134, 15: 0}),
		"another protocol": ether(from, to, testProtocol, make([]byte, 46)),
	}
	if driver == VXLAN {
		out["VXLAN"] = udp(from, to, defaultPort)
	}
	for _, a := range attacks {
		switch {
		case a.tags != nil:
			out[a.name] = arp(from, from, unix.ETH_P_ARP, 1).tagged(a.tags...)
		case a.to[1] == 0: // a bridge keeps the other frames for switches to itself
			out[a.name] = arp(from, from, unix.ETH_P_ARP, 1).with(0, 0x0100).with(2, 0x0ccc).with(4, 0xcccd)
		}
	}
	return out
}

func forbiddenOut(driver string) map[string]frame {
	out := forbiddenBoth(driver, own, gateway)
	out["another's MAC"] = udp(station{neighbour.mac, own.ip}, gateway, 53)
	out["a MAC that begins otherwise"] = udp(station{"02:76:64:00:01:09", own.ip}, gateway, 53)
	out["another's address"] = udp(station{own.mac, neighbour.ip}, gateway, 53)
	out["ARP for another's address"] = arp(own, station{own.mac, gateway.ip}, unix.ETH_P_ARP, 2)
	out["ARP for another's MAC"] = arp(own, station{neighbour.mac, own.ip}, unix.ETH_P_ARP, 2)
	out["ARP with other sizes"] = arp(own, own, unix.ETH_P_ARP, 2).with(arpSizes, 0x0804)
	out["ARP of other hardware"] = arp(own, own, unix.ETH_P_ARP, 2).with(arpKinds, unix.ARPHRD_IEEE802)
	out["a RARP answer"] = arp(own, own, unix.ETH_P_RARP, rarpRequest+1)
	out["VRRP's group at one MAC"] = udp(own, station{gateway.mac, "224.0.0.18"}, 53)
	return out
}

func forbiddenIn(driver string) map[string]frame {
	out := forbiddenBoth(driver, gateway, own)
	delete(out, "a priority")
	out["ARP that asks for another"] = arp(gateway, gateway, unix.ETH_P_ARP, 1).with(arpTo+2, 0x020a)
	out["ARP to another's MAC"] = arp(gateway, gateway, unix.ETH_P_ARP, 1).with(etherTo, 0x0276)
	out["to another's MAC"] = udp(gateway, station{"02:76:63:00:01:77", own.ip}, 53)
	out["to another's address"] = udp(gateway, station{own.mac, neighbour.ip}, 53)
	return out
}
