package netlink

import (
	"encoding/binary"
	"slices"

	"github.com/cilium/ebpf/asm"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

const (
	publicGuardPrefix = "vcn-public-"

	dhcpServerPort, dhcpClientPort = 67, 68

	// Offsets in a frame: Ethernet, ARP for IPv4 (RFC 826), and IPv4 (RFC 791).
	etherTo, etherFrom, etherBytes = 0, 6, 14

	arpKinds, arpSizes, arpOperation = etherBytes, etherBytes + 4, etherBytes + 6
	arpFromMAC, arpFrom, arpEnd      = etherBytes + 8, etherBytes + 14, etherBytes + 28
	arpToMAC, arpTo                  = etherBytes + 18, etherBytes + 24

	ipLength, ipFragment, ipProtocol = etherBytes + 2, etherBytes + 6, etherBytes + 9
	ipFrom, ipTo, ipEnd              = etherBytes + 12, etherBytes + 16, etherBytes + 20

	rarpRequest = 3 // RFC 903
)

// newPublicGuard passes the ARP and the unicast IPv4 of one card, except UDP to some ports. It drops all other
// frames, in both directions. It also drops what the card's rules and its NAT do not allow.
//
// A load beyond the end of a frame ends the program and passes the frame, and a card pads a short frame with
// zeros. So the program compares the frame's length, which stays in R9, before it loads.
func newPublicGuard(mac [6]byte, address [4]byte, udpPorts []int, closed *hostops.Perimeter, nat *hostops.NAT) *guard {
	const inbound, arp, unicast, udp = "inbound", "arp", "unicast", "udp"
	ip := binary.BigEndian.Uint32(address[:])
	protocol := func(label string, kind uint16, then string) asm.Instructions {
		return asm.Instructions{
			asm.LoadMem(asm.R2, asm.R6, skbProtocol, asm.Word).WithSymbol(label),
			asm.JEq.Imm(asm.R2, protocolField(kind), then),
		}
	}
	g, last := &guard{name: publicGuardPrefix + "3"}, dropSwitchFrames()
	if closed != nil {
		g.maps, last = closedMaps, append(dropOutside(ip, *closed), last...)
	}
	arpTarget, packetTarget := asm.Instructions{}, asm.Instructions{asm.Ja.Label(udp)}
	if nat != nil {
		arpTarget, packetTarget = dropOther(arpTo, asm.Word, uint32(number(nat.Router.Addr()))), dropOffLimits(*nat, udp)
	}
	g.program = slices.Concat(
		asm.Instructions{
			asm.Mov.Reg(asm.R6, asm.R1), // what LoadAbs reads from
			asm.LoadMem(asm.R9, asm.R6, skbLength, asm.Word),
			asm.JLT.Imm(asm.R9, ipEnd, drop),
			asm.LoadMem(asm.R7, asm.R6, skbVLANPresent, asm.Word),
			asm.LoadMem(asm.R2, asm.R6, skbCameFrom, asm.Word),
			asm.LoadMem(asm.R3, asm.R6, skbLink, asm.Word),
			asm.JNE.Reg(asm.R2, asm.R3, inbound),
			asm.JNE.Imm(asm.R7, 0, drop),
		},
		dropOtherMAC(etherFrom, mac),
		protocol("", unix.ETH_P_ARP, arp),
		asm.Instructions{
			asm.JEq.Imm(asm.R2, protocolField(unix.ETH_P_IP), unicast),
			// QEMU announces a machine that has migrated to the switches by a RARP request.
			asm.JNE.Imm(asm.R2, protocolField(unix.ETH_P_RARP), drop),
			asm.LoadAbs(arpOperation, asm.Half),
			asm.JEq.Imm(asm.R0, rarpRequest, passed),
			asm.Ja.Label(drop),

			asm.JLT.Imm(asm.R9, arpEnd, drop).WithSymbol(arp),
		},
		dropOther(arpKinds, asm.Word, unix.ARPHRD_ETHER<<16|unix.ETH_P_IP),
		dropOther(arpSizes, asm.Half, 6<<8|4),
		dropOtherMAC(arpFromMAC, mac),
		dropOther(arpFrom, asm.Word, ip),
		arpTarget,
		asm.Instructions{
			asm.Ja.Label(passed),

			// Routing protocols, DHCP and the name services of a link use group addresses.
			asm.LoadAbs(etherTo, asm.Byte).WithSymbol(unicast),
			asm.JSet.Imm(asm.R0, 1, drop),
			asm.LoadAbs(ipTo, asm.Byte),
			asm.JGE.Imm(asm.R0, 224, drop),
		},
		dropOther(ipFrom, asm.Word, ip),
		packetTarget,
		asm.Instructions{
			// A tag of VLAN 0 carries a priority only, and some switches put one on every frame.
			asm.JEq.Imm(asm.R7, 0, untagged).WithSymbol(inbound),
			asm.LoadMem(asm.R2, asm.R6, skbVLANTag, asm.Word),
			asm.JSet.Imm(asm.R2, 0xfff, drop),
		},
		protocol(untagged, unix.ETH_P_IP, "inbound packet"),
		asm.Instructions{asm.JNE.Imm(asm.R2, protocolField(unix.ETH_P_ARP), drop)},
		dropOthersARP(mac, ip),
		labelled("inbound packet", dropOtherMAC(etherTo, mac)),
		dropOther(ipTo, asm.Word, ip),
		labelled(udp, dropUDP(udpPorts)),
		labelled(passed, last),
	)
	return g
}

// dropOthersARP passes ARP for a card's address, and announcements. The targets of other ARP could carry data
// from a closed frontend to its neighbours.
func dropOthersARP(mac [6]byte, ip uint32) asm.Instructions {
	return slices.Concat(asm.Instructions{
		asm.JLT.Imm(asm.R9, arpEnd, drop),
		asm.LoadAbs(etherTo, asm.Word), asm.JNE.Imm32(asm.R0, -1, "no broadcast"),
		asm.LoadAbs(etherTo+4, asm.Half), asm.JEq.Imm(asm.R0, 0xffff, "target"),
	}, labelled("no broadcast", dropOtherMAC(etherTo, mac)), asm.Instructions{
		asm.LoadAbs(arpTo, asm.Word).WithSymbol("target"), asm.JEq.Imm32(asm.R0, int32(ip), passed),
		asm.Mov.Reg(asm.R7, asm.R0), asm.LoadAbs(arpFrom, asm.Word), asm.JEq.Reg(asm.R0, asm.R7, passed),
		asm.Ja.Label(drop),
	})
}

// passed labels the last checks of a public guard.
const passed = "passed"

func labelled(label string, p asm.Instructions) asm.Instructions {
	p[0] = p[0].WithSymbol(label)
	return p
}

// dropOther drops a frame unless it has a value at an offset.
func dropOther(offset int32, size asm.Size, want uint32) asm.Instructions {
	return asm.Instructions{asm.LoadAbs(offset, size), asm.JNE.Imm32(asm.R0, int32(want), drop)}
}

func dropOtherMAC(offset int32, mac [6]byte) asm.Instructions {
	return append(dropOther(offset, asm.Word, binary.BigEndian.Uint32(mac[:])),
		dropOther(offset+4, asm.Half, uint32(binary.BigEndian.Uint16(mac[4:])))...)
}

// dropUDP drops an IPv4 packet that is UDP to one of some ports. Of a packet in fragments it drops the first
// one, and also a first one that ends before the port. R7 is the end of the port, and R8 the end of the packet.
func dropUDP(ports []int) asm.Instructions {
	p := asm.Instructions{
		asm.LoadAbs(ipProtocol, asm.Byte),
		asm.JNE.Imm(asm.R0, unix.IPPROTO_UDP, passed),
		asm.LoadAbs(ipFragment, asm.Half),
		asm.JSet.Imm(asm.R0, fragmentOffset, passed),
		asm.LoadAbs(ipLength, asm.Half),
		asm.Mov.Reg(asm.R8, asm.R0),
		asm.Add.Imm(asm.R8, etherBytes),
		asm.LoadAbs(etherBytes, asm.Byte), // the header's length
		asm.And.Imm(asm.R0, 0xf),
		asm.LSh.Imm(asm.R0, 2),
		asm.Mov.Reg(asm.R7, asm.R0),
		asm.Add.Imm(asm.R7, etherBytes+4),
		asm.JGT.Reg(asm.R7, asm.R8, drop),
		asm.JGT.Reg(asm.R7, asm.R9, drop),
		asm.LoadInd(asm.R0, asm.R7, -2, asm.Half),
	}
	for _, port := range ports {
		p = append(p, asm.JEq.Imm(asm.R0, int32(port), drop))
	}
	return p
}
