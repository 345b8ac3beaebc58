package netlink

import (
	"context"
	"errors"
	"fmt"
	"net/netip"

	"github.com/cilium/ebpf"
	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	nl "github.com/vishvananda/netlink"
	rawnl "github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"vcn/hostops"
)

const (
	flowsMap, droppedMap = "vcn_flows", "vcn_dropped"
	// checkedMark is on the frames that the guard of a closed cluster has passed.
	checkedMark = 0x76636e
	sshPort     = 22
)

// closedMaps are the state of a closed cluster's guard. The next guard of a tap takes them over by name, so
// another layout needs another name.
var closedMaps = []*ebpf.MapSpec{
	{Name: flowsMap, Type: ebpf.LRUHash, KeySize: keyBytes, ValueSize: 8, MaxEntries: 1 << 16},
	{Name: droppedMap, Type: ebpf.Array, KeySize: 4, ValueSize: 8, MaxEntries: 1},
}

// CanClose reports whether this host enforces PublicCard.Closed.
func (d *Driver) CanClose() bool { return d.public.canClose }

// Dropped implements hostops.Guards.
func (d *Driver) Dropped(_ context.Context, n hostops.LeasedNode) (packets int64, err error) {
	err = inNetns(d.cfg.Netns, func(h *nl.Handle) error {
		for _, name := range publicTapNames(n) {
			if tap, err := link(h, name); err != nil {
				return err
			} else if m := mapOf(publicProgram(h, tap), droppedMap); m != nil {
				return errors.Join(m.Lookup(uint32(0), &packets), m.Close())
			}
		}
		return nil
	})
	if err != nil {
		return 0, fmt.Errorf("count dropped packets: %w", err)
	}
	return packets, nil
}

// mapOf opens a map of a loaded program. It returns nil if either is not there.
func mapOf(program ebpf.ProgramID, name string) *ebpf.Map {
	p, err := ebpf.NewProgramFromID(program)
	if err != nil {
		return nil
	}
	defer p.Close()
	info, err := p.Info()
	if err != nil {
		return nil
	}
	ids, _ := info.MapIDs()
	for _, id := range ids {
		if m, err := ebpf.NewMapFromID(id); err == nil {
			if info, err := m.Info(); err == nil && info.Name == name {
				return m
			}
			m.Close()
		}
	}
	return nil
}

// hostSSH returns the rule that lets this host reach a frontend's sshd, or none if it has no route there. The
// route may be for that port alone, which the library cannot ask for.
func hostSSH(frontend [4]byte) []hostops.Rule {
	req := rawnl.NewNetlinkRequest(unix.RTM_GETROUTE, 0)
	req.AddData(&rawnl.RtMsg{RtMsg: unix.RtMsg{Family: unix.AF_INET, Dst_len: 32}})
	req.AddData(rawnl.NewRtAttr(unix.RTA_DST, frontend[:]))
	req.AddData(rawnl.NewRtAttr(unix.RTA_IP_PROTO, []byte{unix.IPPROTO_TCP}))
	req.AddData(rawnl.NewRtAttr(unix.RTA_DPORT, []byte{0, sshPort}))
	routes, _ := req.Execute(unix.NETLINK_ROUTE, unix.RTM_NEWROUTE) // whoever connects is told of a missing route
	for _, route := range routes {
		attrs, _ := rawnl.ParseRouteAttrAsMap(route[unix.SizeofRtMsg:])
		if source, ok := netip.AddrFromSlice(attrs[unix.RTA_PREFSRC].Value); ok {
			return []hostops.Rule{{Net: netip.PrefixFrom(source, 32), Ports: hostops.Ports{First: sshPort, Last: sshPort, Protocol: "tcp"}}}
		}
	}
	return nil
}

// demandGuards drops what taps send unless the guard of a closed cluster has passed it. It goes by names, so it
// holds before a tap exists, and when its guard is missing or is that of an older release.
//
//	table bridge vcn-CLUSTER-closed {
//	    chain taps { type filter hook prerouting priority dstnat; iifname @closed mark != CHECKED drop; iifname @closed mark set 0; }
//	}
func demandGuards(table string, taps []tapKey) error {
	c, err := nftables.New(nftables.WithSockOptions(roomFor(len(taps))))
	if err != nil {
		return err
	}
	t := &nftables.Table{Family: nftables.TableFamilyBridge, Name: table}
	if c.DelTable(c.AddTable(t)); len(taps) == 0 {
		return c.Flush()
	}
	set := &nftables.Set{Table: c.AddTable(t), Name: "closed", KeyType: nftables.TypeIFName, KeyByteOrder: binaryutil.NativeEndian}
	if err := fillSet(c, set, taps, 0); err != nil {
		return err
	}
	chain := c.AddChain(&nftables.Chain{Table: t, Name: "taps", Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookPrerouting, Priority: nftables.ChainPriorityRef(-300)})
	rule := func(then ...expr.Any) {
		c.AddRule(&nftables.Rule{Table: t, Chain: chain, Exprs: append([]expr.Any{
			&expr.Meta{Key: expr.MetaKeyIIFNAME, Register: 1}, &expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID}}, then...)})
	}
	rule(&expr.Meta{Key: expr.MetaKeyMARK, Register: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binaryutil.NativeEndian.PutUint32(checkedMark)}, &expr.Verdict{Kind: expr.VerdictDrop})
	rule(&expr.Immediate{Register: 1, Data: make([]byte, 4)}, &expr.Meta{Key: expr.MetaKeyMARK, SourceRegister: true, Register: 1})
	return c.Flush()
}
