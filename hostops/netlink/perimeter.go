package netlink

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/cilium/ebpf/asm"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

const (
	// A flow's key has the addresses and ports of the side that began it. Its value is the time of its last packet.
	keyFrom, keyTo, keyFromPort, keyToPort, keyProtocol, keyBytes = 0, 4, 8, 10, 12, 16
	// The program's stack has the packet's key, the key of the flow that it would answer, and eight spare bytes.
	forward, reverse, scratch = -keyBytes, -2 * keyBytes, -2*keyBytes - 8
	// flowIdleMax ends a silent flow that is not TCP.
	flowIdleMax = 3 * time.Minute

	mayBegin, mayAnswer = 1, 2 // bits of R9

	ipPlain, ipID                 = 0x45, etherBytes + 4 // version 4, and no options
	moreFragments, fragmentOffset = 0x2000, 0x1fff
	tcpFlags, tcpSYN, tcpACK      = ipEnd + 13, 0x02, 0x10
	icmpUnreachable, icmpEcho     = 3, 8
	icmpQuote                     = ipEnd + 8

	allowed, refused = "allowed", "refused"
)

// perimeter assembles the part of a public guard that closes a cluster: docs/design/network.md.
type perimeter struct {
	own  uint32 // the frontend's address
	code asm.Instructions
}

func (p *perimeter) add(code ...asm.Instruction) { p.code = append(p.code, code...) }

// at adds code that begins at a label.
func (p *perimeter) at(label string, code ...asm.Instruction) {
	p.add(asm.Mov.Reg(asm.R6, asm.R6).WithSymbol(label)) // an instruction has one label at most
	p.add(code...)
}

func (p *perimeter) newLabel(name string) string { return fmt.Sprint(name, len(p.code)) }

// dropOutside drops and counts the packets that the rules do not allow. It marks the others for demandGuards.
func dropOutside(own uint32, rules hostops.Perimeter) asm.Instructions {
	p := &perimeter{own: own}
	p.add(asm.LoadMem(asm.R2, asm.R6, skbProtocol, asm.Word), asm.JEq.Imm(asm.R2, protocolField(unix.ETH_P_IP), "packet"))
	p.scrubARP()
	// An option could route the packet on to another address.
	p.at("packet", asm.LoadAbs(etherBytes, asm.Byte), asm.JNE.Imm(asm.R0, ipPlain, refused),
		asm.LoadAbs(ipFragment, asm.Half), asm.JSet.Imm(asm.R0, fragmentOffset, "fragment"), asm.JLT.Imm(asm.R9, ipEnd+8, refused))
	p.readKeys(0)
	p.classify()

	p.add(asm.JEq.Imm(asm.R9, mayBegin, "no answer"))
	// A listed TCP service needs no flow, so a download from it outlives a migration.
	services := slices.DeleteFunc(slices.Clone(rules.Reach), func(r hostops.Rule) bool { return r.Ports.Protocol != "tcp" })
	p.match(reverse, hostops.Perimeter{Reach: services})
	p.add(asm.JNE.Imm(asm.R0, 0, allowed))
	p.match(reverse, rules) // they may have changed since the flow began
	p.add(asm.JEq.Imm(asm.R0, 0, "no answer"))
	p.ifKnown(reverse, "accepted")
	p.at("no answer")
	p.match(forward, rules)
	p.add(asm.JEq.Imm(asm.R0, 0, "no rule"), asm.JEq.Imm(asm.R9, mayAnswer, "accepted"))
	p.remember("accepted")

	// Later fragments have no ports. They follow a first one that has passed.
	p.at("accepted", asm.LoadAbs(ipFragment, asm.Half), asm.And.Imm(asm.R0, moreFragments), asm.JEq.Imm(asm.R0, 0, allowed))
	p.readFragmentKey()
	p.remember(allowed)
	p.at("fragment")
	p.readFragmentKey()
	p.ifKnown(forward, allowed)
	p.add(asm.Ja.Label(refused))

	p.at("no rule")
	p.allowRouterErrors()
	p.at(refused, asm.StoreImm(asm.RFP, scratch, 0, asm.Word))
	p.call(asm.FnMapLookupElem, droppedMap, scratch)
	p.add(asm.JEq.Imm(asm.R0, 0, drop), asm.Mov.Imm(asm.R1, 1), asm.StoreXAdd(asm.R0, asm.R1, asm.DWord), asm.Ja.Label(drop))
	p.at(allowed, asm.Mov.Imm(asm.R0, checkedMark), asm.StoreMem(asm.R6, skbMark, asm.R0, asm.Word))
	return p.code
}

