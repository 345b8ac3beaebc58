package netlink

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

// filterVXLAN drops packets for vcn's networks that do not come from the network between hosts. The kernel takes
// VXLAN at each address of the host, also at the one that users reach, and VXLAN has no authentication.
//
//	table inet vcn-CLUSTER-vxlan {
//	    chain input { udp dport 4789 VNI BASE-LAST iifname != UNDERLAY iifname != LINK-OF-LOCAL drop }
//	}
func (d *Driver) filterVXLAN(h *nl.Handle) error {
	if d.driver != VXLAN {
		return nil
	}
	trusted := []string{d.cfg.Underlay}
	if own, err := linkWithAddress(h, d.cfg.Local); err == nil { // while the address is missing, no link has it
		trusted = append(trusted, own.name)
	}
	const vniOffset, vniBytes = 12, 3 // behind the beginning of UDP; RFC 7348
	vni := func(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n))[4-vniBytes:] }
	rule := append(matchUDPPort(d.cfg.Port),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: vniOffset, Len: vniBytes},
		&expr.Range{Op: expr.CmpOpEq, Register: 1, FromData: vni(d.cfg.VNIBase), ToData: vni(d.cfg.VNIBase + hostops.VLANMax)},
	)
	for _, name := range trusted {
		if name != "" {
			rule = append(rule, matchLink(expr.MetaKeyIIFNAME, expr.CmpOpNeq, name)...)
		}
	}
	input := &nftables.Chain{Name: "input", Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookInput, Priority: nftables.ChainPriorityFilter}
	err := ruleTable{
		table:   d.vxlanTable(),
		version: fmt.Sprint(1, d.cfg.Port, d.cfg.VNIBase, trusted),
		chains:  []ruleChain{{input, [][]expr.Any{slices.Concat(rule, dropPacket)}}},
	}.ensure()
	if err != nil {
		return fmt.Errorf("keep out VXLAN from other networks: %w", err)
	}
	return nil
}

func (d *Driver) vxlanTable() *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyINet, Name: hostops.Mark + "-" + d.cfg.Cluster + "-vxlan"}
}

// removeUnusedVXLANFilter removes the filter of a host that has no private network left.
func (d *Driver) removeUnusedVXLANFilter(h *nl.Handle) error {
	if d.driver != VXLAN {
		return nil
	}
	links, err := dump(h.LinkList)
	isPort := func(l nl.Link) bool { return l.Type() == "vxlan" && d.mark().whose(l, "") != ownerForeign }
	if err != nil || slices.ContainsFunc(links, isPort) {
		return err
	}
	c, err := nftables.New(nftables.WithSockOptions(roomFor(0)))
	if err != nil {
		return err
	}
	c.DelTable(c.AddTable(d.vxlanTable())) // to delete a table that is missing would fail
	return c.Flush()
}
