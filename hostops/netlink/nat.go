package netlink

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	nl "github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

const (
	// natConnectionsMax bounds the connections of one frontend, because all share the host's table with vcnd.
	natConnectionsMax = 8192
	// natFirstPort keeps frontends off the privileged ports. An NFS server takes these as proof of the host's root.
	natFirstPort = 1024
	// natOwner stands in the alias of the NAT bridge, where other links have their reservation.
	natOwner = "nat"
)

// natRouterMAC is the same on all gateways, so the ARP cache of a frontend stays right when it migrates.
var natRouterMAC = net.HardwareAddr{0x06, 0x76, 0x63, 0, 0, 1}

// neverForwarded has the networks that mean this machine or its link. Metadata services of clouds are among them.
var neverForwarded = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("169.254.0.0/16"),
}

// natSetup sets NAT up at most once for all cards of a Bind. All cards of a site have the same router and name servers.
type natSetup struct {
	ensure func(hostops.NAT) ([]hostops.AddressRange, error)
	done   bool
	denied []hostops.AddressRange
	err    error
}

// complete returns a card's NAT with all that is off limits on this host.
func (s *natSetup) complete(nat hostops.NAT) (*hostops.NAT, error) {
	if !s.done {
		s.denied, s.err = s.ensure(nat)
		s.done = true
	}
	nat.OffLimits = hostops.MergeRanges(slices.Concat(nat.OffLimits, s.denied))
	return &nat, s.err
}

// keepNAT repairs the NAT of a host that has had a frontend behind it. The host's outside links still forward, so
// they need their rules also without a frontend.
func (d *Driver) keepNAT(h *nl.Handle, s *natSetup) error {
	bridge, err := link(h, hostops.NATBridge)
	if err != nil || bridge == nil || d.mark().whose(bridge, natOwner) != ownerOurs {
		return err
	}
	addresses, err := dump(func() ([]nl.Addr, error) { return h.AddrList(bridge, nl.FAMILY_V4) })
	if err != nil || len(addresses) == 0 {
		return err
	}
	_, err = s.complete(hostops.NAT{Router: prefixOf(addresses[0].IPNet)})
	return err
}

// ensureNAT makes this host the router of the frontends on hostops.NATBridge. It returns the networks and addresses
// of this host that they must not reach.
func (d *Driver) ensureNAT(h *nl.Handle, nat hostops.NAT) ([]hostops.AddressRange, error) {
	if d.public.cutOff == nil {
		return nil, fmt.Errorf("frontends could not be kept out of the hosts' network: %s", d.can.guardWhy)
	}
	r, err := readRouting(h)
	if err != nil {
		return nil, err
	}
	outside := r.outsideLinks(d.cfg.UserAddress)
	answering := slices.Concat(outside, r.linksTowards(nat.Resolvers))
	// The rules come first. Without them, a link that forwards would lead from outside into the hosts' network.
	if err := natTable(d.cfg, linksToConfine(r, answering)).ensure(); err != nil {
		return nil, fmt.Errorf("set the rules of NAT: %w", err)
	}
	if err := d.ensureNATBridge(h, nat.Router); err != nil {
		return nil, err
	}
	for _, name := range append(answering, hostops.NATBridge) {
		if err := sysctl(forwardingKey(name), "1"); err != nil {
			return nil, err
		}
	}
	var denied []hostops.AddressRange
	for _, network := range slices.Concat(neverForwarded, r.insideNetworks(d.cfg.Local, outside), []netip.Prefix{nat.Router}) {
		denied = append(denied, hostops.RangeOf(network))
	}
	return denied, nil
}

func forwardingKey(link string) string { return "ipv4/conf/" + link + "/forwarding" }

func forwards(link string) bool {
	value, _ := os.ReadFile("/proc/sys/net/" + forwardingKey(link)) // a link that is gone forwards nothing
	return strings.TrimSpace(string(value)) == "1"
}

// linksToConfine returns the links that shall forward nothing but the answers to frontends. These include links on
// which answers came earlier. There are none if the operator or other software has made the whole host a router.
func linksToConfine(r routing, answering []string) []string {
	if forwards("all") {
		return nil
	}
	links := slices.Clone(answering)
	for _, a := range r.addresses {
		if forwards(a.Link) {
			links = append(links, a.Link)
		}
	}
	slices.Sort(links)
	return slices.Compact(links)
}

