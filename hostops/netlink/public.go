package netlink

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cilium/ebpf/asm"
	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"vcn/internal/pause"
)

const (
	// guardsEvery is how often guards that somebody took from public taps are put back.
	guardsEvery = time.Minute
	// extensionsMax is how many IPv6 extension headers a packet of a public tap may have.
	extensionsMax = 6

	etherBytes, ipv6Bytes = 14, 40
)

// publicTaps keeps the public taps of frontends apart from all private networks, whose frames the public
// bridge or its uplink may carry too.
type publicTaps struct {
	mu    sync.Mutex
	guard *guard // nil without a public bridge, or if the kernel takes no guard
}

// openPublic makes the guard, and puts it on the taps of frontends that run already.
func (d *Driver) openPublic(h *nl.Handle, u underlay) error {
	if d.cfg.PublicBridge == "" || d.can.guardWhy != "" {
		return nil
	}
	if u.name == d.cfg.PublicBridge {
		d.log.Warn("frontends share a network with the hosts' own traffic, and can claim the hosts' addresses",
			"link", u.name, "next", "give the hosts' addresses a VLAN or a card of their own")
	}
	vxlanPort := 0
	if d.driver == VXLAN {
		vxlanPort = d.cfg.Port
	}
	d.public.guard = newPublicGuard(vxlanPort)
	if err := d.public.guard.learn(); err != nil {
		return err
	}
	return d.guardPublic(h)
}

// GuardTaps guards the taps of nodes on a bridge, if that is the public one. Other bridges need nothing.
func (d *Driver) GuardTaps(bridge string) error {
	if d.public.guard == nil || bridge != d.cfg.PublicBridge {
		return nil
	}
	return inNetns(d.cfg.Netns, d.guardPublic)
}

// KeepGuards puts back the guards that public taps lose, until ctx ends.
func (d *Driver) KeepGuards(ctx context.Context) error {
	for d.public.guard != nil && pause.For(ctx, guardsEvery) {
		if err := d.GuardTaps(d.cfg.PublicBridge); err != nil {
			d.log.Error("a frontend may reach other clusters", "err", err)
		}
	}
	return nil
}

func (d *Driver) guardPublic(h *nl.Handle) error {
	d.public.mu.Lock()
	defer d.public.mu.Unlock()
	bridge, err := link(h, d.cfg.PublicBridge)
	if err != nil || bridge == nil {
		return err
	}
	taps, err := tapsOn(h, bridge)
	if err != nil {
		return err
	}
	var errs []error
	for _, t := range taps {
		if err := d.public.guard.ensure(h, t); err != nil {
			if _, readErr := h.LinkByIndex(t.Attrs().Index); !errors.As(readErr, &nl.LinkNotFoundError{}) {
				errs = append(errs, fmt.Errorf("guard public tap: %w", err))
			}
		}
	}
	return errors.Join(errs...)
}

// newPublicGuard drops what the tag guard drops, but lets a tag of VLAN 0 pass towards the frontend: it
// carries a priority only. Unless vxlanPort is 0, it also drops UDP to that port.
func newPublicGuard(vxlanPort int) *guard {
	p := slices.Concat(asm.Instructions{
		asm.Mov.Reg(asm.R6, asm.R1), // what LoadAbs reads from
		asm.LoadMem(asm.R2, asm.R6, skbVLANPresent, asm.Word),
		asm.JEq.Imm(asm.R2, 0, untagged),
		asm.LoadMem(asm.R2, asm.R6, skbCameFrom, asm.Word),
		asm.LoadMem(asm.R3, asm.R6, skbLink, asm.Word),
		asm.JEq.Reg(asm.R2, asm.R3, drop),
		asm.LoadMem(asm.R2, asm.R6, skbVLANTag, asm.Word),
		asm.JSet.Imm(asm.R2, 0xfff, drop),
	}, dropTagsInside())
	end := dropSwitchFrames()
	if vxlanPort != 0 {
		p = append(p, dropUDP(vxlanPort)...)
		end[0] = end[0].WithSymbol(otherPacket)
	}
	return &guard{name: "vcn-public-" + guardVersion, program: append(p, end...)}
}

// otherPacket labels what follows dropUDP.
const otherPacket = "other"