// scrubARP allows ARP and RARP without the bytes that could carry data: the padding and the target's MAC.
func (p *perimeter) scrubARP() {
	p.add(asm.LoadAbs(arpOperation, asm.Half), asm.JGT.Imm(asm.R0, rarpRequest, refused),
		asm.Mov.Reg(asm.R1, asm.R6), asm.Mov.Imm(asm.R2, arpEnd), asm.Mov.Imm(asm.R3, 0), asm.FnSkbChangeTail.Call(), asm.JNE.Imm(asm.R0, 0, refused))
	copyMAC := func(helper asm.BuiltinFunc, offset int32) {
		p.add(asm.Mov.Reg(asm.R1, asm.R6), asm.Mov.Imm(asm.R2, offset), asm.Mov.Reg(asm.R3, asm.RFP), asm.Add.Imm(asm.R3, scratch),
			asm.Mov.Imm(asm.R4, 6), asm.Mov.Imm(asm.R5, 0), helper.Call(), asm.JNE.Imm(asm.R0, 0, refused))
	}
	copyMAC(asm.FnSkbLoadBytes, etherTo)
	copyMAC(asm.FnSkbStoreBytes, arpToMAC)
	p.add(asm.Ja.Label(allowed))
}

// read copies a field of the frame into both keys, and leaves it in R0.
func (p *perimeter) read(offset int32, size asm.Size, inForward, inReverse int16) {
	p.add(asm.LoadAbs(offset, size), asm.StoreMem(asm.RFP, forward+inForward, asm.R0, size), asm.StoreMem(asm.RFP, reverse+inReverse, asm.R0, size))
}

// readKeys makes the keys of the header that lies some bytes behind the packet's own. R8 gets the protocol.
func (p *perimeter) readKeys(behind int32) {
	ports, done := p.newLabel("ports"), p.newLabel("keys")
	p.read(behind+ipFrom, asm.Word, keyFrom, keyTo)
	p.add(asm.Mov.Reg(asm.R7, asm.R0))
	p.read(behind+ipTo, asm.Word, keyTo, keyFrom)
	p.add(asm.JEq.Reg(asm.R0, asm.R7, refused), // match tells the direction by the addresses
		asm.LoadAbs(behind+ipProtocol, asm.Byte), asm.Mov.Reg(asm.R8, asm.R0))
	for _, key := range []int16{forward, reverse} {
		p.add(asm.StoreMem(asm.RFP, key+keyProtocol, asm.R8, asm.Word), asm.StoreImm(asm.RFP, key+keyFromPort, 0, asm.Word))
	}
	p.add(asm.JEq.Imm(asm.R8, unix.IPPROTO_TCP, ports), asm.JNE.Imm(asm.R8, unix.IPPROTO_UDP, done))
	p.at(ports)
	p.read(behind+ipEnd, asm.Half, keyFromPort, keyToPort)
	p.read(behind+ipEnd+2, asm.Half, keyToPort, keyFromPort)
	p.at(done)
}

// readFragmentKey makes the key that the fragments of one packet share, and that no flow has.
func (p *perimeter) readFragmentKey() {
	p.read(ipFrom, asm.Word, keyFrom, keyTo)
	p.read(ipTo, asm.Word, keyTo, keyFrom)
	p.add(asm.LoadAbs(ipID, asm.Half), asm.StoreMem(asm.RFP, forward+keyFromPort, asm.R0, asm.Word),
		asm.LoadAbs(ipProtocol, asm.Byte), asm.Or.Imm(asm.R0, 0x100), asm.StoreMem(asm.RFP, forward+keyProtocol, asm.R0, asm.Word))
}

// classify replaces the length in R9 by whether the packet may begin a flow, answer one, or both.
func (p *perimeter) classify() {
	const done = "classified"
	p.add(asm.Mov.Reg(asm.R7, asm.R9), asm.Mov.Imm(asm.R9, mayBegin|mayAnswer),
		asm.JEq.Imm(asm.R8, unix.IPPROTO_TCP, "tcp"), asm.JNE.Imm(asm.R8, unix.IPPROTO_ICMP, done),
		asm.LoadAbs(ipEnd, asm.Byte), asm.JEq.Imm(asm.R0, icmpEcho, "begins"), asm.Ja.Label("answers"))
	// A second fragment could overwrite the flags (RFC 1858).
	p.at("tcp", asm.JLE.Imm(asm.R7, tcpFlags, refused), asm.LoadAbs(ipFragment, asm.Half), asm.JSet.Imm(asm.R0, moreFragments, refused),
		asm.LoadAbs(tcpFlags, asm.Byte), asm.And.Imm(asm.R0, tcpSYN|tcpACK), asm.JEq.Imm(asm.R0, tcpSYN, "begins"),
		// In a connection that is older than the guard, the side with the higher port counts as the client.
		asm.LoadMem(asm.R1, asm.RFP, forward+keyFromPort, asm.Half), asm.LoadMem(asm.R2, asm.RFP, forward+keyToPort, asm.Half),
		asm.JGT.Reg(asm.R1, asm.R2, done))
	p.at("answers", asm.Mov.Imm(asm.R9, mayAnswer), asm.Ja.Label(done))
	p.at("begins", asm.Mov.Imm(asm.R9, mayBegin))
	p.at(done)
}

