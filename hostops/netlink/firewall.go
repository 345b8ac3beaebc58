package netlink

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

const (
	// firewallEvery is how long a result of tryFirewall is used.
	firewallEvery = 5 * time.Minute
	// A frame crosses a bridge in microseconds; a busy machine may stall.
	crossTries = 4
	crossWait  = 150 * time.Millisecond

	etherTest = 0x88b5 // IEEE 802 local experimental EtherType 1: no firewall of IP or ARP looks at it
)

// crossWord is in each frame that is sent to try a bridge.
var crossWord = []byte("vcn asks: does this pass?")

// bridged are the protocols that br_netfilter may hand to the host's firewall
// and that nodes need. Theirs are IPv4 addresses only.
var bridged = []struct {
	name, key string // key: below /proc/sys/net/bridge
	frame     []byte
	program   string // adds a rule that lets it pass
}{
	{"IPv4", "bridge-nf-call-iptables", crossFrame(unix.ETH_P_IP, udpPacket()), "iptables"},
	{"ARP", "bridge-nf-call-arptables", crossFrame(unix.ETH_P_ARP, arpRequest()), ""},
}

// firewall remembers what the host's firewall last did with frames between
// ports of a bridge.
type firewall struct {
	mu       sync.Mutex
	switches string // what br_netfilter handed to it then
	asked    time.Time
	hinders  string // empty if nothing is known to
	public   string // the same for the public bridge
}

// Hinders says how this host's own firewall keeps nodes from each other and
// what to do about it, as List or Ensure found last; empty if it does not.
func (d *Driver) Hinders() string {
	d.firewall.mu.Lock()
	defer d.firewall.mu.Unlock()
	return d.firewall.hinders
}

// askFirewall returns a result of tryFirewall that is at most firewallEvery old. With
// again it repeats a bad one at once. It runs in the network namespace of h.
func (d *Driver) askFirewall(h *nl.Handle, again bool) string {
	f := &d.firewall
	f.mu.Lock()
	defer f.mu.Unlock()
	on := filteredProtocols()
	switches := fmt.Sprint(on)
	if switches == f.switches && time.Since(f.asked) < firewallEvery && !(again && f.hinders != "") {
		return f.hinders
	}
	f.switches, f.asked = switches, time.Now()
	d.tryPublicBridge(h, on)
	var dropped []int
	if len(on) > 0 {
		var err error
		if dropped, err = tryFirewall(h, d.can, on); err != nil {
			d.log.Warn("cannot tell whether this host's firewall lets nodes reach each other", "err", err)
			return f.hinders
		}
	}
	was := f.hinders
	f.hinders = hindrance(dropped, "between nodes", "-i "+hostops.Mark+"b+")
	switch {
	case f.hinders != "" && f.hinders != was:
		d.log.Error("nodes on this host cannot reach others", "why", f.hinders)
	case f.hinders == "" && was != "":
		d.log.Info("this host's firewall lets nodes reach each other again")
	}
	return f.hinders
}

// filteredProtocols returns those of bridged that br_netfilter hands to the firewall.
func filteredProtocols() []int {
	var on []int
	for i, p := range bridged {
		v, err := os.ReadFile("/proc/sys/net/bridge/" + p.key)
		if err == nil && strings.TrimSpace(string(v)) != "0" { // no such file: no br_netfilter
			on = append(on, i)
		}
	}
	return on
}

// hindrance says in a sentence what is wrong, and names each remedy. match selects the bridges in a rule.
func hindrance(dropped []int, where, match string) string {
	if len(dropped) == 0 {
		return ""
	}
	var names, rules, switches []string
	for _, i := range dropped {
		p := bridged[i]
		names = append(names, p.name)
		switches = append(switches, "net.bridge."+p.key+"=0")
		if p.program != "" {
			rules = append(rules, p.program+" -I FORWARD "+match+" -j ACCEPT")
		}
	}
	text := "this host's firewall drops " + strings.Join(names, " and ") + " " + where + ": "
	if len(rules) == len(dropped) {
		text += fmt.Sprintf("let it pass (%s), or ", strings.Join(rules, "; "))
	}
	return text + fmt.Sprintf("keep bridges out of the firewall (sysctl -w %s)", strings.Join(switches, " "))
}

// tryFirewall sends frames from one tap to another over a bridge that is named
// like those of clusters, and returns which of the protocols do not arrive.
func tryFirewall(h *nl.Handle, can kernelCan, protocols []int) (dropped []int, err error) {
	name := hostops.BridgeName(0) // no cluster has VLAN 0
	old, err := link(h, name)
	if err != nil {
		return nil, err
	}
	if old != nil { // of a process that died while it tried
		if old.Attrs().Group != linkGroup {
			return nil, fmt.Errorf("link %s: %w", name, hostops.ErrForeign)
		}
		if err := del(h, old); err != nil {
			return nil, err
		}
	}
	attrs := nl.NewLinkAttrs()
	attrs.Name, attrs.Group = name, linkGroup
	if err := h.LinkAdd(can.bridge(attrs)); err != nil {
		return nil, fmt.Errorf("add link %s: %w", name, err)
	}
	bridge, err := link(h, name)
	if err != nil || bridge == nil {
		return nil, errors.Join(err, fmt.Errorf("link %s went away", name))
	}
	defer func() { err = errors.Join(err, del(h, bridge)) }()
	if err := isolate(h, bridge); err != nil {
		return nil, err
	}
	if err := h.LinkSetUp(bridge); err != nil {
		return nil, fmt.Errorf("bring up %s: %w", name, err)
	}
	return crossBridge(h, bridge, protocols)
}

