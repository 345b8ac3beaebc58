package netlink

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"github.com/cilium/ebpf/asm"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

const dnsPort = 53

func number(a netip.Addr) int32 { return int32(binary.BigEndian.Uint32(a.AsSlice())) }

// dropOffLimits assembles the part of a public guard that checks where a frontend behind NAT sends an IPv4 packet.
// It drops packets to the ranges that are off limits, and jumps to the label then with the others. Two kinds pass
// nevertheless: sshd's answers to the gateway, and questions to the name servers.
func dropOffLimits(nat hostops.NAT, then string) asm.Instructions {
	const router, resolver, port = "router", "resolver", "port"
	needsPorts := asm.Instructions{
		asm.LoadAbs(ipFragment, asm.Half), asm.JSet.Imm(asm.R0, moreFragments|fragmentOffset, drop),
		asm.JLT.Imm(asm.R9, ipEnd+8, drop),
	}
	// An option could route the packet on to another address.
	p := append(dropOther(etherBytes, asm.Byte, ipPlain), asm.LoadAbs(ipTo, asm.Word))
	p = append(p, asm.JEq.Imm32(asm.R0, number(nat.Router.Addr()), router))
	inside := slices.DeleteFunc(slices.Clone(nat.Resolvers), func(server netip.Addr) bool {
		return !slices.ContainsFunc(nat.OffLimits, func(r hostops.AddressRange) bool { return r.Contains(server) })
	})
	for _, server := range inside {
		p = append(p, asm.JEq.Imm32(asm.R0, number(server), resolver))
	}
	for _, r := range nat.OffLimits {
		p = append(p, asm.Mov.Reg32(asm.R1, asm.R0), asm.Sub.Imm32(asm.R1, number(r.First)), asm.JLE.Imm32(asm.R1, number(r.Last)-number(r.First), drop))
	}
	p = append(p, asm.Ja.Label(then))

	// Root can send from port 22, too. But it cannot open a connection without a bare SYN.
	p = slices.Concat(p, labelled(router, dropOther(ipProtocol, asm.Byte, unix.IPPROTO_TCP)), needsPorts, dropOther(ipEnd, asm.Half, sshPort), asm.Instructions{
		asm.JLE.Imm(asm.R9, tcpFlags, drop),
		asm.LoadAbs(tcpFlags, asm.Byte), asm.And.Imm(asm.R0, tcpSYN|tcpACK), asm.JEq.Imm(asm.R0, tcpSYN, drop),
		asm.Ja.Label(then),
	})
	if len(inside) == 0 { // the kernel refuses code that nothing reaches
		return p
	}
	return slices.Concat(p, asm.Instructions{
		asm.LoadAbs(ipProtocol, asm.Byte).WithSymbol(resolver), asm.JEq.Imm(asm.R0, unix.IPPROTO_TCP, port), asm.JNE.Imm(asm.R0, unix.IPPROTO_UDP, drop),
	}, labelled(port, needsPorts), dropOther(ipEnd+2, asm.Half, dnsPort), asm.Instructions{asm.Ja.Label(then)})
}
