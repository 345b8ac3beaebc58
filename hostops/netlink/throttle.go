package netlink

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	nl "github.com/vishvananda/netlink"

	"vcn/hostops"
)

var _ hostops.Throttles = (*Driver)(nil)

// throttleElements bounds the messages for one node, in elements of elementBytesMax.
const throttleElements = 64

// Throttle implements hostops.Throttles. The kernel drops what is over a node's rate, and TCP slows down to it.
// libvirt's own limits would replace the queue that the guard of a public card is on.
//
//	table bridge vcn-CLUSTER-rates {
//	    map sent   { type ifname : verdict; elements = { TAP : jump sent-0 } }
//	    chain sent { type filter hook prerouting priority filter; iifname vmap @sent; }
//	    chain sent-0 { limit rate over RATE bytes/second drop; }
//	    the same for "received", with postrouting and oifname
//	}
//
// One transaction replaces all of it.
func (d *Driver) Throttle(ctx context.Context, rates map[hostops.LeasedNode]int64) error {
	err := ctx.Err()
	if err == nil {
		err = inNetns(d.cfg.Netns, func(*nl.Handle) error { return replaceRates(hostops.Mark+"-"+d.cfg.Cluster+"-rates", rates) })
	}
	if err != nil {
		return fmt.Errorf("limit network rates: %w", err)
	}
	return nil
}

func replaceRates(name string, rates map[hostops.LeasedNode]int64) error {
	c, err := nftables.New(nftables.WithSockOptions(roomFor(throttleElements * len(rates))))
	if err != nil {
		return err
	}
	t := &nftables.Table{Family: nftables.TableFamilyBridge, Name: name}
	c.DelTable(c.AddTable(t))
	if len(rates) == 0 {
		return c.Flush()
	}
	c.AddTable(t)
	if err := limitDirection(c, t, "sent", nftables.ChainHookPrerouting, expr.MetaKeyIIFNAME, rates); err != nil {
		return err
	}
	if err := limitDirection(c, t, "received", nftables.ChainHookPostrouting, expr.MetaKeyOIFNAME, rates); err != nil {
		return err
	}
	return c.Flush()
}

// limitDirection queues the chains and the map of one direction.
func limitDirection(c *nftables.Conn, t *nftables.Table, name string, hook *nftables.ChainHook, link expr.MetaKey, rates map[hostops.LeasedNode]int64) error {
	var jumps []nftables.SetElement
	for node, rate := range rates {
		own := c.AddChain(&nftables.Chain{Table: t, Name: name + "-" + strconv.Itoa(len(jumps))})
		c.AddRule(&nftables.Rule{Table: t, Chain: own, Exprs: []expr.Any{
			&expr.Limit{Type: expr.LimitTypePktBytes, Rate: uint64(rate), Over: true, Unit: expr.LimitTimeSecond},
			&expr.Verdict{Kind: expr.VerdictDrop},
		}})
		for _, tap := range taps([]hostops.LeasedNode{node}) {
			jumps = append(jumps, nftables.SetElement{Key: tap[:], VerdictData: &expr.Verdict{Kind: expr.VerdictJump, Chain: own.Name}})
		}
	}
	set := &nftables.Set{Table: t, Name: name, IsMap: true, KeyType: nftables.TypeIFName, KeyByteOrder: binaryutil.NativeEndian, DataType: nftables.TypeVerdict}
	if err := c.AddSet(set, nil); err != nil {
		return err
	}
	for part := range slices.Chunk(jumps, math.MaxUint16/(2*elementBytesMax)) {
		if err := c.SetAddElements(set, part); err != nil {
			return err
		}
	}
	chain := c.AddChain(&nftables.Chain{Table: t, Name: name, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: nftables.ChainPriorityRef(-200)})
	c.AddRule(&nftables.Rule{Table: t, Chain: chain, Exprs: []expr.Any{
		&expr.Meta{Key: link, Register: 1},
		&expr.Lookup{SourceRegister: 1, SetName: set.Name, SetID: set.ID, IsDestRegSet: true},
	}})
	return nil
}
