package netlink

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"

	nl "github.com/vishvananda/netlink"
	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

const (
	probeEtherType   = 0x88b5 // IEEE 802 keeps it for local experiments
	probeBufferBytes = 8 << 20
	etherHeaderBytes = 14
	ipv6HeaderBytes  = 40
	vxlanHasVNI      = 0x08 // RFC 7348 section 5
)

// probeSocket sends and receives the frames of one probe, wrapped as the driver wraps those of guests.
type probeSocket struct {
	id        uint32
	address   []byte // of this host: the underlay's MAC, or its IP address for VXLAN
	in        *os.File
	payloadAt int          // in what is read from in
	udp       *net.UDPConn // sends VXLAN
	write     func(to []byte, vlan int, payload []byte) error
}

func (s *probeSocket) Close() error {
	if s.udp != nil {
		s.udp.Close()
	}
	return s.in.Close()
}

func (d *Driver) openProbe(id uint32) (*probeSocket, error) {
	s := &probeSocket{id: id}
	err := inNetns(d.cfg.Netns, func(h *nl.Handle) error {
		u, err := d.underlay(h)
		if err == nil {
			err = d.checkMTU(d.cfg.MTU, u)
		}
		switch {
		case err != nil:
			return err
		case d.driver == VXLAN:
			return s.openVXLAN(d.cfg)
		}
		l, err := h.LinkByIndex(u.index)
		if err != nil {
			return fmt.Errorf("read underlay link: %w", err)
		}
		return s.openVLAN(l.Attrs())
	})
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *probeSocket) openVLAN(on *nl.LinkAttrs) error {
	s.address, s.payloadAt = on.HardwareAddr, etherHeaderBytes // the kernel takes the tag out
	s.write = func(to []byte, vlan int, payload []byte) error {
		tag := binary.BigEndian.AppendUint32(nil, unix.ETH_P_8021Q<<16|uint32(vlan))
		_, err := s.in.Write(slices.Concat(to, s.address, binary.BigEndian.AppendUint16(tag, probeEtherType), payload))
		return err
	}
	// A frame counts only with the tag that it was sent with: a switch strips that of a port's native VLAN.
	fd, err := s.listen(unix.AF_PACKET, 0,
		bpf.LoadExtension{Num: bpf.ExtVLANTag}, bpf.ALUOpConstant{Op: bpf.ALUOpAnd, Val: 0xfff}, bpf.TAX{},
		bpf.LoadAbsolute{Off: etherHeaderBytes + probeVLANAt, Size: 2}, bpf.JumpIfX{Cond: bpf.JumpEqual, SkipFalse: 1})
	if err != nil {
		return err
	}
	all := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ALL))
	// A NIC drops the VLANs that have no link, unless it is promiscuous. That ends with the socket.
	return errors.Join(unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: all, Ifindex: on.Index}),
		unix.SetsockoptPacketMreq(fd, unix.SOL_PACKET, unix.PACKET_ADD_MEMBERSHIP, &unix.PacketMreq{Ifindex: int32(on.Index), Type: unix.PACKET_MR_PROMISC}))
}

// openVXLAN reads from a raw socket. That gets what has passed the host's firewall, whether or not a link has the port.
func (s *probeSocket) openVXLAN(c Config) (err error) {
	family := unix.AF_INET
	if s.address, s.payloadAt = c.Local.AsSlice(), overheadIPv4; c.Local.Is6() {
		family, s.payloadAt = unix.AF_INET6, overheadIPv6-ipv6HeaderBytes
	}
	s.write = func(to []byte, vlan int, payload []byte) error {
		header := binary.BigEndian.AppendUint32([]byte{vxlanHasVNI, 0, 0, 0}, uint32(c.VNIBase+vlan)<<8)
		// A bridge drops a frame without a sender, so no guest sees it.
		_, err := s.udp.WriteToUDP(slices.Concat(header, make([]byte, etherHeaderBytes), payload), &net.UDPAddr{IP: to, Port: c.Port})
		return err
	}
	if s.udp, err = net.ListenUDP("udp", &net.UDPAddr{IP: s.address}); err == nil {
		_, err = s.listen(family, unix.IPPROTO_UDP)
	}
	return err
}

// listen opens a raw socket for the packets that have the probe's id. The filter more skips one instruction to drop a packet.
func (s *probeSocket) listen(family, protocol int, more ...bpf.Instruction) (fd int, err error) {
	program, err := bpf.Assemble(slices.Concat(
		[]bpf.Instruction{bpf.LoadAbsolute{Off: uint32(s.payloadAt), Size: 4}, bpf.JumpIf{Cond: bpf.JumpEqual, Val: s.id, SkipFalse: uint8(len(more) + 1)}},
		more, []bpf.Instruction{bpf.RetConstant{Val: probeBufferBytes}, bpf.RetConstant{}}))
	if err == nil {
		fd, err = unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
	}
	if err != nil {
		return 0, fmt.Errorf("open raw socket: %w", err)
	}
	s.in = os.NewFile(uintptr(fd), "probe")
	var filter []unix.SockFilter
	for _, i := range program {
		filter = append(filter, unix.SockFilter{Code: i.Op, Jt: i.Jt, Jf: i.Jf, K: i.K})
	}
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, probeBufferBytes) // without it a busy host needs more tries
	return fd, unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
}