// dropUDP drops UDP packets to a port. R2 has the frame's protocol. Of a packet in fragments it drops the
// first one, and also a first one that ends before the port. R7 is the offset of the next header, R8 the
// end of the packet, and R9 the kind of the next header.
func dropUDP(port int) asm.Instructions {
	const ipv6, udp = "ipv6", "udp"
	p := asm.Instructions{
		asm.JEq.Imm(asm.R2, protocolField(unix.ETH_P_IPV6), ipv6),
		asm.JNE.Imm(asm.R2, protocolField(unix.ETH_P_IP), otherPacket),
		asm.LoadAbs(etherBytes+9, asm.Byte), // RFC 791: the protocol
		asm.JNE.Imm(asm.R0, unix.IPPROTO_UDP, otherPacket),
		asm.LoadAbs(etherBytes+6, asm.Half), // the fragment's offset
		asm.JSet.Imm(asm.R0, 0x1fff, otherPacket),
		asm.LoadAbs(etherBytes+2, asm.Half), // the total length
		asm.Mov.Reg(asm.R8, asm.R0),
		asm.Add.Imm(asm.R8, etherBytes),
		asm.LoadAbs(etherBytes, asm.Byte), // the header's length
		asm.And.Imm(asm.R0, 0xf),
		asm.LSh.Imm(asm.R0, 2),
		asm.Mov.Reg(asm.R7, asm.R0),
		asm.Add.Imm(asm.R7, etherBytes),
		asm.Ja.Label(udp),

		asm.LoadAbs(etherBytes+4, asm.Half).WithSymbol(ipv6), // RFC 8200: the payload's length
		asm.Mov.Reg(asm.R8, asm.R0),
		asm.Add.Imm(asm.R8, etherBytes+ipv6Bytes),
		asm.LoadAbs(etherBytes+6, asm.Byte),
		asm.Mov.Reg(asm.R9, asm.R0),
		asm.Mov.Imm(asm.R7, etherBytes+ipv6Bytes),
	}
	for i := range extensionsMax + 1 {
		p = append(p, skipExtension(strconv.Itoa(i), udp)...)
	}
	return append(p,
		asm.Ja.Label(drop),
		asm.Add.Imm(asm.R7, 4).WithSymbol(udp),
		asm.JGT.Reg(asm.R7, asm.R8, drop),
		asm.LoadInd(asm.R0, asm.R7, -2, asm.Half),
		asm.JEq.Imm(asm.R0, int32(port), drop),
	)
}

// skipExtension moves past one IPv6 extension header, or jumps away if the next header is none.
func skipExtension(id, udp string) asm.Instructions {
	extension, sized, next := "extension"+id, "sized"+id, "next"+id
	return asm.Instructions{
		asm.JEq.Imm(asm.R9, unix.IPPROTO_UDP, udp),
		asm.JEq.Imm(asm.R9, unix.IPPROTO_HOPOPTS, extension),
		asm.JEq.Imm(asm.R9, unix.IPPROTO_ROUTING, extension),
		asm.JEq.Imm(asm.R9, unix.IPPROTO_DSTOPTS, extension),
		asm.JNE.Imm(asm.R9, unix.IPPROTO_FRAGMENT, otherPacket),
		asm.Add.Imm(asm.R7, 8).WithSymbol(extension), // the least that such a header has
		asm.JGT.Reg(asm.R7, asm.R8, drop),
		asm.JNE.Imm(asm.R9, unix.IPPROTO_FRAGMENT, sized),
		asm.LoadInd(asm.R0, asm.R7, -6, asm.Half), // the fragment's offset
		asm.JSet.Imm(asm.R0, 0xfff8, otherPacket),
		asm.LoadInd(asm.R0, asm.R7, -8, asm.Byte),
		asm.Mov.Reg(asm.R9, asm.R0),
		asm.Mov.Imm(asm.R0, 0),
		asm.Ja.Label(next),
		asm.LoadInd(asm.R0, asm.R7, -8, asm.Byte).WithSymbol(sized),
		asm.Mov.Reg(asm.R9, asm.R0),
		asm.LoadInd(asm.R0, asm.R7, -7, asm.Byte), // its further length, in units of 8 bytes
		asm.LSh.Imm(asm.R0, 3).WithSymbol(next),
		asm.Add.Reg(asm.R7, asm.R0),
	}
}