// ensureNATBridge makes or repairs the bridge, with the router's address on it.
func (d *Driver) ensureNATBridge(h *nl.Handle, router netip.Prefix) error {
	bridge, err := d.mark().claim(h, hostops.NATBridge, natOwner)
	if err == nil && bridge == nil {
		attrs := nl.NewLinkAttrs()
		attrs.Name, attrs.Group, attrs.HardwareAddr = hostops.NATBridge, linkGroup, natRouterMAC
		bridge, err = d.mark().create(h, &nl.Bridge{LinkAttrs: attrs}, natOwner)
	}
	if err != nil {
		return err
	}
	if err := sysctl("ipv6/conf/"+hostops.NATBridge+"/disable_ipv6", "1"); err != nil {
		return err
	}
	address := &nl.Addr{IPNet: &net.IPNet{IP: router.Addr().AsSlice(), Mask: net.CIDRMask(router.Bits(), 32)}}
	if err := h.AddrAdd(bridge, address); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("give %s the address %s: %w", hostops.NATBridge, router, err)
	}
	return settle(h, bridge, defaultMTU)
}

// natTable returns the rules of NAT. They only let frontends out. What keeps frontends in is their guard, which
// no flush of the firewall removes.
//
//	table ip vcn-CLUSTER-nat {
//	    chain forward {
//	        iifname vcnnat ct state invalid drop
//	        iifname vcnnat ct state new add @connections { ip saddr ct count over 8192 } drop
//	        oifname vcnnat ct state invalid,new,untracked drop
//	        iifname CONFINED oifname != vcnnat oifname != CONFINED drop
//	    }
//	    chain postrouting { iifname vcnnat oifname != vcnnat masquerade to :1024-65535 }
//	    chain untracked-in, untracked-out { udp dport 4789 notrack }
//	}
func natTable(c Config, confined []string) ruleTable {
	const ipSourceOffset = 12
	from := matchLink(expr.MetaKeyIIFNAME, expr.CmpOpEq, hostops.NATBridge)
	to := matchLink(expr.MetaKeyOIFNAME, expr.CmpOpEq, hostops.NATBridge)
	toOther := matchLink(expr.MetaKeyOIFNAME, expr.CmpOpNeq, hostops.NATBridge)
	connections := &nftables.Set{Name: "connections", KeyType: nftables.TypeIPAddr, Dynamic: true, Size: 1 << 16}
	tooMany := []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: ipSourceOffset, Len: net.IPv4len},
		&expr.Dynset{SrcRegKey: 1, SetName: connections.Name, Operation: unix.NFT_DYNSET_OP_ADD,
			Exprs: []expr.Any{&expr.Connlimit{Count: natConnectionsMax, Flags: expr.NFT_CONNLIMIT_F_INV}}},
	}
	forward := [][]expr.Any{
		slices.Concat(from, matchState(expr.CtStateBitINVALID), dropPacket),
		slices.Concat(from, matchState(expr.CtStateBitNEW), tooMany, dropPacket),
		slices.Concat(to, matchState(expr.CtStateBitINVALID|expr.CtStateBitNEW|expr.CtStateBitUNTRACKED), dropPacket),
	}
	for _, name := range confined { // with br_netfilter, what merely crosses a bridge comes here too
		forward = append(forward, slices.Concat(
			matchLink(expr.MetaKeyIIFNAME, expr.CmpOpEq, name), toOther, matchLink(expr.MetaKeyOIFNAME, expr.CmpOpNeq, name), dropPacket))
	}
	masquerade := slices.Concat(from, toOther, []expr.Any{
		&expr.Immediate{Register: 1, Data: binaryutil.BigEndian.PutUint16(natFirstPort)},
		&expr.Immediate{Register: 2, Data: binaryutil.BigEndian.PutUint16(65535)},
		&expr.Masq{ToPorts: true, RegProtoMin: 1, RegProtoMax: 2},
	})
	// VXLAN has another source port for each flow inside it, and so would fill the table of connections.
	untracked := func(name string, hook *nftables.ChainHook) ruleChain {
		chain := &nftables.Chain{Name: name, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: nftables.ChainPriorityRaw}
		return ruleChain{chain, [][]expr.Any{append(matchUDPPort(c.Port), &expr.Notrack{})}}
	}
	return ruleTable{
		table:   &nftables.Table{Family: nftables.TableFamilyIPv4, Name: hostops.Mark + "-" + c.Cluster + "-nat"},
		version: fmt.Sprint(1, c.Port, confined),
		sets:    []*nftables.Set{connections},
		chains: []ruleChain{
			{&nftables.Chain{Name: "forward", Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookForward, Priority: nftables.ChainPriorityFilter}, forward},
			{&nftables.Chain{Name: "postrouting", Type: nftables.ChainTypeNAT, Hooknum: nftables.ChainHookPostrouting, Priority: nftables.ChainPriorityNATSource}, [][]expr.Any{masquerade}},
			untracked("untracked-in", nftables.ChainHookPrerouting), untracked("untracked-out", nftables.ChainHookOutput),
		},
	}
}

// matchState matches packets whose connection is in one of some states.
func matchState(states uint32) []expr.Any {
	none := make([]byte, 4)
	return []expr.Any{
		&expr.Ct{Register: 1, Key: expr.CtKeySTATE},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: binaryutil.NativeEndian.PutUint32(states), Xor: none},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: none},
	}
}