// crossBridge sends frames between two taps of its own on a bridge, and returns which of the protocols do not arrive.
// No other port gets these frames.
func crossBridge(h *nl.Handle, bridge nl.Link, protocols []int) (dropped []int, err error) {
	var taps []*os.File
	for i, station := range [][]byte{crossFrom, crossTo} {
		tap, err := plugTap(h, fmt.Sprintf("%s%d", probeName, i), bridge, station)
		if err != nil {
			return nil, err
		}
		defer tap.Close() // and with it goes the link
		taps = append(taps, tap)
	}
	// What no firewall looks at has to arrive, or nothing can be said.
	if ok, err := crosses(taps[0], taps[1], crossFrame(etherTest, nil)); err != nil || !ok {
		return nil, errors.Join(err, fmt.Errorf("no frame crosses the bridge %s", bridge.Attrs().Name))
	}
	for _, i := range protocols {
		ok, err := crosses(taps[0], taps[1], bridged[i].frame)
		if err != nil {
			return nil, err
		}
		if !ok {
			dropped = append(dropped, i)
		}
	}
	return dropped, nil
}

// plugTap makes a tap that lives as long as its file, on a bridge. It gets the frames for a station's MAC.
func plugTap(h *nl.Handle, name string, bridge nl.Link, station []byte) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("make tap: %w", err)
	}
	req, err := unix.NewIfreq(name)
	if err == nil {
		req.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, req)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("make tap %s: %w", name, err), unix.Close(fd))
	}
	f := os.NewFile(uintptr(fd), name)
	l, err := link(h, name)
	if err == nil && l == nil {
		err = fmt.Errorf("tap %s went away", name)
	}
	if err == nil {
		err = sysctl("ipv6/conf/"+name+"/disable_ipv6", "1")
	}
	if err == nil { // a bridge takes the lowest MAC and the lowest MTU of its ports
		err = errors.Join(h.LinkSetHardwareAddr(l, highestMAC), h.LinkSetMTU(l, bridge.Attrs().MTU))
	}
	if err == nil {
		err = errors.Join(h.LinkSetMaster(l, bridge), h.LinkSetUp(l))
	}
	if err == nil {
		err = h.NeighSet(&nl.Neigh{LinkIndex: l.Attrs().Index, Family: unix.AF_BRIDGE, Flags: nl.NTF_MASTER, State: nl.NUD_NOARP, HardwareAddr: station})
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("plug in tap %s: %w", name, err), f.Close())
	}
	return f, nil
}

// crosses says whether a frame that is written to one tap is read from the other.
func crosses(from, to *os.File, frame []byte) (bool, error) {
	buf := make([]byte, 2048)
	for range crossTries {
		if _, err := from.Write(frame); err != nil {
			return false, fmt.Errorf("send frame: %w", err)
		}
		if err := to.SetReadDeadline(time.Now().Add(crossWait)); err != nil {
			return false, fmt.Errorf("wait for frame: %w", err)
		}
		for {
			n, err := to.Read(buf)
			if errors.Is(err, os.ErrDeadlineExceeded) {
				break
			}
			if err != nil {
				return false, fmt.Errorf("wait for frame: %w", err)
			}
			// The kernel may say things of its own, and a firewall change addresses.
			if n > 14 && bytes.Equal(buf[12:14], frame[12:14]) && bytes.Contains(buf[:n], crossWord) {
				return true, nil
			}
		}
	}
	return false, nil
}

var (
	highestMAC = []byte{0xfe, 0xff, 0xff, 0xff, 0xff, 0xff}
	// No node has these MACs.
	crossFrom = []byte{0x06, 0x76, 0x63, 0, 0, 2}
	crossTo   = []byte{0x06, 0x76, 0x63, 0, 0, 3}
	// Addresses as clusters have them by default.
	crossFromIP = []byte{10, 64, 0, 2}
	crossToIP   = []byte{10, 64, 0, 3}
)

// crossFrame is an Ethernet frame that ends with crossWord.
func crossFrame(protocol uint16, packet []byte) []byte {
	b := slices.Concat(crossTo, crossFrom, binary.BigEndian.AppendUint16(nil, protocol), packet)
	if !bytes.Contains(packet, crossWord) {
		b = append(b, crossWord...)
	}
	return append(b, make([]byte, max(0, 60-len(b)))...)
}

// udpPacket is IPv4 (RFC 791) with UDP (RFC 768) to the discard port. The
// kernel drops a wrong checksum of the header; UDP needs none.
func udpPacket() []byte {
	const header, udp = 20, 8
	b := make([]byte, header+udp, header+udp+len(crossWord))
	b[0], b[8], b[9] = 0x45, 64, unix.IPPROTO_UDP
	binary.BigEndian.PutUint16(b[2:], uint16(cap(b)))
	copy(b[12:], crossFromIP)
	copy(b[16:], crossToIP)
	sum := uint32(0)
	for i := 0; i < header; i += 2 {
		sum += uint32(binary.BigEndian.Uint16(b[i:]))
	}
	sum = sum>>16 + sum&0xffff
	binary.BigEndian.PutUint16(b[10:], ^uint16(sum+sum>>16))
	binary.BigEndian.PutUint16(b[header:], 40000)
	binary.BigEndian.PutUint16(b[header+2:], 9)
	binary.BigEndian.PutUint16(b[header+4:], uint16(udp+len(crossWord)))
	return append(b, crossWord...)
}

// arpRequest asks for crossToIP (RFC 826).
func arpRequest() []byte {
	return slices.Concat([]byte{0, 1, 8, 0, 6, 4, 0, 1}, crossFrom, crossFromIP, make([]byte, 6), crossToIP)
}