// match sets R0 to 1 if the rules allow the flow of a key, and else to 0.
func (p *perimeter) match(key int16, rules hostops.Perimeter) {
	inbound, done := p.newLabel("from"), p.newLabel("matched")
	list := func(rules []hostops.Rule) { // R1 is the peer, and R2 the protocol and the port
		for _, r := range rules {
			next := p.newLabel("rule")
			p.add(asm.Mov.Reg(asm.R3, asm.R1), asm.Xor.Imm32(asm.R3, int32(binary.BigEndian.Uint32(r.Net.Addr().AsSlice()))),
				asm.RSh.Imm(asm.R3, int32(32-r.Net.Bits())))
			if r.Ports == (hostops.Ports{}) {
				p.add(asm.JEq.Imm(asm.R3, 0, done))
				continue
			}
			protocol := map[string]int32{"tcp": unix.IPPROTO_TCP, "udp": unix.IPPROTO_UDP}[r.Ports.Protocol]
			p.add(asm.JNE.Imm(asm.R3, 0, next), asm.Mov.Reg(asm.R3, asm.R2), asm.Xor.Imm(asm.R3, protocol<<16),
				asm.JLT.Imm(asm.R3, int32(r.Ports.First), next), asm.JLE.Imm(asm.R3, int32(r.Ports.Last), done))
			p.at(next)
		}
		p.add(asm.Mov.Imm(asm.R0, 0), asm.Ja.Label(done))
	}
	p.add(asm.Mov.Imm(asm.R0, 1), asm.LoadMem(asm.R2, asm.RFP, key+keyProtocol, asm.Word), asm.LSh.Imm(asm.R2, 16),
		asm.LoadMem(asm.R3, asm.RFP, key+keyToPort, asm.Half), asm.Or.Reg(asm.R2, asm.R3),
		asm.LoadMem(asm.R1, asm.RFP, key+keyFrom, asm.Word), asm.JNE.Imm32(asm.R1, int32(p.own), inbound),
		asm.LoadMem(asm.R1, asm.RFP, key+keyTo, asm.Word))
	list(rules.Reach)
	p.at(inbound)
	list(rules.From)
	p.at(done)
}

// call calls a helper with a map and a key on the stack.
func (p *perimeter) call(helper asm.BuiltinFunc, name string, key int16) {
	p.add(asm.LoadMapPtr(asm.R1, 0).WithReference(name), asm.Mov.Reg(asm.R2, asm.RFP), asm.Add.Imm(asm.R2, int32(key)), helper.Call())
}

// ifKnown renews the flow of a key and jumps, unless it is unknown or has ended.
func (p *perimeter) ifKnown(key int16, then string) {
	unknown := p.newLabel("unknown")
	p.call(asm.FnMapLookupElem, flowsMap, key)
	p.add(asm.JEq.Imm(asm.R0, 0, unknown), asm.LoadMem(asm.R1, asm.RFP, key+keyProtocol, asm.Word), asm.JEq.Imm(asm.R1, unix.IPPROTO_TCP, then),
		asm.Mov.Reg(asm.R7, asm.R0), asm.FnKtimeGetNs.Call(), asm.LoadMem(asm.R1, asm.R7, 0, asm.DWord),
		asm.LoadImm(asm.R2, int64(flowIdleMax), asm.DWord), asm.Add.Reg(asm.R1, asm.R2), asm.JGT.Reg(asm.R0, asm.R1, unknown),
		asm.StoreMem(asm.R7, 0, asm.R0, asm.DWord), asm.Ja.Label(then))
	p.at(unknown)
}

// remember records the packet's flow and jumps.
func (p *perimeter) remember(then string) {
	p.ifKnown(forward, then)
	p.add(asm.FnKtimeGetNs.Call(), asm.StoreMem(asm.RFP, scratch, asm.R0, asm.DWord),
		asm.Mov.Reg(asm.R3, asm.RFP), asm.Add.Imm(asm.R3, scratch), asm.Mov.Imm(asm.R4, unix.BPF_ANY))
	p.call(asm.FnMapUpdateElem, flowsMap, forward)
	p.add(asm.Ja.Label(then))
}

// allowRouterErrors lets in an ICMP "unreachable" that quotes a known flow. Path MTU discovery needs it.
func (p *perimeter) allowRouterErrors() {
	p.add(asm.JNE.Imm(asm.R8, unix.IPPROTO_ICMP, refused),
		asm.LoadMem(asm.R1, asm.R6, skbLength, asm.Word), asm.JLT.Imm(asm.R1, icmpQuote+28, refused),
		asm.LoadAbs(ipTo, asm.Word), asm.JNE.Imm32(asm.R0, int32(p.own), refused),
		asm.LoadAbs(ipEnd, asm.Byte), asm.JNE.Imm(asm.R0, icmpUnreachable, refused))
	p.readKeys(icmpQuote - etherBytes)
	p.ifKnown(forward, allowed)
	p.ifKnown(reverse, allowed)
}
